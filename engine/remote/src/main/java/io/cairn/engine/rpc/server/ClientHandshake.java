package io.cairn.engine.rpc.server;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.net.auth.ConnectionMac;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import org.agrona.DirectBuffer;

import java.util.List;

/**
 * The member's side of authenticating one client: the challenge, the answer, the member's proof, and the MAC keys for later messages. Owned by the
 * Sequencer thread.
 */
final class ClientHandshake {
    /** Null if no secret is required, or if this client must authenticate with TLS. */
    private final Authenticator authenticator;
    private final List<byte[]> macKeys;
    private final ConnectRequest request;
    private final byte[] hello;
    private final boolean isTlsRequired;
    private byte[] challenge;
    private byte[] answer;
    private AuthenticatedCodec codec;

    /** @param isTlsRequired true if only a certificate can authenticate this client, because it asked for TLS or the member requires it. */
    ClientHandshake(
        final Authenticator authenticator,
        final List<byte[]> macKeys,
        final ConnectRequest request,
        final DirectBuffer hello,
        final boolean isTlsRequired) {
        this.authenticator = isTlsRequired ? null : authenticator;
        this.isTlsRequired = isTlsRequired;
        this.macKeys = macKeys;
        this.request = request;
        this.hello = bytes(hello);
    }

    private static byte[] bytes(final DirectBuffer body) {
        final byte[] bytes = new byte[Math.min(body.capacity(), Authenticator.MESSAGE_BYTES_MAX)];
        body.getBytes(0, bytes);
        return bytes;
    }

    boolean isRequired() {
        return authenticator != null || isTlsRequired;
    }

    /** Returns true if the client has authenticated. */
    boolean isComplete() {
        return answer != null;
    }

    /** Returns true if the client's answer and all later messages must have a MAC. */
    boolean usesMac() {
        return !isTlsRequired && !macKeys.isEmpty() && ConnectionMac.hasMacSupport(hello);
    }

    /** Returns the codec for the client's secret, or null until {@link #selectKey} has identified that secret. */
    AuthenticatedCodec codec() {
        return codec;
    }

    void generateChallenge() {
        challenge = usesMac() ? ConnectionMac.markMacSupport(authenticator.challenge()) : authenticator.challenge();
    }

    byte[] challenge() {
        return challenge;
    }

    /**
     * Verifies the client's first message with a MAC. A member accepts several secrets during a rotation, so each is tried.
     *
     * @return false if no secret matches.
     */
    boolean selectKey(final DirectBuffer buffer, final int offset, final int length) {
        for (final byte[] key : macKeys) {
            final AuthenticatedCodec candidate = new AuthenticatedCodec(
                new ConnectionMac(key, false, request.connectionId(), request.flags(), hello, challenge), request.connectionId());
            if (candidate.verify(buffer, offset, length)) {
                codec = candidate;
                return true;
            }
        }
        return false;
    }

    /** Completes the handshake if the client's answer is correct. */
    void onAnswer(final DirectBuffer body) {
        final byte[] given = bytes(body);
        if (usesMac() == (codec != null) && authenticator.isAnswerGood(hello, challenge, given)) {
            answer = given;
        }
    }

    /** Completes the handshake of a client that TLS has authenticated. */
    void onTlsOpened() {
        answer = new byte[0];
    }

    /** Returns the proof by which the member authenticates to the client. It is empty if no secret is used. */
    byte[] proof() {
        return authenticator == null ? new byte[0] : authenticator.proof(hello, challenge, answer);
    }
}

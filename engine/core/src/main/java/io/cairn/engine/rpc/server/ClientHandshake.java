package io.cairn.engine.rpc.server;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.net.auth.ConnectionMac;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import org.agrona.DirectBuffer;

import java.util.List;

/**
 * The member's side of authenticating one client: challenge, answer and proof, and the keys for the messages that follow. Owner: the Sequencer's
 * thread.
 */
final class ClientHandshake {
    /** Null where everyone may connect. */
    private final Authenticator authenticator;
    private final List<byte[]> macKeys;
    private final ConnectRequest request;
    private final byte[] hello;
    private final boolean isTlsRequired;
    private byte[] challenge;
    private byte[] answer;
    private AuthenticatedCodec codec;

    /** @param isTlsRequired whether only a certificate authenticates this client: it has asked for TLS, or the member requires it. */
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

    /** @return whether the client has given a good answer. */
    boolean isComplete() {
        return answer != null;
    }

    /** @return whether all messages from the client's answer on must have a MAC. */
    boolean usesMac() {
        return !isTlsRequired && !macKeys.isEmpty() && ConnectionMac.isMarked(hello);
    }

    /** @return the codec of the secret that the client has; null until {@link #selectKey} has found it. */
    AuthenticatedCodec codec() {
        return codec;
    }

    void drawChallenge() {
        challenge = usesMac() ? ConnectionMac.mark(authenticator.challenge()) : authenticator.challenge();
    }

    byte[] challenge() {
        return challenge;
    }

    /**
     * Verifies the client's first message with a MAC. A member accepts several secrets while they are exchanged, so each is tried.
     *
     * @return false if none fits.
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

    /** Completes the handshake if the answer is good. */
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

    /** @return the member's own proof; empty without a secret. */
    byte[] proof() {
        return authenticator == null ? new byte[0] : authenticator.proof(hello, challenge, answer);
    }
}

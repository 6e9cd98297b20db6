package io.cairn.engine.rpc.client;

import io.aeron.ExclusivePublication;
import io.cairn.engine.net.auth.ConnectionMac;
import io.cairn.engine.net.tls.PublicationSink;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFailure;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import io.cairn.engine.rpc.protocol.MessageWriter;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.util.List;

/**
 * The client's side of authenticating one connection, by challenge and response with a secret, or by TLS. It holds the keys or the TLS session, and
 * switches the connection's writer to them. {@link MemberConnection} sends the messages and enforces timeouts. Owned by the client's network thread.
 */
final class Handshake {
    private final RemoteSettings settings;
    private final long connectionId;
    private final MessageWriter writer;
    private final TlsSession.Handler decryptedHandler;
    private final PublicationSink frames = new PublicationSink();
    /** Empty without a shared secret. */
    private List<byte[]> macKeys = List.of();
    /** Null until it is first requested. */
    private byte[] hello;
    private byte[] challenge;
    private AuthenticatedCodec authenticated;
    /** Null until {@link #prepareTls} is called. */
    private TlsSession tls;

    Handshake(final RemoteSettings settings, final long connectionId, final MessageWriter writer, final TlsSession.Handler decryptedHandler) {
        this.settings = settings;
        this.connectionId = connectionId;
        this.writer = writer;
        this.decryptedHandler = decryptedHandler;
    }

    /** Returns true if the handshake uses the secret. With TLS, a secret is used only for admission tokens. */
    boolean usesSecret() {
        return settings.authenticator() != null && settings.tls() == null;
    }

    /** Returns the body of CONNECT, which is empty unless the secret is used. Every call returns the same bytes. */
    byte[] hello() {
        if (usesSecret() && hello == null) {
            macKeys = ConnectionMac.deriveKeys(settings.authenticator());
            hello = macKeys.isEmpty() ? settings.authenticator().hello() : ConnectionMac.markMacSupport(settings.authenticator().hello());
        }
        return usesSecret() ? hello : new byte[0];
    }

    /** Stores the member's challenge. If both ends support MACs, all further messages carry one, whose key also covers the flags of CONNECT. */
    void onChallenge(final DirectBuffer body, final int flags) {
        challenge = new byte[body.capacity()];
        body.getBytes(0, challenge);
        if (!macKeys.isEmpty() && ConnectionMac.hasMacSupport(challenge)) {
            authenticated = new AuthenticatedCodec(new ConnectionMac(macKeys.get(0), true, connectionId, flags, hello, challenge), connectionId);
            writer.authenticate(authenticated);
        }
    }

    byte[] answer() {
        return settings.authenticator().answer(hello, challenge);
    }

    boolean isMemberAuthentic(final byte[] proof) {
        return settings.authenticator().isProofGood(hello, challenge, proof);
    }

    /** Returns the codec that verifies the member's messages, or null unless both ends have agreed on MACs. */
    AuthenticatedCodec authenticated() {
        return authenticated;
    }

    /** Prepares the ClientHello, and returns true once it is ready. {@code wake} runs when a background computation ends. */
    boolean prepareTls(final String target, final Runnable wake) {
        if (tls == null) {
            tls = new TlsSession(
                settings.tls(), TlsEnd.CLIENT, TlsPeer.member(target, settings.isSharedMemory() ? null : target),
                new TlsFrame(TlsEnd.CLIENT, 0, 0, 0, connectionId), TlsSession.MESSAGE_BYTES_MAX, wake);
        }
        tls.poll(decryptedHandler);
        return !tls.isHandshakeBusy();
    }

    void onTlsFrame(final DirectBuffer buffer, final int offset, final int length) {
        tls.receive(buffer, offset, length);
        tls.poll(decryptedHandler);
    }

    /** Delivers decrypted messages and sends pending frames. Returns the amount of work done. */
    int pollTls(final ExclusivePublication publication) {
        return tls.poll(decryptedHandler) + tls.flush(frames.wrap(publication));
    }

    /** If the TLS session has failed, notifies the member and returns the failure. Otherwise returns null. */
    TlsFailure reportTlsFailure() {
        final TlsFailure failure = tls.failure();
        if (failure != null) {
            tls.sendFailure(frames);
        }
        return failure;
    }

    /** Returns true if the TLS handshake is complete, in which case all further messages are encrypted. */
    boolean tryEncrypt() {
        if (!tls.isOpen()) {
            return false;
        }
        writer.encrypt(tls);
        return true;
    }

    void close() {
        CloseHelper.close(tls);
    }
}

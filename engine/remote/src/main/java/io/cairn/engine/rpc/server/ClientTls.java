package io.cairn.engine.rpc.server;

import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.net.tls.RefusalLog;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsSession;

/** The member's end of one client's TLS session, and the checks of that client's role. Owned by the Sequencer thread. */
final class ClientTls {
    /** Room for the headers of a message and a request, and for padding. */
    private static final int HEADER_BYTES_MAX = 1_024;

    private final TlsSession session;
    private final RefusalLog refusals;
    private final String client;
    /** Bit set of the operations whose denial has already been logged for this connection. */
    private int reported;

    ClientTls(final GatewaySettings settings, final ConnectRequest request, final Runnable wakeSequencer) {
        refusals = settings.tls().refusals();
        client = "the client at " + request.host();
        session = new TlsSession(
            settings.tls().service(),
            TlsEnd.GATEWAY,
            new TlsPeer(client, null),
            new TlsFrame(TlsEnd.GATEWAY, 0, 0, 0, request.connectionId()),
            Math.max(settings.requestBytesMax(), AdminHandler.REQUEST_BYTES_MAX) + HEADER_BYTES_MAX,
            wakeSequencer);
    }

    TlsSession session() {
        return session;
    }

    /**
     * Sends pending ciphertext, and returns the amount of work done. The reply publication is replaced after the handshake, and Aeron does not order
     * one publication against another. So what the engine writes after the handshake, such as a session ticket, is held back and sent with the first
     * message, on that message's publication.
     */
    int flush(final ReplyPublisher publisher) {
        return publisher.isConnected() && (!session.isOpen() || publisher.hasSent()) ? session.flush(publisher.frames()) : 0;
    }

    /** Logs why the session failed, and notifies the client unless its stream is back pressured. */
    void report(final ReplyPublisher publisher) {
        if (session.failure().needsAttention()) {
            refusals.refuse(session.failure().text());
        }
        if (publisher.isConnected()) {
            session.sendFailure(publisher.frames());
        }
    }

    /**
     * Returns true if the client's certificate has the operation's role. Otherwise counts the denial, and logs it once per connection and operation.
     */
    boolean permits(final Operation operation) {
        if (session.hasRole(operation.role())) {
            return true;
        }
        if ((reported & 1 << operation.ordinal()) == 0) {
            reported |= 1 << operation.ordinal();
            refusals.refuse(client + ": " + denial(operation));
        } else {
            refusals.count();
        }
        return false;
    }

    String denial(final Operation operation) {
        return operation.denial(session.peerSubject());
    }
}

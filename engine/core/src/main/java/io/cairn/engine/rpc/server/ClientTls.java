package io.cairn.engine.rpc.server;

import io.aeron.logbuffer.FrameDescriptor;
import io.cairn.engine.net.tls.RefusalLog;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsSession;

/** The member's end of one client's TLS session, and the checks of that client's role. Owner: the Sequencer's thread. */
final class ClientTls {
    private final TlsSession session;
    private final RefusalLog refusals;
    private final String client;
    /** Mask of the operations whose denial has been reported on this connection. */
    private int reported;

    ClientTls(final GatewaySettings settings, final ConnectRequest request, final Runnable wakeSequencer) {
        refusals = settings.tls().refusals();
        client = "the client at " + request.host();
        session = new TlsSession(
            settings.tls().service(),
            TlsEnd.GATEWAY,
            new TlsPeer(client, null),
            new TlsFrame(TlsEnd.GATEWAY, 0, 0, 0, request.connectionId()),
            FrameDescriptor.computeMaxMessageLength(request.image().termBufferLength()),
            wakeSequencer);
    }

    TlsSession session() {
        return session;
    }

    /**
     * Sends waiting ciphertext. The reply publication is replaced after the handshake, and two publications are not ordered against each other. So
     * what the engine writes after the handshake, such as a session ticket, waits for the first message, and goes out on that one's publication.
     *
     * @return amount of work done.
     */
    int flush(final ReplyPublisher publisher) {
        return publisher.isConnected() && (!session.isOpen() || publisher.hasSent()) ? session.flush(publisher.frames()) : 0;
    }

    /** After the session has failed: logs the cause and tells the client, if there is room. */
    void report(final ReplyPublisher publisher) {
        if (session.failure().needsAttention()) {
            refusals.refuse(session.failure().text());
        }
        if (publisher.isConnected()) {
            session.sendFailure(publisher.frames());
        }
    }

    /** @return true if the certificate has the role; otherwise the denial is counted, and logged once for each connection. */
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

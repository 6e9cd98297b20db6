package io.cairn.engine.net.peer;

import io.aeron.ExclusivePublication;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFailure;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsSession;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/**
 * The sending end of one stream to one member: opens a TLS session, and a new one whenever that fails or the publication is replaced.
 *
 * <pre>
 *   sender                                        receiver
 *     | -- OPEN, repeated with backoff ------------&gt; |
 *     | &lt;------------------------------- OPEN ...... |   dots: over the receiver's control stream
 *     | -- ClientHello ----------------------------&gt; |
 *     | &lt;------------ ServerHello to Finished ...... |
 *     | -- Certificate to Finished ----------------&gt; |
 *     | &lt;------------------- an empty message ...... |   the receiver has accepted the certificate
 *     | -- messages -------------------------------&gt; |
 * </pre>
 *
 * OPEN costs no cryptography, so it can be repeated for as long as the member is down or has no TLS. Owner: the thread that sends on the stream.
 */
final class TlsSender {
    private static final long OPEN_PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long OPEN_PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long REFUSED_PAUSE_NS = TimeUnit.SECONDS.toNanos(1);
    private static final SecureRandom SESSION_IDS = new SecureRandom();

    private final TlsStream stream;
    private final int member;
    private final TlsSession.Handler onConfirmation = this::onConfirmation;
    /** The publication that the session runs over, or null while none is connected. */
    private ExclusivePublication publication;
    private TlsFrame frames;
    /** Null until the receiver has answered OPEN. */
    private TlsSession session;
    private boolean isConfirmed;
    private boolean isRefused;
    private long pauseNs;
    private long nextOpenNs;
    private long startNs;

    TlsSender(final TlsStream stream, final int member) {
        this.stream = stream;
        this.member = member;
    }

    /**
     * Opens, advances or restarts the session. Returns the amount of work done.
     *
     * @param current the stream's publication, or null if there is none.
     * @param sink the sink that offers frames to that publication.
     */
    int doWork(final ExclusivePublication current, final FrameSink sink, final long nowNs) {
        final ExclusivePublication connected = current != null && current.isConnected() ? current : null;
        if (connected != publication) {
            publication = connected;
            restart(nowNs);
        }
        if (session == null) {
            return publication == null || nowNs - nextOpenNs < 0 ? 0 : sendOpen(sink, nowNs);
        }
        final int work = session.poll(onConfirmation) + session.flush(sink);
        final TlsFailure failure = session.failure();
        if (failure != null) {
            session.sendFailure(sink);
            stream.report(member, failure, nowNs);
            // Pause only after a refused handshake. An established session is replaced immediately, because the peer may have a renewed certificate.
            final boolean isHandshakeRefused = failure.needsAttention() && !isConfirmed;
            restart(isHandshakeRefused ? nowNs + REFUSED_PAUSE_NS : nowNs);
            isRefused = isHandshakeRefused;
        } else if (!isConfirmed && nowNs - startNs > TlsStream.HANDSHAKE_NS) {
            restart(nowNs);
        }
        return work;
    }

    private int sendOpen(final FrameSink sink, final long nowNs) {
        final int kind = TlsFrame.OPEN | (stream.tls().isRequired() ? 0 : TlsFrame.OPTIONAL);
        frames.send(sink, kind, stream.endpoint().getBytes(StandardCharsets.UTF_8));
        nextOpenNs = nowNs + pauseNs;
        pauseNs = Math.min(OPEN_PAUSE_MAX_NS, 2 * pauseNs);
        isRefused = false;
        return 1;
    }

    /** Ends the current session, if any, and schedules the next one for the given time. */
    void restart(final long atNs) {
        CloseHelper.close(session);
        session = null;
        frames = new TlsFrame(TlsEnd.SENDER, stream.selfId(), member, stream.id(), SESSION_IDS.nextLong());
        isConfirmed = false;
        isRefused = false;
        pauseNs = OPEN_PAUSE_MIN_NS;
        nextOpenNs = atNs;
    }

    /** Skips the backoff of a pending OPEN, because the member has just authenticated. The pause after a refused handshake still applies. */
    void onMemberUp(final long nowNs) {
        nextOpenNs = isRefused ? nextOpenNs : nowNs;
    }

    /**
     * Handles a return frame from the receiver. Frames of earlier sessions are dropped.
     *
     * @param endpoint the endpoint for which the member's certificate must be valid.
     */
    void onReturnFrame(final DirectBuffer buffer, final int offset, final int length, final String endpoint, final long nowNs) {
        if (publication == null || TlsFrame.session(buffer, offset) != frames.session()) {
            return;
        }
        final boolean isOpen = TlsFrame.kind(buffer, offset) == TlsFrame.OPEN;
        if (isOpen && session == null) {
            session = stream.newSession(TlsEnd.SENDER, member, endpoint, frames);
            startNs = nowNs;
        } else if (!isOpen && session != null) {
            session.receive(buffer, offset, length);
            session.poll(onConfirmation);
        }
    }

    private boolean onConfirmation(final DirectBuffer buffer, final int length) {
        isConfirmed = true;
        return true;
    }

    /** Returns true if both ends have authenticated each other. */
    boolean isReady() {
        return isConfirmed;
    }

    /** Encrypts and sends a message. Returns false if the session is not ready or is back pressured. */
    boolean send(
        final ExclusivePublication current,
        final FrameSink sink,
        final DirectBuffer prefix,
        final int prefixLength,
        final DirectBuffer body,
        final int offset,
        final int length) {
        return isConfirmed && current == publication && session.send(sink, prefix, prefixLength, body, offset, length);
    }
}

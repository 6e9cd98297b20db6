package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.exceptions.AeronException;
import io.aeron.protocol.DataHeaderFlyweight;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.PublicationSink;
import org.agrona.DirectBuffer;

import java.util.concurrent.TimeUnit;

/**
 * One way to one peer on one stream: a publication that is asked for without waiting, and asked for again when it has come to its end, or when it has
 * been deaf for too long. Owner: the Sequencer's thread.
 *
 * <pre>
 *   ABSENT ──asked for──► REQUESTED ──driver answers──► READY ──closed, its positions used up, or deaf──► ABSENT
 * </pre>
 *
 * <p>Deaf is one that takes nothing: nobody is connected, or nobody reads. Mostly the peer is down. But a driver that failed once to make the memory
 * for what a session sends, for want of room say, passes over that session for ever: only another one, which is another publication, is heard again.
 */
final class PeerLink implements FrameSink, AutoCloseable {
    /** What a message may have in the shortest datagram. */
    static final int FRAME_BYTES_MIN = Datagrams.LENGTH_MIN - DataHeaderFlyweight.HEADER_LENGTH;

    private static final long NOT_REQUESTED = Aeron.NULL_VALUE;
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long LOOK_NS = TimeUnit.SECONDS.toNanos(1);
    /** Looks in a row; longer than it takes to be heard by a peer that lives. */
    private static final int PATIENCE_MIN = 3;
    private static final int PATIENCE_MAX = 12;

    private final Aeron aeron;
    private final String channel;
    private final int streamId;
    private long registrationId = NOT_REQUESTED;
    private final PublicationSink sink = new PublicationSink();
    private ExclusivePublication publication;
    private long rebuiltCount;
    /** A host that cannot be resolved, say, cannot be resolved in the next cycle either. */
    private long pauseNs;
    private long askAgainNs;
    private long lookedNs;
    private int patience = PATIENCE_MIN;
    private int unheard;
    private boolean taken;
    private boolean refused;

    PeerLink(final Aeron aeron, final String channel, final int streamId) {
        this.aeron = aeron;
        this.channel = channel;
        this.streamId = streamId;
    }

    /** Ask for the publication, or look whether it is there and whether it is any good. @return amount of work done. */
    int doWork(final long nowNs) {
        if (publication != null) {
            if (!isDeaf(nowNs)) {
                return 0;
            }
            patience = Math.min(PATIENCE_MAX, 2 * patience);
            return end();
        }
        if (registrationId == NOT_REQUESTED && pauseNs != 0 && nowNs - askAgainNs < 0) {
            return 0;
        }
        try {
            if (registrationId == NOT_REQUESTED) {
                registrationId = aeron.asyncAddExclusivePublication(TransportChannels.withDrawnSession(channel), streamId);
                return 1;
            }
            publication = aeron.getExclusivePublication(registrationId);
        } catch (final AeronException ex) {
            // The driver refused, for instance because it is being restarted: it is asked again.
            registrationId = NOT_REQUESTED;
            rebuiltCount++;
            pauseNs = Math.min(PAUSE_MAX_NS, Math.max(PAUSE_MIN_NS, 2 * pauseNs));
            askAgainNs = nowNs + pauseNs;
        }
        if (publication == null) {
            return 0;
        }
        pauseNs = 0;
        lookedNs = nowNs;
        return 1;
    }

    private boolean isDeaf(final long nowNs) {
        if (nowNs - lookedNs < LOOK_NS) {
            return false;
        }
        lookedNs = nowNs;
        final boolean isHeard = taken || !refused && publication.isConnected();
        taken = false;
        refused = false;
        unheard = isHeard ? 0 : unheard + 1;
        if (isHeard) {
            patience = PATIENCE_MIN;
        }
        // One that is slow to read has a log to write, and what is on its way would be lost.
        return unheard >= (publication.isConnected() ? PATIENCE_MAX : patience);
    }

    private int end() {
        publication.close();
        publication = null;
        registrationId = NOT_REQUESTED;
        unheard = 0;
        taken = false;
        refused = false;
        rebuiltCount++;
        return 1;
    }

    /** @return the publication, or null while there is none. */
    ExclusivePublication publication() {
        return publication;
    }

    /**
     * What an offer came to.
     *
     * @param result of the publication.
     * @return true when it was taken.
     */
    boolean isTaken(final long result) {
        if (result > 0) {
            taken = true;
            return true;
        }
        refused = true;
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            end();
        }
        return false;
    }

    @Override
    public int frameBytesMax() {
        return publication == null ? FRAME_BYTES_MIN : publication.maxPayloadLength();
    }

    @Override
    public boolean offer(final DirectBuffer header, final DirectBuffer payload, final int offset, final int length) {
        if (publication == null) {
            return false;
        }
        sink.wrap(publication).offer(header, payload, offset, length);
        return isTaken(sink.result());
    }

    boolean isConnected() {
        return publication != null && publication.isConnected();
    }

    long rebuiltCount() {
        return rebuiltCount;
    }

    @Override
    public void close() {
        if (publication != null) {
            publication.close();
            publication = null;
        } else if (registrationId != NOT_REQUESTED) {
            aeron.asyncRemovePublication(registrationId);
        }
        registrationId = NOT_REQUESTED;
    }
}

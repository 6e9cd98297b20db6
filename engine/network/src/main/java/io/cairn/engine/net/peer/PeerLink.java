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
 * An Aeron publication to one peer on one stream. It is requested without blocking, and replaced if it closes, reaches its maximum position, or
 * stalls. Owned by the Sequencer thread.
 *
 * <pre>
 *   ABSENT ──add requested──► REQUESTED ──driver answers──► READY ──closed, maximum position, or stalled──► ABSENT
 * </pre>
 *
 * <p>A stalled ("deaf") publication accepts no messages, because no subscriber is connected or reading. Usually the peer is down. But if the peer's
 * driver once fails to create the image, for example for lack of memory, it ignores that Aeron session forever. Only a new publication, with a new
 * session id, gets through.
 */
final class PeerLink implements FrameSink, AutoCloseable {
    /** The payload that fits in a datagram of the smallest permitted MTU. */
    static final int FRAME_BYTES_MIN = Datagrams.LENGTH_MIN - DataHeaderFlyweight.HEADER_LENGTH;

    private static final long NOT_REQUESTED = Aeron.NULL_VALUE;
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    /**
     * How many consecutive one-second checks must find the publication stalled before it is replaced. The limit doubles with each replacement, and
     * even the minimum is longer than a live peer needs to connect.
     */
    private static final int STALLED_CHECKS_MIN = 3;
    private static final int STALLED_CHECKS_MAX = 12;

    private final Aeron aeron;
    private final String channel;
    private final int streamId;
    private long registrationId = NOT_REQUESTED;
    private final PublicationSink sink = new PublicationSink();
    private ExclusivePublication publication;
    private long rebuiltCount;
    /** Backoff after the driver refuses the publication. A cause such as an unresolvable host would still be there in the next cycle. */
    private long pauseNs;
    private long retryAtNs;
    private long checkedNs;
    private int stalledChecksLimit = STALLED_CHECKS_MIN;
    private int stalledChecks;
    private boolean hasOfferSucceeded;
    private boolean hasOfferFailed;
    /** The publication's position limit at the last check. It rises as the peer reads, even while a long message leaves no room for another. */
    private long checkedLimit;
    private boolean isPeerSilent;

    PeerLink(final Aeron aeron, final String channel, final int streamId) {
        this.aeron = aeron;
        this.channel = channel;
        this.streamId = streamId;
    }

    /** Requests the publication, polls for the driver's answer, or checks for a stall. Returns the amount of work done. */
    int doWork(final long nowNs) {
        if (publication != null) {
            if (!isStalled(nowNs)) {
                return 0;
            }
            stalledChecksLimit = Math.min(STALLED_CHECKS_MAX, 2 * stalledChecksLimit);
            return discardPublication();
        }
        if (registrationId == NOT_REQUESTED && pauseNs != 0 && nowNs - retryAtNs < 0) {
            return 0;
        }
        try {
            if (registrationId == NOT_REQUESTED) {
                registrationId = aeron.asyncAddExclusivePublication(TransportChannels.withRandomSessionId(channel), streamId);
                return 1;
            }
            publication = aeron.getExclusivePublication(registrationId);
        } catch (final AeronException ex) {
            // The driver refused, for example during a restart. Retry with backoff.
            registrationId = NOT_REQUESTED;
            rebuiltCount++;
            pauseNs = Math.min(PAUSE_MAX_NS, Math.max(PAUSE_MIN_NS, 2 * pauseNs));
            retryAtNs = nowNs + pauseNs;
        }
        if (publication == null) {
            return 0;
        }
        pauseNs = 0;
        checkedNs = nowNs;
        return 1;
    }

    private boolean isStalled(final long nowNs) {
        if (nowNs - checkedNs < CHECK_INTERVAL_NS) {
            return false;
        }
        checkedNs = nowNs;
        final long limit = publication.positionLimit();
        final boolean isIdleOrDraining = publication.isConnected() && (!hasOfferFailed || limit > checkedLimit);
        final boolean isAlive = hasOfferSucceeded || isIdleOrDraining;
        checkedLimit = limit;
        hasOfferSucceeded = false;
        hasOfferFailed = false;
        stalledChecks = isAlive ? 0 : stalledChecks + 1;
        if (isAlive) {
            stalledChecksLimit = STALLED_CHECKS_MIN;
        }
        // Wait longest for a connected peer. It may just be slow at writing its log, and a new publication would lose the data in flight.
        return stalledChecks >= (publication.isConnected() || isPeerSilent ? STALLED_CHECKS_MAX : stalledChecksLimit);
    }

    /** A peer that has fallen silent is paused or down. It will resume this publication, and another would only take memory at both ends. */
    void setPeerSilent(final boolean isSilent) {
        isPeerSilent = isSilent;
    }

    private int discardPublication() {
        publication.close();
        publication = null;
        registrationId = NOT_REQUESTED;
        stalledChecks = 0;
        hasOfferSucceeded = false;
        hasOfferFailed = false;
        rebuiltCount++;
        return 1;
    }

    /** Returns the publication, or null while there is none. */
    ExclusivePublication publication() {
        return publication;
    }

    /** Records the result of an offer, and discards the publication if it can no longer be used. Returns true if the offer succeeded. */
    boolean checkOffer(final long result) {
        if (result > 0) {
            hasOfferSucceeded = true;
            return true;
        }
        hasOfferFailed = true;
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            discardPublication();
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
        return checkOffer(sink.result());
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

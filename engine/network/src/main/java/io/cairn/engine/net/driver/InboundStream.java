package io.cairn.engine.net.driver;

import io.aeron.driver.CongestionControl;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.protocol.DataHeaderFlyweight;
import org.agrona.BitUtil;

import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The congestion control of one incoming stream. It uses only Aeron's status messages, NAKs and round-trip measurements, so it works with any sender.
 *
 * <p>Aeron counts a window from the position that the subscriber has consumed, so a gap would stop the stream and its repair release a burst. The
 * advertised window therefore is the {@link AdaptiveWindow} plus what has arrived and waits in the term buffer.
 *
 * <p>The driver's conductor calls {@link #onTrackRebuild} and {@link #close}. Its receiver thread owns the rest.
 */
final class InboundStream implements CongestionControl {
    /** How many status messages and measurements a window of data causes. The sender answers each status message with a burst. */
    private static final int STEPS = 8;
    /** A long window advances in steps of this length, as far as {@link #INTERVAL_MIN_NS} allows. */
    private static final int STEP_BYTES = 16 << 10;
    private static final long INTERVAL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** A little less than the period of Aeron's status messages, which only repeat the position that was last advertised. */
    private static final long ACKNOWLEDGE_NS = TimeUnit.MILLISECONDS.toNanos(180);
    private static final long MEASURE_INTERVAL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final long MEASURE_INTERVAL_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** A calm path is measured only after this much data, so that the heartbeats of an idle connection seldom cause it. */
    private static final int CALM_BYTES = 1 << 10;
    /** How long a path counts as reordering after it last did so. */
    private static final long REORDERING_NS = TimeUnit.SECONDS.toNanos(2);

    private final RoundTrip roundTrip = new RoundTrip();
    private final IdleFrames.Statuses statuses = new IdleFrames.Statuses();
    private final AdaptiveWindow window;
    private final StreamGaps gaps;
    private final int initialLength;
    private final int lengthMax;
    private final Runnable onClosed;
    /** Null once it has run. */
    private Consumer<InboundStream> onStarted;
    private long measuredNs;
    private long reorderedNs;
    /** Not 0 at first, so that the first measurement does not queue behind the stream's own first window. */
    private long unmeasuredBytes = 1;
    /** True if the last measurement agreed with the one before it, and found neither a queue nor jitter. */
    private boolean isCalm;
    private volatile int windowLength;
    private volatile int missingBytes;
    private volatile boolean isClosed;
    /** The conductor owns these two. */
    private int advertisedLength;
    private long advertisedNs;

    /**
     * @param onStarted runs on the receiver thread, when that takes over the stream's image.
     * @param onClosed runs on the conductor, when that releases the image.
     */
    InboundStream(final int termLength, final int mtuLength, final int lengthMax, final long nowNs, final Consumer<InboundStream> onStarted,
        final Runnable onClosed) {
        this.lengthMax = lengthMax;
        this.onStarted = onStarted;
        this.onClosed = onClosed;
        window = new AdaptiveWindow(roundTrip, mtuLength, lengthMax, nowNs);
        gaps = new StreamGaps(termLength, mtuLength);
        initialLength = window.length();
        windowLength = initialLength;
        advertisedLength = initialLength;
        advertisedNs = nowNs;
        reorderedNs = nowNs - REORDERING_NS;
        measuredNs = nowNs - MEASURE_INTERVAL_MAX_NS;
    }

    IdleFrames.Statuses statuses() {
        return statuses;
    }

    void onDatagram(final DataHeaderFlyweight frames, final int length, final long nowNs) {
        statuses.onDatagram(nowNs);
        final int bytes = DataHeaderFlyweight.isHeartbeat(frames, length) ? 0 : length;
        final long missingNs = bytes == 0 ? -1 : gaps.missingNs(frames.termId(), frames.termOffset(), nowNs);
        final int skippedBytes = gaps.onReceived(frames.termId(), frames.termOffset(), bytes + paddingBytes(frames, bytes), nowNs);
        window.onDatagram(bytes, lostBytes(bytes, skippedBytes, missingNs, nowNs), nowNs);
        unmeasuredBytes += missingBytes > 0 ? length : bytes;
        publish();
    }

    /** A gap counts as loss at once. On a path that reorders, it counts when it is filled, and only if that may be a retransmission. */
    private int lostBytes(final int bytes, final int skippedBytes, final long missingNs, final long nowNs) {
        final boolean fillsGap = missingNs >= 0;
        if (fillsGap && roundTrip.isTooSoonForAnswer(missingNs)) {
            reorderedNs = nowNs;
            return 0;
        }
        if (nowNs - reorderedNs >= REORDERING_NS) {
            return skippedBytes;
        }
        return fillsGap ? bytes : 0;
    }

    /** Returns the length of the padding that follows the datagram in its term. Only the header of a padding frame is sent, and it comes last. */
    private static int paddingBytes(final DataHeaderFlyweight frames, final int length) {
        final int at = length - DataHeaderFlyweight.HEADER_LENGTH;
        final boolean isPadding = at >= 0 && FrameDescriptor.isPaddingFrame(frames, at) &&
            FrameDescriptor.frameSessionId(frames, at) == frames.sessionId() &&
            DataHeaderFlyweight.termOffset(frames, at) == frames.termOffset() + at;
        return isPadding ? BitUtil.align(FrameDescriptor.frameLength(frames, at), FrameDescriptor.FRAME_ALIGNMENT) - (length - at) : 0;
    }

    /** Takes Aeron's report of the first gap, and sends the NAKs that are due for all gaps. */
    void onGap(final int termId, final int termOffset, final int length, final StreamGaps.NakSender sender, final long nowNs) {
        gaps.onFirstGap(termId, termOffset, length);
        gaps.request(sender, window.length() / 2, roundTrip.latestNs(), nowNs);
        publish();
    }

    private void publish() {
        final int missing = gaps.missingBytes();
        if (missing != missingBytes || window.length() != windowLength) {
            missingBytes = missing;
            windowLength = window.length();
        }
    }

    @Override
    public long onTrackRebuild(
        final long nowNs,
        final long consumedPosition,
        final long advertisedPosition,
        final long hwmPosition,
        final long startingRebuildPosition,
        final long endingRebuildPosition,
        final boolean lossOccurred) {
        final int length = windowLength;
        final long waitingBytes = Math.max(endingRebuildPosition, hwmPosition - missingBytes) - consumedPosition;
        final int wantedLength = (int)Math.min(lengthMax, waitingBytes + length);
        final long stepBytes = consumedPosition + wantedLength - (advertisedPosition + advertisedLength);
        final boolean isStepDue = stepBytes >= STEP_BYTES && nowNs - advertisedNs >= INTERVAL_MIN_NS;
        final boolean isSentAnyway = consumedPosition > advertisedPosition + CongestionControl.threshold(advertisedLength);
        // Acknowledging the end of the data lets the sender stop its heartbeats.
        final boolean isEndDue = consumedPosition == hwmPosition && consumedPosition > advertisedPosition && nowNs - advertisedNs >= ACKNOWLEDGE_NS;
        final boolean isDue = stepBytes >= length / STEPS || isStepDue || isSentAnyway || isEndDue;
        if (isDue) {
            advertisedLength = wantedLength;
            advertisedNs = nowNs;
        }
        return CongestionControl.packOutcome(advertisedLength, isDue);
    }

    @Override
    public int initialWindowLength() {
        return initialLength;
    }

    @Override
    public int maxWindowLength() {
        return lengthMax;
    }

    /** Aeron calls this in every cycle of its receiver. Heartbeats cause a measurement only while data is missing. */
    @Override
    public boolean shouldMeasureRtt(final long nowNs) {
        if (onStarted != null) {
            onStarted.accept(this);
            onStarted = null;
        }
        final boolean isBusy = unmeasuredBytes >= window.length() / STEPS;
        final int bytesMin = isCalm && missingBytes == 0 ? CALM_BYTES : 1;
        return unmeasuredBytes >= bytesMin && nowNs - measuredNs >= (isBusy ? MEASURE_INTERVAL_MIN_NS : MEASURE_INTERVAL_MAX_NS);
    }

    @Override
    public void onRttMeasurementSent(final long nowNs) {
        measuredNs = nowNs;
        unmeasuredBytes = 0;
    }

    @Override
    public void onRttMeasurement(final long nowNs, final long rttNs, final InetSocketAddress source) {
        final long changeNs = Math.abs(rttNs - roundTrip.latestNs());
        roundTrip.onMeasured(rttNs, nowNs);
        isCalm = changeNs + roundTrip.jitterNs() + rttNs - roundTrip.baseNs() < AdaptiveWindow.QUEUE_MAX_NS;
        window.onRoundTrip(nowNs);
        publish();
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public void close() {
        isClosed = true;
        onClosed.run();
    }
}

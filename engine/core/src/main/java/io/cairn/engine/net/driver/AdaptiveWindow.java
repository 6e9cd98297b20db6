package io.cairn.engine.net.driver;

import io.aeron.driver.CongestionControl;

import java.net.InetSocketAddress;

/**
 * The receive window of one stream. A fixed window as large as the socket buffer lets a sender overflow the queues of a slower path again and again.
 * This one starts small, doubles with every window that arrives until the first loss, is halved by a loss, and then grows by an eighth per window.
 * It never goes below Aeron's default, so random loss on a LAN does not throttle a stream.
 *
 * <p>Owner: the driver's conductor.
 */
final class AdaptiveWindow implements CongestionControl {
    static final int LENGTH_MIN = 128 << 10;

    private static final int GROWTH_SHARE = 8;

    private final Runnable onClosed;
    private final int lengthMin;
    private final int lengthMax;
    private int length;
    private boolean hasSeenLoss;
    /** Bytes received in order since the window last changed. */
    private long receivedBytes;
    /** Gaps before this position belong to the loss that has halved the window already. */
    private long recoveryPosition = Long.MIN_VALUE;

    /** @param onClosed run when the driver releases the stream's image. */
    AdaptiveWindow(final int lengthMax, final Runnable onClosed) {
        this.onClosed = onClosed;
        this.lengthMax = lengthMax;
        lengthMin = Math.min(LENGTH_MIN, lengthMax);
        length = lengthMin;
    }

    @Override
    public long onTrackRebuild(
        final long nowNs,
        final long newConsumptionPosition,
        final long lastSmPosition,
        final long hwmPosition,
        final long startingRebuildPosition,
        final long endingRebuildPosition,
        final boolean lossOccurred) {
        if (endingRebuildPosition >= recoveryPosition) {
            receivedBytes += endingRebuildPosition - startingRebuildPosition;
            if (lossOccurred) {
                hasSeenLoss = true;
                recoveryPosition = Math.max(hwmPosition, lastSmPosition + length);
                resize(length / 2);
            } else if (receivedBytes >= length) {
                resize(length + (hasSeenLoss ? length / GROWTH_SHARE : length));
            }
        }
        return CongestionControl.packOutcome(length, false);
    }

    private void resize(final int wanted) {
        length = Math.max(lengthMin, Math.min(lengthMax, wanted));
        receivedBytes = 0;
    }

    @Override
    public int initialWindowLength() {
        return lengthMin;
    }

    @Override
    public int maxWindowLength() {
        return lengthMax;
    }

    @Override
    public boolean shouldMeasureRtt(final long nowNs) {
        return false;
    }

    @Override
    public void onRttMeasurementSent(final long nowNs) {
        // The round-trip time is not used.
    }

    @Override
    public void onRttMeasurement(final long nowNs, final long rttNs, final InetSocketAddress source) {
        // The round-trip time is not used.
    }

    @Override
    public void close() {
        onClosed.run();
    }
}

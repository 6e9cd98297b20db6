package io.cairn.engine.net.driver;

import io.aeron.driver.CongestionControl;

import java.net.InetSocketAddress;

/**
 * Congestion control that sizes the receive window of one stream. A fixed window as large as the socket buffer would let a sender repeatedly overflow
 * the queues of a slower path. This window starts small and doubles with every full window received, until the first loss. A loss halves it, and it
 * then grows by an eighth per window. It never falls below Aeron's default, so random loss on a LAN does not throttle a stream.
 *
 * <p>Owned by the driver's conductor thread.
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
    /** Gaps before this stream position belong to a loss that has already halved the window. */
    private long recoveryPosition = Long.MIN_VALUE;

    /** @param onClosed a callback that runs when the driver releases the stream's image. */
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

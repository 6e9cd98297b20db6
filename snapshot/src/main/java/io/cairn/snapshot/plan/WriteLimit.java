package io.cairn.snapshot.plan;

/**
 * The throttle with which the {@link Planner} bounds the replay time. Positions count applied bytes of log. The fields are not read atomically;
 * mixing old and new values only makes one pause too long or too short.
 */
public final class WriteLimit {
    /**
     * Beyond this position the Applier is slowed so that the bytes left before {@link #untilBytes} last for {@link #horizonNs}. Writer: Snapshotter.
     */
    public volatile long fromBytes = Long.MAX_VALUE;
    public volatile long untilBytes = Long.MAX_VALUE;
    /** The Applier may always apply at least this many bytes per {@link #horizonNs}. Writer: Snapshotter. */
    public volatile long allowanceBytesMin = 1;
    public volatile long horizonNs;

    /** Disables all limits of the Applier while the engine closes, because closing waits for every committed entry to be applied. */
    public volatile boolean isDisabled;
}

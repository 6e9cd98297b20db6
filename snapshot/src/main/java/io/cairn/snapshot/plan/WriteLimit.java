package io.cairn.snapshot.plan;

/**
 * The throttle with which the {@link Planner} bounds the replay time. Its positions count the Applier's {@linkplain #workNs work} since the start,
 * because a short entry may take long. The fields are not read atomically; mixing old and new values only makes one pause too long or too short.
 */
public final class WriteLimit {
    /** The time to read and verify a byte of log. */
    public static final long READ_NS_PER_LOG_BYTE = 2;
    /** About the time to replay a byte of small puts. It converts limits on bytes into limits on work. */
    public static final long REPLAY_NS_PER_LOG_BYTE = 25;

    /** Beyond this position the Applier is slowed so that the work left before {@link #untilNs} lasts for {@link #horizonNs}. Writer: Snapshotter. */
    public volatile long fromNs = Long.MAX_VALUE;
    public volatile long untilNs = Long.MAX_VALUE;
    /** The Applier may always do at least this much work per {@link #horizonNs}. Writer: Snapshotter. */
    public volatile long allowanceNsMin = 1;
    public volatile long horizonNs;

    /** Disables all limits of the Applier while the engine closes, because closing waits for every committed entry to be applied. */
    public volatile boolean isDisabled;

    /** Returns the work of reading this much log, and of applying it in the given time. */
    public static long workNs(final long logBytes, final long applyNs) {
        return logBytes * READ_NS_PER_LOG_BYTE + applyNs;
    }
}

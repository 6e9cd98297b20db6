package io.cairn.engine.pipeline.link;

import io.cairn.snapshot.plan.Reason;

/**
 * How far the Applier may go at full speed, and how much of its time it has waited. Positions count the bytes of log that were applied. The values
 * are read one by one, and a mix of two plans only makes one pause too long or too short.
 */
public final class WriteLimit {
    /** Writer: Snapshotter. Beyond this position the Applier is slowed, such that the bytes up to {@link #untilBytes} last for the horizon. */
    public volatile long fromBytes = Long.MAX_VALUE;
    public volatile long untilBytes = Long.MAX_VALUE;
    /** Writer: Snapshotter. So many bytes are allowed for each horizon in any case. */
    public volatile long roomBytesMin = 1;
    public volatile long horizonNs;
    public volatile Reason reason = Reason.NONE;

    /** Writer: Applier. The time for which committed entries were held back, and why they were last. */
    public volatile long stalledNs;
    public volatile Reason stallReason = Reason.NONE;

    /** Set by a close, which waits for every committed entry to be applied. */
    public volatile boolean isLifted;
}

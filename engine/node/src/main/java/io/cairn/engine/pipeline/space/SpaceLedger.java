package io.cairn.engine.pipeline.space;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.signal.Wakeup;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The account of disk space that the Snapshotter, the Sequencer and the Applier share. It upholds one invariant: the free space covers the next
 * snapshot and one step of cleaning.
 *
 * <p>The Applier adds what each entry really cost to its {@link #charges}. The Snapshotter reads that total, <i>then</i> measures the volume, and
 * publishes limits: the total plus a part of the spare space. An entry is logged, and applied, only if the total plus its {@link EntryCost} stays
 * within a limit. A stale limit is therefore safe, however late the Snapshotter runs. Nothing here is stored: each start measures the volume before
 * any agent runs.
 */
public final class SpaceLedger {
    /** A command's wait for space. Requests are compared by identity, so a refusal never hits a later one. */
    public record Request(long bytes, boolean isGrowth, long entryId) {
        public static final Request NONE = new Request(0, false, 0);
    }

    private static final long TIMERS_LATE_MS = 1_000;

    /** Each part has one writing thread. */
    public final SpaceGrants grants = new SpaceGrants();
    public final SpaceDemands demands = new SpaceDemands();
    public final SpaceCharges charges = new SpaceCharges();

    /** Unparks the Snapshotter. */
    public final Wakeup snapshotterWakeup = new Wakeup(true);
    /** The space that backups and spill files take. */
    public final DiskHolders holders = new DiskHolders(snapshotterWakeup);

    /** Set by an agent that needs a current census, and cleared by the Applier. */
    public volatile boolean isCensusWanted;

    /** Null until {@link #connect}. */
    private Wakeup applierWakeup;

    /** Called once, before any agent runs. */
    public void connect(final Wakeup applier, final long restoredPages) {
        charges.livePages = restoredPages;
        applierWakeup = applier;
    }

    /** Returns the request of the command that waits, or {@link Request#NONE} once it has been refused. */
    public Request openRequest() {
        final Request posted = demands.request;
        return posted == grants.refusedRequest ? Request.NONE : posted;
    }

    /** Returns the most that a byte of log adds to the stored state. A key is stored again for its time to live, and again as an index's note. */
    public int storedPerLogByte() {
        return charges.mayNoteAny.getAsBoolean() ? 3 : 2;
    }

    /** Returns true if timers have waited for longer than it usually takes to make room. */
    public boolean areTimersWaiting() {
        return demands.timersWaitedMs >= TIMERS_LATE_MS;
    }

    /** Asks the Applier for a current census. Any agent may call this. */
    public void requestCensus() {
        isCensusWanted = true;
        applierWakeup.signal();
    }

    /** Asks the Applier to free all old pages that nothing pins. Returns the number that its answer will reach. Sequencer only. */
    public long requestOldPages() {
        final long number = ++demands.pageShortages;
        applierWakeup.signal();
        return number;
    }

    /** Asks the Snapshotter for room, unless this was the last request. Sequencer only. */
    public void requestSpace(final long bytes, final boolean isGrowth, final long entryId) {
        if (entryId != demands.request.entryId() || bytes != demands.request.bytes()) {
            demands.request = new Request(bytes, isGrowth, entryId);
            snapshotterWakeup.signal();
        }
    }

    /**
     * Asks the Applier to locate the batch that would follow {@code lastIndex}. Sequencer only.
     *
     * @return false if the heap is full, which must not stop an engine's thread.
     */
    public boolean tryRequestFootprint(final DirectBuffer batch, final int offset, final int length, final boolean mustCopy, final long lastIndex) {
        try {
            final FootprintRequest request = new FootprintRequest(new UnsafeBuffer(batch, offset, length), lastIndex);
            if (mustCopy) {
                request.copyCommand();
            }
            demands.footprintRequest = request;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
        applierWakeup.signal();
        return true;
    }

    /** Explains the last {@code NO_SPACE}, with its remedy. Any thread may call this. */
    public String explainRefusal() {
        final long neededBytes = demands.refusedBytes;
        if (neededBytes == 0) {
            return ReplyStatus.explain(ReplyStatus.NO_SPACE);
        }
        final String other = grants.remedy;
        final long quota = grants.quotaBytes;
        final long memoryBytes = demands.refusedMemoryBytes;
        final long freeBytes = grants.freeBytes;
        final long reservedBytes = grants.reservedBytes;
        return "the disk is full; delete data or free space; " + (other != null ? other : freeBytes > reservedBytes ? "send smaller batches" :
            "reads continue") + " (" + freeBytes + " bytes free" + (quota == 0 ? "" : " of the " + quota + " that disk.max or a quota allows") +
            ", " + reservedBytes + " reserved for snapshots and deletes, " + neededBytes + " needed" +
            (memoryBytes == 0 ? "" : "; the commit's pages do not fit the " + memoryBytes + " bytes of memory either") + ")";
    }
}

package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.fsm.space.DirtyPageBound;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * Bounds the disk space that a log entry can take: its record, the pages that it dirties, and the room to clean what it adds. For a custom state
 * machine the pages are its own estimate. Each agent has its own instance.
 */
public final class EntryCost {
    private static final int LOCATED_OPERATIONS_MIN = 64;

    private static final long TRIAL_BYTES_MAX = 1 << 20;

    private final SpaceLedger ledger;
    private final DirtyPageBound bound;
    private final int pageSize;
    private final boolean isKeyValue;
    private boolean isOverestimate;

    public EntryCost(final SpaceLedger ledger, final NodeState state) {
        this.ledger = ledger;
        pageSize = state.tables().arena().pageSize();
        bound = new DirtyPageBound(pageSize, tableId -> ledger.charges.mayNote.test(tableId));
        isKeyValue = state.isKeyValue();
    }

    /** Returns what is charged for a record, whatever it does to the pages. */
    public long recordBytes(final int payloadLength) {
        return (1L + ledger.storedPerLogByte()) * RecordDescriptor.alignedLength(payloadLength);
    }

    public long pageBytes(final long pages) {
        return pages * pageSize;
    }

    /**
     * Returns the cost of an entry.
     *
     * @param offset where the command starts in {@code buffer}, after any session header.
     * @param pagesBound for a command of a custom machine, its {@code pagesBound}.
     * @param isTimerDue true if keys or sessions may expire at the entry's time.
     */
    public long boundBytes(
        final int type, final DirectBuffer buffer, final int offset, final int length, final int pagesBound, final boolean isTimerDue) {
        final long expiryPages = useCurrentState(isTimerDue);
        if (type != RecordDescriptor.COMMAND) {
            return recordBytes(length) + (expiryPages + (type == RecordDescriptor.SESSION ? bound.session() : 0)) * pageSize;
        }
        if (isKeyValue) {
            return recordBytes(length) + (expiryPages + bound.command(buffer, offset, length)) * pageSize;
        }
        final long pages = Math.min(Math.abs((long)pagesBound), ledger.charges.livePages + defaultPagesBound(length));
        final long bytes = recordBytes(length) + (expiryPages + pages) * pageSize;
        // A negative bound marks a delete. Its cost is capped at the reserve, or an overestimate could get it refused forever on a full volume.
        return pagesBound < 0 ? Math.min(bytes, ledger.grants.deleteReserveBytes) : bytes;
    }

    /** Returns the cost of an entry that forgets the names of ended sessions. */
    public long forgettingBytes(final boolean isTimerDue) {
        final long expiryPages = useCurrentState(isTimerDue);
        return recordBytes(EntryDescriptor.FORGET_LENGTH) + (expiryPages + bound.forgetting()) * pageSize;
    }

    /** Returns the cost of a tick that fires a custom machine's timers. The machine's bound is capped, because it may cover all pending timers. */
    public long tickBytes() {
        final long expiryBytes = boundBytes(RecordDescriptor.TICK, null, 0, 0, 0, true);
        final long pagesMax = ledger.grants.deleteReserveBytes / pageSize;
        return Math.max(expiryBytes + tickGrowthPages(pagesMax) * pageSize, Math.min(ledger.charges.timerPages, pagesMax) * pageSize);
    }

    /** Expects a tick to add as much as the last. What the machine has not declared is capped, or one large tick could hold up all later ones. */
    public long tickGrowthPages(final long undeclaredMax) {
        return Math.min(ledger.charges.tickStepPages, Math.max(ledger.charges.timerPages, undeclaredMax));
    }

    /** Returns the most pages that ticks may add on a full volume, in search of timers that free some. */
    public long trialPagesMax() {
        return Math.min(ledger.grants.deleteReserveBytes / 4, TRIAL_BYTES_MAX) / pageSize;
    }

    /** Returns the cost of a batch of the key-value machine. The footprint may be null. */
    public long batchBytes(final BatchCensus batch, final BatchFootprint footprint, final int length, final boolean isTimerDue) {
        final long expiryPages = useCurrentState(isTimerDue);
        return recordBytes(length) + (expiryPages + bound.batch(batch, footprint)) * pageSize;
    }

    /** Returns null unless the command is a valid batch. */
    public BatchCensus countBatch(final DirectBuffer buffer, final int offset, final int length) {
        return bound.count(buffer, offset, length);
    }

    /** Returns true if a batch has enough rows for its footprint to lower its cost much. All members must agree, or a follower could pause alone. */
    public static boolean isWorthLocating(final BatchCensus batch) {
        return batch.operations >= LOCATED_OPERATIONS_MIN;
    }

    /** Returns the pages that expiry can change before the entry. */
    private long useCurrentState(final boolean isTimerDue) {
        isOverestimate = !ledger.charges.isCensusCurrent;
        bound.forState(isOverestimate ? TreeCensus.UNKNOWN : ledger.charges.census, ledger.charges.livePages, ledger.charges.timerPages);
        return isTimerDue ? bound.expiry() : 0;
    }

    /** Returns true if the last cost was computed without a current census, which might lower it. */
    public boolean isOverestimate() {
        return isOverestimate;
    }

    /** Returns the default of {@code StateMachine.pagesBound}, which only the Sequencer may call. */
    public static int defaultPagesBound(final int commandLength) {
        return 32 + commandLength / 1_024;
    }

    /** Returns the cost of the pages that a batch of this many deletes can change, by the last census. */
    public long deletesBytes(final long keys) {
        return bound.forState(ledger.charges.census, ledger.charges.livePages, ledger.charges.timerPages).deletes(keys) * pageSize;
    }
}

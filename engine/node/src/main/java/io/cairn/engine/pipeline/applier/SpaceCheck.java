package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.pipeline.space.FootprintRequest;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.PageRoom;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.plan.WriteLimit;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * The Applier's side of the {@link SpaceLedger}. A committed entry cannot be refused, so the Applier checks before each one that its cost fits, and
 * otherwise pauses until the Snapshotter has made room. Afterwards it charges what the entry really cost. Owner: the Applier.
 */
final class SpaceCheck {
    /** Covers the puts in the write buffer, which are applied but have not dirtied their pages yet. */
    private static final int BUFFERED_PAGES_MAX = 512;

    private final SpaceLedger ledger;
    private final WriteLimit writeLimit;
    private final PendingCommands pending;
    private final PageCache cache;
    private final EntryCost cost;
    private final NodeSettings settings;
    private final PipelinePositions positions;

    /** With {@link #arena}, belongs to the current state. */
    private Tables tables;
    private PageArena arena;
    /** Null for any other machine. */
    private KeyValueStateMachine machine;
    /** The cost of all entries applied since startup. The {@link #ledger} has its value as of the last {@link #publish}. */
    private long chargedBytes;

    /** The arena's changed bytes that {@link #chargedBytes} includes. */
    private long changedBytes;

    SpaceCheck(final PipelinePositions positions, final PendingCommands pending, final NodeSettings settings, final NodeStorage storage) {
        this.pending = pending;
        cache = storage.cache();
        this.settings = settings;
        this.positions = positions;
        ledger = positions.space;
        writeLimit = positions.writeLimit;
        cost = new EntryCost(ledger, storage.state());
    }

    void useState(final NodeState state) {
        tables = state.tables();
        arena = tables.arena();
        changedBytes = cache.changedBytes(arena);
        publishPages();
        ledger.charges.isCensusCurrent = false;
        machine = null;
        if (state.machine() instanceof KeyValueStateMachine keyValue) {
            machine = keyValue;
            ledger.charges.mayNote = keyValue::mayNote;
            ledger.charges.mayNoteAny = keyValue::mayNoteAny;
        }
        state.cache().spillTo(new PageRoom(settings, state::cache).onSpilling(this::onSpilling));
        endPause();
    }

    /** Pages that readers have brought back are spilled again, also while no write waits for that. */
    private void onSpilling(final boolean isSpilling) {
        final boolean isStall = isSpilling && positions.applied.get() < positions.committed.get();
        positions.stalls.applying.update(isStall ? StallCause.SPILL : null, settings.nanoClock());
    }

    /** Returns true if the cursor's entry fits with room to spare. Otherwise flush the write buffer and ask {@link #fitsOrPause}. */
    boolean fitsWithMargin(final LogCursor entry, final boolean isTimerDue) {
        final boolean changesPages = isTimerDue || entry.type() == RecordDescriptor.COMMAND || entry.type() == RecordDescriptor.SESSION;
        return !changesPages || fits(costOf(entry, isTimerDue) + (long)BUFFERED_PAGES_MAX * arena.pageSize());
    }

    /** Returns true if the cursor's entry fits. If not, {@link #isPaused} holds until it does. */
    boolean fitsOrPause(final LogCursor entry, final boolean isTimerDue) {
        publish();
        if (fits(costOf(entry, isTimerDue))) {
            return true;
        }
        takeCensus();
        final long costByRows = costOf(entry, isTimerDue);
        final long costBytes = fits(costByRows) ? costByRows : Math.min(costByRows, costByLeaves(entry, isTimerDue));
        if (fits(costBytes)) {
            return true;
        }
        ledger.charges.awaitedEntryBytes = costBytes;
        ledger.snapshotterWakeup.signal();
        return false;
    }

    boolean isPaused() {
        return ledger.charges.awaitedEntryBytes != 0 && !fits(ledger.charges.awaitedEntryBytes);
    }

    private boolean fits(final long costBytes) {
        chargePages();
        return chargedBytes + costBytes <= ledger.grants.applyLimit || writeLimit.isDisabled;
    }

    /** Uses this node's own pages, which may differ from the leader's. Returns {@link Long#MAX_VALUE} unless the entry is a batch of many rows. */
    private long costByLeaves(final LogCursor entry, final boolean isTimerDue) {
        final int offset = entry.payloadOffset() + headerLength(entry);
        final int length = entry.payloadLength() - headerLength(entry);
        final boolean mayBeBatch = machine != null && entry.type() == RecordDescriptor.COMMAND;
        final BatchCensus batch = mayBeBatch ? cost.countBatch(entry.buffer(), offset, length) : null;
        if (batch == null || !EntryCost.isWorthLocating(batch)) {
            return Long.MAX_VALUE;
        }
        return cost.batchBytes(batch, locate(entry.buffer(), offset, length, entry.timestampMs()), length, isTimerDue);
    }

    private BatchFootprint locate(final DirectBuffer command, final int offset, final int length, final long timestampMs) {
        try {
            return machine.locateBatch(command, offset, length, timestampMs);
        } catch (final OutOfMemoryError ex) {
            // Nothing was changed, and the bound by rows still holds.
            return null;
        }
    }

    /** Returns the Sequencer's request if it can be answered now, and otherwise null. */
    FootprintRequest dueRequest(final long appliedIndex) {
        final FootprintRequest request = ledger.demands.footprintRequest;
        return request == null || request.isAnswered || appliedIndex < request.afterIndex || machine == null ? null : request;
    }

    /** Flush the write buffer first. If a page is damaged, this throws, and the rebuilt state answers. */
    void answer(final FootprintRequest request, final long timestampMs) {
        request.answer(locate(request.command, 0, request.commandLength, timestampMs));
    }

    private static int headerLength(final LogCursor entry) {
        final boolean hasSession = entry.type() == RecordDescriptor.COMMAND && (entry.flags() & IngressDescriptor.FLAG_SESSION) != 0;
        return hasSession ? Math.min(EntryDescriptor.SESSION_HEADER_LENGTH, entry.payloadLength()) : 0;
    }

    private long costOf(final LogCursor entry, final boolean isTimerDue) {
        if (EntryDescriptor.isForgetting(entry.type(), entry.flags())) {
            return cost.forgettingBytes(isTimerDue);
        }
        final int skipped = headerLength(entry);
        final int length = entry.payloadLength() - skipped;
        final int reservedPages = pending.reservedPages(entry.index(), entry.term());
        final int pagesBound = reservedPages == 0 ? EntryCost.defaultPagesBound(length) : reservedPages;
        return cost.boundBytes(entry.type(), entry.buffer(), entry.payloadOffset() + skipped, length, pagesBound, isTimerDue);
    }

    void onApplied(final int payloadLength) {
        chargedBytes += cost.recordBytes(payloadLength);
        endPause();
    }

    private void endPause() {
        if (ledger.charges.awaitedEntryBytes != 0) {
            ledger.charges.awaitedEntryBytes = 0;
        }
    }

    private void chargePages() {
        final long changedNow = cache.changedBytes(arena);
        chargedBytes += changedNow - changedBytes;
        changedBytes = changedNow;
    }

    /** Publishes the charges. Call it before publishing the applied index. */
    void publish() {
        chargePages();
        publishPages();
        ledger.charges.totalBytes.set(chargedBytes);
    }

    /**
     * Publishes the result of a slice of freeing, and returns its {@code work}.
     *
     * @param shortages the Sequencer's count before the slice.
     */
    int onFreed(final long shortages, final int work) {
        publishPages();
        if (work == 0 && ledger.charges.answeredShortages != shortages) {
            ledger.charges.answeredShortages = shortages;
        }
        return work;
    }

    private void publishPages() {
        if (ledger.charges.livePages != arena.livePages()) {
            ledger.charges.livePages = arena.livePages();
        }
        final boolean hasDroppedPages = arena.hasDroppedPages();
        if (ledger.charges.hasDroppedPages != hasDroppedPages) {
            ledger.charges.hasDroppedPages = hasDroppedPages;
        }
    }

    void tickGrowth(final long totalPages, final long stepPages) {
        if (ledger.charges.tickGrowthPages != totalPages || ledger.charges.tickStepPages != stepPages) {
            ledger.charges.tickStepPages = stepPages;
            ledger.charges.tickGrowthPages = totalPages;
        }
    }

    void timerPages(final long pages) {
        if (ledger.charges.timerPages != pages) {
            ledger.charges.timerPages = pages;
        }
    }

    /**
     * Records the dirty bytes at the capture, and invalidates the census. A census may omit newer pages only while they are dirty, and the snapshot
     * makes them clean.
     */
    void onSnapshotCaptured() {
        ledger.charges.capturedDirtyBytes = cache.dirtyBytes(arena) + cache.unpublishedBytes(arena);
        ledger.charges.capturedChangedBytes = cache.changedBytes(arena);
        ledger.charges.isCensusCurrent = false;
    }

    /** Returns the amount of work done. */
    int takeCensusIfWanted() {
        if (!ledger.isCensusWanted) {
            return 0;
        }
        ledger.isCensusWanted = false;
        takeCensus();
        return 1;
    }

    private void takeCensus() {
        if (!ledger.charges.isCensusCurrent) {
            ledger.charges.census = tables.census();
            ledger.charges.isCensusCurrent = true;
        }
    }
}

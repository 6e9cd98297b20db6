package io.cairn.engine.sim;

import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.fsm.space.DirtyPageBound;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.collections.MutableLong;

/**
 * Checks that no entry of the key-value machine leaves more pages dirty than its bound, on every member and in every replay. A batch is held to the
 * lowest bound that a node could use. Finding that reads pages, so it is done only in runs with large batches. Single-threaded.
 */
final class PageBoundChecker {
    private static final long UNCHECKED = Long.MAX_VALUE;

    private final boolean locatesBatches;
    private final Coverage coverage;
    /** The machine to which {@link #bound} belongs. */
    private KeyValueStateMachine machine;
    private DirtyPageBound bound;
    private long pagesMax;
    private long dirtyPagesBefore;
    /** The epoch that was frozen before the current entry, or 0. Then the pages that were dirty already count too. */
    private long frozenEpoch;
    /** The last entry that {@link #machine} applied, or 0, and its time. */
    private long lastIndex;
    private long lastTimestampMs;

    PageBoundChecker(final boolean locatesBatches, final Coverage coverage) {
        this.locatesBatches = locatesBatches;
        this.coverage = coverage;
    }

    void beforeEntry(final NodeStorage storage, final LogCursor entry) {
        final NodeState state = storage.state();
        pagesMax = UNCHECKED;
        frozenEpoch = 0;
        // Buffered puts would change their pages during this entry.
        if (!(state.machine() instanceof KeyValueStateMachine current) || state.views().hasBufferedPuts()) {
            return;
        }
        if (machine != current) {
            machine = current;
            lastIndex = 0;
            bound = new DirtyPageBound(state.tables().arena().pageSize(), current::mayNote);
        }
        describe(state, TreeCensus.UNKNOWN);
        final long pages = entry.type() == RecordDescriptor.COMMAND ? commandPages(state, entry) : sessionPages(entry);
        final boolean isTimerDue = Math.min(machine.nextTimerMs(), state.sessions().nextDeadlineMs()) <= entry.timestampMs();
        pagesMax = pages + (isTimerDue ? bound.expiry() : 0);
        dirtyPagesBefore = dirtyPages(storage);
    }

    private long sessionPages(final LogCursor entry) {
        if (!EntryDescriptor.isForgetting(entry.type(), entry.flags())) {
            return bound.session();
        }
        coverage.add(Coverage.Event.SESSION_NAMES_SWEPT);
        return bound.forgetting();
    }

    private long commandPages(final NodeState state, final LogCursor entry) {
        final int offset = entry.payloadOffset() + EntryDescriptor.commandOffset(entry.flags());
        final int length = entry.payloadLength() - EntryDescriptor.commandOffset(entry.flags());
        final BatchCensus batch = locatesBatches ? bound.count(entry.buffer(), offset, length) : null;
        if (batch == null || !EntryCost.isWorthLocating(batch)) {
            return bound.command(entry.buffer(), offset, length);
        }
        coverage.add(Coverage.Event.BATCH_BOUNDED_BY_ITS_LEAVES);
        if (state.views().live() != null && lastIndex == entry.index() - 1) {
            if (!state.views().live().isFrozen()) {
                state.views().freeze(lastIndex, lastTimestampMs);
            }
            frozenEpoch = state.tables().arena().epoch() - 1;
        }
        describe(state, state.tables().census());
        return bound.batch(batch, machine.locateBatch(entry.buffer(), offset, length, entry.timestampMs()));
    }

    private void describe(final NodeState state, final TreeCensus census) {
        bound.forState(census, state.tables().arena().livePages(), machine.timerPagesBound());
    }

    void afterEntry(final NodeStorage storage, final LogCursor entry) {
        lastIndex = entry.index();
        lastTimestampMs = entry.timestampMs();
        final long pages = frozenEpoch == 0 ? dirtyPages(storage) - dirtyPagesBefore : pagesSinceFreeze(storage.state());
        if (pages > pagesMax) {
            throw new AssertionError("entry " + entry.index() + " changed " + pages + " pages, and its bound is " + pagesMax);
        }
    }

    private long pagesSinceFreeze(final NodeState state) {
        final MutableLong count = new MutableLong();
        state.tables().forEachPage(state.views().freeze(lastIndex, lastTimestampMs), frozenEpoch, (id, address, epoch, type) -> count.increment());
        return count.get();
    }

    private static long dirtyPages(final NodeStorage storage) {
        return storage.cache().dirtyBytes(storage.state().tables().arena()) / storage.cache().pageSize();
    }
}

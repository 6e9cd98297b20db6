package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.fsm.state.StateAdmission;

/**
 * Says which entries may still make room for a command that lacks it: all that were logged before it began to wait, and the ticks that remove what
 * had expired by then. The command is refused only once their effect is known. It blocks the other commands meanwhile, so new deletes cannot prolong
 * its wait. Owner: the Sequencer.
 */
final class EarlierEntries {
    /** Stands for the last tick of a backlog, whose index is not known yet. */
    private static final long END_OF_BACKLOG = Long.MAX_VALUE;

    private final LogTail tail;
    private final Waiting waiting;
    private final PipelinePositions positions;
    private final SpaceDemands demands;
    private final StateAdmission state;
    private final Position leaseCount;

    EarlierEntries(final CommandPath path, final LogTail tail, final Waiting waiting, final Position leaseCount) {
        this.tail = tail;
        this.waiting = waiting;
        this.leaseCount = leaseCount;
        positions = path.positions();
        demands = positions.space.demands;
        state = path.admission();
    }

    /** Returns the last of these entries, which may not be logged yet. An entry can start a backlog, so read how far the others are first. */
    long lastIndex(final CommandNeeds needs) {
        if (hasBacklog()) {
            return END_OF_BACKLOG;
        }
        final long awaitedIndex = demands.awaitedIndex;
        if (awaitedIndex != 0 && awaitedIndex != END_OF_BACKLOG) {
            return awaitedIndex;
        }
        return needsTick(needs) ? tail.lastIndex() + 1 : tail.lastIndex();
    }

    /** Returns true if a command waits for entries that are not applied yet, or rows are still being removed. */
    boolean areUnfinished() {
        return positions.applied.get() < demands.awaitedIndex || hasBacklog() || positions.space.charges.hasDroppedPages;
    }

    /** Returns true if a tick will soon remove expired rows. None is logged while it could expire a lease whose renewal is blocked. */
    boolean isExpiryComing(final CommandNeeds needs) {
        return needs.isTimerDue && !(leaseCount.get() > 0 && waiting.blocksOthers());
    }

    /**
     * Makes these entries the awaited ones, and logs the tick if one is needed. Call it before the command is recorded as {@link Waiting}.
     *
     * @return true if they differ from those that were awaited so far.
     */
    boolean await(final CommandNeeds needs) {
        if (needsTick(needs)) {
            tail.appendTicks(1);
        }
        final long index = lastIndex(needs);
        final long awaitedIndex = index == END_OF_BACKLOG ? index : Math.min(index, tail.lastIndex());
        if (awaitedIndex == demands.awaitedIndex) {
            return false;
        }
        demands.awaitedIndex = awaitedIndex;
        positions.space.snapshotterWakeup.signal();
        return true;
    }

    /** The command would have expired these rows itself. A custom machine's timers may add data, so {@link TickAdmission} decides on them. */
    private boolean needsTick(final CommandNeeds needs) {
        if (!needs.isTimerDue || demands.awaitedIndex != 0 || hasCustomTimers()) {
            return false;
        }
        return leaseCount.get() == 0 || !waiting.hasBlockedLately();
    }

    /** Returns true while ticks are removing rows: expired ones, those of ended leases, or what a range delete left in the expiry index. */
    private boolean hasBacklog() {
        if (state.ticksDue() == 0 || tail.lacksSpaceForTicks() || positions.isClosing) {
            return false;
        }
        final boolean doTicksAddData = positions.space.charges.tickStepPages > 0 || demands.timersWaitedMs > 0;
        return !hasCustomTimers() || !doTicksAddData;
    }

    private boolean hasCustomTimers() {
        return positions.customTimerMs.get() != PipelinePositions.NO_TIMER;
    }
}

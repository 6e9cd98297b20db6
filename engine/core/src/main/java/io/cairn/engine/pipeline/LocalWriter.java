package io.cairn.engine.pipeline;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.BlockedCallers;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.LocalWrite;
import io.cairn.engine.pipeline.link.LocalWrites;
import io.cairn.engine.pipeline.link.StackGuard;
import io.cairn.engine.pipeline.link.StoreWriter;
import io.cairn.engine.pipeline.link.WriterLock;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Runs a store's write on its caller's thread: take the writer's lock, admit, append and, unless the commit needs an fsync, apply. Whatever cannot be
 * done at once is left to the {@link CallerCycle}, and the caller waits for it outside the lock. Thread-safe; docs/decisions/pipeline.md argues why
 * interrupts, a full stack or heap, and closing are safe.
 *
 * <p>Crash argument: a write is finished only by the Applier, which applies only committed entries, and under {@code group} the commit index follows
 * the fsynced position. These are the same steps as for a command from the ring; only the thread differs.
 */
public final class LocalWriter implements StoreWriter {
    /** A waiting caller is normally unparked. This timeout covers an engine that fails while its thread is blocked. */
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** The first pause of a caller that waits for room or for the throttle, neither of which signals. It doubles with each attempt. */
    private static final long RETRY_MIN_NS = TimeUnit.MICROSECONDS.toNanos(25);

    private final CallerCycle cycle;
    private final LocalWrites writes;
    private final EngineFailure failure;
    private final BooleanSupplier isOpen;
    private final boolean commitsWaitForFsync;
    private final BlockedCallers blockedCallers;
    private final Scheduler scheduler;

    /** How a caller waits. The simulator replaces it, and so runs the same steps without threads. */
    public interface Scheduler {
        /** Parks the calling thread, and stops waiting when it is interrupted. */
        Scheduler THREADS = new Scheduler() {
            @Override
            public Step next() {
                return Thread.currentThread().isInterrupted() ? Step.GIVE_UP : Step.RUN_CYCLE;
            }

            @Override
            public void park(final long timeoutNs) {
                LockSupport.parkNanos(this, timeoutNs);
            }
        };

        /** What a caller whose write is not done may do. */
        enum Step {
            RUN_CYCLE, PARK, GIVE_UP
        }

        Step next();

        void park(long timeoutNs);
    }

    /** @param blockedCallers null unless group commit waits for callers that are waking up. */
    LocalWriter(
        final CallerCycle cycle,
        final LocalWrites writes,
        final EngineFailure failure,
        final BooleanSupplier isOpen,
        final boolean commitsWaitForFsync,
        final BlockedCallers blockedCallers,
        final Scheduler scheduler) {
        this.cycle = cycle;
        this.writes = writes;
        this.failure = failure;
        this.isOpen = isOpen;
        this.commitsWaitForFsync = commitsWaitForFsync;
        this.blockedCallers = blockedCallers;
        this.scheduler = scheduler;
    }

    @Override
    public void write(final LocalWrite write, final WriterLock.Waiter waiter, final long call) {
        submit(write, commitsWaitForFsync ? null : waiter, call);
        if (write.isDone()) {
            return;
        }
        beginWait(write);
        try {
            long parkNs = commitsWaitForFsync ? PARK_MAX_NS : RETRY_MIN_NS;
            for (Scheduler.Step step = nextStep(write); step != Scheduler.Step.GIVE_UP; step = nextStep(write)) {
                if (step == Scheduler.Step.RUN_CYCLE) {
                    if (cycle.tryRun() > 0 || write.isDone()) {
                        continue;
                    }
                    cycle.wakeEngine();
                }
                scheduler.park(parkNs);
                parkNs = Math.min(PARK_MAX_NS, 2 * parkNs);
            }
        } finally {
            endWait(write);
        }
    }

    @Override
    public void writeAsync(final LocalWrite write, final long call) {
        submit(write, null, call);
        cycle.wakeEngine();
    }

    /** @param waiter set if this caller should wait for the lock and apply its write. Otherwise it only appends, and only if the lock is free. */
    private void submit(final LocalWrite write, final WriterLock.Waiter waiter, final long call) {
        final boolean hasStack = StackGuard.hasRoomForCycle(call);
        if (!hasStack) {
            StackGuard.requireForBatch(call);
        }
        if (!isOpen.getAsBoolean()) {
            write.refuse(ReplyStatus.CLOSED);
            return;
        }
        if (!acceptAndLock(write, waiter, hasStack)) {
            return;
        }
        final boolean wasInterrupted = Thread.interrupted();
        boolean hasBacklog = false;
        try {
            if (cycle.hasEnded()) {
                writes.refuse(write, ReplyStatus.CLOSED);
            } else if (cycle.sequencer.append(write) && waiter != null) {
                cycle.sequencer.commitAppended();
                cycle.applier.applyCommitted(write.index());
                hasBacklog = writes.hasBacklog();
                if (!hasBacklog) {
                    writes.onAppliedByCaller();
                }
            }
        } catch (final Throwable ex) {
            failure.report(ex);
            writes.onFailed(write);
        } finally {
            writes.unlock();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        if (hasBacklog || cycle.isEngineNeeded()) {
            cycle.wakeEngine();
        }
    }

    /** Accepts the write. Returns true if this thread now holds the lock; otherwise the write is left for a later holder. */
    private boolean acceptAndLock(final LocalWrite write, final WriterLock.Waiter waiter, final boolean hasStack) {
        boolean isLocked = false;
        writes.accept(write);
        try {
            isLocked = hasStack && (waiter == null ? writes.lock.tryLock() : writes.lock.lock(waiter));
            return isLocked;
        } finally {
            if (!isLocked) {
                writes.offer(write);
                // A stopping engine sets its flag and then collects the offered writes, so it sees this write or this thread sees the flag.
                if (writes.hasEnded()) {
                    writes.finishAll();
                }
            }
        }
    }

    private void beginWait(final LocalWrite write) {
        write.waiter(Thread.currentThread());
        if (blockedCallers != null) {
            blockedCallers.enter();
        }
    }

    private Scheduler.Step nextStep(final LocalWrite write) {
        if (write.isDone() || failure.isFailed()) {
            return Scheduler.Step.GIVE_UP;
        }
        final Scheduler.Step step = scheduler.next();
        final boolean isLeftToOthers = step == Scheduler.Step.RUN_CYCLE && blockedCallers != null && blockedCallers.tryDefer(
            writes.unfinishedCount());
        return isLeftToOthers ? Scheduler.Step.PARK : step;
    }

    private void endWait(final LocalWrite write) {
        write.waiter(null);
        final boolean wereOthersDeferred = blockedCallers != null && blockedCallers.leave(writes.unfinishedCount());
        if (wereOthersDeferred || !write.isDone()) {
            cycle.wakeEngine();
        }
    }
}

package io.cairn.engine.pipeline;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.StoreWriter;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.pipeline.local.StackGuard;
import io.cairn.engine.pipeline.local.WriteWindow;
import io.cairn.engine.pipeline.local.WriterLock;
import io.cairn.engine.pipeline.signal.Backoff;
import io.cairn.threads.VirtualThreads;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Runs a store's write on its caller's thread: take the writer's lock, admit, append and, unless the commit needs an fsync, apply. Whatever cannot be
 * done at once is left to the {@link DutyCycle}, and the caller waits for it outside the lock. Thread-safe.
 *
 * <p>Crash argument: a write is finished only by the Applier, which applies only committed entries, and under {@code group} the commit index follows
 * the fsynced position. These are the same steps as for a command from the ring; only the thread differs.
 *
 * <p>Other events are safe too:
 * <ul>
 * <li>The interrupt flag is cleared while a thread runs engine code. An interrupted waiter gets {@code UNKNOWN}, and leaves its write and its buffer
 * to the engine.
 * <li>A caller probes its stack first. If that is short, another thread does the write. If it is shorter still, the call overflows before anything
 * has changed.
 * <li>All that a write needs is allocated before the engine accepts it, and the lock and the lists allocate nothing, so a full heap loses no write.
 * <li>An error in the engine is recorded before the lock is released, and checked by the next holder. Logged writes end as {@code UNKNOWN}, and the
 * others as {@code CLOSED}.
 * <li>A virtual thread queues its write and parks. It enters the monitors of the page cache and the callbacks pinned.
 * <li>A caller with a deadline only queues its write too, so nothing that the disk or another writer does can hold it. At the deadline it leaves like
 * an interrupted waiter. Its write keeps its place, ahead of that thread's later ones.
 * <li>A close waits for the accepted writes, and then marks the end under the lock, before any memory is unmapped.
 * <li>A read or {@code sync()} after asynchronous writes goes through the ring, whose requests are admitted after the writes that were queued before
 * them.
 * <li>Change streams read the same log and outcomes as for any other command.
 * </ul>
 *
 * <p>A write that needs room or a segment is queued, and later writes queue behind it. One that waits for an fsync or the throttle is already logged.
 * A caller waits for the lock only if other callers hold it and the commit needs no fsync. Otherwise it leaves its write for the next holder to
 * append.
 *
 * <p>A custom machine's reply that is longer than the command's buffer gets a new array, or {@code RESULT_DROPPED} if the heap is full. The machine
 * sees what it would behind a ring and a session: requests in native memory, and ticks for {@code session.timeout} after each command.
 */
public final class LocalWriter implements StoreWriter {
    private static final long WINDOW_POLL_NS = TimeUnit.MILLISECONDS.toNanos(2);
    /** About as long as it takes to park a virtual thread and to schedule it again. */
    private static final int HANDOVER_SPINS = 400;
    private static final int SPINS_PER_YIELD = 100;

    private final Backoff backoff = new Backoff();
    private final DutyCycle cycle;
    private final CycleArbiter arbiter;
    private final LocalWrites writes;
    private final IntSupplier inFlight;
    private final WriteWindow window;
    private final BooleanSupplier isOpen;
    private final boolean commitsWaitForFsync;
    private final CycleArbiter.Scheduler scheduler;

    LocalWriter(
        final DutyCycle cycle, final CycleArbiter arbiter, final WriteWindow window, final BooleanSupplier isOpen, final boolean commitsWaitForFsync,
        final CycleArbiter.Scheduler scheduler) {
        this.cycle = cycle;
        this.arbiter = arbiter;
        this.window = window;
        this.isOpen = isOpen;
        this.commitsWaitForFsync = commitsWaitForFsync;
        this.scheduler = scheduler;
        writes = cycle.writes();
        inFlight = writes::unfinishedCount;
    }

    @Override
    public void write(final LocalWrite write, final Runnable onQueued) {
        final boolean mayRunEngine = probe(write);
        while (window.isFullOfAbandoned() && isOpen.getAsBoolean()) {
            if (scheduler.givesUp() || write.leftNs() <= 0) {
                return;
            }
            scheduler.park(Math.min(WINDOW_POLL_NS, write.leftNs()));
        }
        try {
            submit(write, commitsWaitForFsync ? null : write.lockWaiter(), mayRunEngine);
            if (onQueued != null && !write.isDone()) {
                onQueued.run();
            }
            if (!mayRunEngine && !commitsWaitForFsync) {
                spinIfAlone(write);
            }
            if (!write.isDone()) {
                window.onBlockingWrite();
                arbiter.await(write, inFlight, scheduler);
            }
        } finally {
            if (write.isAccepted() && !write.isDone()) {
                window.abandon(write);
            }
        }
    }

    /** Hands the write to the engine's thread, which answers a lone caller within microseconds. */
    private void spinIfAlone(final LocalWrite write) {
        arbiter.afterCaller(true);
        for (int spins = writes.unfinishedCount() > 1 ? 0 : HANDOVER_SPINS; spins > 0 && !write.isDone(); spins--) {
            // The scheduler often wakes the engine's thread on this core, where spinning only delays it. A virtual thread would lose its carrier.
            if (spins % SPINS_PER_YIELD == 1 && !VirtualThreads.isCurrent() && !backoff.tryYield()) {
                return;
            }
            Thread.onSpinWait();
        }
    }

    @Override
    public boolean writeAsync(final LocalWrite write) {
        final boolean mayRunEngine = probe(write);
        if (!window.acquire(write)) {
            return false;
        }
        submit(write, null, mayRunEngine);
        arbiter.afterCaller(true);
        return true;
    }

    @Override
    public void writeBeyondWindow(final LocalWrite write) {
        StackGuard.requireForBatch();
        submit(write, null, false);
        arbiter.afterCaller(true);
    }

    /** Returns true if this thread may take the lock. Throws {@link StackOverflowError} if it could not even queue a write. */
    private static boolean probe(final LocalWrite write) {
        final boolean mayRunEngine = !write.hasDeadline() && CycleArbiter.mayRunEngine();
        if (!mayRunEngine) {
            StackGuard.requireForBatch();
        }
        return mayRunEngine;
    }

    /** @param waiter set if this caller should wait for the lock and apply its write. Otherwise it only appends, and only if the lock is free. */
    private void submit(final LocalWrite write, final WriterLock.Waiter waiter, final boolean mayRunEngine) {
        if (!isOpen.getAsBoolean()) {
            write.refuse(ReplyStatus.CLOSED);
            return;
        }
        if (!acceptAndLock(write, waiter, mayRunEngine)) {
            return;
        }
        final boolean wasInterrupted = Thread.interrupted();
        boolean hasBacklog = false;
        try {
            if (cycle.hasEnded()) {
                writes.refuseAsClosed(write);
            } else if (cycle.sequencer().append(write) && waiter != null) {
                cycle.sequencer().commitAppended();
                cycle.applier().applyCommitted(write.index());
                hasBacklog = writes.hasBacklog();
                if (!hasBacklog) {
                    writes.areCallersApplying(true);
                }
            }
        } catch (final Throwable ex) {
            cycle.failure().report(ex);
            writes.onFailed(write);
        } finally {
            writes.unlock();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        arbiter.afterCaller(hasBacklog);
    }

    /** Accepts the write. Returns true if this thread now holds the lock; otherwise the write is left for a later holder. */
    private boolean acceptAndLock(final LocalWrite write, final WriterLock.Waiter waiter, final boolean mayRunEngine) {
        boolean isLocked = false;
        writes.accept(write);
        try {
            isLocked = mayRunEngine && (waiter == null ? writes.lock.tryLock() : writes.lock.lock(waiter));
            return isLocked;
        } finally {
            if (!isLocked) {
                writes.offer(write);
            }
        }
    }
}

package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.WriterLock;

import java.util.function.BooleanSupplier;

/**
 * Runs a query on its caller's thread, under the writer's lock, which nobody holds during an fsync. Thread-safe.
 *
 * <p>The query is linearizable: a single node acknowledges a command only after it has applied it under that lock, and applies only what is
 * committed. So the state has every acknowledged command, and none that still waits for its fsync.
 */
record LocalReader(DutyCycle cycle, CycleArbiter arbiter, BooleanSupplier isOpen) implements MachineReader {
    @Override
    public boolean tryQuery(final LocalWrite query) {
        final WriterLock lock = cycle.writes().lock;
        if (!isOpen.getAsBoolean() || lock.isHeldByCurrentThread() || !CycleArbiter.mayRunEngine()) {
            return false;
        }
        if (!lock.lock(query.lockWaiter()) && !lock.lockAhead()) {
            return false;
        }
        final boolean wasInterrupted = Thread.interrupted();
        try {
            return !cycle.hasEnded() && cycle.applier().tryQuery(query);
        } catch (final Throwable ex) {
            cycle.failure().report(ex);
            return false;
        } finally {
            lock.unlock();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
            if (!query.isDone()) {
                arbiter.afterCaller(true);
            }
        }
    }
}

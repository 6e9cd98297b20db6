package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.source.FixedState;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.report.HeapWait;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import io.cairn.wal.io.IoBudget;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs an engine's checkpoints and backups: fixes the index of each on its caller's thread, and writes it on another. Thread-safe. */
final class BackgroundCopies implements AutoCloseable {
    private static final Executor THREADS = task -> SharedTask.runOnce("cairn-backup", task, Threads::reportUncaught);

    private final NodeSource node;
    private final Pipeline pipeline;
    private final HeapWait heapWait;
    /** Read-locked for each copy until it no longer needs the open log, and write-locked for good by {@link #close}. */
    private final StampedLock openLog = new StampedLock();

    BackgroundCopies(final NodeSource node, final HeapWait heapWait) {
        this.node = node;
        this.heapWait = heapWait;
        pipeline = node.pipeline();
    }

    CompletableFuture<Checkpoint.Report> checkpoint(final Checkpoint checkpoint) {
        return start(() -> checkpoint.fix(node, this::pause), state -> checkpoint.write(state, ioBudget(), NodeSource::park));
    }

    CompletableFuture<SnapshotManifest> backup(final Backup backup) {
        return start(() -> backup.fix(node, this::pause), state -> backup.write(state, ioBudget(), NodeSource::park).manifest());
    }

    private IoBudget ioBudget() {
        return node.storage().log().ioBudget();
    }

    private <T> CompletableFuture<T> start(final Supplier<FixedState> fix, final Function<FixedState, T> write) {
        final Lock reader = openLog.asReadLock();
        if (!reader.tryLock()) {
            return CompletableFuture.failedFuture(new EngineException("the engine is closed"));
        }
        FixedState state = null;
        try {
            final FixedState fixed = fix.get().onLogReleased(reader::unlock);
            state = fixed;
            // If the caller could cancel the task's own future, the task might never run, and so never close the state.
            return CompletableFuture.supplyAsync(() -> run(fixed, write), THREADS).copy();
        } catch (final RuntimeException | Error ex) {
            if (state == null) {
                reader.unlock();
            } else {
                state.close();
            }
            return CompletableFuture.failedFuture(ex);
        }
    }

    private <T> T run(final FixedState state, final Function<FixedState, T> write) {
        try (state) {
            return write.apply(state);
        } catch (final OutOfMemoryError ex) {
            // Wait for free heap, because failing the future also allocates.
            heapWait.await();
            throw ex;
        }
    }

    private void pause() {
        pipeline.checkRunning();
        if (pipeline.isOnAgentsThread()) {
            throw new EngineException("this call waits for the engine, so a thread of the engine cannot make it; make it on another thread, " +
                "or in invoker mode after doWork() has returned");
        }
        if (!pipeline.isOnInvokersThread() || pipeline.doWork() == 0) {
            NodeSource.park();
        }
    }

    /** Waits until no copy reads the open log. They go on without the engine. Call it after the pipeline has stopped. */
    @Override
    public void close() {
        openLog.writeLock();
    }
}

package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.snapshot.SnapshotManifest;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Takes snapshots back to back: {@link #run} starts a snapshot if none is in progress. Called by the generator thread between duty cycles. */
final class SnapshotLoop implements Runnable {
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

    private final EmbeddedEngine engine;
    private final Supplier<CompletableFuture<SnapshotManifest>> start;
    private CompletableFuture<SnapshotManifest> running;
    private long startNs;
    private int count;
    private long bytes;
    private long durationNs;

    SnapshotLoop(final EmbeddedEngine engine) {
        this(engine, engine.engine()::takeSnapshot);
    }

    SnapshotLoop(final EmbeddedEngine engine, final Supplier<CompletableFuture<SnapshotManifest>> start) {
        this.engine = engine;
        this.start = start;
    }

    @Override
    public void run() {
        if (running != null && running.isDone()) {
            finish();
        }
        if (running == null) {
            startNs = System.nanoTime();
            running = start.get();
        }
    }

    /** Waits for the snapshot in progress without starting another. */
    void await() {
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (running != null && !running.isDone()) {
            if (System.nanoTime() - deadlineNs >= 0) {
                throw new BenchException("a snapshot was not finished within " + TimeUnit.NANOSECONDS.toMinutes(TIMEOUT_NS) + " minutes");
            }
            if (engine.engine().doWork() == 0) {
                Thread.onSpinWait();
            }
        }
        if (running != null) {
            finish();
        }
    }

    private void finish() {
        try {
            final SnapshotManifest manifest = running.join();
            count++;
            bytes += manifest.storedBytes();
            durationNs += System.nanoTime() - startNs;
        } catch (final CompletionException ex) {
            throw new BenchException("a snapshot failed: " + Failures.reason(ex.getCause() == null ? ex : ex.getCause()), ex);
        } finally {
            running = null;
        }
    }

    int count() {
        return count;
    }

    long bytesMean() {
        return count == 0 ? 0 : bytes / count;
    }

    long durationMsMean() {
        return count == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(durationNs / count);
    }
}

package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.engine.EngineAccess;
import io.cairn.snapshot.store.SnapshotStore;

import java.util.concurrent.TimeUnit;

/**
 * Sends puts at a fixed rate through the snapshots that an engine takes by itself at an interval. A phase begins shortly before a snapshot, and lasts
 * until just before the next one, so it includes the freeing of the replaced pages and files. Owned by the generator thread.
 */
final class SnapshotCycles {
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);
    /** A phase ends when this share of the interval has passed. */
    private static final double INTERVAL_SHARE = 0.9;

    private final EmbeddedEngine engine;
    private final LoadSession session;
    private final SnapshotStore store;
    private final long rate;
    private final long tailNs;
    private boolean isPublished;
    private long publishedNs;

    SnapshotCycles(final EmbeddedEngine engine, final LoadSession session, final long rate, final long intervalNs) {
        this.engine = engine;
        this.session = session;
        this.rate = rate;
        store = EngineAccess.snapshots(engine.engine());
        tailNs = (long) (INTERVAL_SHARE * intervalNs);
    }

    /** Sends puts through requested snapshots, so that their code is compiled, and then until the engine's first own one is about to be due. */
    void warmUp(final KeyChooser keys) {
        final SnapshotLoop snapshots = new SnapshotLoop(engine);
        session.openLoopWhile(OperationMix.only(LoadOperation.PUT), keys, rate, tailNs, () -> {
            snapshots.run();
            return true;
        });
        snapshots.await();
        session.openLoop(OperationMix.only(LoadOperation.PUT), keys, rate, tailNs);
    }

    PhaseOutcome runCycle(final KeyChooser keys) {
        final long indexBefore = store.newestIndex();
        isPublished = false;
        final PhaseOutcome outcome = session.openLoopWhile(OperationMix.only(LoadOperation.PUT), keys, rate, TIMEOUT_NS, () -> {
            if (!isPublished) {
                isPublished = store.newestIndex() > indexBefore;
                publishedNs = System.nanoTime();
            }
            return !isPublished || System.nanoTime() - publishedNs < tailNs;
        });
        if (!isPublished) {
            throw new BenchException("the engine took no snapshot within " + TimeUnit.NANOSECONDS.toMinutes(TIMEOUT_NS)
                + " minutes: lower --duration, or leave put-snapshot out of --rows");
        }
        return outcome;
    }
}

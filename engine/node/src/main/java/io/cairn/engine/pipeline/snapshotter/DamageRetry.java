package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.snapshot.store.SnapshotDamage.Recheck;
import io.cairn.snapshot.store.SnapshotStore;
import org.agrona.CloseHelper;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Keeps reading a damaged snapshot while the node has no other that its log continues, because no timeout can tell a bad sector from a read error
 * that will pass. Once the snapshot verifies, the state is rebuilt from it. Runs on the Snapshotter.
 *
 * <p>It pauses while a snapshot is being written or received. Each attempt continues at the page that failed, after a pause that doubles.
 */
final class DamageRetry implements AutoCloseable {
    private static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(16);

    private final SnapshotStore store;
    private final StateRebuild rebuild;
    private final EngineStatistics statistics;
    private final NanoClock clock;
    /** Null unless a snapshot is being retried. The times below are valid only then. */
    private Recheck recheck;
    private long pauseNs;
    private long nextAttemptNs;

    DamageRetry(final SnapshotStore store, final StateRebuild rebuild, final EngineStatistics statistics, final NanoClock clock) {
        this.store = store;
        this.rebuild = rebuild;
        this.statistics = statistics;
        this.clock = clock;
    }

    /** Does one slice of work, which may begin a rebuild. Must not be called during one, or while a snapshot is being written or received. */
    int doWork(final long nowNs) {
        if (recheck == null) {
            recheck = store.damage().recheck(rebuild::canStartFrom);
            pause(PAUSE_MIN_NS);
        }
        if (nowNs - nextAttemptNs < 0) {
            return 0;
        }
        try {
            final Recheck.Outcome outcome = recheck.doWork();
            if (outcome == Recheck.Outcome.READING) {
                return 1;
            }
            if (outcome == Recheck.Outcome.INTACT && rebuild.beginFromReinstated()) {
                close();
                return 1;
            }
        } catch (final RuntimeException ex) {
            statistics.onError(new EngineException("the damaged snapshot cannot be used yet: " + ex.getMessage() + "; it is tried again", ex));
        }
        pause(Math.min(PAUSE_MAX_NS, 2 * pauseNs));
        return 1;
    }

    /** Reads the clock again, because a failed read can take seconds. */
    private void pause(final long durationNs) {
        pauseNs = durationNs;
        nextAttemptNs = clock.nanoTime() + durationNs;
    }

    /** Ends the retries. The next {@link #doWork} starts over. */
    @Override
    public void close() {
        CloseHelper.close(recheck);
        recheck = null;
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalException;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Periodically verifies all durable data, a slice at a time, to detect corruption while it can still be repaired. It checks the log's payload and
 * chain checksums, and then has the store scrub the snapshots. Damage that the scrubber reports triggers a new snapshot.
 *
 * <p>Runs on the Snapshotter, between snapshots.
 */
final class Scrubber {
    private static final int RECORDS_PER_SLICE = 4096;
    private static final long START_DELAY_NS = TimeUnit.MINUTES.toNanos(10);

    private enum Phase {
        RESTING, LOG, SNAPSHOTS
    }

    private final WriteAheadLog log;
    private final LogCursor cursor;
    private final SnapshotStore snapshots;
    private final EngineStatistics statistics;
    private final long intervalNs;
    private final boolean isMember;
    private Phase phase = Phase.RESTING;
    /** The next pass begins no earlier than this. */
    private long nextRunNs;
    /** The durable index when this pass began. Later entries are left to the next pass. */
    private long lastIndex;
    /** True if damage was found since the last {@link #takeDamaged}. */
    private boolean hasFoundDamage;
    /** The highest damaged entry that has been reported. */
    private long reportedIndex;

    /**
     * @param intervalNs the pause between the end of one pass and the start of the next, or 0 to disable scrubbing.
     * @param isMember true in a cluster, where damaged log entries can be fetched from peers.
     */
    Scrubber(
        final WriteAheadLog log,
        final SnapshotStore snapshots,
        final EngineStatistics statistics,
        final long intervalNs,
        final boolean isMember,
        final long nowNs,
        final long nowMs) {
        this.log = log;
        this.snapshots = snapshots;
        this.statistics = statistics;
        this.intervalNs = intervalNs;
        this.isMember = isMember;
        cursor = log.newCursor();
        // The interval counts from the oldest file, or a node that restarts more often would never be scrubbed.
        final long oldestMs = snapshots.listWithParts().stream().mapToLong(SnapshotManifest::createdMs).min().orElse(nowMs);
        final long ageNs = TimeUnit.MILLISECONDS.toNanos(Math.max(0, nowMs - oldestMs));
        nextRunNs = nowNs + Math.max(intervalNs - ageNs, Math.min(intervalNs, START_DELAY_NS));
    }

    int doWork(final long nowNs) {
        return switch (phase) {
            case RESTING -> begin(nowNs);
            case LOG -> scrubLog();
            default -> awaitSnapshots(nowNs);
        };
    }

    /** Returns the time until the next pass; at most 0 if one is due or under way. */
    long untilDueNs(final long nowNs) {
        return intervalNs == 0 ? Long.MAX_VALUE : nextRunNs - nowNs;
    }

    private int begin(final long nowNs) {
        if (intervalNs == 0 || nowNs - nextRunNs < 0) {
            return 0;
        }
        lastIndex = WriteAheadLog.index(log.durablePosition());
        phase = Phase.LOG;
        try {
            cursor.seek(log.firstIndex());
        } catch (final WalException failure) {
            onLogFailure(failure);
        }
        return 1;
    }

    private int scrubLog() {
        try {
            for (int i = 0; i < RECORDS_PER_SLICE; i++) {
                if (!cursor.next()) {
                    skipFaulty();
                    break;
                }
                if (cursor.index() > lastIndex) {
                    endLogPhase();
                    break;
                }
                if (!cursor.verifyRecord()) {
                    if (isMember) {
                        cursor.suspect();
                        break;
                    }
                    throw new WalException(
                        WalException.Kind.CORRUPT,
                        "entry " + cursor.index() + " of the log is damaged: it does not match its checksums; take a snapshot now and run " +
                            "'cairn wal verify'");
                }
            }
        } catch (final WalException failure) {
            onLogFailure(failure);
        }
        return 1;
    }

    private void onLogFailure(final WalException failure) {
        if (failure.kind() == WalException.Kind.IO) {
            statistics.onError(failure);
        } else {
            statistics.onDamage(failure);
            hasFoundDamage = true;
            reportedIndex = log.repairs().lastDamagedIndex();
        }
        endLogPhase();
    }

    /** Skips a damaged range of a member's log once its extent is known. The range is repaired from peers. */
    private void skipFaulty() {
        if (!cursor.isFaulty()) {
            endLogPhase();
            return;
        }
        final FaultyRange range = log.repairs().from(cursor.nextIndex());
        if (range == null || range.first() > cursor.nextIndex()) {
            return;
        }
        if (range.last() >= lastIndex || !cursor.seek(range.last() + 1)) {
            endLogPhase();
        }
    }

    private void endLogPhase() {
        cursor.release();
        phase = Phase.SNAPSHOTS;
        snapshots.damage().scrub();
    }

    private int awaitSnapshots(final long nowNs) {
        if (snapshots.damage().isScrubbing()) {
            return 0;
        }
        phase = Phase.RESTING;
        nextRunNs = nowNs + intervalNs;
        statistics.onScrubbed();
        return 1;
    }

    /**
     * Verifies every byte of a snapshot, and quarantines and reports it if it is damaged. The Snapshotter calls this only while it is not writing a
     * snapshot.
     *
     * @return true if the snapshot was damaged, so that a new one is needed.
     */
    static boolean isDamaged(final SnapshotStore snapshots, final SnapshotManifest manifest, final EngineStatistics statistics) {
        try {
            final List<SnapshotFinding> findings = snapshots.verify(manifest);
            findings.forEach(finding -> report(finding, statistics));
            return !findings.isEmpty();
        } catch (final StorageException ex) {
            statistics.onError(new SnapshotException("the snapshot " + manifest.name() + " cannot be verified now: " + ex.getMessage(), ex));
            return false;
        }
    }

    static void report(final SnapshotFinding finding, final EngineStatistics statistics) {
        statistics.onDamage(new IllegalStateException("snapshot damaged: " + finding + "; it was set aside, a new one is being taken"));
    }

    /** Abandons the current pass and releases the log cursor, because a snapshot installation may reset the log. */
    void restart() {
        cursor.release();
        phase = Phase.RESTING;
    }

    /** Returns true if the scrub or another reader has found damage in the log since the last call. */
    boolean takeDamaged() {
        if (log.repairs().lastDamagedIndex() > reportedIndex) {
            reportedIndex = log.repairs().lastDamagedIndex();
            hasFoundDamage = true;
            statistics.onDamage(new WalException(WalException.Kind.CORRUPT,
                "a reader has found entry " + reportedIndex + " of the log damaged; a snapshot takes its place, but check the disk"));
        }
        final boolean taken = hasFoundDamage;
        hasFoundDamage = false;
        return taken;
    }

    void close() {
        cursor.close();
    }
}

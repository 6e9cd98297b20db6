package io.cairn.engine.sim;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.collections.MutableLong;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A restorable backup: the backup directory after a power loss that directly followed a successful backup, and the point to restore.
 *
 * @param disk the simulated disk that holds the backup directory.
 * @param untilIndex the last log entry to restore, or {@link #NEWEST}.
 * @param offsetMs a lower bound on log time minus real time when the backup was taken.
 */
record BackupImage(SimulatedStorageIo disk, long untilIndex, long offsetMs) {
    static final Path DIRECTORY = Path.of("/backup");
    static final long NEWEST = -1;

    private static final long STEP_NS = 100_000;
    private static final long START_MAX_NS = 30_000_000_000L;
    /**
     * How far log time may lag after a restore. A backup ignores a clock offset of up to one second, and a follower learns the log time with a delay.
     */
    private static final long LATE_MAX_MS = 1_300;
    /** How far log time may be ahead after a restore. This is longer than a run, but far less than the injected wall-clock errors of several days. */
    private static final long EARLY_MAX_MS = 300_000;

    /** The result of a restore: the index of the last restored entry, and the member's state once it is leader. */
    record Restored(long index, Rows rows) {
    }

    /** Restores this backup onto a member's empty disk and makes that member the only one in a new cluster. */
    void restoreTo(final SimulatedMember member, final SplittableRandom random) {
        final Backup backup = EngineAccess.backup(disk, DIRECTORY, member.clocks()::epochMs, () -> random.nextLong(1, Long.MAX_VALUE));
        try {
            if (untilIndex == NEWEST) {
                backup.restore(member.newContext(), null);
            } else {
                backup.restoreUntil(member.newContext(), null, untilIndex);
            }
            member.recover();
        } catch (final RuntimeException ex) {
            throw new AssertionError("backup cannot be restored: " + ex.getMessage(), ex);
        }
    }

    /**
     * Restores this backup into a temporary member with its own network and clock, and returns its state. The simulated cluster does not advance
     * meanwhile.
     */
    Restored open(final FaultMix mix, final SplittableRandom random, final long startNs) {
        final MutableLong nowNs = new MutableLong(startNs);
        final Coverage uncounted = new Coverage();
        final SimulatedNetwork network = new SimulatedNetwork(1, mix, random, nowNs::get, uncounted, message -> true);
        final SimulatedMember member = new SimulatedMember(0, mix, random, network, nowNs::get, uncounted, new KeyValueUnderTest(mix.variant()));
        restoreTo(member, random);
        member.launch();
        final StorageEngine engine = member.engine();
        final long recoveryIndex = EngineAccess.log(engine).recovery().lastIndex();
        final boolean dependsOnTime = untilIndex == NEWEST && Rows.copyOf(engine).hasExpiring();
        while (!engine.isLeader() || engine.appliedIndex() <= recoveryIndex) {
            if (nowNs.addAndGet(STEP_NS) - startNs > START_MAX_NS) {
                throw new AssertionError("backup cannot be restored: no progress; " + SimulatedMember.describe(List.of(member)));
            }
            member.doWork();
        }
        if (dependsOnTime) {
            checkLogTime(member);
        }
        // In a cluster, recovery appended a configuration entry, which is not part of the restored history.
        return new Restored(mix.variant().isSingleNode() ? recoveryIndex : recoveryIndex - 1, Rows.copyOf(engine));
    }

    /** Checks that log time has advanced by the age of the backup, so that keys that expired in the meantime are not revived. */
    private void checkLogTime(final SimulatedMember member) {
        final WriteAheadLog log = EngineAccess.log(member.engine());
        try (LogCursor last = log.newCursor()) {
            last.seek(log.lastIndex());
            last.next();
            final long aheadMs = last.timestampMs() - member.clocks().epochMs() - offsetMs;
            if (aheadMs < -LATE_MAX_MS || aheadMs > EARLY_MAX_MS) {
                throw new AssertionError("log time after a restore: it differs by " + aheadMs + " ms from that of the backup plus its age");
            }
        }
    }
}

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
 * A backup directory as a power loss leaves it right after a backup reported success, and a point to which it can be restored.
 *
 * @param disk       holds the directory.
 * @param untilIndex last entry to restore, or {@link #NEWEST}.
 * @param offsetMs   lower bound of log time minus real time at the backup.
 */
record BackupImage(SimulatedStorageIo disk, long untilIndex, long offsetMs) {
    static final Path DIRECTORY = Path.of("/backup");
    static final long NEWEST = -1;

    private static final long STEP_NS = 100_000;
    private static final long START_MAX_NS = 30_000_000_000L;
    /** A backup ignores a clock offset of up to a second, and a follower hears the time late. */
    private static final long LATE_MAX_MS = 1_300;
    /** More than a run lasts, and far less than the days by which wall clocks are wrong. */
    private static final long EARLY_MAX_MS = 300_000;

    /** What a restored member serves: the last entry of the old history, and the state once it leads. */
    record Restored(long index, Rows rows) {
    }

    /** Restores onto the empty disk of a member, and makes that the only member of a new cluster. */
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

    /** Restores and starts a member that has a network and a clock of its own, while the simulated cluster stands still. */
    Restored open(final FaultMix mix, final SplittableRandom random, final long startNs) {
        final MutableLong nowNs = new MutableLong(startNs);
        final Coverage uncounted = new Coverage();
        final SimulatedNetwork network = new SimulatedNetwork(1, mix, random, nowNs::get, uncounted, message -> true);
        final SimulatedMember member = new SimulatedMember(0, mix, random, network, nowNs::get, uncounted, new KeyValueUnderTest(mix.variant()));
        restoreTo(member, random);
        member.launch();
        final StorageEngine engine = member.engine();
        final long recoveryIndex = EngineAccess.log(engine).recovery().lastIndex();
        final boolean dependsOnTime = untilIndex == NEWEST && Rows.of(engine).hasExpiring();
        while (!engine.isLeader() || engine.appliedIndex() <= recoveryIndex) {
            if (nowNs.addAndGet(STEP_NS) - startNs > START_MAX_NS) {
                throw new AssertionError("backup cannot be restored: no progress; " + SimulatedMember.describe(List.of(member)));
            }
            member.doWork();
        }
        if (dependsOnTime) {
            checkLogTime(member);
        }
        // Recovery as a cluster has appended a configuration.
        return new Restored(mix.variant().isSingleNode() ? recoveryIndex : recoveryIndex - 1, Rows.of(engine));
    }

    /** Log time has moved on by the age of the backup, so keys that expired meanwhile stay expired. */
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

package io.cairn.engine.sim;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Backs up random members into one directory while faults are injected, and restores every backup that reports success. The restored state must
 * contain every write that was acknowledged before the backup began. A restored cluster gets a new checker. Single-threaded.
 */
final class BackupChecker {
    private static final long CHECKPOINT_MAX_NS = 600_000_000L;
    private static final long ATTEMPT_MAX_NS = 2_000_000_000L;
    private static final long FINAL_BACKUP_TIMEOUT_NS = 30_000_000_000L;
    /** How old a backup is, in simulated time, when it is restored for verification. */
    private static final long BACKUP_AGE_NS = 3_600_000_000_000L;
    private static final int POWER_LOSS_OPERATIONS_MAX = 40;

    private final List<SimulatedMember> members;
    private final FaultMix mix;
    private final SplittableRandom random;
    private final AcknowledgedWrites acknowledged;
    private final Coverage coverage;
    private final FeatureScenario.Host host;
    private final boolean includesLog;
    private final int retain;
    /** The expected results of point-in-time restores: copies of the state by log index, without keys that expire. */
    private final TreeMap<Long, Rows> checkpoints = new TreeMap<>();
    private final List<BackupImage> images = new ArrayList<>();
    private SimulatedStorageIo disk;
    private boolean isDamaged;
    private long newestIndex;
    private long backupAtNs;
    private long checkpointAtNs;
    private Throwable lastFailure;

    /** Thrown to abort a backup when its source member has stopped or its deadline has passed. */
    private static final class Aborted extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    BackupChecker(
        final List<SimulatedMember> members,
        final FaultMix mix,
        final SplittableRandom random,
        final AcknowledgedWrites acknowledged,
        final Coverage coverage,
        final FeatureScenario.Host host) {
        this.members = members;
        this.mix = mix;
        this.random = random;
        this.acknowledged = acknowledged;
        this.coverage = coverage;
        this.host = host;
        includesLog = random.nextBoolean();
        retain = random.nextBoolean() ? 0 : 2;
        disk = new SimulatedStorageIo(random.nextLong());
        schedule();
    }

    private void schedule() {
        backupAtNs = host.simulatedNs() + random.nextLong(2 * mix.features().backupMeanNs());
    }

    /** Runs a backup if one is due. The simulation advances during the backup, at most until {@code untilNs}. */
    void step(final long untilNs) {
        final long nowNs = host.simulatedNs();
        final SimulatedMember member = members.get(random.nextInt(members.size()));
        if (!isServing(member)) {
            return;
        }
        if (includesLog && nowNs >= checkpointAtNs) {
            checkpointAtNs = nowNs + random.nextLong(CHECKPOINT_MAX_NS);
            checkpoints.put(member.engine().appliedIndex(), Rows.copyOf(member.engine()).withoutExpiring());
        }
        if (nowNs >= backupAtNs) {
            if (random.nextDouble() < mix.features().backupFaultShare()) {
                injectFault();
            }
            backUpAndVerify(member, Math.min(untilNs, nowNs + ATTEMPT_MAX_NS));
            schedule();
        }
    }

    private static boolean isServing(final SimulatedMember member) {
        return member.isAwake() && member.hasState() && member.engine().appliedIndex() > 0;
    }

    private void injectFault() {
        if (random.nextBoolean()) {
            disk.losePowerAt(disk.operations() + random.nextInt(POWER_LOSS_OPERATIONS_MAX));
        } else if (!images.isEmpty()) {
            DiskDamage.flip(disk, random);
            isDamaged = true;
            host.event("bits flip in the backup directory");
        }
    }

    /**
     * Checks that a backup succeeds once all faults are healed, whatever earlier attempts left in the directory.
     *
     * @param current supplies the cluster's members, which a pending membership change may still replace; empty while there is no leader.
     * @return the member that was backed up.
     */
    SimulatedMember backUpAfterHealing(final Supplier<List<SimulatedMember>> current) {
        final long deadlineNs = host.simulatedNs() + FINAL_BACKUP_TIMEOUT_NS;
        while (host.simulatedNs() < deadlineNs) {
            final List<SimulatedMember> core = current.get();
            final SimulatedMember member = core.isEmpty() ? null : core.get(random.nextInt(core.size()));
            if (member != null && isServing(member) && backUpAndVerify(
                member, Math.min(deadlineNs, host.simulatedNs() + FINAL_BACKUP_TIMEOUT_NS / 4))) {
                return member;
            }
            if (isDamaged && String.valueOf(lastFailure).contains("may belong to another history") && hasLostItsIdentity()) {
                host.event("the operator names another backup directory");
                disk = new SimulatedStorageIo(random.nextLong());
                isDamaged = false;
            }
            for (final long retryNs = host.simulatedNs() + ATTEMPT_MAX_NS / 8; host.simulatedNs() < retryNs;) {
                host.advance();
            }
        }
        throw new AssertionError("no backup succeeds after healing: " + lastFailure + "; " + SimulatedMember.describe(members), lastFailure);
    }

    /**
     * Returns true if damage destroyed {@code backup.info} and every manifest. A backup must then refuse the directory, which could hold another
     * cluster's only copy.
     */
    private boolean hasLostItsIdentity() {
        return !new BackupCatalog(disk, BackupImage.DIRECTORY, ReadPace.NONE).hasHistory();
    }

    /**
     * Backs up a restored cluster into the lost cluster's directory. This must be refused unless the cluster was restored from the newest backup
     * there.
     */
    void backUpRestoredCluster(final SimulatedMember member, final long restoredIndex) {
        if (restoredIndex == newestIndex) {
            checkpoints.tailMap(restoredIndex, false).clear();
            backUpAndVerify(member, host.simulatedNs() + ATTEMPT_MAX_NS);
            return;
        }
        if (backUp(member, host.simulatedNs() + ATTEMPT_MAX_NS) != null) {
            throw new AssertionError("backup mixes two histories: member " + member.id() + " was accepted in the directory of the lost cluster");
        }
        if (String.valueOf(lastFailure.getMessage()).contains("history")) {
            coverage.add(Coverage.Event.BACKUP_OF_OTHER_HISTORY_REFUSED);
        }
    }

    /** Returns a random verified backup, or null if there is none. */
    BackupImage anyImage() {
        return images.isEmpty() ? null : images.get(random.nextInt(images.size()));
    }

    private boolean backUpAndVerify(final SimulatedMember member, final long deadlineNs) {
        final long leastIndex = acknowledged.lastIndex();
        final long startMs = epochMs();
        final boolean isFollower = !member.engine().isLeader();
        final Backup backup = backUp(member, deadlineNs);
        if (backup == null) {
            return false;
        }
        // Allow for clock drift: the member's clock may have run up to three times as fast since the backup read the time.
        final long offsetMs = backup.report().time().toEpochMilli() - epochMs() - (mix.isClockDrifting() ? 2 * (epochMs() - startMs) : 0);
        final BackupImage image = new BackupImage(disk.afterPowerLoss(random.nextLong()), BackupImage.NEWEST, offsetMs);
        final long index = open(image).index();
        if (index < leastIndex) {
            throw new AssertionError("backup is older than its start: that of member " + member.id() + " restores entry " + index + ", but entry " +
                leastIndex + " was acknowledged before it began");
        }
        newestIndex = index;
        coverage.add(Coverage.Event.BACKUP_VERIFIED);
        coverage.add(Coverage.Event.BACKUP_OF_A_FOLLOWER, isFollower ? 1 : 0);
        coverage.add(Coverage.Event.BACKUP_OVER_DAMAGE, isDamaged ? 1 : 0);
        verifyPointInTime(backup, image);
        return true;
    }

    /** Takes a backup of the member. Returns null if it failed. */
    private Backup backUp(final SimulatedMember member, final long deadlineNs) {
        final StorageEngine engine = member.engine();
        final Runnable pause = () -> pause(member, engine, deadlineNs);
        final Backup backup = EngineAccess.backup(disk, BackupImage.DIRECTORY, this::epochMs, random::nextLong)
            .includeLog(includesLog).retain(retain).progress((name, copiedBytes, allBytes) -> pause.run());
        host.event("backup of member " + member.id() + " begins");
        try {
            member.errors().setEnabled(true);
            EngineAccess.takeBackup(backup, engine, random.nextBoolean(), pause);
            disk.losePowerAt(Long.MAX_VALUE);
            host.event("backup succeeds");
            return backup;
        } catch (final SimulatedCrash ex) {
            lastFailure = ex;
            disk.powerLoss(random.nextLong());
            coverage.add(Coverage.Event.BACKUP_POWER_LOSS);
        } catch (final Aborted | EngineException | SnapshotException | StorageException | WalException ex) {
            lastFailure = ex;
            disk.processCrash();
            coverage.add(Coverage.Event.BACKUP_FAILED);
        } finally {
            member.errors().setEnabled(false);
        }
        host.event("backup fails: " + lastFailure);
        return null;
    }

    private long epochMs() {
        return MemberClocks.EPOCH_MS + TimeUnit.NANOSECONDS.toMillis(host.simulatedNs());
    }

    private void pause(final SimulatedMember member, final StorageEngine engine, final long deadlineNs) {
        member.errors().setEnabled(false);
        do {
            try {
                host.advance();
            } catch (final RuntimeException ex) {
                // Rethrow as an AssertionError, so that a cluster failure is not mistaken for an expected backup failure.
                throw new AssertionError(ex.getMessage(), ex);
            }
            if (member.engine() != engine || host.simulatedNs() >= deadlineNs) {
                throw new Aborted();
            }
        } while (!member.isAwake());
        member.errors().setEnabled(true);
    }

    private BackupImage.Restored open(final BackupImage image) {
        final BackupImage.Restored restored = image.open(mix.afterRestore(), random.split(), host.simulatedNs() + BACKUP_AGE_NS);
        acknowledged.check(restored.rows(), restored.index(), "the backup of entry " + restored.index());
        images.add(image);
        return restored;
    }

    private void verifyPointInTime(final Backup backup, final BackupImage newest) {
        final List<Long> targets = new ArrayList<>();
        backup.ranges().forEach(range -> targets.addAll(checkpoints.subMap(range.firstIndex(), false, range.lastIndex(), true).keySet()));
        // After damage, older restore points may be lost, because a backup repairs only the files that its newest copy needs.
        if (targets.isEmpty() || isDamaged) {
            return;
        }
        final long index = targets.get(random.nextInt(targets.size()));
        final BackupImage.Restored restored = open(new BackupImage(newest.disk(), index, newest.offsetMs()));
        final String difference = restored.rows().withoutExpiring().differenceFrom(checkpoints.remove(index));
        if (restored.index() != index || difference != null) {
            throw new AssertionError("point-in-time restore is wrong: entry " + restored.index() + " for entry " + index + ", " + difference);
        }
        coverage.add(Coverage.Event.POINT_IN_TIME_RESTORE);
    }
}

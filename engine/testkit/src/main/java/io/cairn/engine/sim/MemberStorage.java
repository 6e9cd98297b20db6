package io.cairn.engine.sim;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.util.SplittableRandom;

import static io.cairn.engine.sim.SimulatedMember.DATA;
import static io.cairn.engine.sim.SimulatedMember.SNAPSHOTS;

/** One simulated member's disk, which outlives its processes, and the damage, errors and lack of space that can be injected. Single-threaded. */
final class MemberStorage {
    private static final int RENAME = 2;
    private static final long CAPACITY_BYTES = 1L << 40;

    private final int id;
    private final FaultMix mix;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final DrawnSettings settings;
    private final TransientErrors errors;
    private final SnapshotChecker snapshots;
    private long capacityBytes;
    private SimulatedStorageIo disk;
    private FaultPlan diskFault = FaultPlan.NONE;
    private boolean mayFail;
    private boolean hasFailed;
    private boolean mayBeDamaged;
    private boolean isDamaged;
    private boolean isFull;
    private boolean isVolumeFull;
    private boolean mayHaveLostEntries;
    /** True while the disk's only damage is at most one flipped bit in the log, so that the loss of acknowledged entries must be detectable. */
    private boolean isDamageDetectable = true;
    private int bitsFlipped;
    private int diskGeneration;

    MemberStorage(
        final int id,
        final FaultMix mix,
        final SplittableRandom random,
        final Coverage coverage,
        final DrawnSettings settings,
        final TransientErrors errors) {
        this.id = id;
        this.mix = mix;
        this.random = random;
        this.coverage = coverage;
        this.settings = settings;
        this.errors = errors;
        snapshots = new SnapshotChecker(id, SNAPSHOTS, coverage);
        capacityBytes = mix.variant().hasVolume() ? mix.variant().volume() : CAPACITY_BYTES;
        attachDisk(newDisk(random.nextLong()));
    }

    SimulatedStorageIo disk() {
        return disk;
    }

    SnapshotChecker snapshots() {
        return snapshots;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    boolean isVolumeFull() {
        return isVolumeFull;
    }

    /** Returns true if an injected failure or a full disk may hit the current process. */
    boolean mayFail() {
        return mayFail;
    }

    /** Returns true if an injected failure or a full disk may have hit any process so far. */
    boolean hasHadFailures() {
        return mayFail || hasFailed;
    }

    /** Without fsync, a power loss drops acknowledged entries, so it is allowed only on the minority that the cluster can afford to lose. */
    boolean mayLosePower() {
        return "group".equals(mix.durability()) || mayBeDamaged;
    }

    private SimulatedStorageIo newDisk(final long seed) {
        return new SimulatedStorageIo(seed).seedIds(seed).capacityBytes(capacityBytes).countsOpenFiles(mix.variant().hasVolume())
            .damageRunBytes(mix.variant().hasVolume() ? PageDamage.PAGE_BYTES : PageDamage.UNREADABLE_BYTES);
    }

    private void attachDisk(final SimulatedStorageIo next) {
        diskFault = FaultPlan.NONE;
        disk = next.faults((number, operation, path) -> {
            final StorageException.Kind kind = diskFault.decide(number, operation, path);
            return kind != null ? kind : errors.decide(number, operation, path);
        });
    }

    /** Returns the disk as a newly started process sees it, with Windows file rules if the run uses them. */
    StorageIo storageForNewProcess() {
        return mix.variant().isWindows() ? disk.onWindows() : disk;
    }

    /** Returns true if the member's last crash may have lost acknowledged entries, which the os and interval durability levels allow. */
    boolean mayHaveLostEntries() {
        return mayHaveLostEntries;
    }

    /**
     * Allows or forbids damage to this member's disk, if it is in the minority that may be damaged. Allow it only once a cluster exists from which
     * the member can recover.
     */
    void mayBeDamaged(final boolean value) {
        mayBeDamaged = value && mix.isWeak(id);
    }

    /** Flips bits on the disk of the running member. Returns false if this disk must not be damaged. */
    boolean injectBitRot(final SplittableRandom faultRandom) {
        if (!mayBeDamaged || !"group".equals(mix.durability())) {
            return false;
        }
        onDamaged();
        isDamageDetectable = false;
        DiskDamage.flip(disk, faultRandom);
        coverage.add(Coverage.Event.ROT_WHILE_RUNNING);
        return true;
    }

    /** Damages snapshot pages of the running member. Returns false if that is not allowed for this member, or if it has no stored pages. */
    boolean damagePages(final SplittableRandom faultRandom, final boolean isUnreadable) {
        if (!mayBeDamaged || !"group".equals(mix.durability()) || mix.cachePagesOf(id) == 0 ||
            !new PageDamage(disk, SNAPSHOTS, faultRandom, coverage).inject(isUnreadable)) {
            return false;
        }
        onDamaged();
        isDamageDetectable = false;
        coverage.add(isUnreadable ? Coverage.Event.PAGE_UNREADABLE : Coverage.Event.PAGE_FLIPPED);
        return true;
    }

    private void onDamaged() {
        isDamaged = true;
        coverage.add(Coverage.Event.DAMAGE_ON_A_FULL_VOLUME, isVolumeFull ? 1 : 0);
    }

    /**
     * Returns true if the disk's only damage is at most one flipped bit in the log. Every acknowledged entry must then be present or reported as
     * lost.
     */
    boolean isDamageDetectable() {
        return isDamageDetectable;
    }

    /** Returns how many times the member's disk has been replaced. */
    int diskGeneration() {
        return diskGeneration;
    }

    /** Injects random damage into the disk of a stopped member. Call it before anything reads the disk for the next start. */
    void damage() {
        // After a mere process crash, unsynced writes are still in the OS page cache, which disk damage cannot affect.
        final boolean isAllOnDisk = "group".equals(mix.durability()) || mayHaveLostEntries;
        mayHaveLostEntries = false;
        if (mix.hasSnapshotDamage()) {
            damageNewestSnapshot();
        }
        if (!mayBeDamaged || !isAllOnDisk || random.nextDouble() >= mix.damageShare()) {
            return;
        }
        if (random.nextDouble() < mix.blankShare()) {
            coverage.add(Coverage.Event.DISK_LOST);
            replaceWithEmptyDisk();
        } else {
            final boolean isIntact = !isDamaged;
            onDamaged();
            if (random.nextInt(3) == 0) {
                DiskDamage.flipLogBit(disk, isIntact, random, coverage);
                isDamageDetectable &= ++bitsFlipped == 1;
            } else {
                DiskDamage.inject(disk, random, coverage);
                isDamageDetectable = false;
            }
        }
    }

    /**
     * May damage the newest snapshot, at most once per run, in a way that a single node must survive: beyond repair if a fallback snapshot exists and
     * is kept, and otherwise within its parity. Before that, it may lose its parity.
     */
    private void damageNewestSnapshot() {
        if (isDamaged || random.nextInt(3) != 0) {
            return;
        }
        final PageDamage damage = new PageDamage(disk, SNAPSHOTS, random, coverage);
        if (settings.keepsFallback(true) && snapshots.hasFallback(disk, StoredLog.firstIndex(storageForNewProcess(), DATA.resolve("wal")))) {
            if (damage.flipBitInNewestChain()) {
                onDamaged();
                coverage.add(Coverage.Event.DAMAGE_BESIDE_A_FALLBACK);
            }
        } else if (random.nextInt(3) == 0) {
            coverage.add(Coverage.Event.START_WITHOUT_PARITY, damage.removeParity() ? 1 : 0);
        } else if (damage.damageWithinParity()) {
            onDamaged();
            coverage.add(Coverage.Event.DAMAGE_WITHIN_PARITY);
        }
    }

    /** Replaces the member's disk with an empty one, as an operator would. */
    void replaceWithEmptyDisk() {
        attachDisk(newDisk(random.nextLong()));
        isDamaged = false;
        isFull = false;
        isDamageDetectable = true;
        bitsFlipped = 0;
        diskGeneration++;
    }

    /** Makes one of the disk's next operations fail with an I/O error or ENOSPC. */
    void failDisk() {
        final int choice = random.nextInt(4);
        // Renames are rare, so fail the very next one.
        final int skip = choice == RENAME ? 0 : random.nextInt(6);
        final boolean isFullNow = random.nextBoolean();
        final int[] seen = new int[1];
        mayFail = true;
        diskFault = (number, operation, path) -> {
            final boolean isSync = operation == SimulatedOperation.FORCE || operation == SimulatedOperation.FORCE_RANGE;
            final boolean isIt = switch (choice) {
                case 0 -> isSync;
                case 1 -> operation == SimulatedOperation.WRITE;
                case RENAME -> operation == SimulatedOperation.RENAME;
                default -> operation.isChanging();
            };
            if (!isIt || seen[0]++ != skip) {
                return null;
            }
            if (isSync) {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_FORCE : Coverage.Event.FORCE_FAILED);
            } else if (operation == SimulatedOperation.RENAME) {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_RENAME : Coverage.Event.RENAME_FAILED);
            } else {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_WRITE : Coverage.Event.WRITE_FAILED);
            }
            return isFullNow ? StorageException.Kind.NO_SPACE : StorageException.Kind.IO;
        };
    }

    /** Shrinks the disk so that almost no free space remains, until {@link #freeDisk} is called. */
    void fillDisk() {
        final long free = disk.usableSpaceBytes(DATA);
        disk.capacityBytes(capacityBytes - Math.max(0, free - random.nextInt(200_000)));
        mayFail = true;
        isFull = true;
        coverage.add(Coverage.Event.DISK_FULL);
    }

    /** Makes snapshot writes fail for lack of space until {@link #heal} is called. The log can still grow. */
    void fillSnapshotDisk() {
        disk.capacityBytes(SNAPSHOTS, 0);
        mayFail = true;
        isFull = true;
    }

    void freeDisk() {
        disk.capacityBytes(capacityBytes);
        isFull = false;
    }

    /** Removes the volume's size limit, as if an operator had added space. */
    void enlargeVolume() {
        coverage.add(Coverage.Event.VOLUME_ENLARGED, capacityBytes < CAPACITY_BYTES ? 1 : 0);
        capacityBytes = CAPACITY_BYTES;
        disk.capacityBytes(capacityBytes);
    }

    long capacityBytes() {
        return capacityBytes;
    }

    /** Records whether the filler has filled the cluster's volumes and not yet emptied them. Used only for coverage counts. */
    void onVolumeFull(final boolean value) {
        isVolumeFull = value;
    }

    /** Returns true if errors were ever injected into this member's disk operations. */
    boolean hasHadDiskErrors() {
        return hasHadFailures() || errors.hasHitDisk();
    }

    /** Returns true while a full-disk fault is active on this member. */
    boolean isFull() {
        return isFull;
    }

    /** Replaces the disk by what the end of the member's process leaves of it. */
    void onStop(final boolean isLosingPower, final boolean detectsLostPages) {
        final SimulatedStorageIo before = disk;
        mayHaveLostEntries = isLosingPower && !"group".equals(mix.durability());
        if (mayHaveLostEntries && mix.variant().isLostPages() && detectsLostPages) {
            coverage.add(Coverage.Event.PAGES_LOST_WITHOUT_A_REBOOT);
            attachDisk(before.afterLostPages(random.nextLong()));
        } else {
            attachDisk(isLosingPower ? before.afterPowerLoss(random.nextLong()) : before.handOverAfterProcessCrash());
        }
        before.close();
        if (mayHaveLostEntries) {
            coverage.add(Coverage.Event.POWER_LOSS_OF_THE_UNFORCED);
        }
        hasFailed |= mayFail;
        mayFail = isFull;
    }

    /** Ends all faults. Existing damage remains. */
    void heal() {
        freeDisk();
        mayBeDamaged = false;
        diskFault = FaultPlan.NONE;
        errors.end();
        disk.capacityBytes(null, 0);
        disk.losePowerAt(Long.MAX_VALUE);
    }
}

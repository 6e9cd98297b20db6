package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.storage.ClockFile;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * One simulated member: the production engine on a simulated disk with simulated clocks, and the faults that can be injected into it.
 * Single-threaded.
 */
final class SimulatedMember {
    private static final Path DATA = Path.of("/data");
    static final Path SNAPSHOTS = DATA.resolve("snapshots");
    private static final int CRASH_DELAY_OPERATIONS_MAX = 40;
    private static final int QUICK_READER_MASK = 15;
    private static final int SLOW_READER_MASK = 4_095;
    private static final int RENAME = 2;
    private static final long CAPACITY_BYTES = 1L << 40;

    private final int id;
    private final FaultMix mix;
    private final SplittableRandom random;
    private final SimulatedNetwork network;
    private final LongSupplier clock;
    private final Coverage coverage;
    private final MachineUnderTest machine;
    private final DrawnSettings settings;
    private final MemberClocks clocks;
    private final MemberHooks hooks;
    private final SnapshotChecker snapshots;
    private final TransientErrors errors;
    private long capacityBytes;
    private SimulatedStorageIo disk;
    private FaultPlan diskFault = FaultPlan.NONE;
    private StorageEngine engine;
    private ChangeStream stream;
    private long wakeNs;
    private boolean wasRebuilding;
    private boolean mayFail;
    private boolean hasFailed;
    private boolean isLosingPower;
    private boolean mayBeDamaged;
    private boolean isDamaged;
    private boolean isFull;
    private boolean isVolumeFull;
    private boolean isRecovered;
    private boolean mayHaveLostEntries;
    private final int streamPollMask;
    /** True while the disk's only damage is at most one flipped bit in the log, so that the loss of acknowledged entries must be detectable. */
    private boolean isDamageDetectable = true;
    /** The first index of the member's log when it last stopped. */
    private long firstIndex = 1;
    /** True if a snapshot was ever quarantined. This can happen on an intact disk, because read errors that outlast the retries count as damage. */
    private boolean hasQuarantined;
    /** True if the member last ran at feature level 2 or higher. Below that, it detects lost unsynced writes only after a reboot. */
    private boolean verifiesLog;
    private int bitsFlipped;
    private int diskGeneration;

    SimulatedMember(
        final int id,
        final FaultMix mix,
        final SplittableRandom random,
        final SimulatedNetwork network,
        final LongSupplier clock,
        final Coverage coverage,
        final MachineUnderTest machine) {
        this.id = id;
        this.mix = mix;
        this.random = random;
        this.network = network;
        this.clock = clock;
        this.coverage = coverage;
        this.machine = machine;
        settings = DrawnSettings.draw(mix);
        errors = new TransientErrors(clock, coverage);
        capacityBytes = mix.variant().hasVolume() ? mix.variant().volume() : CAPACITY_BYTES;
        attachDisk(newDisk(random.nextLong()));
        clocks = new MemberClocks(id, mix, random, clock, coverage);
        hooks = new MemberHooks(clocks, settings.thresholdDivisor(), coverage);
        snapshots = new SnapshotChecker(id, SNAPSHOTS, coverage);
        streamPollMask = random.nextInt(4) == 0 ? SLOW_READER_MASK : QUICK_READER_MASK;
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

    MemberClocks clocks() {
        return clocks;
    }

    /** Undoes wall-clock changes that the member has not persisted; see {@link MemberClocks#setBack}. */
    boolean setClockBack(final long logTimeMs) {
        return clocks.setBack(new ClockFile(disk, DATA), logTimeMs);
    }

    MemberHooks hooks() {
        return hooks;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    TransientErrors errors() {
        return errors;
    }

    /** Returns true if the member's last crash may have lost acknowledged entries, which the os and interval durability levels allow. */
    boolean mayHaveLostEntries() {
        return mayHaveLostEntries;
    }

    /** Returns true if this member is in the minority whose disks may be damaged. */
    boolean hasUnreliableDisk() {
        return mix.isWeak(id);
    }

    /** Saves the counters and log state of an engine that is about to stop. */
    private void readCounters() {
        if (engine != null) {
            wasRebuilding = false;
            firstIndex = engine.firstIndex();
            final ClusterConfiguration configuration = EngineAccess.control(engine).status().configuration();
            verifiesLog = configuration != null && configuration.featureLevel() >= FeatureLevel.RULES;
            hasQuarantined |= EngineAccess.snapshots(engine).damage().damagedCount() > 0;
            coverage.add(Coverage.Event.RECORDS_REPAIRED, engine.repairedRecords());
            coverage.add(Coverage.Event.PAGE_EVICTED, EngineAccess.evictionCount(engine));
            coverage.add(Coverage.Event.PAGE_EVICTED_BY_2Q, EngineAccess.probationEvictionCount(engine));
        }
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

    /** Rethrows the exception unless injected damage or read errors explain it. After a damaged page, the member is now rebuilding its state. */
    void requireExplained(final RuntimeException failure) {
        if (!isDamaged && !errors.hasHitProcess()) {
            throw failure;
        }
    }

    int id() {
        return id;
    }

    /**
     * Allows or forbids damage to this member's disk, if it is in the minority that may be damaged. Allow it only once a cluster exists from which
     * the member can recover.
     */
    void mayBeDamaged(final boolean value) {
        mayBeDamaged = value && mix.isWeak(id);
    }

    StorageEngine engine() {
        return engine;
    }

    boolean isUp() {
        return engine != null;
    }

    /** Returns true if checkers can read the member's state: it is running and is not rebuilding that state. */
    boolean hasState() {
        return engine != null && engine.isServing() && !EngineAccess.isRebuilding(engine);
    }

    boolean isAwake() {
        return engine != null && clock.getAsLong() >= wakeNs;
    }

    /** Pauses the member's process until the given time. Its clocks keep running. */
    void pauseUntil(final long untilNs) {
        wakeNs = Math.max(wakeNs, untilNs);
        coverage.add(Coverage.Event.PAUSE);
    }

    void wake() {
        wakeNs = 0;
    }

    /** Returns true if the member's change stream should be polled at this step. */
    boolean isStreamPollDue(final long step) {
        return (step & streamPollMask) == 0;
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
    private void replaceWithEmptyDisk() {
        attachDisk(newDisk(random.nextLong()));
        isDamaged = false;
        isFull = false;
        isDamageDetectable = true;
        bitsFlipped = 0;
        diskGeneration++;
    }

    /** Returns the disk as a newly started process sees it, with Windows file rules if the run uses them. */
    private StorageIo storageForNewProcess() {
        return mix.variant().isWindows() ? disk.onWindows() : disk;
    }

    /** Returns an engine context with this member's disk, clocks and settings. */
    EngineContext newContext() {
        return settings.configure(EngineAccess.withHooks(EngineAccess.newSimulatedContext(), hooks), mix, id)
            .dataDirectory(DATA)
            .storageIo(storageForNewProcess())
            .handDriven(random.nextLong(), mix.bounds().slowAgent())
            .clocks(clocks::epochMs, clocks);
    }

    /** Makes this member, after a restore from backup, the only member of a new cluster. A single node needs no such recovery step. */
    void recover() {
        if (!mix.variant().isSingleNode()) {
            ClusterRecovery.examine(newContext(), id).accept(disk.randomId());
            network.onRestored();
        }
        isRecovered = true;
    }

    /** Starts the member's engine. An injected fault may crash it during startup, in which case it stays down. */
    void launch() {
        MemoryBudget.onLaunch();
        final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(id < mix.members() && !isRecovered).transport(
            clusterId -> network.connect(id), random.nextLong());
        for (int member = 0; member < mix.members(); member++) {
            cluster.member(member, network.endpoint(member));
        }
        cluster.member(id, network.endpoint(id));
        final EngineContext context = mix.variant().isSingleNode() ? newContext() : newContext().cluster(cluster);
        machine.configure(id, context);
        try {
            errors.onProcessStarts();
            runWithIoErrors(() -> engine = StorageEngine.launch(context));
            coverage.add(Coverage.Event.SINGLE_NODE_STARTED, mix.variant().isSingleNode() ? 1 : 0);
            stream = engine.subscribe(1);
            coverage.add(Coverage.Event.RESTART);
            if (EngineAccess.log(engine).repairs().from(0) != null) {
                coverage.add(Coverage.Event.START_OVER_DAMAGE);
            }
        } catch (final SimulatedCrash ex) {
            crashNow();
        } catch (final RuntimeException ex) {
            final boolean isRefusal = isStopOnDamage(ex) || mayStopOnDamage() && ex instanceof EngineException;
            if (!isExpected(ex) && !isRefusal && !isTooFullToStart(ex)) {
                throw ex;
            }
            crashNow();
            if (isRefusal) {
                coverage.add(Coverage.Event.DISK_REPLACED);
                replaceWithEmptyDisk();
            }
        } finally {
            coverage.add(Coverage.Event.START_DURING_ERRORS, errors.hasHitProcess() ? 1 : 0);
        }
    }

    /** Runs production code with transient I/O errors enabled. */
    private void runWithIoErrors(final Runnable code) {
        errors.setEnabled(true);
        try {
            code.run();
        } finally {
            errors.setEnabled(false);
        }
    }

    /** Returns true if disk damage may stop this member. A single node must not stop, because parity or its fallback covers all injected damage. */
    private boolean mayStopOnDamage() {
        return isDamaged && !mix.variant().isSingleNode();
    }

    /** Returns true if the member stopped because it detected injected disk damage. The simulated operator then replaces the disk. */
    private boolean isStopOnDamage(final Throwable failure) {
        return mayStopOnDamage() &&
            hasCause(failure, cause -> cause instanceof WalException || cause instanceof SnapshotException || cause instanceof StorageException);
    }

    /** Runs one duty cycle of one agent, and returns the amount of work done. */
    int doWork() {
        int work = 0;
        try {
            errors.setEnabled(true);
            work = engine.doWork();
        } catch (final EngineException ex) {
            // The engine has failed; the cause is examined below.
        }
        errors.setEnabled(false);
        errors.onDutyCycle(EngineAccess.hasLostPages(engine));
        if (work > 0) {
            countRebuilds();
            checkDivergence();
        }
        if (!engine.isServing()) {
            checkDivergence();
            final Throwable failure = engine.failure();
            final boolean isRefusal = isStopOnDamage(failure);
            if (!isExpected(failure) && !isRefusal) {
                throw new AssertionError("member " + id + " stopped by itself: " + failure, failure);
            }
            crashNow();
            if (isRefusal) {
                coverage.add(Coverage.Event.DAMAGE_STOPPED_A_MEMBER);
                replaceWithEmptyDisk();
            }
        }
        return work;
    }

    private void countRebuilds() {
        final boolean isRebuilding = EngineAccess.isRebuilding(engine);
        coverage.add(Coverage.Event.STATE_REBUILT, wasRebuilding && !isRebuilding ? 1 : 0);
        wasRebuilding = isRebuilding;
    }

    /**
     * Fails if the member reports a divergence. No injected fault causes one, so either the report is false or the state machine is not
     * deterministic.
     */
    private void checkDivergence() {
        final Throwable failure = engine.failure();
        if (EngineAccess.divergenceCount(engine) > 0 || failure != null && String.valueOf(failure.getMessage()).contains("has diverged")) {
            throw new AssertionError("member " + id + " reports a divergence: the machine depends on something that is not in the log, or the " +
                "report is false" + (failure == null ? "" : ": " + failure.getMessage()), failure);
        }
    }

    void pollChanges(final CommittedHistory history) {
        try {
            if (!history.follow(id, stream)) {
                coverage.add(Coverage.Event.READER_LEFT_BEHIND);
                stream.close();
                stream = engine.subscribe(engine.firstIndex());
            }
        } catch (final WalException | EngineException ex) {
            requireExplained(ex);
            // The stream was the first to read a damaged entry. Resume after that entry.
            final long next = stream.nextIndex() + 1;
            stream.close();
            stream = engine.subscribe(next);
        }
    }

    /** Returns true if an injected fault explains the failure of a read from this member. */
    boolean explains(final Throwable failure) {
        return isDamaged || isExpected(failure);
    }

    /** Returns true if the member's disk is damaged, or may have failed an operation at some point. */
    boolean hasDiskFaults() {
        return isDamaged || hasHadDiskErrors();
    }

    private boolean isExpected(final Throwable failure) {
        final boolean isInjectedDiskError = mayFail && hasCause(failure, cause -> cause instanceof StorageException || isFullDisk(cause));
        return isInjectedDiskError || hasCause(failure, SimulatedCrash.class::isInstance) || errors.explains(failure);
    }

    static boolean hasCause(final Throwable failure, final Predicate<Throwable> test) {
        return failure != null && (test.test(failure) || hasCause(failure.getCause(), test));
    }

    /** Returns true if startup failed because a full disk had no room for the log's first segment. The member is restarted later. */
    private boolean isTooFullToStart(final Throwable failure) {
        return mayFail && failure instanceof WalException && ((WalException)failure).kind() == WalException.Kind.NO_SPACE;
    }

    private static boolean isFullDisk(final Throwable cause) {
        return cause instanceof EngineException && String.valueOf(cause.getMessage()).startsWith("the disk of the log is full");
    }

    /** Crashes the member, either now or during one of its next disk operations. */
    void crash() {
        // Without fsync, a power loss drops acknowledged entries, so allow it only on the minority that the cluster can afford to lose.
        isLosingPower = random.nextDouble() < mix.powerShare() && ("group".equals(mix.durability()) || mayBeDamaged);
        if (random.nextDouble() < mix.midwayShare()) {
            disk.losePowerAt(disk.operations() + 1 + random.nextInt(CRASH_DELAY_OPERATIONS_MAX));
            coverage.add(Coverage.Event.CRASH_IN_AN_OPERATION);
        } else {
            crashNow();
        }
    }

    /** Shuts the member down cleanly, although an injected fault may still interrupt the shutdown. */
    void close() {
        final StorageEngine closing = engine;
        abandon();
        try {
            runWithIoErrors(closing::close);
            coverage.add(Coverage.Event.ORDERLY_CLOSE);
        } catch (final SimulatedCrash ex) {
            coverage.add(Coverage.Event.PROCESS_CRASH);
        } catch (final RuntimeException ex) {
            if (!isExpected(ex)) {
                throw ex;
            }
        }
        replaceDisk();
    }

    /** Crashes the member immediately, between two disk operations. It also loses power if requested and safe for its durability level. */
    void crashNow(final boolean withPower) {
        isLosingPower = withPower && ("group".equals(mix.durability()) || mayBeDamaged);
        crashNow();
    }

    void crashNow() {
        coverage.add(Coverage.Event.CRASH_DURING_CLEANING, engine != null && EngineAccess.snapshots(engine).upkeep().copyingBytes() > 0 ? 1 : 0);
        abandon();
        network.disconnect(id);
        coverage.add(isLosingPower ? Coverage.Event.POWER_LOSS : Coverage.Event.PROCESS_CRASH);
        coverage.add(isLosingPower ? Coverage.Event.POWER_LOSS_ON_A_FULL_VOLUME : Coverage.Event.CRASH_ON_A_FULL_VOLUME, isVolumeFull ? 1 : 0);
        replaceDisk();
    }

    /** Drops the engine. It runs no checks, so that at the end of a simulation a second failure cannot hide the first. */
    void abandon() {
        readCounters();
        engine = null;
        stream = null;
    }

    private void replaceDisk() {
        final SimulatedStorageIo before = disk;
        final boolean mayLosePages = isLosingPower && mix.variant().isLostPages() && !"group".equals(mix.durability());
        if (mayLosePages && (verifiesLog || mix.variant().isSingleNode())) {
            coverage.add(Coverage.Event.PAGES_LOST_WITHOUT_A_REBOOT);
            attachDisk(before.afterLostPages(random.nextLong()));
        } else {
            attachDisk(isLosingPower ? before.afterPowerLoss(random.nextLong()) : before.handOverAfterProcessCrash());
        }
        before.close();
        verifySnapshots();
        mayHaveLostEntries = isLosingPower && !"group".equals(mix.durability());
        if (mayHaveLostEntries) {
            coverage.add(Coverage.Event.POWER_LOSS_OF_THE_UNFORCED);
        }
        isLosingPower = false;
        hasFailed |= mayFail;
        mayFail = isFull;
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

    /** Makes snapshot writes fail for lack of space until {@link #healDisk} is called. The log can still grow. */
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

    /** Records whether the filler has filled the cluster's volumes and not yet emptied them. Used only for coverage counts. */
    void onVolumeFull(final boolean value) {
        isVolumeFull = value;
    }

    /** Returns true if errors were ever injected into this member's disk operations. */
    boolean hasHadDiskErrors() {
        return mayFail || hasFailed || errors.hasHitDisk();
    }

    /** Returns true while a full-disk fault is active on this member. */
    boolean isFull() {
        return isFull;
    }

    /** Closes the member at the end of the simulation and verifies its snapshots. */
    void closeAndVerify() {
        stream = null;
        checkDivergence();
        readCounters();
        engine.close();
        engine = null;
        verifySnapshots();
    }

    private void verifySnapshots() {
        if (!isDamaged) {
            snapshots.verify(disk);
            checkFallback();
        }
    }

    /**
     * Checks that a single node has a fallback snapshot. Cluster members are exempt, because an installed snapshot has no fallback at first. So is a
     * node that was restored or has used its fallback.
     */
    private void checkFallback() {
        hasQuarantined |= disk.files().stream().anyMatch(file -> file.getParent().toString().endsWith(".damaged"));
        final boolean mustHaveOne = mix.variant().isSingleNode() && !isRecovered && !hasQuarantined;
        if (mustHaveOne && settings.keepsFallback(true) && !snapshots.hasFallback(disk, firstIndex)) {
            if (settings.keepsFallback(!mix.variant().hasVolume() && !mayFail && !hasFailed)) {
                throw new AssertionError("no fallback: the log begins at entry " + firstIndex + ", and every snapshot that it continues " +
                    "shares a file with the newest");
            }
            coverage.add(Coverage.Event.FALLBACK_GIVEN_UP);
        }
    }

    SimulatedStorageIo disk() {
        return disk;
    }

    /** Ends all disk faults of this member. Existing damage remains. */
    void healDisk() {
        freeDisk();
        mayBeDamaged = false;
        diskFault = FaultPlan.NONE;
        errors.end();
        hooks.unblock();
        disk.capacityBytes(null, 0);
        disk.losePowerAt(Long.MAX_VALUE);
    }

    /** Describes each member's log indexes and Raft status for a failure message. */
    static String describe(final List<SimulatedMember> members) {
        final StringBuilder text = new StringBuilder();
        for (int id = 0; id < members.size(); id++) {
            final StorageEngine engine = members.get(id).engine();
            text.append("member ").append(id).append(engine == null ? " down; " : " appended " + engine.appendedIndex() + " committed " +
                engine.committedIndex() + " applied " + engine.appliedIndex() + (engine.isLeader() ? " leads " : " ") +
                EngineAccess.control(engine).status());
        }
        return text.toString();
    }
}

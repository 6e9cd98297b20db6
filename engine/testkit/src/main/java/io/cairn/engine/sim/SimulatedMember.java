package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.storage.ClockFile;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.fsm.page.DamagedPageException;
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

/**
 * One member: the production engine over a simulated disk, its clocks, and what may befall it. Owner: one thread.
 */
final class SimulatedMember {
    private static final Path DATA = Path.of("/data");
    private static final Path SNAPSHOTS = DATA.resolve("snapshots");
    private static final int MIDWAY_OPERATIONS_MAX = 40;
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
    private final PassingErrors errors;
    private long capacityBytes;
    private SimulatedStorageIo disk;
    private FaultPlan diskFault = FaultPlan.NONE;
    private StorageEngine engine;
    private ChangeStream stream;
    private long wakeNs;
    private boolean wasRebuilding;
    private boolean mayFail;
    private boolean hasFailed;
    private boolean takesPower;
    private boolean mayBeDamaged;
    private boolean isDamaged;
    private boolean isFull;
    private boolean isVolumeFull;
    private boolean isRecovered;
    private boolean mayForget;
    private final int followMask;
    /** Nothing befell this disk but one bit in its log, so what was promised can be told. */
    private boolean isProvable = true;
    /** Of its log when it last ended. */
    private long firstIndex = 1;
    /** Read errors that outlast the retries count as damage, so a snapshot of an intact disk may have been set aside. */
    private boolean hasSetAside;
    /** Below feature level 2 a member notices lost pages only if the machine has rebooted. */
    private boolean verifiesLog;
    private int bitsFlipped;
    private int diskCount;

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
        settings = DrawnSettings.of(mix);
        errors = new PassingErrors(clock, coverage);
        capacityBytes = mix.variant().hasVolume() && machine.isKeyValue() ? mix.variant().volume() : CAPACITY_BYTES;
        use(newDisk(random.nextLong()));
        clocks = new MemberClocks(id, mix, random, clock, coverage);
        hooks = new MemberHooks(clocks, settings.thresholdDivisor(), coverage);
        snapshots = new SnapshotChecker(id, SNAPSHOTS, coverage);
        followMask = random.nextInt(4) == 0 ? SLOW_READER_MASK : QUICK_READER_MASK;
    }

    private SimulatedStorageIo newDisk(final long seed) {
        return new SimulatedStorageIo(seed).seedIds(seed).capacityBytes(capacityBytes).countsOpenFiles(mix.variant().hasVolume());
    }

    private void use(final SimulatedStorageIo next) {
        diskFault = FaultPlan.NONE;
        disk = next.faults((number, operation, path) -> {
            final StorageException.Kind kind = diskFault.decide(number, operation, path);
            return kind != null ? kind : errors.decide(number, operation, path);
        });
    }

    MemberClocks clocks() {
        return clocks;
    }

    /** See {@link MemberClocks#setBack}. */
    boolean setClockBack(final long logTimeMs) {
        return clocks.setBack(new ClockFile(disk, DATA), logTimeMs);
    }

    MemberHooks hooks() {
        return hooks;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    PassingErrors errors() {
        return errors;
    }

    /** @return whether its last death made it forget what it had acknowledged, as its level of durability allows. */
    boolean mayForget() {
        return mayForget;
    }

    /** @return whether its disk is one of those that may be damaged. */
    boolean isWeak() {
        return mix.isWeak(id);
    }

    /** Reads the counters of an engine that is about to end. */
    private void readCounters() {
        if (engine != null) {
            wasRebuilding = false;
            firstIndex = engine.firstIndex();
            final ClusterConfiguration configuration = EngineAccess.control(engine).status().configuration();
            verifiesLog = configuration != null && configuration.featureLevel() >= FeatureLevel.RULES;
            hasSetAside |= EngineAccess.snapshots(engine).damage().damagedCount() > 0;
            coverage.add(Coverage.Event.RECORDS_REPAIRED, engine.repairedRecords());
            coverage.add(Coverage.Event.PAGE_EVICTED, EngineAccess.evictionCount(engine));
            coverage.add(Coverage.Event.PAGE_EVICTED_BY_2Q, EngineAccess.probationEvictionCount(engine));
        }
    }

    /** Bits flip on its disk while it runs. @return false where its disk is none of those. */
    boolean rot(final SplittableRandom chances) {
        if (!mayBeDamaged || !"group".equals(mix.durability())) {
            return false;
        }
        onDamaged();
        isProvable = false;
        DiskDamage.flip(disk, chances);
        coverage.add(Coverage.Event.ROT_WHILE_RUNNING);
        return true;
    }

    /** Pages in its snapshots are damaged while it runs. @return false where that may not happen to it. */
    boolean damagePages(final SplittableRandom chances, final boolean isUnreadable) {
        if (!mayBeDamaged || !"group".equals(mix.durability()) || mix.cachePagesOf(id) == 0 ||
            !new PageDamage(disk, SNAPSHOTS, chances, coverage).befall(isUnreadable)) {
            return false;
        }
        onDamaged();
        isProvable = false;
        coverage.add(isUnreadable ? Coverage.Event.PAGE_UNREADABLE : Coverage.Event.PAGE_FLIPPED);
        return true;
    }

    private void onDamaged() {
        isDamaged = true;
        coverage.add(Coverage.Event.DAMAGE_ON_A_FULL_VOLUME, isVolumeFull ? 1 : 0);
    }

    /** Throws unless its disk was damaged or could not be read. The member rebuilds its state now. */
    void expect(final DamagedPageException failure) {
        if (!isDamaged && !errors.hasHitProcess()) {
            throw failure;
        }
    }

    int id() {
        return id;
    }

    /** From now on its disk may be damaged, where it is one of the weak: a cluster exists that takes it back. */
    void mayBeDamaged(final boolean value) {
        mayBeDamaged = value && mix.isWeak(id);
    }

    StorageEngine engine() {
        return engine;
    }

    boolean isUp() {
        return engine != null;
    }

    /** @return whether checkers can read its state now. */
    boolean hasState() {
        return engine != null && engine.isServing() && !EngineAccess.isRebuilding(engine);
    }

    boolean isAwake() {
        return engine != null && clock.getAsLong() >= wakeNs;
    }

    /** Nothing of it runs until then, while its clocks go on. */
    void pauseUntil(final long untilNs) {
        wakeNs = Math.max(wakeNs, untilNs);
        coverage.add(Coverage.Event.PAUSE);
    }

    void wake() {
        wakeNs = 0;
    }

    /** @return true at a step in which whoever reads its change stream looks at it. */
    boolean isRead(final long step) {
        return (step & followMask) == 0;
    }

    /** @return true where nothing befell its disk but one bit of its log: all that it acknowledged is there, or known to be missing. */
    boolean isProvable() {
        return isProvable;
    }

    /** @return number of its disk, which grows where it gets another one. */
    int diskCount() {
        return diskCount;
    }

    /** What befell the disk while the member was down. Before it is asked what it holds. */
    void damage() {
        // What was never forced is in the memory of a machine that goes on, and not on its disk, where damage happens.
        final boolean isAllOnDisk = "group".equals(mix.durability()) || mayForget;
        mayForget = false;
        if (mix.hasSnapshotDamage()) {
            damageNewestSnapshot();
        }
        if (!mayBeDamaged || !isAllOnDisk || random.nextDouble() >= mix.damageShare()) {
            return;
        }
        if (random.nextDouble() < mix.blankShare()) {
            coverage.add(Coverage.Event.DISK_LOST);
            replaceByBlank();
        } else {
            final boolean isIntact = !isDamaged;
            onDamaged();
            if (random.nextInt(3) == 0) {
                DiskDamage.flipOneOfTheLog(disk, isIntact, random, coverage);
                isProvable &= ++bitsFlipped == 1;
            } else {
                DiskDamage.befall(disk, random, coverage);
                isProvable = false;
            }
        }
    }

    /** Once in a run, and only while it has a fallback: without one, a single node does not survive damage to its snapshot. */
    private void damageNewestSnapshot() {
        if (!isDamaged && random.nextInt(3) == 0 && snapshots.hasFallback(disk, StoredLog.firstIndex(processView(), DATA.resolve("wal"))) &&
            new PageDamage(disk, SNAPSHOTS, random, coverage).flipOneOfTheNewestChain()) {
            onDamaged();
            coverage.add(Coverage.Event.DAMAGE_BESIDE_A_FALLBACK);
        }
    }

    /** The operator gives it an empty disk. */
    private void replaceByBlank() {
        use(newDisk(random.nextLong()));
        isDamaged = false;
        isFull = false;
        isProvable = true;
        bitsFlipped = 0;
        diskCount++;
    }

    /** @return its disk, as a new process sees it. */
    private StorageIo processView() {
        return mix.variant().isWindows() ? disk.onWindows() : disk;
    }

    /** @return its disk, clocks and settings. */
    EngineContext newContext() {
        return settings.configure(EngineAccess.newSimulatedContext(), mix, id)
            .dataDirectory(DATA)
            .storageIo(processView())
            .handDriven(random.nextLong(), mix.bounds().slowAgent())
            .clocks(clocks::epochMs, hooks);
    }

    /** Makes its restored directory the only member of a new cluster. A single node needs no such step. */
    void recover() {
        if (!mix.variant().isSingleNode()) {
            ClusterRecovery.examine(newContext(), id).accept(disk.randomId());
        }
        isRecovered = true;
    }

    /** It may die again on the way. */
    void launch() {
        MemoryBudget.onLaunch();
        final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(id < mix.members() && !isRecovered).transport(
            clusterId -> network.connect(id), random.nextLong());
        for (int member = 0; member < mix.members(); member++) {
            cluster.member(member, MemberChanges.endpoint(member));
        }
        cluster.member(id, MemberChanges.endpoint(id));
        final EngineContext context = mix.variant().isSingleNode() ? newContext() : newContext().cluster(cluster);
        machine.configure(id, context);
        try {
            errors.onProcessStarts();
            runProduct(() -> engine = StorageEngine.launch(context));
            coverage.add(Coverage.Event.SINGLE_NODE_STARTED, mix.variant().isSingleNode() ? 1 : 0);
            stream = engine.subscribe(1);
            coverage.add(Coverage.Event.RESTART);
            if (EngineAccess.log(engine).repairs().from(0) != null) {
                coverage.add(Coverage.Event.START_OVER_DAMAGE);
            }
        } catch (final SimulatedCrash ex) {
            die();
        } catch (final RuntimeException ex) {
            final boolean isRefusal = isRefusal(ex) || mayStop() && ex instanceof EngineException;
            if (!isExpected(ex) && !isRefusal && !isWithoutRoomToStart(ex)) {
                throw ex;
            }
            die();
            if (isRefusal) {
                coverage.add(Coverage.Event.DISK_REPLACED);
                replaceByBlank();
            }
        } finally {
            coverage.add(Coverage.Event.START_DURING_ERRORS, errors.hasHitProcess() ? 1 : 0);
        }
    }

    /** Runs code of the product, which meets the passing errors. */
    private void runProduct(final Runnable code) {
        errors.productRuns(true);
        try {
            code.run();
        } finally {
            errors.productRuns(false);
        }
    }

    /** A single node meets only damage that its fallback covers. */
    private boolean mayStop() {
        return isDamaged && !mix.variant().isSingleNode();
    }

    /** Whoever finds its disk damaged may stop; the operator replaces the disk then. */
    private boolean isRefusal(final Throwable failure) {
        for (Throwable cause = failure; mayStop() && cause != null; cause = cause.getCause()) {
            if (cause instanceof WalException || cause instanceof SnapshotException || cause instanceof StorageException) {
                return true;
            }
        }
        return false;
    }

    /** One duty cycle of one agent. @return amount of work done. */
    int doWork() {
        int work = 0;
        try {
            errors.productRuns(true);
            work = engine.doWork();
        } catch (final EngineException ex) {
            // It has failed: why is looked at below.
        }
        errors.productRuns(false);
        if (work > 0) {
            countRebuilds();
            checkDivergence();
        }
        if (!engine.isServing()) {
            checkDivergence();
            final Throwable failure = engine.failure();
            final boolean isRefusal = isRefusal(failure);
            if (!isExpected(failure) && !isRefusal) {
                throw new AssertionError("member " + id + " stopped by itself: " + failure, failure);
            }
            die();
            if (isRefusal) {
                coverage.add(Coverage.Event.DAMAGE_STOPPED_A_MEMBER);
                replaceByBlank();
            }
        }
        return work;
    }

    private void countRebuilds() {
        final boolean isRebuilding = EngineAccess.isRebuilding(engine);
        coverage.add(Coverage.Event.STATE_REBUILT, wasRebuilding && !isRebuilding ? 1 : 0);
        wasRebuilding = isRebuilding;
    }

    /** No fault makes members diverge, so a report is false, or the machine is not deterministic. */
    private void checkDivergence() {
        final Throwable failure = engine.failure();
        if (EngineAccess.divergenceCount(engine) > 0 || failure != null && String.valueOf(failure.getMessage()).contains("has diverged")) {
            throw new AssertionError("member " + id + " reports a divergence: the machine depends on something that is not in the log, or the " +
                "report is false" + (failure == null ? "" : ": " + failure.getMessage()), failure);
        }
    }

    void follow(final CommittedHistory history) {
        try {
            if (!history.follow(id, stream)) {
                coverage.add(Coverage.Event.READER_LEFT_BEHIND);
                stream.close();
                stream = engine.subscribe(engine.firstIndex());
            }
        } catch (final WalException | EngineException ex) {
            if (!isDamaged && !errors.hasHitProcess()) {
                throw ex;
            }
            // Damage is found by whoever reads it first; the stream goes on behind it.
            final long next = stream.nextIndex() + 1;
            stream.close();
            stream = engine.subscribe(next);
        }
    }

    /** @return whether an injected fault accounts for the failure of a reader. */
    boolean explains(final Throwable failure) {
        return isDamaged || isExpected(failure);
    }

    /** @return whether its disk is damaged, or may have refused a write at any time. */
    boolean hasDiskFaults() {
        return isDamaged || hasMetDiskErrors();
    }

    private boolean isExpected(final Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SimulatedCrash || mayFail && (cause instanceof StorageException || isFullDisk(cause))) {
                return true;
            }
        }
        return errors.explains(failure);
    }

    /** A log without a segment, one that was begun afresh say, needs room for one: it is started again when there is. */
    private boolean isWithoutRoomToStart(final Throwable failure) {
        return mayFail && failure instanceof WalException && ((WalException)failure).kind() == WalException.Kind.NO_SPACE;
    }

    private static boolean isFullDisk(final Throwable cause) {
        return cause instanceof EngineException && cause.getMessage().startsWith("the disk of the log is full");
    }

    /** It dies at a moment between two steps of its disk, or at a later one in the midst of what it does. */
    void crash() {
        // What was acknowledged without being forced is lost with the power: only as many may forget as the others can do without.
        takesPower = random.nextDouble() < mix.powerShare() && ("group".equals(mix.durability()) || mayBeDamaged);
        if (random.nextDouble() < mix.midwayShare()) {
            disk.losePowerAt(disk.operations() + 1 + random.nextInt(MIDWAY_OPERATIONS_MAX));
            coverage.add(Coverage.Event.CRASH_IN_AN_OPERATION);
        } else {
            die();
        }
    }

    /** An orderly end. */
    void close() {
        final StorageEngine closing = engine;
        readCounters();
        engine = null;
        stream = null;
        try {
            runProduct(closing::close);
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

    /** It dies between two steps of its disk. */
    void die(final boolean withPower) {
        takesPower = withPower && ("group".equals(mix.durability()) || mayBeDamaged);
        die();
    }

    void die() {
        coverage.add(Coverage.Event.CRASH_DURING_CLEANING, engine != null && EngineAccess.snapshots(engine).upkeep().copyingBytes() > 0 ? 1 : 0);
        readCounters();
        engine = null;
        stream = null;
        network.disconnect(id);
        coverage.add(takesPower ? Coverage.Event.POWER_LOSS : Coverage.Event.PROCESS_CRASH);
        coverage.add(takesPower ? Coverage.Event.POWER_LOSS_ON_A_FULL_VOLUME : Coverage.Event.CRASH_ON_A_FULL_VOLUME, isVolumeFull ? 1 : 0);
        replaceDisk();
    }

    /** The simulation has ended. Checks nothing, so that no second failure hides the first. */
    void abandon() {
        readCounters();
        engine = null;
        stream = null;
    }

    private void replaceDisk() {
        final SimulatedStorageIo before = disk;
        if (takesPower && mix.variant().isLostPages() && !"group".equals(mix.durability()) && (verifiesLog || mix.variant().isSingleNode())) {
            coverage.add(Coverage.Event.PAGES_LOST_WITHOUT_A_REBOOT);
            use(before.afterLostPages(random.nextLong()));
        } else {
            use(takesPower ? before.afterPowerLoss(random.nextLong()) : before.handOverAfterProcessCrash());
        }
        before.close();
        verifySnapshots();
        mayForget = takesPower && !"group".equals(mix.durability());
        if (mayForget) {
            coverage.add(Coverage.Event.POWER_LOSS_OF_THE_UNFORCED);
        }
        takesPower = false;
        hasFailed |= mayFail;
        mayFail = isFull;
    }

    /** One of the next operations of the disk fails. */
    void failDisk() {
        final int choice = random.nextInt(4);
        // There are few renames.
        final int skip = choice == RENAME ? 0 : random.nextInt(6);
        final boolean isFullNow = random.nextBoolean();
        final int[] seen = new int[1];
        mayFail = true;
        final FaultPlan plan = (number, operation, path) -> {
            final boolean isForce = operation == SimulatedOperation.FORCE || operation == SimulatedOperation.FORCE_RANGE;
            final boolean isIt = switch (choice) {
                case 0 -> isForce;
                case 1 -> operation == SimulatedOperation.WRITE;
                case RENAME -> operation == SimulatedOperation.RENAME;
                default -> operation.isChanging();
            };
            if (!isIt || seen[0]++ != skip) {
                return null;
            }
            if (isForce) {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_FORCE : Coverage.Event.FORCE_FAILED);
            } else if (operation == SimulatedOperation.RENAME) {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_RENAME : Coverage.Event.RENAME_FAILED);
            } else {
                coverage.add(isFullNow ? Coverage.Event.NO_SPACE_ON_WRITE : Coverage.Event.WRITE_FAILED);
            }
            return isFullNow ? StorageException.Kind.NO_SPACE : StorageException.Kind.IO;
        };
        diskFault = plan;
    }

    /** There is room for little more, until {@link #freeDisk}. */
    void fillDisk() {
        final long free = disk.usableSpaceBytes(DATA);
        disk.capacityBytes(capacityBytes - Math.max(0, free - random.nextInt(200_000)));
        mayFail = true;
        isFull = true;
        coverage.add(Coverage.Event.DISK_FULL);
    }

    /** No snapshot can be written until {@link #healDisk}; the log has room. */
    void fillSnapshotDisk() {
        disk.capacityBytes(SNAPSHOTS, 0);
        mayFail = true;
        isFull = true;
    }

    void freeDisk() {
        disk.capacityBytes(capacityBytes);
        isFull = false;
    }

    /** The operator gives it as much space as it wants. */
    void enlargeVolume() {
        coverage.add(Coverage.Event.VOLUME_ENLARGED, capacityBytes < CAPACITY_BYTES ? 1 : 0);
        capacityBytes = CAPACITY_BYTES;
        disk.capacityBytes(capacityBytes);
    }

    /** @param value whether writes have filled the volumes of the cluster, and deletes have not yet emptied them. */
    void onVolumeFull(final boolean value) {
        isVolumeFull = value;
    }

    /** @return whether operations of its disk were made to fail at some time. */
    boolean hasMetDiskErrors() {
        return mayFail || hasFailed || errors.hasHitDisk();
    }

    /** @return whether a fault has taken the room on its disk. */
    boolean isFull() {
        return isFull;
    }

    /** Closes it for good. */
    void end() {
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

    /** A member may install a snapshot, which has no fallback at first. A node that was restored, or has used its fallback, has none either. */
    private void checkFallback() {
        hasSetAside |= disk.files().stream().anyMatch(file -> file.getParent().toString().endsWith(".damaged"));
        final boolean mustHaveOne = mix.variant().isSingleNode() && !isRecovered && !hasSetAside;
        if (mustHaveOne && settings.keepsFallback(true) && !snapshots.hasFallback(disk, firstIndex)) {
            if (settings.keepsFallback(!mix.variant().hasVolume() && !mayFail && !hasFailed)) {
                throw new AssertionError("no fallback: the log begins at entry " + firstIndex + ", and every snapshot that it continues " +
                    "shares a file with the newest");
            }
            coverage.add(Coverage.Event.FALLBACK_GIVEN_UP);
        }
    }

    /** @return files, regions and locks that it did not give back when it ended. */
    int handlesLeft() {
        return disk.openHandles();
    }

    /** From now on the disk does what disks do on a good day. */
    void healDisk() {
        freeDisk();
        mayBeDamaged = false;
        diskFault = FaultPlan.NONE;
        errors.end();
        hooks.unblock();
        disk.capacityBytes(null, 0);
        disk.losePowerAt(Long.MAX_VALUE);
    }

    /** Where each of them stands. */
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

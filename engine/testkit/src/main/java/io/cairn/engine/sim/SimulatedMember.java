package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.storage.ClockFile;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * One simulated member's process: the production engine with simulated clocks, and its starts, pauses and crashes. {@link MemberStorage} has its
 * disk. Single-threaded.
 */
final class SimulatedMember {
    static final Path DATA = Path.of("/data");
    static final Path SNAPSHOTS = DATA.resolve("snapshots");
    private static final int CRASH_DELAY_OPERATIONS_MAX = 40;
    private static final int QUICK_READER_MASK = 15;
    private static final int SLOW_READER_MASK = 4_095;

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
    private final TransientErrors errors;
    private final MemberStorage storage;
    private StorageEngine engine;
    private ChangeStream stream;
    private long wakeNs;
    private boolean wasRebuilding;
    private boolean isLosingPower;
    private boolean isRecovered;
    private final int streamPollMask;
    /** The first index of the member's log when it last stopped. */
    private long firstIndex = 1;
    /** True if a snapshot was ever quarantined. This can happen on an intact disk, because read errors that outlast the retries count as damage. */
    private boolean hasQuarantined;
    /** True if the member last ran at feature level 2 or higher. Below that, it detects lost unsynced writes only after a reboot. */
    private boolean verifiesLog;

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
        storage = new MemberStorage(id, mix, random, coverage, settings, errors);
        clocks = new MemberClocks(id, mix, random, clock, coverage);
        hooks = new MemberHooks(clocks, settings.thresholdDivisor(), coverage, new PageBoundChecker(mix.variant().hasLargeBatches(), coverage));
        streamPollMask = random.nextInt(4) == 0 ? SLOW_READER_MASK : QUICK_READER_MASK;
    }

    MemberStorage storage() {
        return storage;
    }

    MemberClocks clocks() {
        return clocks;
    }

    /** Undoes wall-clock changes that the member has not persisted; see {@link MemberClocks#setBack}. */
    boolean setClockBack(final long logTimeMs) {
        return clocks.setBack(new ClockFile(disk(), DATA), logTimeMs);
    }

    MemberHooks hooks() {
        return hooks;
    }

    boolean isDamaged() {
        return storage.isDamaged();
    }

    TransientErrors errors() {
        return errors;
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

    /** Rethrows the exception unless injected damage or read errors explain it. After a damaged page, the member is now rebuilding its state. */
    void requireExplained(final RuntimeException failure) {
        if (!isDamaged() && !errors.hasHitProcess()) {
            throw failure;
        }
    }

    int id() {
        return id;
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

    /** Returns an engine context with this member's disk, clocks and settings. */
    EngineContext newContext() {
        return settings.configure(EngineAccess.withHooks(EngineAccess.newSimulatedContext(), hooks), mix, id)
            .dataDirectory(DATA)
            .storageIo(storage.storageForNewProcess())
            .handDriven(random.nextLong(), mix.bounds().slowAgent())
            .clocks(clocks::epochMs, clocks);
    }

    /** Makes this member, after a restore from backup, the only member of a new cluster. A single node needs no such recovery step. */
    void recover() {
        if (!mix.variant().isSingleNode()) {
            ClusterRecovery.examine(newContext(), id).accept(disk().randomId());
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
                storage.replaceWithEmptyDisk();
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
        return isDamaged() && !mix.variant().isSingleNode();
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
                storage.replaceWithEmptyDisk();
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
                stream = EngineAccess.subscribe(engine, engine.firstIndex());
            }
        } catch (final WalException | EngineException ex) {
            requireExplained(ex);
            // The stream was the first to read a damaged entry. Resume after that entry.
            final long next = stream.nextIndex() + 1;
            stream.close();
            stream = EngineAccess.subscribe(engine, next);
        }
    }

    /** Returns true if an injected fault explains the failure of a read from this member. */
    boolean explains(final Throwable failure) {
        return isDamaged() || isExpected(failure);
    }

    /** Returns true if the member's disk is damaged, or may have failed an operation at some point. */
    boolean hasDiskFaults() {
        return isDamaged() || storage.hasHadDiskErrors();
    }

    private boolean isExpected(final Throwable failure) {
        final boolean isInjectedDiskError = storage.mayFail() && hasCause(failure, cause -> cause instanceof StorageException || isFullDisk(cause));
        return isInjectedDiskError || hasCause(failure, SimulatedCrash.class::isInstance) || errors.explains(failure);
    }

    static boolean hasCause(final Throwable failure, final Predicate<Throwable> test) {
        return failure != null && (test.test(failure) || hasCause(failure.getCause(), test));
    }

    /** Returns true if startup failed because a full disk had no room for the log's first segment. The member is restarted later. */
    private boolean isTooFullToStart(final Throwable failure) {
        return storage.mayFail() && failure instanceof WalException && ((WalException)failure).kind() == WalException.Kind.NO_SPACE;
    }

    private static boolean isFullDisk(final Throwable cause) {
        return cause instanceof EngineException && String.valueOf(cause.getMessage()).startsWith("the disk of the log is full");
    }

    /** Crashes the member, either now or during one of its next disk operations. */
    void crash() {
        isLosingPower = random.nextDouble() < mix.powerShare() && storage.mayLosePower();
        if (random.nextDouble() < mix.midwayShare()) {
            disk().losePowerAt(disk().operations() + 1 + random.nextInt(CRASH_DELAY_OPERATIONS_MAX));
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
        isLosingPower = withPower && storage.mayLosePower();
        crashNow();
    }

    void crashNow() {
        coverage.add(Coverage.Event.CRASH_DURING_CLEANING, engine != null && EngineAccess.snapshots(engine).upkeep().copyingBytes() > 0 ? 1 : 0);
        abandon();
        network.disconnect(id);
        coverage.add(isLosingPower ? Coverage.Event.POWER_LOSS : Coverage.Event.PROCESS_CRASH);
        coverage.add(isLosingPower ? Coverage.Event.POWER_LOSS_ON_A_FULL_VOLUME : Coverage.Event.CRASH_ON_A_FULL_VOLUME,
            storage.isVolumeFull() ? 1 : 0);
        replaceDisk();
    }

    /** Drops the engine. It runs no checks, so that at the end of a simulation a second failure cannot hide the first. */
    void abandon() {
        readCounters();
        engine = null;
        stream = null;
    }

    private void replaceDisk() {
        hooks.onProcessEnded();
        storage.onStop(isLosingPower, verifiesLog || mix.variant().isSingleNode());
        verifySnapshots();
        isLosingPower = false;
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
        if (!isDamaged()) {
            storage.snapshots().verify(disk());
            checkFallback();
        }
    }

    /**
     * Checks that a single node has a fallback snapshot. Cluster members are exempt, because an installed snapshot has no fallback at first. So is a
     * node that was restored or has used its fallback.
     */
    private void checkFallback() {
        hasQuarantined |= disk().files().stream().anyMatch(file -> file.getParent().toString().endsWith(".damaged"));
        final boolean mustHaveOne = mix.variant().isSingleNode() && !isRecovered && !hasQuarantined;
        if (mustHaveOne && settings.keepsFallback(true) && !storage.snapshots().hasFallback(disk(), firstIndex)) {
            if (settings.keepsFallback(!mix.variant().hasVolume() && !storage.hasHadFailures())) {
                throw new AssertionError("no fallback: the log begins at entry " + firstIndex + ", and every snapshot that it continues " +
                    "shares a file with the newest");
            }
            coverage.add(Coverage.Event.FALLBACK_GIVEN_UP);
        }
    }

    SimulatedStorageIo disk() {
        return storage.disk();
    }

    /** Ends all disk faults of this member. Existing damage remains. */
    void healDisk() {
        storage.heal();
        hooks.unblock();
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

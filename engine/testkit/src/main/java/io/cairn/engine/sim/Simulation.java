package io.cairn.engine.sim;

import io.cairn.wal.io.SimulatedCrash;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;

/**
 * One deterministic run of a cluster and its clients, in one thread on virtual time. Production engines use simulated disks and a simulated network,
 * and one seed determines every random choice. First the {@link FaultSchedule} injects faults, then all faults are healed and the {@link FinalChecks}
 * must pass. Some runs then destroy the cluster, restore a backup, and repeat these steps with the same clients.
 */
final class Simulation implements FeatureScenario.Host {
    private static final long FAULTS_NS = 5_000 * Timeline.MS;
    private static final long RESTORED_FAULTS_NS = 1_500 * Timeline.MS;

    private final long seed;
    private final Reduction reduction;
    private final MachineUnderTest machine;
    private final Timeline timeline = new Timeline();
    private final Coverage coverage = new Coverage();
    private final List<SimulatedMember> members = new ArrayList<>();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final RandomStreams random;
    private final FeatureScenario features;
    private final SimulatedCluster.Shared shared;
    private final FaultSchedule faults;
    private final ReaderChecker readers;
    private SimulatedCluster cluster;

    Simulation(final long seed, final Reduction reduction) {
        this(seed, reduction, (mix, counts) -> reduction.timers() ? new TimersUnderTest() :
            mix.variant().isUpgrade() ? new UpgradeUnderTest(mix, counts) : new KeyValueUnderTest(mix.variant()));
    }

    Simulation(final long seed, final MachineUnderTest machine, final Reduction reduction) {
        this(seed, reduction, (mix, counts) -> machine);
    }

    private Simulation(final long seed, final Reduction reduction, final BiFunction<FaultMix, Coverage, MachineUnderTest> machines) {
        this.seed = seed;
        this.reduction = reduction;
        random = new RandomStreams(seed, reduction);
        final FaultMix mix = reduction.applyTo(FaultMix.draw(random.current().split())).withVariant();
        machine = machines.apply(mix, coverage);
        features = new FeatureScenario(members, mix, machine.isKeyValue(), new SplittableRandom(~seed), coverage, this);
        shared = new SimulatedCluster.Shared(timeline, random, coverage, machine, features, members, clients);
        features.addApplication(shared, new SplittableRandom(Long.reverse(seed)));
        features.addSubscribers(machine.events());
        features.addRemoteSubscribers(machine, new SplittableRandom(Long.rotateRight(~seed, Byte.SIZE)));
        readers = new ReaderChecker(new SplittableRandom(Long.reverseBytes(~seed)), coverage);
        faults = new FaultSchedule(shared, random.current().split());
        cluster = new SimulatedCluster(shared, mix, reduction);
    }

    /**
     * Runs the simulation to its end.
     *
     * @throws AssertionError if an invariant is violated. The message has the seed, the step and the last events.
     */
    void run() {
        try {
            runHistory(FAULTS_NS);
            final BackupImage image = features.imageToRestore();
            if (image != null) {
                restore(image);
                runHistory(RESTORED_FAULTS_NS);
            }
            new FinalChecks(shared, cluster).closeAll();
            if (PowerLossScenario.isPartOf(cluster.mix) && machine.isKeyValue()) {
                new PowerLossScenario(cluster.mix, Long.rotateLeft(seed, Short.SIZE), coverage).check();
            }
            if (cluster.mix.variant().hasLongValues() && machine.isKeyValue()) {
                new LongValueScenario(cluster.mix, Long.rotateLeft(seed, Byte.SIZE), coverage).check();
            }
            if (cluster.mix.variant().isSlowPath() && machine.isKeyValue()) {
                new SlowPathScenario(shared, Long.rotateLeft(seed, Integer.SIZE), this).check();
            }
            if (reduction.timers()) {
                SlowSnapshotScenario.checkSometimes(timeline, seed);
            }
        } catch (final AssertionError | RuntimeException | SimulatedCrash ex) {
            final String last = String.join("\n  ", timeline.lastEvents());
            throw new AssertionError("seed " + seed + ", step " + stepCount() + ", at " + simulatedNs() / Timeline.MS + " ms: " + ex.getMessage() +
                "\n  " + cluster.mix + "\n  " + DrawnSettings.draw(cluster.mix) + "\n  " + last +
                "\n  again with: " + machine.replayCommand(seed) + reduction.options(), ex);
        } finally {
            members.forEach(SimulatedMember::abandon);
        }
    }

    /** Works like {@link #run}, but returns the violation, or null if every invariant held. */
    AssertionError tryRun() {
        try {
            run();
            return null;
        } catch (final AssertionError ex) {
            return ex;
        }
    }

    /** Runs the simulation for the {@link Shrinker}. */
    Shrinker.Outcome outcome() {
        final AssertionError failure = tryRun();
        return new Shrinker.Outcome(failure == null ? null : failure.getMessage(), simulatedNs(), random.scheduledCount(), clients.size());
    }

    private void runHistory(final long faultsNs) {
        faults.begin(cluster);
        final long untilNs = Math.min(timeline.nowNs() + cluster.mix.variant().shorten(faultsNs), reduction.untilNs());
        while (timeline.nowNs() < untilNs) {
            advance();
            features.stepBlockingCalls(untilNs);
            if (cluster.mix.variant().isSingleNode() && machine.isKeyValue()) {
                readers.step(members.get(0), cluster.mix, timeline.nowNs());
            }
        }
        cluster.heal();
        final FinalChecks checks = new FinalChecks(shared, cluster);
        boolean isSettled = (cluster.volume == null || cluster.volume.finish(checks)) && checks.runUntilSettled();
        if (isSettled && cluster.mix.variant().isSickDisk() && machine.takesExtraLoad() && new SickMinority(shared, cluster).check()) {
            clients.forEach(SimulatedClient::resume);
            isSettled = checks.runUntilSettled();
        }
        if (isSettled && cluster.mix.variant().isSickDisk() && new SickLearner(shared, cluster).check()) {
            clients.forEach(SimulatedClient::resume);
            isSettled = checks.runUntilSettled();
        }
        if (isSettled && machine.isKeyValue() && LeaseScenario.isPartOf(cluster.mix)) {
            isSettled = new LeaseScenario(shared, cluster).check(checks);
            clients.forEach(SimulatedClient::resume);
            isSettled = isSettled && checks.runUntilSettled();
        }
        if (isSettled && cluster.mix.variant().isMoving() && new MovedLeader(shared, cluster).run()) {
            clients.forEach(SimulatedClient::resume);
            isSettled = checks.runUntilSettled();
        }
        if (isSettled && features.drainRemoteSubscribers()) {
            clients.forEach(SimulatedClient::resume);
            isSettled = checks.runUntilSettled();
        }
        if (!isSettled || !checks.verify()) {
            coverage.add(Coverage.Event.LEFT_TO_A_PERSON);
            clients.forEach(SimulatedClient::crash);
            machine.verify(List.of());
        }
        coverage.add(Coverage.Event.ELECTION_WON, cluster.invariants.hardStateChecker().termCount());
    }

    /** Destroys all members while clients have commands in flight, and restores a new cluster from the backup. */
    private void restore(final BackupImage image) {
        clients.forEach(SimulatedClient::resume);
        for (int left = random.current().nextInt(20); left > 0; left--) {
            advance();
        }
        members.forEach(member -> cluster.stopPermanently(member.id()));
        if (cluster.mix.variant().isSingleNode()) {
            // The clients of a single node run in its process, so they crash with it.
            clients.forEach(SimulatedClient::crash);
        }
        cluster = new SimulatedCluster(shared, reduction.applyTo(cluster.mix.afterRestore()), reduction);
        machine.onRestored(features.restore(image));
        clients.forEach(SimulatedClient::onRestored);
    }

    @Override
    public void advance() {
        do {
            cluster.step();
        } while ((timeline.stepCount() & 63) != 0);
        if (!cluster.isHealed()) {
            faults.injectDueFaults();
            if (cluster.volume != null) {
                cluster.volume.step();
            }
        }
    }

    @Override
    public void onWork(final int id) {
        cluster.onWork(id);
    }

    @Override
    public void event(final String text) {
        timeline.event(text);
    }

    /** Returns a hash of everything that happened in the run. The same seed and code always give the same hash. */
    long trace() {
        return timeline.trace();
    }

    Coverage coverage() {
        return coverage;
    }

    long operationCount() {
        return machine.operationCount();
    }

    /** Returns the number of keys for which the linearizability check exceeded its budget. */
    int undecidedCount() {
        return machine.undecidedCount();
    }

    @Override
    public long simulatedNs() {
        return timeline.nowNs();
    }

    long stepCount() {
        return timeline.stepCount();
    }
}

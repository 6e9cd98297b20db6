package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.raft.Membership;
import io.cairn.fsm.page.DamagedPageException;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The checks that run after all faults are healed: clients make progress, members converge to the same state, and they close without leaks.
 * Single-threaded.
 */
final class FinalChecks {
    private static final long PROGRESS_MAX_NS = 30_000 * Timeline.MS;
    /** How long members get to recover from transient I/O errors before they are restarted. */
    private static final long RECOVERY_NS = 3_000 * Timeline.MS;
    private static final long TIMERS_NS = 1_500 * Timeline.MS;
    private static final long EXTENSION_NS = 10_000 * Timeline.MS;

    private final SimulatedCluster.Shared shared;
    private final SimulatedCluster cluster;
    private final Timeline timeline;
    private final List<SimulatedMember> members;
    private final List<SimulatedClient> clients;
    private long backlog = Long.MAX_VALUE;
    private long extendedNs;
    private long restartNs;

    FinalChecks(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        this.shared = shared;
        this.cluster = cluster;
        timeline = shared.timeline();
        members = shared.members();
        clients = shared.clients();
    }

    /** Starts the grace period in which members may recover without a restart. */
    void begin() {
        restartNs = timeline.nowNs() + RECOVERY_NS;
        backlog = Long.MAX_VALUE;
    }

    /** Runs until every client has made progress and all members have converged. Returns false if the members report that they need an operator. */
    boolean runUntilSettled() {
        final long deadlineNs = timeline.nowNs() + PROGRESS_MAX_NS;
        begin();
        final long[] goal = clients.stream().mapToLong(client -> client.acknowledgedCount() + 5).toArray();
        boolean isInTime = stepUntil(() -> haveClientsReached(goal), deadlineNs, "clients get no answers");
        clients.forEach(SimulatedClient::stop);
        isInTime = isInTime && stepUntil(() -> clients.stream().allMatch(SimulatedClient::isIdle), deadlineNs, "clients get no answers");
        final long timersNs = isInTime ? runTimers() : 0;
        final long settledNs = deadlineNs + timersNs + cluster.mix.replicationNs(logLagMax());
        isInTime = isInTime && stepUntil(this::isSettled, settledNs, "members do not come to the same index and version");
        // Restart in half of the runs: transient errors that harmed files show only after a restart, and those that harmed in-memory state show only
        // without one.
        if (isInTime && members.stream().anyMatch(member -> member.errors().hasHitDisk()) && shared.random().current().nextBoolean()) {
            restart(TransientErrors::hasHitDisk, Coverage.Event.RESTART_AFTER_ERRORS);
            return settleAgain(timeline.nowNs() + PROGRESS_MAX_NS, "members do not recover from a restart after passing errors");
        }
        return isInTime;
    }

    /** Lets a custom machine's timers run without clients for a while, and then holds them. Returns the time that this took. */
    private long runTimers() {
        final long startNs = timeline.nowNs();
        stepUntil(() -> !shared.machine().hasTimers() || timeline.nowNs() - startNs >= TIMERS_NS, Long.MAX_VALUE, "time stands still");
        shared.machine().holdTimers();
        return timeline.nowNs() - startNs;
    }

    private boolean settleAgain(final long deadlineNs, final String otherwise) {
        return stepWithin(deadlineNs, otherwise) && stepUntil(this::isSettled, deadlineNs, otherwise);
    }

    private boolean stepUntil(final BooleanSupplier isDone, final long deadlineNs, final String otherwise) {
        boolean isInTime = true;
        while (isInTime && !isDone.getAsBoolean()) {
            isInTime = stepWithin(deadlineNs, otherwise);
        }
        return isInTime;
    }

    private void restart(final Predicate<TransientErrors> isChosen, final Coverage.Event event) {
        restartNs = Long.MAX_VALUE;
        backlog = Long.MAX_VALUE;
        for (final SimulatedMember member : members) {
            if (member.isUp() && isChosen.test(member.errors())) {
                cluster.restart(member);
                shared.coverage().add(event);
            }
        }
    }

    /**
     * Runs one simulation step, and fails if the deadline has passed.
     *
     * @param otherwise the description to use in that failure.
     * @return false if the deadline was missed because the cluster needs an operator.
     */
    boolean stepWithin(final long deadlineNs, final Object otherwise) {
        cluster.step();
        if (cluster.volume != null) {
            cluster.volume.addSpaceIfDue();
        }
        if (timeline.nowNs() >= restartNs) {
            restart(TransientErrors::hasHitProcess, Coverage.Event.RESTART_NEEDED_AFTER_ERRORS);
        }
        if (timeline.nowNs() < Math.max(deadlineNs, extendedNs)) {
            return true;
        }
        if (cluster.invariants.needsOperator(cluster::isPermanentlyDown)) {
            return false;
        }
        if (!extendWhileBacklogShrinks()) {
            throw new AssertionError("no progress after all was healed: " + otherwise + "; " + SimulatedMember.describe(members) + clients);
        }
        return true;
    }

    /**
     * Extends the deadline if the backlog of unapplied entries is shrinking. A member with a tiny cache and a slow Snapshotter waits for a snapshot
     * every few entries, so no fixed deadline covers the backlog after a request flood.
     */
    private boolean extendWhileBacklogShrinks() {
        final long before = backlog;
        backlog = members.stream().filter(member -> member.isUp() && cluster.mix.cachePagesOf(member.id()) > 0)
            .mapToLong(member -> member.engine().committedIndex() - member.engine().appliedIndex()).sum();
        extendedNs = timeline.nowNs() + EXTENSION_NS;
        return backlog > 0 && backlog < before;
    }

    /** Returns how many entries the shortest log lacks compared with the longest, among running members. */
    private long logLagMax() {
        final long[] ends = members.stream().filter(SimulatedMember::isUp).mapToLong(member -> member.engine().appendedIndex()).sorted().toArray();
        return ends.length == 0 ? 0 : ends[ends.length - 1] - ends[0];
    }

    private boolean haveClientsReached(final long[] goal) {
        for (int i = 0; i < goal.length; i++) {
            if (clients.get(i).acknowledgedCount() < goal[i]) {
                return false;
            }
        }
        return true;
    }

    /** Returns the members that must converge: those in the leader's configuration that are not permanently down. */
    private List<SimulatedMember> survivors() {
        final SimulatedMember leading = members.get(cluster.leader());
        if (!leading.isUp() || !leading.engine().isLeader()) {
            return List.of();
        }
        final Membership membership = ClusterOperator.membershipOf(leading);
        return members.stream().filter(member -> membership.isMember(member.id()) && !cluster.isPermanentlyDown(member.id())).toList();
    }

    private boolean isSettled() {
        if ((timeline.stepCount() & 31) != 0 || !shared.machine().isSettled()) {
            return false;
        }
        final List<SimulatedMember> survivors = survivors();
        long applied = -1;
        for (final SimulatedMember member : survivors) {
            if (!member.isUp()) {
                return false;
            }
            final StorageEngine engine = member.engine();
            if (engine.appliedIndex() != engine.appendedIndex() || applied >= 0 && applied != engine.appliedIndex()) {
                return false;
            }
            applied = engine.appliedIndex();
        }
        return !survivors.isEmpty() && survivors.stream().noneMatch(member -> EngineAccess.isRebuilding(member.engine()));
    }

    /**
     * Compares the members' final states. This reads every page and may uncover a damaged one; the comparison is then repeated after that member has
     * recovered. Returns false if the members report that they need an operator instead.
     */
    boolean verify() {
        final long deadlineNs = timeline.nowNs() + PROGRESS_MAX_NS;
        do {
            try {
                compareStates();
                return true;
            } catch (final DamagedPageException ex) {
                members.stream().filter(member -> member.isUp() && EngineAccess.isRebuilding(member.engine())).findFirst().orElseThrow(() -> ex)
                    .requireExplained(ex);
            }
        } while (settleAgain(deadlineNs, "a member does not recover from a damaged page"));
        return false;
    }

    private static int leakedPages(final SimulatedMember member) {
        try {
            return EngineAccess.isRebuilding(member.engine()) ? 0 : EngineAccess.leakedPages(member.engine());
        } catch (final DamagedPageException ex) {
            member.requireExplained(ex);
            return 0;
        }
    }

    private void compareStates() {
        final List<SimulatedMember> survivors = survivors();
        final StorageEngine first = survivors.get(0).engine();
        // Compute the digests directly, without running any member. A request to the engine would run it, and an idle leader could then append a
        // tick.
        final long digest = EngineAccess.digest(first);
        for (final SimulatedMember member : survivors) {
            cluster.checkCommitted(member);
            final StorageEngine engine = member.engine();
            final long own = EngineAccess.digest(engine);
            timeline.record(own);
            if (digest != own || first.appliedIndex() != engine.appliedIndex()) {
                throw new AssertionError("digests differ: member " + survivors.get(0).id() + " has " + Long.toHexString(digest) + " at entry " +
                    first.appliedIndex() + ", member " + member.id() + " " + Long.toHexString(own) + " at entry " + engine.appliedIndex());
            }
        }
        shared.features().drainSubscribers(survivors);
        shared.machine().verify(survivors.stream().map(SimulatedMember::id).toList());
        if (cluster.volume != null) {
            cluster.volume.verify(shared.machine().isKeyValue() ? Rows.copyOf(first) : new FillerTable(EngineAccess.tables(first)).copy());
        }
        shared.features().verify(this::survivors);
    }

    /** Closes every member and checks that it leaks no pages, files, mappings or locks. */
    void closeAll() {
        for (final SimulatedMember member : members) {
            if (member.isUp()) {
                final int leaked = leakedPages(member);
                if (leaked != 0) {
                    throw new AssertionError("member " + member.id() + " has " + leaked + " live pages that nothing reaches");
                }
                timeline.runBlocking(member::closeAndVerify);
                final int handles = member.disk().openHandles();
                if (handles != 0) {
                    throw new AssertionError("member " + member.id() + " closed and left " + handles + " files, regions and locks open");
                }
            }
        }
    }
}

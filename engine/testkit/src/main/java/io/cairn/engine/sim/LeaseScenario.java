package io.cairn.engine.sim;

import io.cairn.fsm.lease.LeaseRules;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Runs the production code of leases, locks and caches in a healed cluster. {@link LockUser}s compete for a lock and a {@link LockOperator} breaks
 * it, while they and the members are paused, requests fail, leaders restart, crash or are cut off, clocks jump, and everything stops once for longer
 * than a lease. It checks that:
 * <ul>
 * <li>no fenced write is accepted after one with a higher token;</li>
 * <li>a lease is valid, and a lock is acquired, only shortly after a successful renewal was sent;</li>
 * <li>no two users call the lock valid, unless the operator has taken it from the first;</li>
 * <li>a user whose write is refused is told that its lock is lost;</li>
 * <li>a cache is never older than its staleness;</li>
 * <li>once the faults end, every user gets the lock and writes under it, and the cache gets those writes;</li>
 * <li>no lease ends before its time to live has passed outside the outage;</li>
 * <li>all leases end once nobody renews them, although leaders keep changing.</li>
 * </ul>
 * Runs with drifting monotonic clocks skip the two checks that compare clocks of members and clients. Single-threaded.
 */
final class LeaseScenario {
    static final long TTL_NS = LeaseRules.TTL_MIN_MS * Timeline.MS;

    private static final int USERS = 3;
    private static final int FIRST_CLIENT_ID = 200;
    private static final long CONTENTION_NS = 7_000 * Timeline.MS;
    private static final long OUTAGE_NS = 2_500 * Timeline.MS;
    private static final long FAULT_MEAN_NS = 800 * Timeline.MS;
    private static final long PROGRESS_MAX_NS = 60_000 * Timeline.MS;

    private final SimulatedCluster.Shared shared;
    private final SimulatedCluster cluster;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final LockHistory history = new LockHistory();
    private final List<LockUser> users = new ArrayList<>();
    private LockOperator operator;
    private long faultAtNs;
    private long outageAtNs;
    private boolean hasOutageBegun;
    /** The member that is cut off until {@link #reconnectAtNs}, or null. */
    private SimulatedMember isolated;
    private long reconnectAtNs;

    LeaseScenario(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        this.shared = shared;
        this.cluster = cluster;
        timeline = shared.timeline();
        random = shared.random().current().split();
    }

    /** Selects about one run in sixteen, without a random draw that would change the others. */
    static boolean isPartOf(final FaultMix mix) {
        return mix.variant().settings() % 10 == 1 && !mix.variant().hasVolume() && !mix.variant().isUpgrade();
    }

    /** Runs the scenario. Returns false if the cluster needs an operator; otherwise the caller must let it converge again. */
    boolean check(final FinalChecks checks) {
        operator = new LockOperator(FIRST_CLIENT_ID, history, random.split(), shared, cluster.mix);
        try {
            for (int i = 1; i <= USERS; i++) {
                users.add(new LockUser(FIRST_CLIENT_ID + 2 * i, history, random.split(), shared, cluster.mix));
            }
            final boolean isWorking = contend(checks) && letEachUserSucceed(checks) && letLeasesExpire(checks);
            killUsers();
            operator.backend.kill();
            shared.members().forEach(SimulatedMember::wake);
            reconnect();
            return isWorking;
        } finally {
            // A failed run must leave no threads.
            users.forEach(user -> user.backend.process.kill());
            operator.backend.process.kill();
        }
    }

    private boolean contend(final FinalChecks checks) {
        shared.members().forEach(member -> member.clocks().runAtInitialRate());
        final long untilNs = timeline.nowNs() + CONTENTION_NS;
        outageAtNs = timeline.nowNs() + random.nextLong(OUTAGE_NS / 4, OUTAGE_NS);
        final boolean isWorking = runUntil(() -> timeline.nowNs() >= untilNs, true, checks, "the contention does not end");
        shared.members().forEach(member -> member.clocks().runAtTrueRate());
        return isWorking;
    }

    private boolean letEachUserSucceed(final FinalChecks checks) {
        timeline.event("the faults of the lock's users end");
        reconnect();
        operator.heal();
        users.forEach(LockUser::heal);
        return runUntil(() -> users.stream().allMatch(LockUser::hasSucceeded), false, checks, List.of("not every user gets the lock", users));
    }

    private boolean letLeasesExpire(final FinalChecks checks) {
        shared.coverage().add(Coverage.Event.LOCK_HELD_BY_EVERY_USER);
        killUsers();
        operator.onUsersKilled();
        return runUntil(operator::isDone, true, checks, "leases that nobody renews do not end, or the cache does not catch up");
    }

    private void killUsers() {
        users.forEach(user -> user.backend.kill());
        users.clear();
    }

    private boolean runUntil(final BooleanSupplier isDone, final boolean withFaults, final FinalChecks checks, final Object otherwise) {
        final long deadlineNs = timeline.nowNs() + PROGRESS_MAX_NS;
        while (!isDone.getAsBoolean()) {
            if (withFaults) {
                injectDueFaults();
            }
            for (int i = 0; i < 32; i++) {
                if (!checks.stepWithin(deadlineNs, otherwise)) {
                    return false;
                }
            }
            operator.backend.step();
            operator.checkCache();
            for (final LockUser user : users) {
                user.backend.step();
                checkUser(user);
            }
        }
        return true;
    }

    private void injectDueFaults() {
        final long nowNs = timeline.nowNs();
        if (nowNs >= reconnectAtNs) {
            reconnect();
        }
        if (!hasOutageBegun && nowNs >= outageAtNs) {
            beginOutage(nowNs);
        } else if (nowNs >= faultAtNs) {
            faultAtNs = nowNs + random.nextLong(FAULT_MEAN_NS / 2, 3 * FAULT_MEAN_NS / 2) + 2 * cluster.mix.timeoutMaxMs() * Timeline.MS;
            injectFault(shared.members().get(cluster.leader()));
            if (!users.isEmpty() && random.nextInt(3) == 0) {
                final SimulatedBackend backend = users.get(random.nextInt(USERS)).backend;
                (random.nextInt(3) == 0 ? backend.orderedLane : backend.urgentLane).stall(random.nextLong(TTL_NS / 4, TTL_NS));
            }
        }
    }

    private void beginOutage(final long nowNs) {
        if (shared.members().stream().allMatch(member -> member.isUp() || cluster.isPermanentlyDown(member.id()))) {
            hasOutageBegun = true;
            outageAtNs = nowNs;
            faultAtNs = nowNs + OUTAGE_NS + FAULT_MEAN_NS;
            shared.members().forEach(member -> member.pauseUntil(nowNs + OUTAGE_NS));
            timeline.event("all members are paused");
        }
    }

    private void injectFault(final SimulatedMember leader) {
        final int choice = random.nextInt(6);
        final boolean mayStop = leader.isAwake() && shared.members().stream().noneMatch(SimulatedMember::isDamaged);
        if (choice == 0) {
            leader.clocks().step(random.nextLong(-100 * LeaseRules.TTL_MIN_MS, 100 * LeaseRules.TTL_MIN_MS));
            timeline.event("the wall clock of member " + leader.id() + " jumps");
        } else if (choice == 1 && mayStop) {
            cluster.restart(leader);
        } else if (choice == 2 && mayStop) {
            cluster.crash(leader, random.nextBoolean(), "dies while a lock is in use");
            shared.coverage().add(Coverage.Event.CRASH_BESIDE_A_LOCK);
        } else if (choice == 3 && shared.members().size() > 1) {
            // The next fault comes after the end of this one, so that a cluster without a spare voter works in between.
            final long durationNs = random.nextLong(TTL_NS);
            faultAtNs += durationNs;
            reconnectAtNs = timeline.nowNs() + durationNs;
            isolated = leader;
            cluster.partitions.isolate(leader.id(), true);
            shared.coverage().add(Coverage.Event.PARTITION_BESIDE_A_LOCK);
        } else {
            leader.pauseUntil(timeline.nowNs() + random.nextLong(FAULT_MEAN_NS / 2));
            timeline.event("member " + leader.id() + " is paused");
        }
    }

    private void reconnect() {
        if (isolated != null) {
            cluster.partitions.isolate(isolated.id(), false);
            isolated = null;
        }
    }

    private void checkUser(final LockUser user) {
        user.checkState();
        if (cluster.mix.isClockDrifting()) {
            return;
        }
        for (final LockUser other : users) {
            if (user.isOvertakenBy(other)) {
                throw new AssertionError("lease: two users hold the lock: " + user + " and " + other);
            }
        }
        if (user.hasLeaseExpired()) {
            checkExpiry(user);
        }
    }

    private void checkExpiry(final LockUser owner) {
        final long renewedNs = owner.renewedNs();
        final long nowNs = timeline.nowNs();
        final boolean spansOutage = hasOutageBegun && renewedNs <= outageAtNs && nowNs >= outageAtNs + OUTAGE_NS;
        final long stepNs = LeaseRules.STEP_MAX_MS * Timeline.MS;
        // One step for a renewal with an old timestamp, and one that the outage may count for.
        final long countedNs = nowNs - renewedNs + stepNs - (spansOutage ? OUTAGE_NS - stepNs : 0);
        if (countedNs < TTL_NS * 99 / 100) {
            throw new AssertionError("lease: that of " + owner + " ended after at most " + countedNs / Timeline.MS + " ms with a working leader");
        }
    }
}

package io.cairn.engine.sim;

import io.cairn.fsm.lease.LeaseRules;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Lets {@link LockContender}s compete for a lock in a healed cluster, while they and the members are paused, leaders restart, crash or are
 * cut off, clocks jump, and everything stops once for longer than a lease. It checks that:
 * <ul>
 * <li>no fenced write is accepted after one with a higher token;</li>
 * <li>nobody acquires the lock while another holder is certain of its lease;</li>
 * <li>no lease ends before its time to live has passed outside the outage;</li>
 * <li>all leases end once nobody renews them, although leaders keep changing.</li>
 * </ul>
 * Runs with drifting monotonic clocks skip the two checks that depend on time. Single-threaded.
 */
final class LeaseScenario {
    static final long TTL_NS = LeaseRules.TTL_MIN_MS * Timeline.MS;

    private static final int CONTENDERS = 3;
    private static final int FIRST_CLIENT_ID = 200;
    private static final long CONTENTION_NS = 7_000 * Timeline.MS;
    private static final long OUTAGE_NS = 2_500 * Timeline.MS;
    private static final long FAULT_MEAN_NS = 800 * Timeline.MS;
    private static final long EXPIRY_MAX_NS = 60_000 * Timeline.MS;

    private final SimulatedCluster.Shared shared;
    private final SimulatedCluster cluster;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final List<LockContender> contenders = new ArrayList<>();
    /** The token of each accepted write, by log index. */
    private final NavigableMap<Long, Long> writes = new TreeMap<>();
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
        for (int i = 0; i < CONTENDERS; i++) {
            contenders.add(new LockContender(FIRST_CLIENT_ID + i, this, random.split(), shared, cluster.mix));
            shared.clients().add(contenders.get(i).client);
        }
        shared.members().forEach(member -> member.clocks().runAtInitialRate());
        final long untilNs = timeline.nowNs() + CONTENTION_NS;
        outageAtNs = timeline.nowNs() + random.nextLong(OUTAGE_NS / 4, OUTAGE_NS);
        boolean isWorking = true;
        while (isWorking && timeline.nowNs() < untilNs) {
            isWorking = step(checks, Long.MAX_VALUE);
        }
        shared.members().forEach(member -> member.clocks().runAtTrueRate());
        contenders.forEach(LockContender::retire);
        while (isWorking && !contenders.stream().allMatch(LockContender::hasSeenAllLeasesEnd)) {
            isWorking = step(checks, untilNs + EXPIRY_MAX_NS);
        }
        for (final LockContender contender : contenders) {
            contender.client.crash();
            shared.clients().remove(contender.client);
        }
        shared.members().forEach(SimulatedMember::wake);
        reconnect();
        return isWorking;
    }

    private boolean step(final FinalChecks checks, final long deadlineNs) {
        final long nowNs = timeline.nowNs();
        if (nowNs >= reconnectAtNs) {
            reconnect();
        }
        if (!hasOutageBegun && nowNs >= outageAtNs) {
            beginOutage(nowNs);
        } else if (nowNs >= faultAtNs) {
            faultAtNs = nowNs + random.nextLong(FAULT_MEAN_NS / 2, 3 * FAULT_MEAN_NS / 2) + 2 * cluster.mix.timeoutMaxMs() * Timeline.MS;
            injectFault(shared.members().get(cluster.leader()));
        }
        contenders.forEach(LockContender::resumeIfDue);
        for (int i = 0; i < 32; i++) {
            if (!checks.stepWithin(deadlineNs, "leases that nobody renews do not end")) {
                return false;
            }
        }
        return true;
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

    void onWrite(final long index, final long token) {
        final Map.Entry<Long, Long> before = writes.lowerEntry(index);
        final Map.Entry<Long, Long> after = writes.higherEntry(index);
        if (before != null && before.getValue() > token || after != null && after.getValue() < token) {
            throw new AssertionError("fencing: entry " + index + " with token " + token + " was accepted between " + before + " and " + after);
        }
        writes.put(index, token);
    }

    void onAcquired(final LockContender holder) {
        for (final LockContender other : contenders) {
            if (other != holder && other.isCertainHolder() && holder.token() > other.token() && !cluster.mix.isClockDrifting()) {
                throw new AssertionError("lease: " + holder + " has the lock, while " + other + " is not yet in doubt");
            }
        }
    }

    /** @param renewedNs when the last successful grant or renewal of the lease was sent. */
    void onLeaseEnded(final LockContender owner, final long renewedNs) {
        final long nowNs = timeline.nowNs();
        final boolean spansOutage = hasOutageBegun && renewedNs <= outageAtNs && nowNs >= outageAtNs + OUTAGE_NS;
        final long stepNs = LeaseRules.STEP_MAX_MS * Timeline.MS;
        // One step for a renewal with an old timestamp, and one that the outage may count for.
        final long countedNs = nowNs - renewedNs + stepNs - (spansOutage ? OUTAGE_NS - stepNs : 0);
        if (countedNs < TTL_NS * 99 / 100 && !cluster.mix.isClockDrifting()) {
            throw new AssertionError("lease: that of " + owner + " ended after at most " + countedNs / Timeline.MS + " ms with a working leader");
        }
    }
}

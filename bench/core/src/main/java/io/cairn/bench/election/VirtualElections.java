package io.cairn.bench.election;

import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Runs the election experiment on virtual time. Each trial creates a new cluster whose leader crashes within one heartbeat interval after a
 * heartbeat. The survivors' logs differ in length, so two of the four cannot win. It uses no threads, clocks or files, so the same seed gives the
 * same results.
 *
 * @param limitNs the time limit of each trial.
 */
public record VirtualElections(TimeoutRange range, boolean isPreVote, Delays delays, long limitNs) {
    private static final int ATTEMPTS_MAX = 1_000;
    private static final int STABLE_HEARTBEATS = 3;
    private static final long BOOTSTRAP_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /** Runs one or more trials and returns the times from the leader's crash until all survivors have heard from a new leader. */
    public Distribution run(final int trials, final long seed) {
        final Random seeds = new Random(seed);
        return new Distribution(LongStream.generate(() -> trial(seeds)).limit(trials).toArray(), limitNs);
    }

    private long trial(final Random seeds) {
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            final VirtualCluster cluster = new VirtualCluster(range, isPreVote, seeds.nextLong());
            final VirtualMember leader = bootstrap(cluster);
            if (leader != null && awaitHeartbeat(cluster, leader)) {
                return kill(cluster, leader);
            }
        }
        throw new IllegalStateException("with timeouts of " + range.label() + " ms and these delays no leader stays: a shorter broadcast is needed");
    }

    /** Bootstraps the cluster and returns the leader once every member has committed its first entry, or null on timeout. */
    private static VirtualMember bootstrap(final VirtualCluster cluster) {
        cluster.member(0).core.onElectionTimeout();
        while (cluster.nowNs() < BOOTSTRAP_NS_MAX) {
            cluster.step();
            final VirtualMember leader = cluster.leader();
            if (leader != null && isCommittedOnAll(cluster, leader)) {
                return leader;
            }
        }
        return null;
    }

    private static boolean isCommittedOnAll(final VirtualCluster cluster, final VirtualMember leader) {
        return leader.core.lastIndex() > 0
            && IntStream.range(0, VirtualCluster.MEMBERS).allMatch(id -> cluster.member(id).core.commitIndex() >= leader.core.lastIndex());
    }

    /** Runs a few heartbeat intervals and stops just after a heartbeat to all followers. Returns false if leadership changes meanwhile. */
    private boolean awaitHeartbeat(final VirtualCluster cluster, final VirtualMember leader) {
        final long others = (1L << VirtualCluster.MEMBERS) - 1 & ~(1L << leader.id);
        cluster.delay(delays);
        final long calmNs = cluster.nowNs() + STABLE_HEARTBEATS * range.heartbeatNs();
        long sentTo;
        do {
            sentTo = cluster.step();
            if (leader != cluster.leader()) {
                return false;
            }
        } while (others != sentTo || cluster.nowNs() < calmNs);
        return true;
    }

    /** Makes the leader send a few last entries, so that each follower ends up with a different log length, and then stops it. */
    private static void replicateUnevenly(final VirtualCluster cluster, final VirtualMember leader) {
        long reaches = leader.core.lastIndex();
        for (int id = 0; id < VirtualCluster.MEMBERS; id++) {
            if (id != leader.id) {
                cluster.member(id).deliveryLimit = reaches++;
                leader.propose();
            }
        }
        leader.processPending();
        leader.isRunning = false;
    }

    /** Crashes the leader and returns the time until a new one is known, counted from a random moment within the heartbeat interval. */
    private long kill(final VirtualCluster cluster, final VirtualMember leader) {
        replicateUnevenly(cluster, leader);
        cluster.clearDeliveryLimits();
        final long killedNs = cluster.nowNs() + (long) (cluster.random().nextDouble() * range.heartbeatNs());
        while (cluster.nowNs() - killedNs < limitNs) {
            cluster.step();
            if (cluster.leader() != null) {
                return cluster.nowNs() - killedNs;
            }
        }
        return limitNs;
    }
}

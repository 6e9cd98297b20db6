package io.cairn.bench.election;

import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * The experiment on virtual time: each trial is a cluster of its own, whose leader dies within its heartbeat interval after a heartbeat to everybody.
 * What was logged last reached the survivors unequally, so that two of the four cannot win. No thread, clock or file: the same seed gives the same
 * figures.
 */
public final class VirtualElections {
    private static final int ATTEMPTS_MAX = 1_000;
    private static final int HEARTBEATS_OF_CALM = 3;
    private static final long FOUNDING_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final TimeoutRange range;
    private final boolean isPreVote;
    private final Delays delays;
    private final long limitNs;

    /**
     * A series of trials alike.
     *
     * @param limitNs after which a trial is cut off.
     */
    public VirtualElections(final TimeoutRange range, final boolean isPreVote, final Delays delays, final long limitNs) {
        this.range = range;
        this.isPreVote = isPreVote;
        this.delays = delays;
        this.limitNs = limitNs;
    }

    /**
     * Kills leaders.
     *
     * @param trials above zero.
     * @return from the death of a leader until all others have heard another.
     */
    public Distribution run(final int trials, final long seed) {
        final Random seeds = new Random(seed);
        final long[] leaderlessNs = new long[trials];
        for (int i = 0; i < trials; i++) {
            leaderlessNs[i] = trial(seeds);
        }
        return new Distribution(leaderlessNs, limitNs);
    }

    private long trial(final Random seeds) {
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            final VirtualCluster cluster = new VirtualCluster(range, isPreVote, seeds.nextLong());
            final VirtualMember leader = found(cluster);
            if (leader != null && awaitHeartbeat(cluster, leader)) {
                return kill(cluster, leader);
            }
        }
        throw new IllegalStateException("with timeouts of " + range.label() + " ms and these delays no leader stays: a shorter broadcast is needed");
    }

    /** @return a leader whose first entry everybody has, or null. */
    private static VirtualMember found(final VirtualCluster cluster) {
        cluster.member(0).core.onElectionTimeout();
        while (cluster.nowNs() < FOUNDING_NS_MAX) {
            cluster.step();
            final VirtualMember leader = cluster.leader();
            if (leader != null && hasEverybody(cluster, leader)) {
                return leader;
            }
        }
        return null;
    }

    private static boolean hasEverybody(final VirtualCluster cluster, final VirtualMember leader) {
        for (int id = 0; id < VirtualCluster.MEMBERS; id++) {
            if (cluster.member(id).core.commitIndex() < leader.core.lastIndex()) {
                return false;
            }
        }
        return leader.core.lastIndex() > 0;
    }

    /** Heartbeats only, and one that goes to everybody at last. @return false when there is another leader before it. */
    private boolean awaitHeartbeat(final VirtualCluster cluster, final VirtualMember leader) {
        final long others = (1L << VirtualCluster.MEMBERS) - 1 & ~(1L << leader.id);
        cluster.delay(delays);
        final long calmNs = cluster.nowNs() + HEARTBEATS_OF_CALM * range.heartbeatNs();
        long sentTo;
        do {
            sentTo = cluster.step();
            if (leader != cluster.leader()) {
                return false;
            }
        } while (others != sentTo || cluster.nowNs() < calmNs);
        return true;
    }

    /** With the heartbeat go a few entries, and each survivor gets one less of them than the next. Then the leader has nothing more to say. */
    private static void lastWords(final VirtualCluster cluster, final VirtualMember leader) {
        long reaches = leader.core.lastIndex();
        for (int id = 0; id < VirtualCluster.MEMBERS; id++) {
            if (id != leader.id) {
                cluster.member(id).reachesIndex = reaches++;
                leader.propose();
            }
        }
        leader.act();
        leader.isRunning = false;
    }

    /** From a moment within the heartbeat interval on. */
    private long kill(final VirtualCluster cluster, final VirtualMember leader) {
        lastWords(cluster, leader);
        cluster.reachEverybody();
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

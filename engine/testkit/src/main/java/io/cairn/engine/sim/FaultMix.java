package io.cairn.engine.sim;

import java.util.SplittableRandom;

/**
 * The cluster shape and fault rates of one run, drawn from its seed. Any fault may be disabled entirely (swarm testing), because a fault that is
 * always present hides bugs that appear only without it.
 *
 * @param members the initial cluster size, from 1 to 7.
 * @param clients the number of concurrent clients.
 * @param durability the durability level: {@code group}, {@code os} or {@code interval}.
 * @param loss the probability that a message is lost.
 * @param duplication the probability that a message arrives twice.
 * @param corruption the probability that a message has a bit flipped.
 * @param delay the probability that a message is delayed, by up to {@code delayMaxNs}.
 * @param latencyNs the base latency of every message.
 * @param refusal the probability that the network rejects a send.
 * @param partitionMeanNs the mean time between partitions; 0 for none.
 * @param crashMeanNs the mean time between member crashes; 0 for none.
 * @param powerShare the fraction of crashes that are power losses.
 * @param midwayShare the fraction of crashes that happen during a disk operation.
 * @param pauseMeanNs the mean time between process pauses; 0 for none.
 * @param clockMeanNs the mean time between wall-clock jumps; 0 for none.
 * @param isClockDrifting whether the members' monotonic clocks run at different rates.
 * @param closeShare the fraction of crashes that are replaced by a clean shutdown.
 * @param diskFaultMeanNs the mean time between failed disk operations; 0 for none.
 * @param snapshotEntries the number of log entries between snapshots.
 * @param timeoutMinMs the minimum election timeout.
 * @param timeoutMaxMs the maximum election timeout.
 * @param spares the number of additional members that may join later.
 * @param trailingEntries how many entries before a snapshot stay in the log.
 * @param sessionTimeoutMs the log time after which an idle session expires.
 * @param weak a bit mask of the members whose disks may be damaged or lost; always a minority.
 * @param damageShare the probability that a weak member's disk is damaged before it starts.
 * @param blankShare the probability that such damage is the loss of the entire disk.
 * @param fullMeanNs the mean time between full-disk faults; 0 for none.
 * @param changeMeanNs the mean time between membership changes, leadership transfers and requested snapshots; 0 for none.
 * @param isChanging whether the initial members may be removed and added too, not only the spares.
 * @param standing a bit mask of the members whose wall clocks are stopped.
 * @param isQuorumAlone whether only a random quorum recovers when the faults end.
 * @param moments the rates of crashes at critical moments.
 * @param bounds resource limits and load.
 * @param clocks the errors of the wall clocks.
 * @param features the features that run in addition to basic client operations.
 * @param cache the page cache's size and the rates of page damage.
 * @param variant how the run differs from a cluster with fixed settings.
 */
record FaultMix(
    int members,
    int clients,
    String durability,
    double loss,
    double duplication,
    double corruption,
    double delay,
    long delayMaxNs,
    long latencyNs,
    double refusal,
    long partitionMeanNs,
    long crashMeanNs,
    double powerShare,
    double midwayShare,
    long pauseMeanNs,
    long clockMeanNs,
    boolean isClockDrifting,
    double closeShare,
    long diskFaultMeanNs,
    int snapshotEntries,
    int timeoutMinMs,
    int timeoutMaxMs,
    int spares,
    int trailingEntries,
    long sessionTimeoutMs,
    long weak,
    double damageShare,
    double blankShare,
    long fullMeanNs,
    long changeMeanNs,
    boolean isChanging,
    long standing,
    boolean isQuorumAlone,
    Moments moments,
    Bounds bounds,
    Clocks clocks,
    Features features,
    Cache cache,
    Variant variant) {

    private static final int MESSAGE_BYTES_MIN = 256;
    private static final long SLOW_AGENT_CYCLE_NS = 10_000_000;
    private static final int ROUND_TRIPS = 4;
    private static final long MS = 1_000_000L;
    private static final int MEMBERS_MAX = 8;
    /** Three days, the largest injected wall-clock error. */
    static final long DAYS_MS = 259_200_000L;
    private static final int AGENT_COUNT = 5;
    /** The smallest page cache that uses 2Q eviction. */
    private static final int TWO_QUEUE_PAGES_MIN = 1_024;

    /**
     * The rates of crashes that directly follow a message. They test whether the state behind that message was durable.
     *
     * @param afterVote the probability that a member crashes after requesting or granting a vote.
     * @param afterAcknowledgement the probability that a member crashes after acknowledging entries.
     * @param youngLeader the probability that a new leader crashes or is isolated just before or after its first message.
     * @param blackoutMeanNs the mean time between power losses of all members right after a client reply; 0 for none.
     * @param restartMaxNs the maximum delay before a crashed member restarts.
     */
    record Moments(double afterVote, double afterAcknowledgement, double youngLeader, long blackoutMeanNs, long restartMaxNs) {
        private static Moments draw(final SplittableRandom random) {
            final long[] restarts = {20, 20, 300, 300};
            return new Moments(
                random.nextInt(3) == 0 ? random.nextDouble() / 2 : 0,
                random.nextInt(3) == 0 ? 0.03 * Math.exp(-5 * random.nextDouble()) : 0,
                random.nextInt(3) == 0 ? random.nextDouble() : 0,
                random.nextInt(4) == 0 ? drawIntervalNs(random, 3_000 * MS) : 0,
                MS * restarts[random.nextInt(restarts.length)]);
        }
    }

    /**
     * Widens the election timeout range to several round trips. With a narrower range, votes split repeatedly and progress cannot be expected
     * (Ongaro's dissertation, §9.3).
     */
    FaultMix {
        timeoutMaxMs = Math.max(timeoutMaxMs, timeoutMinMs + (int)(ROUND_TRIPS * 2 * latencyNs / MS));
    }

    /**
     * Returns the longest simulated time that a member may need to receive this many missing entries. In the worst case a slow agent sends one small
     * message per turn, each with a single entry.
     */
    long replicationNs(final long entries) {
        return entries * SLOW_AGENT_CYCLE_NS * MESSAGE_BYTES_MIN / bounds.messageBytesMax();
    }

    /**
     * The resource limits and extra load of a run.
     *
     * @param messageBytesMax the maximum bytes of log records in one message.
     * @param slowAgent the agent that is rarely scheduled on every member, to model a slow disk or state machine; -1 for none.
     * @param floodMeanNs the mean time between request floods; 0 for none.
     * @param rotMeanNs the mean time between bit flips on the disk of a running weak member; 0 for none.
     * @param viewMeanNs the mean time for which a read view of each member is held open; 0 for no views.
     */
    record Bounds(int messageBytesMax, int slowAgent, long floodMeanNs, long rotMeanNs, long viewMeanNs) {
        private static Bounds draw(final SplittableRandom random) {
            final int[] messages = {MESSAGE_BYTES_MIN, 1_024, 8_192, 8_192};
            return new Bounds(
                messages[random.nextInt(messages.length)],
                random.nextInt(2) == 0 ? random.nextInt(AGENT_COUNT) : -1,
                random.nextInt(4) == 0 ? drawIntervalNs(random, 2_000 * MS) : 0,
                random.nextInt(4) == 0 ? 0 : drawIntervalNs(random, 2_000 * MS),
                random.nextInt(2) == 0 ? drawIntervalNs(random, 500 * MS) : 0);
        }
    }

    /**
     * The errors of the members' wall clocks, which must not affect log time.
     *
     * @param wallSpread the maximum initial error, in milliseconds.
     * @param wallStep the maximum size of a clock jump, in milliseconds.
     * @param wallDrift the maximum drift rate, as a fraction.
     */
    record Clocks(long wallSpread, long wallStep, double wallDrift) {
        private static Clocks draw(final SplittableRandom random) {
            final long[] wrong = {0, 5_000, 5_000, DAYS_MS, DAYS_MS};
            return new Clocks(
                wrong[random.nextInt(wrong.length)],
                wrong[1 + random.nextInt(wrong.length - 1)],
                random.nextInt(3) == 0 ? random.nextDouble() / 20 : 0);
        }
    }

    /**
     * The optional features that a run of the key-value machine exercises.
     *
     * @param isMixedWrites whether clients also send batches, range deletions, table commands and writes to unique keys.
     * @param isWatch whether watchers maintain mirrors of the store.
     * @param isExpiryBurst whether thousands of keys expire at once after the faults are healed.
     * @param backupMeanNs the mean time between backups; 0 for none.
     * @param backupFaultShare the fraction of backups that find their directory damaged or lose power.
     * @param isRestore whether the cluster is lost and restored from a backup while its clients keep running.
     */
    record Features(boolean isMixedWrites, boolean isWatch, boolean isExpiryBurst, long backupMeanNs, double backupFaultShare, boolean isRestore) {
        static final Features NONE = new Features(false, false, false, 0, 0, false);

        private static Features draw(final SplittableRandom random) {
            if (random.nextBoolean()) {
                return NONE;
            }
            final long backupMeanNs = random.nextInt(3) == 0 ? 0 : 400 * MS + random.nextLong(1_000 * MS);
            return new Features(true, true, random.nextInt(4) == 0, backupMeanNs, drawRate(random, 1.0), backupMeanNs > 0 && random.nextBoolean());
        }
    }

    /**
     * The page cache's size and the rates of page damage.
     *
     * @param cachePages the cache size in pages; 0 for a cache that holds the entire state.
     * @param pageFlipMeanNs the mean time between bit flips in the stored pages of a weak member; 0 for none.
     * @param readErrorMeanNs the mean time between faults that make stored pages unreadable; 0 for none.
     */
    record Cache(int cachePages, long pageFlipMeanNs, long readErrorMeanNs) {
        private static Cache draw(final SplittableRandom random) {
            final int[] sizes = {8, 12, 24, 48};
            return random.nextBoolean() ? new Cache(0, 0, 0) :
                new Cache(sizes[random.nextInt(sizes.length)], drawIntervalNs(random, 3_000 * MS), drawIntervalNs(random, 3_000 * MS));
        }
    }

    /**
     * Returns a member's cache size in pages, or 0 if its cache must hold the entire state. That applies to a member whose disk may be damaged while
     * feature checkers read its state. It also applies in runs with an expiry burst, whose deadline a member with a tiny cache could not meet.
     */
    int cachePagesOf(final int id) {
        return isWeak(id) && features.isMixedWrites() || features.isExpiryBurst() ? 0 : cache.cachePages();
    }

    /** Returns true if this run damages stored pages of a running member that reads them through its cache. */
    boolean hasPageDamage() {
        return weak != 0 && "group".equals(durability) && cachePagesOf(Long.numberOfTrailingZeros(weak)) > 0 &&
            cache.pageFlipMeanNs() + cache.readErrorMeanNs() > 0;
    }

    /**
     * Returns true if this run damages a single node's newest snapshot. Runs with features or an upgrade are excluded, because their checkers read
     * the state at any time and expect intact pages.
     */
    boolean hasSnapshotDamage() {
        return variant.isSnapshotDamage() && variant.isSingleNode() && !variant.isUpgrade() && !features.isMixedWrites();
    }

    /** Returns the fault mix that a simulation with this seed uses. */
    static FaultMix forSeed(final long seed) {
        return forSeed(seed, Reduction.NONE);
    }

    static FaultMix forSeed(final long seed, final Reduction reduction) {
        return reduction.applyTo(draw(new SplittableRandom(seed).split())).withVariant();
    }

    /** Returns a copy of this mix without the faults and features that are incompatible with its variant. */
    FaultMix withVariant() {
        final boolean isSingle = variant.isSingleNode();
        final boolean isLarge = variant.isLargeState() || variant.hasVolume();
        // The feature checkers repeatedly copy the entire state, and they support only the key-value machine.
        final Features kept = isLarge || variant.isUpgrade() ? Features.NONE : features;
        // An upgrade completes only when every member runs the new code, so no member may be lost.
        final boolean mayLoseMembers = !variant.isUpgrade();
        final int pages = variant.hasVolume() ? 16 * cache.cachePages() :
            !isLarge ? cache.cachePages() : isSingle ? TWO_QUEUE_PAGES_MIN : 4 * cache.cachePages();
        return new FaultMix(
            isSingle ? 1 : members, clients, durability, loss, duplication, corruption, delay, delayMaxNs, latencyNs, refusal,
            isSingle ? 0 : partitionMeanNs, crashMeanNs, powerShare, midwayShare, pauseMeanNs, clockMeanNs, isClockDrifting, closeShare,
            diskFaultMeanNs, snapshotEntries, timeoutMinMs, timeoutMaxMs, isSingle ? 0 : spares, trailingEntries, sessionTimeoutMs,
            isSingle ? 0 : weak, damageShare, blankShare, fullMeanNs, changeMeanNs, isChanging && !isSingle && mayLoseMembers,
            isSingle ? 0 : standing, isQuorumAlone && mayLoseMembers, moments, bounds, clocks, kept,
            new Cache(pages, cache.pageFlipMeanNs(), cache.readErrorMeanNs()), variant);
    }

    static FaultMix draw(final SplittableRandom random) {
        final int[] sizes = {1, 2, 2, 3, 3, 3, 3, 3, 4, 5, 5, 6, 7};
        final int timeoutMinMs = 50 + random.nextInt(100);
        final String[] durabilities = {"group", "group", "group", "group", "os", "interval"};
        final int[] trails = {0, 0, 0, 10, 100, 1_000_000};
        final int members = sizes[random.nextInt(sizes.length)];
        final long weak = random.nextInt(5) < 3 ? drawMinority(random, members) : 0;
        final boolean isChanging = weak == 0 && random.nextBoolean();
        final long crashMeanNs = drawIntervalNs(random, 4_000 * MS);
        return new FaultMix(
            members,
            1 + random.nextInt(10),
            durabilities[random.nextInt(durabilities.length)],
            drawRate(random, 0.2),
            drawRate(random, 0.1),
            drawRate(random, 0.05),
            drawRate(random, 0.3),
            MS * (1 + random.nextInt(100)),
            1_000L * (10 + random.nextInt(random.nextInt(4) == 0 ? 20_000 : 2_000)),
            drawRate(random, 0.3),
            drawIntervalNs(random, 4_000 * MS),
            crashMeanNs == 0 && weak != 0 ? 500 * MS : crashMeanNs,
            drawRate(random, 1.0),
            drawRate(random, 1.0),
            drawIntervalNs(random, 4_000 * MS),
            drawIntervalNs(random, 2_000 * MS),
            random.nextBoolean(),
            drawRate(random, 0.3),
            random.nextInt(2) == 0 ? drawIntervalNs(random, 4_000 * MS) : 0,
            (random.nextBoolean() ? 5 : 20) + random.nextInt(random.nextInt(3) > 0 ? 60 : 400),
            timeoutMinMs,
            timeoutMinMs + (random.nextInt(3) == 0 ? 1 + random.nextInt(15) : 10 + random.nextInt(500)),
            Math.min(random.nextInt(4), MEMBERS_MAX - members),
            trails[random.nextInt(trails.length)],
            random.nextInt(3) == 0 ? 200 + random.nextInt(2_000) : 20_000,
            weak,
            drawRate(random, 1.0),
            drawRate(random, 1.0),
            random.nextInt(3) == 0 ? drawIntervalNs(random, 4_000 * MS) : 0,
            isChanging ? 100 * MS + random.nextLong(900 * MS) : drawIntervalNs(random, 2_000 * MS),
            isChanging,
            drawStoppedClocks(random, members),
            weak == 0 && !isChanging && random.nextInt(4) > 0,
            Moments.draw(random),
            Bounds.draw(random),
            Clocks.draw(random),
            Features.draw(random),
            Cache.draw(random),
            Variant.draw(random));
    }

    /**
     * Returns the mix for a cluster restored from backup, which starts with one member that the others join. No disk is damaged, because at first
     * there is no second copy. Clocks are correct, because a restored member derives its backup's age from the wall clock.
     */
    FaultMix afterRestore() {
        return new FaultMix(
            1, clients, durability, loss, duplication, corruption, delay, delayMaxNs, latencyNs, refusal, partitionMeanNs, crashMeanNs, powerShare,
            midwayShare, pauseMeanNs, 0, false, closeShare, diskFaultMeanNs, snapshotEntries, timeoutMinMs, timeoutMaxMs, Math.min(2, members - 1),
            trailingEntries, sessionTimeoutMs, 0, 0, 0, fullMeanNs, 100 * MS, true, 0, false, moments, bounds, new Clocks(0, 0, 0), features, cache,
            variant);
    }

    /** Returns the mix of a {@link PowerLossScenario}, whose only node may lose acknowledged writes. */
    FaultMix losingWrites(final String level) {
        return new FaultMix(
            1, 0, level, 0, 0, 0, 0, delayMaxNs, latencyNs, 0, 0, 0, 0, 0, 0, 0, false, 0, 0, snapshotEntries, timeoutMinMs, timeoutMaxMs, 0,
            trailingEntries, sessionTimeoutMs, 1, 0, 0, 0, 0, false, 0, false, moments, bounds, new Clocks(0, 0, 0), Features.NONE,
            new Cache(0, 0, 0), variant);
    }

    /** Returns the mix of a {@link SlowPathScenario}. A delay stands for the retransmission of a datagram, and takes up to two round trips. */
    static FaultMix drawSlowPath(final SplittableRandom random) {
        final int[] sizes = {2, 3, 3, 3, 5};
        final long latencyNs = MS * (1 + random.nextInt(25));
        return new FaultMix(
            sizes[random.nextInt(sizes.length)], 0, random.nextBoolean() ? "group" : "os", 0, 0, 0, drawRate(random, 0.05), 4 * latencyNs, latencyNs,
            0, 0, 0, 0, 0, 0, 0, false, 0, 0, 1_000_000, 300, 600, 1, 0, 20_000, 0, 0, 0, 0, 0, false, 0, false, new Moments(0, 0, 0, 0, MS),
            new Bounds(16 << 10, -1, 0, 0, 0), new Clocks(0, 0, 0), Features.NONE, new Cache(0, 0, 0),
            Variant.ofBandwidth((64 + random.nextLong(192)) << 10));
    }

    /** Returns a bit mask of a random minority, the largest that the cluster can lose and still have a quorum. */
    private static long drawMinority(final SplittableRandom random, final int members) {
        long mask = 0;
        while (Long.bitCount(mask) < (members - 1) / 2) {
            mask |= 1L << random.nextInt(members);
        }
        return mask;
    }

    private static long drawStoppedClocks(final SplittableRandom random, final int members) {
        return switch (random.nextInt(8)) {
            case 0 -> (1L << members) - 1;
            case 1 -> random.nextLong(1L << members);
            default -> 0;
        };
    }

    boolean isWeak(final int id) {
        return (weak & 1L << id) != 0;
    }

    private static double drawRate(final SplittableRandom random, final double max) {
        return random.nextInt(3) == 0 ? 0 : random.nextDouble() * max;
    }

    /** Returns 0 (never) for a third of the draws, and otherwise a log-uniform interval between about {@code meanNs / 50} and {@code meanNs}. */
    private static long drawIntervalNs(final SplittableRandom random, final long meanNs) {
        return random.nextInt(3) == 0 ? 0 : (long)(meanNs * Math.exp(-4 * random.nextDouble()));
    }
}

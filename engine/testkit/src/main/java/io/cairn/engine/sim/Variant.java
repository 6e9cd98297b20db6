package io.cairn.engine.sim;

import java.util.SplittableRandom;

/**
 * How a run differs from a cluster with fixed settings. The variant is drawn last in a {@link FaultMix}, and each option uses its own random numbers.
 * A seed run without variants ({@link Reduction#WITHOUT_VARIANTS}) is therefore unaffected by new options. Add new options at the end.
 *
 * <p>About seven seeds in ten draw their settings, and two in five have permanent keys. About half each have an application, moving members and a
 * bandwidth, which is from 256 KiB/s to 32 MiB/s. One in five runs a single node, one in five sick disks, one in eight an upgrade, one in nine a
 * large state, one in sixteen a volume of 1.5 to 2 MiB, and one in seventeen a slow path.
 *
 * @param isSingleNode whether the run uses one node without a cluster configuration.
 * @param isLargeState whether the {@link Application} loads hundreds of pages; on a single node, enough to overflow a cache that uses 2Q eviction.
 * @param isApplication whether an {@link Application} uses the blocking store.
 * @param settings the seed of the {@link DrawnSettings}; 0 for fixed settings.
 * @param passingErrorMeanNs the mean time between periods of {@link TransientErrors}; 0 for none.
 * @param isLostPages whether, under {@code os} and {@code interval}, a member loses unsynced writes without a reboot.
 * @param isSickDisk whether disks hang during the faults and {@link SickMinority} and {@link SickLearner} run afterwards.
 * @param isUpgrade whether the cluster runs a rolling upgrade of a custom machine ({@link UpgradeUnderTest}).
 * @param isPermanentKeys whether basic clients and floods write keys without a time to live. Only then can puts use the write buffer.
 * @param volume each member's disk capacity in bytes, which a {@link VolumeFiller} fills; 0 for no limit. See {@link #hasVolume}.
 * @param isSnapshotDamage whether a bit flips in a single node's newest snapshot while it has a fallback.
 * @param isMoving whether removed members and restored clusters get new addresses.
 * @param bandwidth the bytes per second of each link, whose streams then deliver in order; 0 for no limit and no order.
 * @param isSlowPath whether a {@link SlowPathScenario} follows the run.
 * @param isRemoteWatch whether {@link RemoteSubscribers} join a run that has watchers, events or a volume.
 * @param isWindows whether disks follow the file rules of Windows. It is never drawn at random; only a {@link Reduction} sets it.
 */
record Variant(
    boolean isSingleNode,
    boolean isLargeState,
    boolean isApplication,
    long settings,
    long passingErrorMeanNs,
    boolean isLostPages,
    boolean isSickDisk,
    boolean isUpgrade,
    boolean isPermanentKeys,
    long volume,
    boolean isSnapshotDamage,
    boolean isMoving,
    long bandwidth,
    boolean isSlowPath,
    boolean isRemoteWatch,
    boolean isWindows) {

    static Variant ofBandwidth(final long bytesPerSecond) {
        return new Variant(false, false, false, 0, 0, false, false, false, false, 0, false, false, bytesPerSecond, false, false, false);
    }

    static Variant draw(final SplittableRandom random) {
        final boolean isSingleNode = random.nextInt(5) == 0;
        final boolean isLargeState = random.nextInt(isSingleNode ? 3 : 16) == 0;
        final boolean isApplication = random.nextInt(3) == 0 || isSingleNode;
        final long settings = random.nextInt(3) > 0 || isLargeState ? random.nextLong(1, Long.MAX_VALUE) : 0;
        final long passingErrorMeanNs = random.nextInt(isSingleNode ? 2 : 3) == 0 ? (200 + random.nextInt(1_300)) * Timeline.MS : 0;
        final boolean isLostPages = random.nextInt(3) > 0;
        final boolean isSickDisk = random.nextInt(4) == 0 && !isSingleNode;
        final boolean isUpgrade = random.nextInt(7) == 0 && !isLargeState;
        final boolean isPermanentKeys = random.nextInt(5) < 2;
        final long volume = random.nextInt(isSingleNode ? 2 : 20) == 0 ? (1_536 + 4 * random.nextInt(128)) << 10 : 0;
        final boolean isSnapshotDamage = isSingleNode && random.nextInt(3) > 0;
        final boolean isMoving = random.nextInt(3) > 0 && !isSingleNode;
        final long bandwidth = random.nextInt(3) > 0 && !isSingleNode ? 256L << 10 + random.nextInt(8) : 0;
        final boolean isSlowPath = random.nextInt(12) == 0 && !isSingleNode && !isUpgrade;
        final boolean isRemoteWatch = random.nextInt(4) > 0 && !isSingleNode;
        return new Variant(
            isSingleNode, isLargeState, isApplication, settings, passingErrorMeanNs, isLostPages, isSickDisk, isUpgrade, isPermanentKeys, volume,
            isSnapshotDamage, isMoving, bandwidth, isSlowPath, isRemoteWatch, false);
    }

    /**
     * Returns true if this run fills a small volume. That requires the scaled-down thresholds of randomized settings, and an otherwise small state.
     */
    boolean hasVolume() {
        return volume != 0 && settings != 0 && !isLargeState && !isUpgrade;
    }

    /** Returns true if the {@link VolumeFiller} also writes batches of hundreds of rows. */
    boolean hasLargeBatches() {
        return hasVolume() && settings % 3 != 0;
    }

    /** Returns true if a {@link LongValueScenario} follows the run, as it does for one seed in fifty. */
    boolean hasLongValues() {
        return isSingleNode && !isUpgrade && settings % 7 == 1;
    }

    /**
     * Returns true if some clients write on their own threads, as the stores of a single node do by default. In a run that fills a volume, the
     * {@link VolumeFiller} does.
     */
    boolean hasCallerClients() {
        return isSingleNode && !hasVolume();
    }

    /**
     * Shortens the fault phase so that all runs cost about the same. Randomized settings take more snapshots, and a single node gets all simulation
     * steps.
     */
    long shorten(final long durationNs) {
        return durationNs * (settings == 0 ? 5 : 4) / (isSingleNode ? 10 : 5);
    }
}

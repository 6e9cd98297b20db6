package io.cairn.engine.sim;

import java.util.SplittableRandom;

/**
 * How a run differs from a cluster with fixed settings. Drawn after everything else in a {@link FaultMix}, and every part has its own random numbers,
 * so a seed without them ({@link Reduction#BASIC}) gives the run that it gave before a part was added. Add new parts at the end.
 *
 * @param isSingleNode       one node without a cluster configuration.
 * @param isLargeState       the {@link Application} loads hundreds of pages; on a single node, more than a cache with a 2Q queue holds.
 * @param isApplication      an {@link Application} uses the blocking store.
 * @param settings           seed of the {@link DrawnSettings}, 0 for the fixed ones.
 * @param passingErrorMeanNs time between {@link PassingErrors}, 0 for none.
 * @param isLostPages        under {@code os} and {@code interval}, a member loses what it has not fsynced without a reboot.
 * @param isSickDisk         disks hang during the faults, and {@link SickMinority} runs afterwards.
 * @param isUpgrade          the cluster runs a custom machine through a rolling upgrade ({@link UpgradeUnderTest}).
 * @param isPermanentKeys    the basic clients and floods give no key a time to live. Only then do puts go through the write buffer.
 * @param volume             bytes that the disk of each member holds, which a {@link VolumeFiller} fills; 0 for no bound. See {@link #hasVolume}.
 * @param isSnapshotDamage   a bit flips in the newest snapshot of a single node while it has a fallback.
 * @param isWindows          the members' disks follow the file rules of Windows. Never drawn: a {@link Reduction} asks for it.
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
    boolean isWindows) {

    static Variant draw(final SplittableRandom random) {
        final boolean isSingleNode = random.nextInt(5) == 0;
        final boolean isLargeState = random.nextInt(isSingleNode ? 3 : 16) == 0;
        return new Variant(
            isSingleNode,
            isLargeState,
            random.nextInt(3) == 0 || isSingleNode,
            random.nextInt(3) > 0 || isLargeState ? random.nextLong(1, Long.MAX_VALUE) : 0,
            random.nextInt(isSingleNode ? 2 : 3) == 0 ? (200 + random.nextInt(1_300)) * Timeline.MS : 0,
            random.nextInt(3) > 0,
            random.nextInt(4) == 0 && !isSingleNode,
            random.nextInt(7) == 0 && !isLargeState,
            random.nextInt(5) < 2,
            random.nextInt(isSingleNode ? 2 : 20) == 0 ? (1_536 + 4 * random.nextInt(128)) << 10 : 0,
            isSingleNode && random.nextInt(3) > 0,
            false);
    }

    /** A volume this small needs the scaled thresholds that come with drawn settings, and a state that is small without the filler's rows. */
    boolean hasVolume() {
        return volume != 0 && settings != 0 && !isLargeState && !isUpgrade;
    }

    /** Keeps the cost of a run level: drawn settings take more snapshots per second, and a single node gets all the steps. */
    long shorten(final long durationNs) {
        return durationNs * (settings == 0 ? 5 : 4) / (isSingleNode ? 10 : 5);
    }
}

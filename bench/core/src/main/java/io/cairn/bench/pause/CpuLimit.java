package io.cairn.bench.pause;

import io.cairn.wal.platform.ControlGroup;
import io.cairn.wal.platform.KernelFiles;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The CPU limit of a control group, of version 1 or 2: its processes may run for {@code quotaNs} in each {@code periodNs}, and are then throttled.
 *
 * @param processors the number of processors that this process may run on, whatever its quota.
 */
record CpuLimit(Path directory, boolean isVersion2, long quotaNs, long periodNs, int processors) {
    private static final long NS_PER_US = 1_000;
    private static final String ALLOWED = "Cpus_allowed:";

    /**
     * Returns the limits of this process's group and its ancestors. Any of them may pause it, because other processes can use up an ancestor's
     * quota, and the kernel counts a pause only for the group whose quota ran out.
     *
     * @param system the directory that contains {@code proc} and {@code sys}.
     */
    static List<CpuLimit> findAll(final Path system) {
        final int processors = countProcessors(system);
        final List<CpuLimit> limits = new ArrayList<>();
        for (final ControlGroup group : ControlGroup.of(system, "cpu")) {
            final ControlGroup.CpuQuota quota = group.cpuQuota();
            if (quota != null) {
                limits.add(
                    new CpuLimit(group.directory(), group.isVersion2(), NS_PER_US * quota.quotaUs(), NS_PER_US * quota.periodUs(), processors));
            }
        }
        return limits;
    }

    /** The JVM's own count is lowered by the quota. */
    private static int countProcessors(final Path system) {
        final int allowed = KernelFiles.lines(system.resolve("proc/self/status")).stream().filter(line -> line.startsWith(ALLOWED))
            .flatMapToInt(line -> line.substring(ALLOWED.length()).chars()).map(digit -> Integer.bitCount(Math.max(0, Character.digit(digit, 16))))
            .sum();
        return allowed > 0 ? allowed : Runtime.getRuntime().availableProcessors();
    }

    double cores() {
        return (double) quotaNs / periodNs;
    }

    /** Opens the time for which the group was throttled, in units of {@link #throttledUnitNs}. It grows when a pause ends. */
    KernelCounter openThrottledTime() {
        return new KernelCounter(directory.resolve("cpu.stat"), isVersion2 ? "throttled_usec " : "throttled_time ");
    }

    long throttledUnitNs() {
        return isVersion2 ? NS_PER_US : 1;
    }

    /**
     * Returns the length of one pause. The kernel adds up the time of all processors that it has throttled, and does not say how many those were.
     *
     * <p>A sleeping thread that was late as well has measured the length on its processor, and the rest of the sum is that of the others. The longer
     * one counts, because a busy processor runs out of quota first. Otherwise the sleeper's processor had some quota left, as happens beside threads
     * that stay on their own processors. If n of those use up the quota, each is throttled for the period less an n-th of the quota.
     *
     * @param throttledNs by how much the kernel's sum has grown.
     * @param lateNs by how much the sleeping thread was late.
     */
    long pauseNs(final long throttledNs, final long lateNs) {
        final long atLeastNs = throttledNs / processors;
        final boolean wasSleeperThrottled = 2 * lateNs >= atLeastNs;
        final long ofBusyThreadsNs = (long) ((double) throttledNs * periodNs / (quotaNs + throttledNs));
        final long ofOtherProcessorsNs = (throttledNs - lateNs) / Math.max(1, processors - 1);
        final long estimateNs = wasSleeperThrottled ? Math.max(lateNs, ofOtherProcessorsNs) : ofBusyThreadsNs;
        return Math.min(throttledNs, Math.max(atLeastNs, estimateNs));
    }
}

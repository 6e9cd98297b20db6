package io.cairn.bench.pause;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The CPU limit of a control group, of version 1 or 2: its processes may run for {@code quotaNs} in each {@code periodNs}, and are then throttled.
 *
 * @param processors the number of processors that this process may run on, whatever its quota.
 */
record CpuLimit(Path directory, boolean isVersion2, long quotaNs, long periodNs, int processors) {
    private static final long NS_PER_US = 1_000;
    private static final String ALLOWED = "Cpus_allowed:";

    /**
     * Returns the lowest limit of this process's group and its ancestors, or null if there is none.
     *
     * @param system the directory that contains {@code proc} and {@code sys}.
     */
    static CpuLimit find(final Path system) {
        final int processors = countProcessors(system);
        return groupsOf(system).stream().map(group -> read(group, processors)).filter(Objects::nonNull)
            .min(Comparator.comparingDouble(CpuLimit::cores)).orElse(null);
    }

    /** In a container, the group's path may not exist, because the mount is that group. It is then found as the last ancestor. */
    private static List<Path> groupsOf(final Path system) {
        final List<Path> groups = new ArrayList<>();
        for (final String membership : lines(system.resolve("proc/self/cgroup"))) {
            final String[] fields = membership.split(":", 3);
            final boolean mayLimit = fields.length == 3 && (fields[1].isEmpty() || List.of(fields[1].split(",")).contains("cpu"));
            if (mayLimit) {
                final Path mount = system.resolve("sys/fs/cgroup").resolve(fields[1].isEmpty() ? "" : "cpu");
                for (Path group = Path.of(mount + fields[2]).normalize(); group != null && group.startsWith(mount); group = group.getParent()) {
                    groups.add(group);
                }
            }
        }
        return groups;
    }

    private static CpuLimit read(final Path group, final int processors) {
        final List<String> version2 = lines(group.resolve("cpu.max"));
        final List<String> version1 = new ArrayList<>(lines(group.resolve("cpu.cfs_quota_us")));
        version1.addAll(lines(group.resolve("cpu.cfs_period_us")));
        final String text = String.join(" ", version2.isEmpty() ? version1 : version2).strip();
        if (!text.matches("[1-9]\\d{0,14} [1-9]\\d{0,14}")) {
            return null;
        }
        final String[] micros = text.split(" ");
        return new CpuLimit(group, !version2.isEmpty(), NS_PER_US * Long.parseLong(micros[0]), NS_PER_US * Long.parseLong(micros[1]), processors);
    }

    /** The JVM's own count is lowered by the quota. */
    private static int countProcessors(final Path system) {
        final int allowed = lines(system.resolve("proc/self/status")).stream().filter(line -> line.startsWith(ALLOWED))
            .flatMapToInt(line -> line.substring(ALLOWED.length()).chars()).map(digit -> Integer.bitCount(Math.max(0, Character.digit(digit, 16))))
            .sum();
        return allowed > 0 ? allowed : Runtime.getRuntime().availableProcessors();
    }

    private static List<String> lines(final Path file) {
        try {
            return Files.readAllLines(file);
        } catch (final IOException missing) {
            return List.of();
        }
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

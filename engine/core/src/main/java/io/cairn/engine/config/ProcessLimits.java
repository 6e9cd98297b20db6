package io.cairn.engine.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What the system lets this process have, where that is less than what the machine has: a container's limits. Memory is that of the control groups of
 * the process, of either version, and of all groups around them that can be seen; cores are those that Java counts, which knows affinity and quotas.
 * Java rounds a quota up; here it is rounded down, because a thread that spins on a fraction of a core gets the whole process throttled.
 *
 * @param memoryBytes  that the process and its neighbours in the group may take before they are throttled or killed; {@link #UNLIMITED} if none.
 * @param freeBytes    of these, what is not taken, or taken by cached files only.
 * @param cores        for this process.
 * @param machineCores that the machine has.
 */
public record ProcessLimits(long memoryBytes, long freeBytes, int cores, int machineCores) {
    /** No limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final int TEXT_BYTES_MAX = 1 << 20;
    private static final int ROOT_FIELD = 3;
    private static final int POINT_FIELD = 4;
    private static final long KIB = 1_024;

    /**
     * Those of a machine that a process has for itself.
     *
     * @param cores of it.
     * @return no limits.
     */
    public static ProcessLimits none(final int cores) {
        return new ProcessLimits(UNLIMITED, UNLIMITED, cores, cores);
    }

    /**
     * Those of this process now.
     *
     * @return read anew.
     */
    public static ProcessLimits current() {
        return of(Path.of("/"));
    }

    /**
     * Those that a system tells of.
     *
     * @param system where proc and sys are: the root, but for tests.
     * @return what is not told is not limited.
     */
    public static ProcessLimits of(final Path system) {
        return of(system, Runtime.getRuntime().availableProcessors());
    }

    static ProcessLimits of(final Path system, final int javaCores) {
        final double quota = groups(system, "cpu").stream().mapToDouble(ProcessLimits::quotaCores).min().orElse(Double.POSITIVE_INFINITY);
        // Any other count comes from the affinity mask or from -XX:ActiveProcessorCount.
        final int cores = Math.ceil(quota) == javaCores ? Math.max(1, (int)quota) : javaCores;
        final int machineCores = (int)lines(system.resolve("proc/cpuinfo")).stream().filter(line -> line.startsWith("processor")).count();
        final long total = lines(system.resolve("proc/meminfo")).stream().filter(line -> line.startsWith("MemTotal:"))
            .mapToLong(line -> number(line.replaceAll("[^0-9]", "")) * KIB).findFirst().orElse(UNLIMITED);
        ProcessLimits limits = none(cores);
        for (final Path group : groups(system, "memory")) {
            limits = limits.narrowed(group);
        }
        final boolean isLimited = limits.memoryBytes < total;
        return new ProcessLimits(
            isLimited ? limits.memoryBytes : UNLIMITED, isLimited ? limits.freeBytes : UNLIMITED, cores, Math.max(javaCores, machineCores));
    }

    /** The directories of the process's groups that may have this controller, and of the groups around them. */
    private static List<Path> groups(final Path system, final String controller) {
        final List<Path> groups = new ArrayList<>();
        for (final String group : lines(system.resolve("proc/self/cgroup"))) {
            final String[] fields = group.split(":", 3);
            if (fields.length == 3 && (fields[1].isEmpty() || List.of(fields[1].split(",")).contains(controller))) {
                groups.addAll(ancestry(system, controller, fields[1].isEmpty(), fields[2]));
            }
        }
        return groups;
    }

    /** A group and those around it. A container sees its own group as the root, or the machine's tree from its own group on. */
    private static List<Path> ancestry(final Path system, final String controller, final boolean isUnified, final String path) {
        final List<Path> groups = new ArrayList<>();
        for (final String mount : lines(system.resolve("proc/self/mountinfo"))) {
            final String[] fields = mount.split(" ");
            final int dash = List.of(fields).indexOf("-");
            final boolean isMeant = dash > POINT_FIELD && fields.length > dash + 3 && (isUnified ? "cgroup2".equals(fields[dash + 1]) :
                "cgroup".equals(fields[dash + 1]) && List.of(fields[dash + 3].split(",")).contains(controller));
            if (isMeant) {
                final String root = "/".equals(fields[ROOT_FIELD]) ? "" : fields[ROOT_FIELD];
                final Path top = system.resolve(fields[POINT_FIELD].substring(1));
                final Path group = path.startsWith(root) ? top.resolve(path.substring(root.length()).replaceFirst("^/+", "")).normalize() : top;
                for (Path at = group.startsWith(top) ? group : top; at.startsWith(top); at = at.getParent()) {
                    groups.add(at);
                }
            }
        }
        return groups;
    }

    /** Version 2 has quota and period in one file, version 1 in two. No quota is written as {@code max} or -1. */
    private static double quotaCores(final Path group) {
        final String[] both = String.join("", lines(group.resolve("cpu.max"))).split(" ");
        final long quota = both.length == 2 ? number(both[0]) : first(group.resolve("cpu.cfs_quota_us"));
        if (quota == UNLIMITED) {
            return Double.POSITIVE_INFINITY;
        }
        final long period = both.length == 2 ? number(both[1]) : first(group.resolve("cpu.cfs_period_us"));
        return period == UNLIMITED ? Double.POSITIVE_INFINITY : (double)quota / period;
    }

    private ProcessLimits narrowed(final Path group) {
        final List<String> statistics = lines(group.resolve("memory.stat"));
        // The first version tells what groups that cannot be seen allow.
        final long limit = Math.min(
            Math.min(first(group.resolve("memory.max")), first(group.resolve("memory.high"))),
            Math.min(first(group.resolve("memory.limit_in_bytes")), statistic(statistics, "hierarchical_memory_limit", UNLIMITED)));
        if (limit >= memoryBytes) {
            return this;
        }
        final long current = first(group.resolve("memory.current"));
        final long used = current == UNLIMITED ? first(group.resolve("memory.usage_in_bytes")) : current;
        final boolean isFirst = current == UNLIMITED;
        final long cached = statistic(statistics, isFirst ? "total_inactive_file" : "inactive_file", 0) +
            statistic(statistics, isFirst ? "total_active_file" : "active_file", 0);
        return new ProcessLimits(limit, used == UNLIMITED ? limit : Math.max(0, limit - Math.max(0, used - cached)), cores, machineCores);
    }

    private static long statistic(final List<String> statistics, final String name, final long otherwise) {
        return statistics.stream().filter(line -> line.startsWith(name + " ")).mapToLong(line -> number(line.substring(name.length() + 1)))
            .findFirst().orElse(otherwise);
    }

    private static long first(final Path file) {
        final List<String> lines = lines(file);
        return lines.isEmpty() ? UNLIMITED : number(lines.get(0));
    }

    /** What is no number, {@code max} for instance, limits nothing. */
    private static long number(final String text) {
        return text.strip().matches("\\d{1,18}") ? Long.parseLong(text.strip()) : UNLIMITED;
    }

    /** A file that is not there has none. */
    private static List<String> lines(final Path file) {
        // One large read: files of the kernel say that they are empty.
        try (InputStream stream = Files.newInputStream(file)) {
            return new String(stream.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8).lines().toList();
        } catch (final IOException ex) {
            return List.of();
        }
    }

    /** @return whether the system throttles or kills this process before the machine's memory ends. */
    public boolean isMemoryLimited() {
        return memoryBytes != UNLIMITED;
    }
}

package io.cairn.engine.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What the system lets this process have, where that is less than what the machine has: a container's limits. Memory is that of the control groups of
 * the process, of either version, and of all groups around them that can be seen; cores are those that Java counts, which knows affinity and quotas.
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
        final int cores = Runtime.getRuntime().availableProcessors();
        final int machineCores = (int)lines(system.resolve("proc/cpuinfo")).stream().filter(line -> line.startsWith("processor")).count();
        final long total = lines(system.resolve("proc/meminfo")).stream().filter(line -> line.startsWith("MemTotal:"))
            .mapToLong(line -> number(line.replaceAll("[^0-9]", "")) * KIB).findFirst().orElse(UNLIMITED);
        ProcessLimits limits = none(cores);
        for (final String group : lines(system.resolve("proc/self/cgroup"))) {
            final String[] fields = group.split(":", 3);
            if (fields.length == 3 && (fields[1].isEmpty() || List.of(fields[1].split(",")).contains("memory"))) {
                limits = limits.within(system, fields[1].isEmpty(), fields[2]);
            }
        }
        final boolean isLimited = limits.memoryBytes < total;
        return new ProcessLimits(
            isLimited ? limits.memoryBytes : UNLIMITED, isLimited ? limits.freeBytes : UNLIMITED, cores, Math.max(cores, machineCores));
    }

    /** The narrowest of a group and those around it. A container sees its own group as the root, or the machine's tree from its own group on. */
    private ProcessLimits within(final Path system, final boolean isUnified, final String path) {
        ProcessLimits narrowest = this;
        for (final String mount : lines(system.resolve("proc/self/mountinfo"))) {
            final String[] fields = mount.split(" ");
            final int dash = List.of(fields).indexOf("-");
            final boolean isMeant = dash > POINT_FIELD && fields.length > dash + 3 && (isUnified ? "cgroup2".equals(fields[dash + 1]) :
                "cgroup".equals(fields[dash + 1]) && List.of(fields[dash + 3].split(",")).contains("memory"));
            if (isMeant) {
                final String root = "/".equals(fields[ROOT_FIELD]) ? "" : fields[ROOT_FIELD];
                final Path top = system.resolve(fields[POINT_FIELD].substring(1));
                final Path group = path.startsWith(root) ? top.resolve(path.substring(root.length()).replaceFirst("^/+", "")).normalize() : top;
                for (Path at = group.startsWith(top) ? group : top; at.startsWith(top); at = at.getParent()) {
                    narrowest = narrowest.narrowed(at);
                }
            }
        }
        return narrowest;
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

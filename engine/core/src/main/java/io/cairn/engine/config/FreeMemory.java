package io.cairn.engine.config;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.config.ProcessLimits.UNLIMITED;
import static io.cairn.engine.config.ProcessLimits.lines;
import static io.cairn.engine.config.ProcessLimits.meminfoBytes;
import static io.cairn.engine.config.ProcessLimits.readFirstNumber;
import static io.cairn.engine.config.ProcessLimits.statistic;

/**
 * Reads how much more memory this process can take before Linux kills it or holds it back. Swap does not count, because the kernel may never use it,
 * and neither does memory above {@code memory.high}. Not thread-safe.
 */
final class FreeMemory {
    private final Path system;
    private final List<Path> groups;

    /** @param system the directory that contains {@code proc} and {@code sys}. */
    FreeMemory(final Path system) {
        this.system = system;
        groups = ProcessLimits.cgroupDirectories(
            system, lines(system.resolve("proc/self/cgroup")), lines(system.resolve("proc/self/mountinfo")), "memory");
    }

    /** Returns the least that the machine or a cgroup has left, counting cached files as free. If unknown, it is {@link ProcessLimits#UNLIMITED}. */
    long bytes() {
        long bytes = meminfoBytes(system, "MemAvailable:");
        for (final Path group : groups) {
            final List<String> statistics = lines(group.resolve("memory.stat"));
            final long cachedBytes = total(statistics, "inactive_file") + total(statistics, "active_file") + total(statistics, "slab_reclaimable");
            final long version1Limit = statistic(statistics, "hierarchical_memory_limit", UNLIMITED);
            final long version1BothLimit = statistic(statistics, "hierarchical_memsw_limit", UNLIMITED);
            final long version2Limit = Math.min(readFirstNumber(group.resolve("memory.max")), readFirstNumber(group.resolve("memory.high")));
            bytes = Math.min(bytes, left(version1Limit, group.resolve("memory.usage_in_bytes"), cachedBytes));
            bytes = Math.min(bytes, left(version1BothLimit, group.resolve("memory.memsw.usage_in_bytes"), cachedBytes));
            bytes = Math.min(bytes, left(version2Limit, group.resolve("memory.current"), cachedBytes));
        }
        return bytes;
    }

    /** Version 1 has a separate line that includes the subgroups. */
    private static long total(final List<String> statistics, final String name) {
        return statistic(statistics, "total_" + name, statistic(statistics, name, 0));
    }

    private static long left(final long limitBytes, final Path usage, final long cachedBytes) {
        final long usedBytes = limitBytes == UNLIMITED ? UNLIMITED : readFirstNumber(usage);
        return usedBytes == UNLIMITED ? limitBytes : Math.max(0, limitBytes - Math.max(0, usedBytes - cachedBytes));
    }
}

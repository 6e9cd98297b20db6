package io.cairn.engine.config;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.config.ProcessLimits.UNLIMITED;
import static io.cairn.engine.config.ProcessLimits.lines;
import static io.cairn.engine.config.ProcessLimits.meminfoBytes;
import static io.cairn.engine.config.ProcessLimits.readFirstNumber;
import static io.cairn.engine.config.ProcessLimits.statistic;

/**
 * Reads how much more memory this process can take before Linux kills it. {@link ProcessLimits} says what it should use. This class also counts
 * swap, and ignores {@code memory.high}, because those only slow a process down. Not thread-safe.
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
        final long machineSwapBytes = meminfoBytes(system, "SwapFree:");
        long swapBytes = machineSwapBytes == UNLIMITED ? 0 : machineSwapBytes;
        long memoryBytes = meminfoBytes(system, "MemAvailable:");
        long bothBytes = UNLIMITED;
        for (final Path group : groups) {
            final List<String> statistics = lines(group.resolve("memory.stat"));
            final long cachedBytes = total(statistics, "inactive_file") + total(statistics, "active_file");
            final long version1Limit = statistic(statistics, "hierarchical_memory_limit", UNLIMITED);
            final long version1BothLimit = statistic(statistics, "hierarchical_memsw_limit", UNLIMITED);
            memoryBytes = Math.min(memoryBytes, left(version1Limit, group.resolve("memory.usage_in_bytes"), cachedBytes));
            bothBytes = Math.min(bothBytes, left(version1BothLimit, group.resolve("memory.memsw.usage_in_bytes"), cachedBytes));
            memoryBytes = Math.min(memoryBytes, left(readFirstNumber(group.resolve("memory.max")), group.resolve("memory.current"), cachedBytes));
            swapBytes = Math.min(swapBytes, left(readFirstNumber(group.resolve("memory.swap.max")), group.resolve("memory.swap.current"), 0));
        }
        return memoryBytes == UNLIMITED ? bothBytes : Math.min(bothBytes, memoryBytes + swapBytes);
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

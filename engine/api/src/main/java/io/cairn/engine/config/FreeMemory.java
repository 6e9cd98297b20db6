package io.cairn.engine.config;

import io.cairn.wal.platform.ControlGroup;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.config.ProcessLimits.UNLIMITED;
import static io.cairn.wal.platform.KernelFiles.meminfoBytes;
import static io.cairn.wal.platform.KernelFiles.statistic;

/**
 * Reads how much more memory this process can take before Linux kills it or holds it back. Swap does not count, because the kernel may never use it,
 * and neither does memory above {@code memory.high}. Not thread-safe.
 */
final class FreeMemory {
    private final Path system;
    private final List<ControlGroup> groups;

    /** @param system the directory that contains {@code proc} and {@code sys}. */
    FreeMemory(final Path system) {
        this.system = system;
        groups = ControlGroup.of(system, "memory");
    }

    /** Returns the least that the machine or a cgroup has left, counting cached files as free. If unknown, it is {@link ProcessLimits#UNLIMITED}. */
    long bytes() {
        long bytes = meminfoBytes(system, "MemAvailable");
        for (final ControlGroup group : groups) {
            final long limitBytes = group.memoryLimitBytes();
            // The limit of version 1 for memory and swap together is never the only one.
            if (limitBytes != UNLIMITED) {
                final List<String> statistics = group.memoryStatistics();
                final long cachedBytes = group.cachedFileBytes(statistics) + statistic(statistics, "slab_reclaimable", 0);
                final long withSwapBytes = statistic(statistics, "hierarchical_memsw_limit", UNLIMITED);
                bytes = Math.min(bytes, left(limitBytes, group.memoryUsedBytes(), cachedBytes));
                bytes = Math.min(bytes, left(withSwapBytes, group.number("memory.memsw.usage_in_bytes"), cachedBytes));
            }
        }
        return bytes;
    }

    static long left(final long limitBytes, final long usedBytes, final long cachedBytes) {
        return limitBytes == UNLIMITED || usedBytes == UNLIMITED ? limitBytes : Math.max(0, limitBytes - Math.max(0, usedBytes - cachedBytes));
    }
}

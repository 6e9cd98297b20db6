package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ProcessLimits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Computes the automatic size of the page cache, which is used if {@code state.cache.size} is 0. */
public final class CacheSize {
    /** The process's resource limits, read only once because reading takes milliseconds and a process may open many nodes. */
    static final ProcessLimits LIMITS = ProcessLimits.current();

    private static final Path MEMINFO = Path.of("/proc/meminfo");
    private static final long MACHINE_BYTES = machineBytes(Runtime.getRuntime().maxMemory());
    /** The estimated memory that the process needs outside the heap and the cache, for code, thread stacks and ring buffers. */
    private static final long OVERHEAD_BYTES = 256L << 20;

    private CacheSize() {
    }

    /** Returns half of the memory that remains after the heap and a fixed overhead, but at least an eighth of the total memory. */
    public static long automatic(final ProcessLimits limits) {
        final long heapBytes = Runtime.getRuntime().maxMemory();
        final long memoryBytes = memoryBytes(limits);
        return Math.max((memoryBytes - heapBytes - OVERHEAD_BYTES) / 2, memoryBytes / 8);
    }

    /** Returns the configured cache size in bytes, or the automatic size if it is 0. */
    static long of(final EffectiveConfiguration configuration) {
        final long bytes = configuration.sizeBytes(ConfigKeys.STATE_CACHE_SIZE);
        return bytes != 0 ? bytes : automatic(LIMITS);
    }

    /** Returns the memory limit of the process in bytes, or the machine's memory if there is no limit. */
    static long memoryBytes(final ProcessLimits limits) {
        return limits.isMemoryLimited() ? limits.memoryBytes() : MACHINE_BYTES;
    }

    private static long machineBytes(final long heapBytes) {
        try {
            for (final String line : Files.readAllLines(MEMINFO)) {
                if (line.startsWith("MemTotal:")) {
                    return Long.parseLong(line.substring("MemTotal:".length(), line.lastIndexOf(' ')).trim()) << 10;
                }
            }
        } catch (final IOException | NumberFormatException unknown) {
            // Fall back to an estimate: the JVM's default maximum heap is a quarter of the machine's memory.
        }
        return 4 * heapBytes;
    }
}

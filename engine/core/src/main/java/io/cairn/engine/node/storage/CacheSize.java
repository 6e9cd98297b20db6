package io.cairn.engine.node.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ProcessLimits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What {@code state.cache.size=0} stands for. */
public final class CacheSize {
    /** Read once: it takes milliseconds, and a process may open many nodes. */
    static final ProcessLimits LIMITS = ProcessLimits.current();

    private static final Path MEMINFO = Path.of("/proc/meminfo");
    private static final long MACHINE_BYTES = machineBytes(Runtime.getRuntime().maxMemory());
    /** Code, stacks and rings. */
    private static final long OVERHEAD_BYTES = 256L << 20;

    private CacheSize() {
    }

    /**
     * @param limits of the process.
     * @return half of the memory that the heap leaves, and at least an eighth of all of it.
     */
    public static long automatic(final ProcessLimits limits) {
        final long heapBytes = Runtime.getRuntime().maxMemory();
        final long memoryBytes = memoryBytes(limits);
        return Math.max((memoryBytes - heapBytes - OVERHEAD_BYTES) / 2, memoryBytes / 8);
    }

    /** The size of a node's cache: as configured, or automatic. */
    static long of(final EffectiveConfiguration configuration) {
        final long bytes = configuration.sizeBytes(ConfigKeys.STATE_CACHE_SIZE);
        return bytes != 0 ? bytes : automatic(LIMITS);
    }

    /** The memory limit of the process, or else the machine's memory. */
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
            // The default heap is a quarter of the machine.
        }
        return 4 * heapBytes;
    }
}

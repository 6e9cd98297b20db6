package io.cairn.engine.sim;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;

/**
 * Limits the memory of a simulating process by triggering garbage collections. A crashed engine is dropped without being closed, so only a collection
 * frees its direct buffers. The JVM would not start one until those buffers reach the maximum heap size. Thread-safe.
 */
final class MemoryBudget {
    private static final long GARBAGE_BYTES_MAX = 384L << 20;
    /** An estimate of the memory that each engine maps directly, which the JVM does not count. */
    private static final long ENGINE_BYTES = 1L << 20;
    private static final BufferPoolMXBean DIRECT = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> "direct".equals(pool.getName())).findFirst().orElseThrow();

    /**
     * The lowest memory use since the last collection. A minimum is needed because another thread frees direct buffers shortly after the collection.
     */
    private static long liveBytes;
    private static long launches;

    private MemoryBudget() {
    }

    /** Accounts for an engine that is about to start, and collects garbage if necessary. */
    static synchronized void onLaunch() {
        launches++;
        enforce();
    }

    /** Collects garbage if too much has accumulated. */
    static synchronized void enforce() {
        final long used = usedBytes();
        liveBytes = Math.min(liveBytes, used);
        if (used - liveBytes + launches * ENGINE_BYTES > GARBAGE_BYTES_MAX) {
            System.gc();
            launches = 0;
            liveBytes = usedBytes();
        }
    }

    private static long usedBytes() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory() + DIRECT.getMemoryUsed();
    }
}

package io.cairn.bench.load;

import com.sun.management.ThreadMXBean;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Measures the heap bytes that each Java thread allocates between {@link #begin} and {@link #end}, using the JVM's counters. The meter's own
 * allocation on the calling thread is subtracted.
 *
 * <p>Call both methods from the same thread, outside the timed phase.
 */
public final class AllocationMeter {
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private long[] ids = new long[0];
    private long[] before = new long[0];
    /** The position of the calling thread in {@link #ids}. */
    private int own;
    private long ownOverheadBytes;

    /** Samples the allocation counters of all live threads. */
    public void begin() {
        ids = threads.getAllThreadIds();
        own = Arrays.stream(ids).boxed().toList().indexOf(Thread.currentThread().getId());
        final long first = threads.getThreadAllocatedBytes(ids)[own];
        final long second = threads.getThreadAllocatedBytes(ids)[own];
        before = threads.getThreadAllocatedBytes(ids);
        ownOverheadBytes = Math.max(second - first, before[own] - second);
    }

    /**
     * Returns the bytes allocated since {@link #begin}, by thread name. Includes the calling thread, and every other thread that was alive throughout
     * and allocated memory.
     */
    public Map<String, Long> end() {
        final long[] after = threads.getThreadAllocatedBytes(ids);
        final Map<String, Long> bytes = new LinkedHashMap<>();
        bytes.put(Thread.currentThread().getName(), Math.max(0, after[own] - before[own] - ownOverheadBytes));
        for (int i = 0; i < ids.length; i++) {
            final ThreadInfo info = i == own ? null : threads.getThreadInfo(ids[i]);
            if (info != null && before[i] >= 0 && after[i] > before[i]) {
                bytes.merge(info.getThreadName(), after[i] - before[i], Long::sum);
            }
        }
        return bytes;
    }
}

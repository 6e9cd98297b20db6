package io.cairn.wal.platform;

import org.agrona.SystemUtil;

import java.nio.file.Path;

/** The memory that this process may use, and the part of it that the page caches of all its stores may take together. Thread-safe. */
public final class ProcessMemory {
    /** The system property that sets the budget of the page caches. */
    public static final String BUDGET_PROPERTY = "io.cairn.cacheBudget";

    private static final long BUDGET_BYTES_MIN = 16L << 20;
    /** The memory reserved for a node's code, stacks and ring buffers, and for the media driver's files with two peers. */
    private static final long OVERHEAD_BYTES = 256L << 20;
    /** The caches always get at least 1 / SHARE_MIN of the memory. */
    private static final int SHARE_MIN = 8;
    private static final long MACHINE_BYTES = KernelFiles.meminfoBytes(Path.of("/"), "MemTotal");

    /** Read only once, because that takes milliseconds and a process may open thousands of stores. A race only repeats it. */
    private static volatile long usableBytes;

    private ProcessMemory() {
    }

    /** Returns the machine's memory. If that is unknown, it is taken to be four times the heap, as in a default JVM. */
    public static long machineBytes() {
        return MACHINE_BYTES == KernelFiles.NONE ? 4 * Runtime.getRuntime().maxMemory() : MACHINE_BYTES;
    }

    /** Returns the lowest of the machine's memory and the limits of the process's cgroups. */
    public static long usableBytes() {
        if (usableBytes == 0) {
            long bytes = machineBytes();
            for (final ControlGroup group : ControlGroup.of(Path.of("/"), "memory")) {
                bytes = Math.min(bytes, group.memoryLimitBytes());
            }
            usableBytes = bytes;
        }
        return usableBytes;
    }

    /**
     * Returns the default budget: half of the memory left after the heap and the overhead. The rest is for the OS page cache of the logs and
     * snapshots, which also counts against a limit.
     */
    public static long defaultBudgetBytes(final long memoryBytes, final long heapBytes) {
        return Math.max((memoryBytes - heapBytes - OVERHEAD_BYTES) / 2, memoryBytes / SHARE_MIN);
    }

    /**
     * Returns the budget that {@link #BUDGET_PROPERTY} sets, or 0 if it is not set.
     *
     * @throws IllegalArgumentException if it is not a size, or too small.
     */
    public static long chosenBudgetBytes() {
        final String text = System.getProperty(BUDGET_PROPERTY, "auto").strip();
        if ("auto".equals(text)) {
            return 0;
        }
        try {
            final long bytes = text.isEmpty() ? 0 : SystemUtil.parseSize(BUDGET_PROPERTY, text);
            if (bytes >= BUDGET_BYTES_MIN) {
                return bytes;
            }
        } catch (final NumberFormatException ignore) {
            // Fall through to the error that names the remedy.
        }
        throw new IllegalArgumentException("the system property " + BUDGET_PROPERTY + " is '" + text + "': give a size from 16m on, such as 2g");
    }

    /** Returns the chosen budget, or else the default. Throws like {@link #chosenBudgetBytes()}. */
    public static long budgetBytes() {
        final long chosen = chosenBudgetBytes();
        return chosen != 0 ? chosen : defaultBudgetBytes(usableBytes(), Runtime.getRuntime().maxMemory());
    }
}

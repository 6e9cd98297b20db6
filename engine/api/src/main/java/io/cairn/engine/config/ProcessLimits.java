package io.cairn.engine.config;

import io.cairn.wal.platform.ControlGroup;
import io.cairn.wal.platform.KernelFiles;
import io.cairn.wal.platform.ProcessMemory;

import java.nio.file.Path;
import java.util.function.LongSupplier;

import static io.cairn.wal.platform.KernelFiles.meminfoBytes;

/**
 * The memory and CPU limits of this process, such as those of a container. The memory limit is the lowest among the process's cgroups (v1 or v2) and
 * their visible ancestors. The core count is the JVM's, which reflects affinity and CPU quotas. The JVM rounds a fractional quota up, but this class
 * rounds it down, because a thread that spins on a fraction of a core gets the whole process throttled.
 *
 * @param memoryBytes the memory that the cgroup may use before it is throttled or killed; {@link #UNLIMITED} if there is no limit.
 * @param freeBytes the part of that limit that is unused, or holds only cached files.
 * @param cores the number of cores that this process may use.
 * @param machineCores the number of cores in the machine.
 * @hidden
 */
public record ProcessLimits(long memoryBytes, long freeBytes, int cores, int machineCores) {
    /** The value of a memory size that has no limit. */
    public static final long UNLIMITED = KernelFiles.NONE;

    private static final String TOTAL = "MemTotal";
    private static final String AVAILABLE = "MemAvailable";

    /** Returns the limits of a dedicated machine with the given number of cores and no memory limit. */
    public static ProcessLimits none(final int cores) {
        return new ProcessLimits(UNLIMITED, UNLIMITED, cores, cores);
    }

    /** Reads the current limits of this process. The result is not cached. */
    public static ProcessLimits current() {
        return of(Path.of("/"));
    }

    /**
     * Reads the limits from {@code proc} and {@code sys}. A limit that cannot be read is treated as absent.
     *
     * @param system the directory that contains both; the file system root, except in tests.
     */
    public static ProcessLimits of(final Path system) {
        return of(system, Runtime.getRuntime().availableProcessors());
    }

    /** Every start of an engine runs this, so it avoids streams and regular expressions, which are slow in a new JVM. */
    static ProcessLimits of(final Path system, final int javaCores) {
        double quota = Double.POSITIVE_INFINITY;
        for (final ControlGroup group : ControlGroup.of(system, "cpu")) {
            final ControlGroup.CpuQuota own = group.cpuQuota();
            quota = own == null ? quota : Math.min(quota, own.cores());
        }
        // Round down only if the JVM's count came from the quota, and not from the affinity mask or -XX:ActiveProcessorCount.
        final int cores = Math.ceil(quota) == javaCores ? Math.max(1, (int)quota) : javaCores;
        int machineCores = 0;
        for (final String line : KernelFiles.lines(system.resolve("proc/cpuinfo"))) {
            machineCores += line.startsWith("processor") ? 1 : 0;
        }
        final long total = meminfoBytes(system, TOTAL);
        ProcessLimits limits = none(cores);
        for (final ControlGroup group : ControlGroup.of(system, "memory")) {
            limits = limits.limitedBy(group);
        }
        final boolean isLimited = limits.memoryBytes < total;
        return new ProcessLimits(
            isLimited ? limits.memoryBytes : UNLIMITED, isLimited ? limits.freeBytes : UNLIMITED, cores, Math.max(javaCores, machineCores));
    }

    /**
     * Returns the memory that is unused or holds only cached files, both in the machine and under the process's limit; 0 if that is unknown.
     *
     * @param system as for {@link #of(Path)}.
     */
    public static long availableBytes(final Path system) {
        final long machineBytes = meminfoBytes(system, AVAILABLE);
        return machineBytes == UNLIMITED ? 0 : Math.min(machineBytes, of(system).freeBytes);
    }

    /**
     * Returns a reader of how much more memory this process can take before it is killed or throttled.
     *
     * @hidden
     */
    public static LongSupplier freeMemory() {
        return new FreeMemory(Path.of("/"))::bytes;
    }

    /** Returns the memory limit, or else the machine's memory. */
    public long usableBytes() {
        return isMemoryLimited() ? memoryBytes : ProcessMemory.machineBytes();
    }

    /** Returns the default budget of the page caches under these limits. */
    public long cacheBytes(final long heapBytes) {
        return ProcessMemory.defaultBudgetBytes(usableBytes(), heapBytes);
    }

    private ProcessLimits limitedBy(final ControlGroup group) {
        final long limit = group.memoryLimitBytes();
        if (limit >= memoryBytes) {
            return this;
        }
        final long used = group.memoryUsedBytes();
        final long cached = group.cachedFileBytes(group.memoryStatistics());
        return new ProcessLimits(limit, FreeMemory.left(limit, used, cached), cores, machineCores);
    }

    /** Returns true if the process's memory limit is below the machine's memory. */
    public boolean isMemoryLimited() {
        return memoryBytes != UNLIMITED;
    }
}

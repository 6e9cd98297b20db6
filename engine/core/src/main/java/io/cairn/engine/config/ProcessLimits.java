package io.cairn.engine.config;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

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
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final int TEXT_BYTES_MAX = 1 << 20;
    private static final int ROOT_FIELD = 3;
    private static final int MOUNT_POINT_FIELD = 4;
    private static final long KIB = 1_024;
    private static final int DIGITS_MAX = 18;
    private static final String TOTAL = "MemTotal:";
    private static final String AVAILABLE = "MemAvailable:";
    /** The memory reserved for a node's code, stacks and ring buffers, and for the media driver's files with two peers. */
    private static final long OVERHEAD_BYTES = 256L << 20;
    /** The page cache always gets at least 1 / SHARE_MIN of the memory. */
    private static final int SHARE_MIN = 8;
    private static final long MACHINE_BYTES = meminfoBytes(Path.of("/"), TOTAL);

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
        final List<String> memberships = lines(system.resolve("proc/self/cgroup"));
        final List<String> mounts = lines(system.resolve("proc/self/mountinfo"));
        double quota = Double.POSITIVE_INFINITY;
        for (final Path group : cgroupDirectories(system, memberships, mounts, "cpu")) {
            quota = Math.min(quota, quotaCores(group));
        }
        // Round down only if the JVM's count came from the quota, and not from the affinity mask or -XX:ActiveProcessorCount.
        final int cores = Math.ceil(quota) == javaCores ? Math.max(1, (int)quota) : javaCores;
        int machineCores = 0;
        for (final String line : lines(system.resolve("proc/cpuinfo"))) {
            machineCores += line.startsWith("processor") ? 1 : 0;
        }
        final long total = meminfoBytes(system, TOTAL);
        ProcessLimits limits = none(cores);
        for (final Path group : cgroupDirectories(system, memberships, mounts, "memory")) {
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

    static long meminfoBytes(final Path system, final String label) {
        for (final String line : lines(system.resolve("proc/meminfo"))) {
            if (line.startsWith(label)) {
                final long kibibytes = number(line.substring(label.length()).replace("kB", ""));
                return kibibytes == UNLIMITED ? UNLIMITED : kibibytes * KIB;
            }
        }
        return UNLIMITED;
    }

    /** Returns the memory limit, or else the machine's memory. If that is unknown, it is taken to be four times the heap, as in a default JVM. */
    public long usableBytes() {
        return isMemoryLimited() ? memoryBytes : MACHINE_BYTES == UNLIMITED ? 4 * Runtime.getRuntime().maxMemory() : MACHINE_BYTES;
    }

    /**
     * Returns the automatic size of the page cache: half of the memory left after the heap and the overhead. The rest is for the OS page cache of the
     * log and snapshots, which also counts against a limit.
     */
    public long cacheBytes(final long heapBytes) {
        return Math.max((usableBytes() - heapBytes - OVERHEAD_BYTES) / 2, usableBytes() / SHARE_MIN);
    }

    /** Returns the directories of the process's cgroups that may have this controller, and of their ancestors. */
    static List<Path> cgroupDirectories(
        final Path system, final List<String> memberships, final List<String> mounts, final String controller) {
        final List<Path> groups = new ArrayList<>();
        for (final String group : memberships) {
            final String[] fields = group.split(":", 3);
            if (fields.length == 3 && (fields[1].isEmpty() || List.of(fields[1].split(",")).contains(controller))) {
                groups.addAll(cgroupAndAncestors(system, mounts, controller, fields[1].isEmpty(), fields[2]));
            }
        }
        return groups;
    }

    /**
     * Returns the directories of a cgroup and its visible ancestors. In a container, either the path or the mount is rooted at the container's own
     * cgroup.
     */
    private static List<Path> cgroupAndAncestors(
        final Path system, final List<String> mounts, final String controller, final boolean isUnified, final String path) {
        final List<Path> groups = new ArrayList<>();
        for (final String mount : mounts) {
            final String[] fields = mount.split(" ");
            final int dash = List.of(fields).indexOf("-");
            final boolean isMeant = dash > MOUNT_POINT_FIELD && fields.length > dash + 3 && (isUnified ? "cgroup2".equals(fields[dash + 1]) :
                "cgroup".equals(fields[dash + 1]) && List.of(fields[dash + 3].split(",")).contains(controller));
            if (isMeant) {
                final String root = "/".equals(fields[ROOT_FIELD]) ? "" : fields[ROOT_FIELD];
                final Path top = system.resolve(fields[MOUNT_POINT_FIELD].substring(1));
                final Path group = path.startsWith(root) ? top.resolve("./" + path.substring(root.length())).normalize() : top;
                for (Path at = group.startsWith(top) ? group : top; at.startsWith(top); at = at.getParent()) {
                    groups.add(at);
                }
            }
        }
        return groups;
    }

    /**
     * Returns a cgroup's CPU quota in cores, or infinity if it is {@code max} or -1. Quota and period are in one file in v2, and in two files in v1.
     */
    private static double quotaCores(final Path group) {
        final String[] both = String.join("", lines(group.resolve("cpu.max"))).split(" ");
        final long quota = both.length == 2 ? number(both[0]) : readFirstNumber(group.resolve("cpu.cfs_quota_us"));
        if (quota == UNLIMITED) {
            return Double.POSITIVE_INFINITY;
        }
        final long period = both.length == 2 ? number(both[1]) : readFirstNumber(group.resolve("cpu.cfs_period_us"));
        return period == UNLIMITED ? Double.POSITIVE_INFINITY : (double)quota / period;
    }

    private ProcessLimits limitedBy(final Path group) {
        final List<String> statistics = lines(group.resolve("memory.stat"));
        // In cgroup v1, hierarchical_memory_limit also covers ancestors that are not visible.
        final long limit = Math.min(
            Math.min(readFirstNumber(group.resolve("memory.max")), readFirstNumber(group.resolve("memory.high"))),
            Math.min(readFirstNumber(group.resolve("memory.limit_in_bytes")), statistic(statistics, "hierarchical_memory_limit", UNLIMITED)));
        if (limit >= memoryBytes) {
            return this;
        }
        final long current = readFirstNumber(group.resolve("memory.current"));
        final long used = current == UNLIMITED ? readFirstNumber(group.resolve("memory.usage_in_bytes")) : current;
        final boolean isFirst = current == UNLIMITED;
        final long cached = statistic(statistics, isFirst ? "total_inactive_file" : "inactive_file", 0) +
            statistic(statistics, isFirst ? "total_active_file" : "active_file", 0);
        return new ProcessLimits(limit, used == UNLIMITED ? limit : Math.max(0, limit - Math.max(0, used - cached)), cores, machineCores);
    }

    static long statistic(final List<String> statistics, final String name, final long otherwise) {
        final String prefix = name + " ";
        for (final String line : statistics) {
            if (line.startsWith(prefix)) {
                return number(line.substring(prefix.length()));
            }
        }
        return otherwise;
    }

    static long readFirstNumber(final Path file) {
        final List<String> lines = lines(file);
        return lines.isEmpty() ? UNLIMITED : number(lines.get(0));
    }

    /** Parses a limit. Anything that is not a number, such as {@code max}, means unlimited. */
    private static long number(final String text) {
        final String digits = text.strip();
        boolean isNumber = !digits.isEmpty() && digits.length() <= DIGITS_MAX;
        for (int i = 0; isNumber && i < digits.length(); i++) {
            isNumber = digits.charAt(i) >= '0' && digits.charAt(i) <= '9';
        }
        return isNumber ? Long.parseLong(digits) : UNLIMITED;
    }

    /** Returns the lines of a file; empty if it cannot be read. */
    static List<String> lines(final Path file) {
        // Read with a fixed large limit, because files in /proc and /sys do not report their real size.
        try (InputStream stream = new FileInputStream(file.toFile())) {
            final String text = new String(stream.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8);
            return text.isEmpty() ? List.of() : List.of(text.split("\n"));
        } catch (final IOException ex) {
            return List.of();
        }
    }

    /** Returns true if the process's memory limit is below the machine's memory. */
    public boolean isMemoryLimited() {
        return memoryBytes != UNLIMITED;
    }
}

package io.cairn.wal.platform;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.wal.platform.KernelFiles.NONE;

/** A control group that contains this process. The JDK reports neither {@code memory.high} nor throttling, nor which group sets a limit. */
public record ControlGroup(Path directory, boolean isVersion2) {
    private static final Path ROOT = Path.of("/");

    /** The table when it was first needed. A process may move to another group, but the hierarchies stay where they are mounted. */
    private static final class OwnMounts {
        static final List<MountEntry> TABLE = MountEntry.table(ROOT);
    }

    /** The processes of a group may together run for {@code quotaUs} in each {@code periodUs}. */
    public record CpuQuota(long quotaUs, long periodUs) {
        public double cores() {
            return (double)quotaUs / periodUs;
        }
    }

    /**
     * Returns the groups that may have a controller, such as {@code cpu}. The process's own group precedes its visible ancestors, and version 1
     * precedes version 2, which lacks the controllers that version 1 has.
     */
    public static List<ControlGroup> of(final Path system, final String controller) {
        final List<String> memberships = KernelFiles.lines(system.resolve("proc/self/cgroup"));
        final List<MountEntry> mounts = ROOT.equals(system) ? OwnMounts.TABLE : MountEntry.table(system);
        final List<ControlGroup> groups = new ArrayList<>();
        for (final boolean isVersion2 : new boolean[] {false, true}) {
            final String path = ownPath(memberships, isVersion2 ? "" : controller);
            for (final MountEntry mount : mounts) {
                final boolean isMeant =
                    isVersion2 ? "cgroup2".equals(mount.type()) : "cgroup".equals(mount.type()) && mount.options().contains(controller);
                if (path != null && isMeant) {
                    addWithAncestors(system, mount, path, isVersion2, groups);
                }
            }
        }
        return groups;
    }

    /** Returns null if no hierarchy has the controller. The line of version 2 names none. */
    private static String ownPath(final List<String> memberships, final String controller) {
        for (final String membership : memberships) {
            final String[] fields = membership.split(":", 3);
            if (fields.length == 3 && List.of(fields[1].split(",")).contains(controller)) {
                return fields[2];
            }
        }
        return null;
    }

    /** In a container, either the path or the mount is rooted at the container's own group. */
    private static void addWithAncestors(
        final Path system, final MountEntry mount, final String path, final boolean isVersion2, final List<ControlGroup> groups) {
        final String root = "/".equals(mount.root()) ? "" : mount.root();
        final Path top = system.resolve(mount.point().substring(1));
        final Path own = path.startsWith(root + "/") ? top.resolve("." + path.substring(root.length())).normalize() : top;
        for (Path at = own.startsWith(top) ? own : top; at != null && at.startsWith(top); at = at.getParent()) {
            groups.add(new ControlGroup(at, isVersion2));
        }
    }

    /** Returns the number in one of the group's files, or {@link KernelFiles#NONE}. */
    public long number(final String file) {
        return KernelFiles.number(directory.resolve(file));
    }

    /** Returns null if the group itself has no quota. */
    public CpuQuota cpuQuota() {
        final long quotaUs = number(isVersion2 ? "cpu.max" : "cpu.cfs_quota_us");
        if (quotaUs == NONE) {
            return null;
        }
        final String period = KernelFiles.text(directory.resolve(isVersion2 ? "cpu.max" : "cpu.cfs_period_us"));
        final long periodUs = KernelFiles.firstNumber(period.substring(period.indexOf(' ') + 1));
        return periodUs == NONE ? null : new CpuQuota(quotaUs, periodUs);
    }

    /** Returns the memory above which the group is throttled or killed, or {@link KernelFiles#NONE}. In version 1 that includes hidden ancestors. */
    public long memoryLimitBytes() {
        return isVersion2 ? Math.min(number("memory.max"), number("memory.high")) :
            Math.min(number("memory.limit_in_bytes"), KernelFiles.statistic(memoryStatistics(), "hierarchical_memory_limit", NONE));
    }

    /** Returns the memory that the group uses, including cached files, or {@link KernelFiles#NONE}. */
    public long memoryUsedBytes() {
        return number(isVersion2 ? "memory.current" : "memory.usage_in_bytes");
    }

    /** Returns the lines of {@code memory.stat}. */
    public List<String> memoryStatistics() {
        return KernelFiles.lines(directory.resolve("memory.stat"));
    }

    /** Returns the bytes of cached files in the group and its subgroups, given its {@link #memoryStatistics}. */
    public long cachedFileBytes(final List<String> statistics) {
        final String prefix = isVersion2 ? "" : "total_";
        return KernelFiles.statistic(statistics, prefix + "inactive_file", 0) + KernelFiles.statistic(statistics, prefix + "active_file", 0);
    }
}

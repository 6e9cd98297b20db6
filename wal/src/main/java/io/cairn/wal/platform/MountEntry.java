package io.cairn.wal.platform;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A line of this process's table of mounts; see proc_pid_mountinfo(5). White space in its paths is escaped, as in the table.
 *
 * @param root the directory of the file system that appears at the mount point.
 * @param options those of the file system, which for control groups of version 1 include the controllers.
 */
public record MountEntry(String device, String root, String point, String type, List<String> options) {
    private static final int DEVICE_FIELD = 2;
    private static final int ROOT_FIELD = 3;
    private static final int POINT_FIELD = 4;

    /** Returns the mounts in the table's order, or none if the system does not tell. */
    public static List<MountEntry> table(final Path system) {
        final List<MountEntry> mounts = new ArrayList<>();
        for (final String line : KernelFiles.lines(system.resolve("proc/self/mountinfo"))) {
            final List<String> fields = List.of(line.split(" "));
            final int dash = fields.indexOf("-");
            if (dash > POINT_FIELD && dash + 1 < fields.size()) {
                mounts.add(new MountEntry(fields.get(DEVICE_FIELD), fields.get(ROOT_FIELD), fields.get(POINT_FIELD), fields.get(dash + 1),
                    List.of(fields.get(fields.size() - 1).split(","))));
            }
        }
        return mounts;
    }
}

package io.cairn.streams;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the cgroup v2 memory limits of this process. The JDK ignores {@code memory.high}, above which the kernel throttles a process. */
final class ControlGroup {
    private static final int ROOT_FIELD = 3;
    private static final int MOUNT_POINT_FIELD = 4;

    private ControlGroup() {
    }

    /**
     * Returns the lowest {@code memory.high} or {@code memory.max} of this process's cgroup and its visible ancestors, or {@link Long#MAX_VALUE} if
     * there is no limit.
     *
     * @param system the directory that contains {@code proc} and {@code sys}.
     */
    static long memoryBytes(final Path system) {
        final String path = lines(system.resolve("proc/self/cgroup")).stream()
            .filter(line -> line.startsWith("0::")).map(line -> line.substring("0::".length())).findFirst().orElse("/");
        long bytes = Long.MAX_VALUE;
        for (final String mount : lines(system.resolve("proc/self/mountinfo"))) {
            if (mount.contains(" - cgroup2 ")) {
                final String[] fields = mount.split(" ");
                final Path top = system.resolve(fields[MOUNT_POINT_FIELD].substring(1));
                final Path group = top.resolve(Path.of(fields[ROOT_FIELD]).relativize(Path.of(path))).normalize();
                for (Path at = group.startsWith(top) ? group : top; at != null && at.startsWith(top); at = at.getParent()) {
                    bytes = Math.min(bytes, Math.min(limit(at.resolve("memory.high")), limit(at.resolve("memory.max"))));
                }
            }
        }
        return bytes;
    }

    private static long limit(final Path file) {
        return lines(file).stream().filter(line -> line.matches("\\d{1,18}")).mapToLong(Long::parseLong).findFirst().orElse(Long.MAX_VALUE);
    }

    private static List<String> lines(final Path file) {
        try {
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
        } catch (final IOException absent) {
            return List.of();
        }
    }
}

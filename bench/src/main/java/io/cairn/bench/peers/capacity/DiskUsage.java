package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The blocks that a running store takes on the disk. Java cannot read a file's block count, so {@code du} does. */
final class DiskUsage {
    private DiskUsage() {
    }

    /** Includes the deleted files of the directory that the process still has open. A file counts once, also if it is renamed meanwhile. */
    static long bytes(final Path directory, final long pid) throws IOException {
        final List<String> command = new ArrayList<>(List.of("du", "-s", "-c", "-D", "-B1", directory.toString()));
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            descriptors.filter(descriptor -> isDeletedFileOf(directory, descriptor)).forEach(descriptor -> command.add(descriptor.toString()));
        }
        // Its status is ignored: it fails if a file vanishes while it counts, and still prints the total of the others.
        final Process du = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try {
            final List<String> lines = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().toList();
            if (lines.isEmpty()) {
                throw new IOException("'du -s -c -D -B1 " + directory + "' printed no total: install GNU coreutils");
            }
            return Long.parseLong(lines.get(lines.size() - 1).split("\\s")[0]);
        } finally {
            du.destroy();
        }
    }

    private static boolean isDeletedFileOf(final Path directory, final Path descriptor) {
        try {
            final Path file = Files.readSymbolicLink(descriptor);
            return file.startsWith(directory) && file.toString().endsWith(" (deleted)");
        } catch (final IOException closedMeanwhile) {
            return false;
        }
    }
}

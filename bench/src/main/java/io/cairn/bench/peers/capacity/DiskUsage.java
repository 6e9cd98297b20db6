package io.cairn.bench.peers.capacity;

import io.cairn.bench.process.Programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Measures the disk space allocated to a running store. It uses {@code du}, because Java cannot read a file's block count. */
final class DiskUsage {
    private DiskUsage() {
    }

    /**
     * Returns the space used by the directory, including deleted files that the process still has open. A file that is renamed meanwhile counts only
     * once.
     */
    static long bytes(final Path directory, final long pid) throws IOException {
        final List<String> command = new ArrayList<>(List.of("du", "-s", "-c", "-D", "-B1", directory.toString()));
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            descriptors.filter(descriptor -> isDeletedFileOf(directory, descriptor)).forEach(descriptor -> command.add(descriptor.toString()));
        }
        // Ignore the exit status: du fails if a file vanishes while it runs, but still prints the total of the others.
        final List<String> lines = Programs.read(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD)).text().lines().toList();
        if (lines.isEmpty()) {
            throw new IOException("'du -s -c -D -B1 " + directory + "' printed no total: install GNU coreutils");
        }
        return Long.parseLong(lines.get(lines.size() - 1).split("\\s")[0]);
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

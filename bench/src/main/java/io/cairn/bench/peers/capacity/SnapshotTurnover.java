package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Counts how many times Cairn has replaced its entire set of snapshots, which shows whether a run was long enough to reach a steady state. Not
 * thread-safe.
 */
final class SnapshotTurnover {
    private final Path snapshots;
    private List<String> watched = List.of();
    private int count;

    SnapshotTurnover(final Path snapshots) {
        this.snapshots = snapshots;
    }

    /** Checks the snapshot directory, which need not exist, and returns the number of complete replacements since the first call. */
    int poll() throws IOException {
        if (!Files.isDirectory(snapshots)) {
            return count;
        }
        try (Stream<Path> entries = Files.list(snapshots)) {
            final List<String> names = entries.map(entry -> entry.getFileName().toString()).filter(name -> name.matches("[0-9-]+")).toList();
            if (Collections.disjoint(watched, names)) {
                count += watched.isEmpty() ? 0 : 1;
                watched = names;
            }
        }
        return count;
    }
}

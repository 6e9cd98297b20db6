package io.cairn.bench.peers.capacity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Counts how often all of Cairn's published snapshots were replaced, which tells whether a run was long enough for a steady state. One thread. */
final class SnapshotTurnover {
    private final Path snapshots;
    private List<String> watched = List.of();
    private int count;

    SnapshotTurnover(final Path snapshots) {
        this.snapshots = snapshots;
    }

    /** Looks at the directory, which need not exist. @return the replacements since the first call. */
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

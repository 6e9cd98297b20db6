package io.cairn.engine.readonly;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * Repeats a read-only open that a writer has overtaken. To such an open, a deleted snapshot or a recycled segment looks like damage: it fails, or it
 * warns and reads something older. Both begin with a rename, and real damage stays. So a failure or warning counts only if no file was renamed
 * meanwhile, or if the next attempt repeats it.
 */
record OpenAttempts(StorageIo io, Path dir, Path wal, Path snapshots) {
    private static final int ATTEMPTS_MAX = 10;

    ReadOnlyNode open(final Supplier<ReadOnlyNode> attempt) {
        List<String> previous = List.of();
        for (int count = 0; count < ATTEMPTS_MAX; count++) {
            final List<List<String>> names = names();
            final ReadOnlyNode node;
            try {
                node = attempt.get();
            } catch (final RuntimeException failure) {
                final List<String> problems = List.of(String.valueOf(failure.getMessage()));
                if (isLasting(problems, previous, names)) {
                    throw failure;
                }
                previous = problems;
                continue;
            }
            final List<String> warnings = node.warnings();
            boolean isAccepted = false;
            try {
                isAccepted = warnings.isEmpty() || isLasting(warnings, previous, names);
            } finally {
                if (!isAccepted) {
                    node.close();
                }
            }
            if (isAccepted) {
                return node;
            }
            previous = warnings;
        }
        throw new EngineException(dir + ": its writer replaced files during each of " + ATTEMPTS_MAX + " attempts to read it; open it again, or " +
            "give the writer a longer log.trailing.bytes (the last attempt found: " + previous.get(0) + ")");
    }

    private boolean isLasting(final List<String> problems, final List<String> previous, final List<List<String>> namesBefore) {
        return problems.equals(previous) || namesBefore.equals(names());
    }

    private List<List<String>> names() {
        return List.of(io.list(wal), io.list(snapshots));
    }
}

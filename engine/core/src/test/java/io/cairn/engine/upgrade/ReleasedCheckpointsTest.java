package io.cairn.engine.upgrade;

import io.cairn.engine.Cairn;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.ReleaseCheckpointFixture;
import io.cairn.engine.fixture.ReleaseCheckpointFixture.Kind;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static io.cairn.engine.fixture.ReleaseFixture.context;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The checkpoints that a release wrote with {@link ReleaseCheckpointFixture} have all their rows, whatever is written to the others. */
@Timeout(120)
final class ReleasedCheckpointsTest {
    /** This many rows fill several segments, so that a snapshot frees those of the release. */
    private static final int NEW_ROWS = 100;
    private static final byte[] NEW_VALUE = new byte[2000];

    @TempDir
    private Path dir;

    static List<String> releases() {
        return ReleasedDataTest.releasesFrom("0.8.0");
    }

    /** A zip has no hard links, so this makes one file again of the equal segments and snapshot files that have the same path in their stores. */
    private void unpackAndLink(final String release) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        final Map<Path, Path> firstOfPath = new HashMap<>();
        int linkedSegments = 0;
        for (final Kind kind : Kind.values()) {
            for (final Path file : sharableFiles(kind.in(dir))) {
                final Path first = firstOfPath.putIfAbsent(kind.in(dir).relativize(file), file);
                if (first != null && Files.mismatch(first, file) < 0) {
                    Files.delete(file);
                    Files.createLink(file, first);
                    linkedSegments += isSegment(file) ? 1 : 0;
                }
            }
        }
        assertTrue(linkedSegments > 0, "the checkpoints share no piece of the log");
    }

    private static List<Path> sharableFiles(final Path store) throws IOException {
        try (Stream<Path> files = Files.walk(store)) {
            return files.filter(file -> isSegment(file) || store.resolve("snapshots").equals(file.getParent().getParent())).toList();
        }
    }

    private static boolean isSegment(final Path file) {
        return file.toString().endsWith(".wal");
    }

    private static List<String> rowsOf(final KeyValueStore store) {
        return store.scan(KeyRange.all()).stream()
            .map(row -> new String(row.key(), StandardCharsets.UTF_8) + " " + HexFormat.of().formatHex(row.value())).toList();
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldReadEachCheckpointInPlace(final String release) throws IOException {
        unpackAndLink(release);
        for (final Kind kind : Kind.values()) {
            try (KeyValueStore store = Cairn.openReadOnly(context(kind.in(dir)))) {
                assertEquals(Files.readAllLines(kind.rowsIn(dir)), rowsOf(store), kind.name());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void shouldWriteToEachCheckpointWithoutChangingTheOthers(final String release) throws IOException {
        unpackAndLink(release);
        for (final Kind kind : Kind.values()) {
            final List<String> rows = new ArrayList<>(Files.readAllLines(kind.rowsIn(dir)));
            for (int start = 0; start < 2; start++) {
                try (StorageEngine engine = StorageEngine.launch(context(kind.in(dir))); KeyValueStore store = engine.keyValueStore()) {
                    assertEquals(rows, rowsOf(store), kind.name());
                    addRows(store, "z" + start, rows);
                    engine.takeSnapshot().join();
                    assertEquals(rows, rowsOf(store), kind.name());
                    assertEquals(0, engine.errorCount(), kind.name());
                }
            }
        }
    }

    /** The prefix must sort after all keys so far. */
    private static void addRows(final KeyValueStore store, final String prefix, final List<String> rows) {
        for (int number = NEW_ROWS; number < 2 * NEW_ROWS; number++) {
            store.put(bytes(prefix + number), NEW_VALUE);
            rows.add(prefix + number + " " + HexFormat.of().formatHex(NEW_VALUE));
        }
    }
}

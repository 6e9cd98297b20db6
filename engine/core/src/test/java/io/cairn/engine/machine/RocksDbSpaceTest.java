package io.cairn.engine.machine;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import io.cairn.snapshot.SnapshotManifest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The disk space of the RocksDB machine: what its snapshots share with the database, and how it gets out of a full volume. */
@Tag("full")
@Timeout(240)
@DisabledOnOs(OS.WINDOWS)
final class RocksDbSpaceTest {
    private static final int VALUE_BYTES = 32_000;
    private static final long LIMIT_BYTES = 160L << 20;

    @TempDir
    private Path dir;

    private static EngineContext withRocksDb(final EngineContext context, final Path rocks) {
        return context.stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(rocks));
    }

    private EngineContext context(final String name) {
        return withRocksDb(new EngineContext().dataDirectory(dir.resolve(name)), dir.resolve(name + "-rocks"))
            .profile("small").set("durability", "os");
    }

    /** Scatters the keys, so that a compaction rewrites every file. */
    private static byte[] key(final int id) {
        return KeyCodec.INT.encode(Integer.reverse(id));
    }

    private static byte[] value(final int id) {
        final byte[] value = new byte[VALUE_BYTES];
        new Random(id).nextBytes(value);
        return value;
    }

    private static void put(final KeyValueStore store, final int from, final int to) {
        for (int id = from; id < to; id++) {
            store.put(key(id), value(id));
        }
    }

    private static void assertRows(final KeyValueStore store, final int from, final int to) {
        for (int id = from; id < to; id++) {
            assertArrayEquals(value(id), store.get(key(id)));
        }
    }

    /** Returns how many rows were accepted. */
    private static int fill(final KeyValueStore store) {
        for (int id = 0; id < LIMIT_BYTES / VALUE_BYTES; id++) {
            try {
                store.put(key(id), value(id));
            } catch (final KeyValueException refused) {
                assertEquals(ReplyStatus.NO_SPACE, refused.status());
                return id;
            }
        }
        throw new AssertionError("the rows exceed disk.max");
    }

    private long diskBytes() throws IOException {
        final Map<Object, Long> lengths = new HashMap<>();
        try (Stream<Path> paths = Files.walk(dir)) {
            for (final Path path : paths.toList()) {
                lengths.put(Files.getAttribute(path, "unix:ino"), Files.size(path));
            }
        }
        return lengths.values().stream().mapToLong(Long::longValue).sum();
    }

    private void assertLinked(final boolean expected, final SnapshotManifest snapshot) throws IOException {
        final List<Path> tables = snapshot.files().stream().filter(file -> file.name().endsWith(".sst"))
            .map(file -> dir.resolve("data/snapshots").resolve(snapshot.name()).resolve(file.name())).toList();
        assertFalse(tables.isEmpty());
        for (final Path table : tables) {
            assertEquals(expected, Files.isSameFile(table, dir.resolve("data-rocks/live-0").resolve(table.getFileName())), table.toString());
        }
    }

    @Test
    void shouldTakeTheVersionsOfAbandonedStreamsInsteadOfRefusingWrites() {
        try (StorageEngine engine = StorageEngine.launch(context("data").set("disk.max", "" + LIMIT_BYTES).set("snapshot.fallback", "false"))) {
            final KeyValueStore store = engine.keyValueStore();
            final TypedTable<Integer, byte[]> table = new TypedTable<>(store, KeyCodec.INT, Codec.BYTES);
            final List<Iterator<?>> abandoned = new ArrayList<>();
            for (long written = 0; written < LIMIT_BYTES; written += 200 * VALUE_BYTES) {
                put(store, 0, 200);
                abandoned.add(table.stream(KeyRange.all()).iterator());
                abandoned.get(abandoned.size() - 1).next();
            }
            final KeyValueException taken = assertThrows(KeyValueException.class, () -> abandoned.get(0).forEachRemaining(row -> { }));
            assertEquals(ReplyStatus.UNAVAILABLE, taken.status());
            assertTrue(taken.getMessage().contains("writers needed"), taken::getMessage);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "auto, false", "true, true"})
    void shouldAcceptDeletesAtTheLimitAndThenPutsAgain(final String fallback, final boolean isRestarted) throws IOException {
        StorageEngine engine = StorageEngine.launch(context("data").set("disk.max", "" + LIMIT_BYTES).set("snapshot.fallback", fallback));
        try {
            final int rows = fill(engine.keyValueStore());
            assertTrue((long)rows * VALUE_BYTES > LIMIT_BYTES / 10, rows + " rows");
            if (isRestarted) {
                engine.close();
                assertTrue(diskBytes() <= LIMIT_BYTES);
                engine = StorageEngine.launch(context("data").set("disk.max", "" + LIMIT_BYTES).set("snapshot.fallback", fallback));
            }
            final KeyValueStore store = engine.keyValueStore();
            final int deleted = rows * 3 / 4;

            for (int id = 0; id < deleted; id++) {
                assertTrue(store.delete(key(id)));
            }
            put(store, rows, rows + rows / 4);

            assertNull(store.get(key(0)));
            assertRows(store, deleted, rows + rows / 4);
        } finally {
            engine.close();
        }
        assertTrue(diskBytes() <= LIMIT_BYTES);
    }

    @Test
    void shouldLinkItsFilesAlsoAfterARestartAndBackThemUp() throws IOException {
        final Backup backup = new Backup(dir.resolve("backup"));
        for (int start = 0; start < 2; start++) {
            try (StorageEngine engine = StorageEngine.launch(context("data")); KeyValueStore store = engine.keyValueStore()) {
                put(store, 50 * start, 50 * start + 50);
                assertLinked(true, engine.takeSnapshot().join());
                engine.backup(backup).join();
                assertRows(store, 0, 50 * start + 50);
            }
        }

        assertEquals(List.of(), backup.verify());
        backup.restore(context("restored"));
        try (StorageEngine engine = StorageEngine.launch(context("restored")); KeyValueStore store = engine.keyValueStore()) {
            assertRows(store, 0, 100);
        }
    }

    /** Copies are also what earlier releases stored. */
    @Test
    void shouldCopyItsFilesOnlyWhileAFallbackIsKept() throws IOException {
        try (StorageEngine engine = StorageEngine.launch(context("data").set("snapshot.fallback", "true"));
            KeyValueStore store = engine.keyValueStore()) {
            put(store, 0, 50);
            assertLinked(false, engine.takeSnapshot().join());
        }
        try (StorageEngine engine = StorageEngine.launch(context("data")); KeyValueStore store = engine.keyValueStore()) {
            put(store, 50, 100);
            assertLinked(true, engine.takeSnapshot().join());
            assertRows(store, 0, 100);
        }
    }

    @Test
    void shouldSendLinkedFilesToAMemberThatFellBehind() {
        try (Members members = new Members()) {
            final int[] starts = {0};
            members.engine(context -> withRocksDb(context, dir.resolve("rocks-" + starts[0]++))
                .set("wal.segment.size", "4m").set("log.trailing.entries", "0")).launch(dir, false, 3);
            final int leader = members.leader();
            final int behind = (leader + 1) % 3;
            members.stop(behind);
            final long missedIndex = members.engine(leader).appendedIndex() + 10;
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                put(store, 0, 300);
            }
            Members.await(() -> Stream.of(leader, (leader + 2) % 3).map(members::engine).allMatch(engine -> {
                engine.compact().join();
                return engine.firstIndex() > missedIndex;
            }));

            members.launch(behind);
            Members.await(() -> members.counter(behind, EngineCounter.SNAPSHOTS_INSTALLED) > 0);
            members.restart(behind);

            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoint(behind)).readFrom(ReadFrom.ANY));
                KeyValueStore store = client.keyValueStore()) {
                assertRows(store, 0, 300);
            }
        }
    }
}

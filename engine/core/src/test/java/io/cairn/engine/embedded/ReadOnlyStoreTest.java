package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.engine.fixture.WordCountMachine;
import io.cairn.wal.WalException;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

import static io.cairn.engine.fixture.ReleaseFixture.context;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code Cairn.openReadOnly} reads a data directory without changing it, and refuses one that it cannot read completely. */
@Timeout(120)
final class ReadOnlyStoreTest {
    @TempDir
    private Path dir;

    /** Opens a store read-only, prints the hash of its rows, and keeps it open until the end of its input. */
    public static void main(final String[] arguments) throws IOException {
        try (KeyValueStore store = Cairn.openReadOnly(Path.of(arguments[0]))) {
            System.out.println(rows(store).hashCode());
            System.in.read();
        }
    }

    static Map<String, List<Row>> rows(final KeyValueStore store) {
        final Map<String, List<Row>> rows = new TreeMap<>();
        store.tableNames().forEach(name -> rows.put(name, store.table(name).scan(KeyRange.all())));
        OwnTables.of(store).forEach(table -> rows.put(table.name(), table.scan(KeyRange.all())));
        return rows;
    }

    private static Map<Path, String> files(final Path root) throws IOException {
        final Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (final Path path : paths.toList()) {
                files.put(path, Files.getLastModifiedTime(path) + " " + (Files.isDirectory(path) ? 0 : Arrays.hashCode(Files.readAllBytes(path))));
            }
        }
        return files;
    }

    private Path unpack(final String release, final String name) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("/io/cairn/engine/released/" + release + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.getName().startsWith(name + "/") && !entry.isDirectory()) {
                    Files.createDirectories(dir.resolve(entry.getName()).getParent());
                    Files.copy(zip, dir.resolve(entry.getName()));
                }
            }
        }
        return dir.resolve(name);
    }

    private static KeyValueStore salvage(final Path data) {
        return Cairn.salvage(context(data), warning -> { });
    }

    private static void assertRefused(final Class<? extends RuntimeException> type, final String expected, final Executable action) {
        final String message = assertThrows(type, action).getMessage();
        assertTrue(message.contains(expected), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"199df4d", "c1a055e0", "ac0424c9", "a68ef3c3"})
    void shouldReadAKilledNodeWithoutChangingIt(final String release) throws IOException {
        final Path data = unpack(release, "killed");
        final Map<Path, String> before = files(data);
        final Map<String, List<Row>> read;
        try (KeyValueStore store = Cairn.openReadOnly(data)) {
            read = rows(store);
        }
        assertEquals(before, files(data));
        try (Cairn cairn = Cairn.open(context(data))) {
            assertEquals(rows(cairn), read);
        }
    }

    @Test
    @Tag("full")
    void shouldShareTheDirectoryBetweenProcessesAndLetAWriterStart() throws IOException, InterruptedException {
        final Path data = unpack("a68ef3c3", "killed");
        final Map<Path, String> before = files(data);
        final List<Process> readers = new ArrayList<>();
        final List<String> hashes = new ArrayList<>();
        try {
            // The second reader has no native code.
            for (final Path temporary : List.of(dir, dir.resolve("killed/machine/none"))) {
                readers.add(new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary,
                    "-cp", System.getProperty("java.class.path"), getClass().getName(), data.toString())
                    .directory(dir.toFile()).redirectError(ProcessBuilder.Redirect.DISCARD).start());
            }
            for (final Process reader : readers) {
                hashes.add(reader.inputReader().readLine());
            }
            assertEquals(before, files(data));
            try (Cairn cairn = Cairn.open(context(data))) {
                final String hash = Integer.toString(rows(cairn).hashCode());
                assertEquals(List.of(hash, hash), hashes);
            }
            for (final Process reader : readers) {
                reader.getOutputStream().close();
                assertEquals(0, reader.waitFor());
            }
        } finally {
            readers.forEach(Process::destroyForcibly);
        }
    }

    @Test
    void shouldReadLikeAStoreAndLetKeysExpire() {
        try (Cairn cairn = Cairn.open(context(dir))) {
            final TypedTable<Long, String> users = cairn.table("users", KeyCodec.LONG, Codec.STRING);
            users.put(1L, "Ada");
            users.put(2L, "Grace", Duration.ofHours(1));
            cairn.engine().takeSnapshot().join();
            users.put(3L, "Edsger", Duration.ofHours(3));
            assertRefused(StorageException.class, "in use by process", () -> salvage(dir));
            assertRefused(StorageException.class, "cairn checkpoint", () -> salvage(dir));
        }
        final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis() + Duration.ofHours(2).toMillis());
        final KeyValueStore store = Cairn.openReadOnly(context(dir).clocks(nowMs::get, System::nanoTime));
        final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING);
        Cairn.openReadOnly(dir).close();
        try (KeyValueStore salvaged = salvage(dir)) {
            assertRefused(StorageException.class, "in use by read-only", () -> Cairn.open(context(dir)));
            assertEquals(store.tableNames(), salvaged.tableNames());
        }
        assertEquals(Arrays.asList("Ada", null, "Edsger"), users.multiGet(List.of(1L, 2L, 3L)));
        assertEquals(2, users.count());
        assertEquals(List.of(Map.entry(3L, "Edsger")), store.transaction(tx -> users.in(tx).scan(KeyRange.all().reversed().atMost(1))));
        nowMs.addAndGet(Duration.ofHours(2).toMillis());
        assertEquals(List.of(Map.entry(1L, "Ada")), users.scan(KeyRange.all()));
        nowMs.set(0);
        assertNull(users.get(3L));

        assertThrows(IllegalArgumentException.class, () -> store.table("users", KeyCodec.INT, Codec.STRING));
        for (final Executable write : List.<Executable>of(() -> users.put(4L, ""), () -> store.createTable("new"), () -> store.dropTable("users"),
            () -> store.write(new WriteBatch()), () -> store.transaction(tx -> {
                users.in(tx).delete(1L);
                return null;
            }))) {
            assertEquals(ReplyStatus.READ_ONLY, assertThrows(KeyValueException.class, write).status());
        }
        store.close();
        store.close();
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> users.get(1L)).status());
        Cairn.open(context(dir)).close();
    }

    private static byte[] value(final int number) {
        final byte[] value = new byte[1_000];
        new SplittableRandom(number).nextBytes(value);
        return value;
    }

    @Test
    @Tag("full")
    void shouldLimitTheReplayButNotTheSnapshot() {
        final int count = 30_000;
        final EngineContext writing = new EngineContext().dataDirectory(dir).set("durability", "os").set("snapshot.trigger.ratio", "0");
        try (Cairn cairn = Cairn.open(writing)) {
            IntStream.range(0, count).mapToObj(i -> cairn.putAsync(bytes(i), value(i))).toList().forEach(cairn::await);
        }
        assertRefused(EngineException.class, "raise state.cache.size", () -> Cairn.openReadOnly(context(dir).set("state.cache.size", "16m")));
        try (Cairn cairn = Cairn.open(dir)) {
            cairn.engine().takeSnapshot().join();
        }
        final RowIterator outlasting;
        try (KeyValueStore store = Cairn.openReadOnly(context(dir).set("state.cache.size", "16m"))) {
            IntStream.range(0, count).parallel().forEach(i -> assertArrayEquals(value(i), store.get(bytes(i))));
            outlasting = store.iterate(KeyRange.all());
        }
        final AtomicLong seen = new AtomicLong();
        outlasting.forEachRemaining(row -> seen.incrementAndGet());
        assertEquals(count, seen.get());
    }

    @Test
    void shouldRefuseWhatItCannotReadCompletely() throws IOException {
        assertRefused(EngineException.class, "there is no store", () -> Cairn.openReadOnly(dir.resolve("missing")));
        assertRefused(EngineException.class, "cluster member", () -> Cairn.openReadOnly(unpack("a68ef3c3", "member-0")));
        StorageEngine.launch(context(dir.resolve("custom")).stateMachine("words", WordCountMachine::new)).close();
        assertRefused(EngineException.class, "state machine 'words'", () -> Cairn.openReadOnly(dir.resolve("custom")));

        final Path data = unpack("a68ef3c3", "killed");
        assertRefused(EngineException.class, "there is no log here", () -> Cairn.openReadOnly(context(data).set("wal.dir", dir + "/elsewhere")));
        final Path last;
        try (Stream<Path> log = Files.list(data.resolve("wal"))) {
            last = log.filter(file -> file.getFileName().toString().startsWith("0")).max(Path::compareTo).orElseThrow();
        }
        Files.delete(last);
        final RuntimeException lost = assertThrows(RuntimeException.class, () -> Cairn.openReadOnly(data));
        assertTrue(lost instanceof WalException || lost instanceof EngineException, lost::toString);
    }

    @Test
    void shouldRefuseALogWhoseLastSegmentIsMissing() throws IOException {
        final Path copy = Files.createDirectories(dir.resolve("copy/wal")).getParent();
        try (Cairn cairn = Cairn.open(context(dir.resolve("data")))) {
            IntStream.range(0, 100).forEach(i -> cairn.put(bytes(i), value(i)));
            final List<String> names = Stream.of(dir.resolve("data/wal").toFile().list()).filter(name -> name.startsWith("0")).sorted().toList();
            for (final String name : Stream.concat(Stream.of("identity", "stable"), names.stream().limit(names.size() - 1)).toList()) {
                Files.copy(dir.resolve("data/wal").resolve(name), copy.resolve("wal").resolve(name));
            }
        }
        assertRefused(StorageException.class, "create it as an empty file", () -> salvage(copy));
        assertThrows(WalException.class, () -> Cairn.openReadOnly(copy));
    }
}

package io.cairn.engine.load;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(240)
@Tag("full")
final class BulkLoaderTest {
    private static final BulkLoader.Options SMALL = BulkLoader.Options.DEFAULT.withMemoryBytes(3 << 20);
    private static final int ROWS = 20_000;

    @TempDir
    Path dir;

    private static Map<byte[], byte[]> newModel() {
        return new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    }

    /** Puts about 230 bytes a row in random order. Many keys repeat, some are very long, and no other seed has the same keys. */
    private static void putRows(final BulkLoader loader, final KeyValueTable table, final Map<byte[], byte[]> model, final int seed, final int rows) {
        final SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < rows; i++) {
            final int number = random.nextInt(rows);
            final byte[] key = bytes((number % 1_000 == 0 ? "k".repeat(Limits.KEY_BYTES_MAX - 8) : "") + number + "/" + seed);
            final byte[] value = new byte[random.nextInt(400)];
            random.nextBytes(value);
            loader.put(table, key, value);
            model.put(key, value);
        }
    }

    private static void assertHolds(final Map<byte[], byte[]> model, final KeyValueTable table) {
        final List<KeyValueTable.Row> rows = table.scan(KeyRange.all());
        assertEquals(model.size(), rows.size());
        rows.forEach(row -> assertArrayEquals(model.get(row.key()), row.value()));
    }

    private static void assertRefused(final int status, final Executable call) {
        assertEquals(ReplyStatus.name(status), ReplyStatus.name(assertThrows(KeyValueException.class, call).status()));
    }

    /** Returns the descriptors of the unlinked spill files under the test's directory. */
    private List<Path> spillFiles() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(descriptor -> {
                try {
                    final Path file = Files.readSymbolicLink(descriptor);
                    return file.startsWith(dir) && file.toString().contains("spill");
                } catch (final IOException closedMeanwhile) {
                    return false;
                }
            }).toList();
        }
    }

    private static Cairn open(final Path directory, final String... settings) {
        final EngineContext context = new EngineContext().dataDirectory(directory).profile("small");
        for (int i = 0; i < settings.length; i += 2) {
            context.set(settings[i], settings[i + 1]);
        }
        return Cairn.open(context);
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "remote"})
    void shouldEqualASortedMapWithSeveralThreadsAndTablesBesideAWriter(final String mode) throws IOException {
        try (StoreRig rig = "remote".equals(mode) ? StoreRig.remote(dir, 1) : StoreRig.embedded(dir, mode); KeyValueStore store = rig.store()) {
            final List<KeyValueTable> tables = List.of(store, store.createTable("other"));
            final List<Map<byte[], byte[]>> models = List.of(newModel(), newModel());
            for (int i = 0; i < 50; i++) {
                store.put(bytes(i + "/0"), bytes("earlier"));
                models.get(0).put(bytes(i + "/0"), bytes("earlier"));
            }
            final List<BulkLoader.Progress> reports = new ArrayList<>();
            try (BulkLoader loader = store.bulkLoader(SMALL)) {
                final CompletableFuture<?>[] threads = IntStream.range(0, 4).mapToObj(seed -> CompletableFuture.runAsync(
                    () -> putRows(loader, tables.get(seed % 2), models.get(seed % 2), seed, ROWS / 4), task -> new Thread(task).start()))
                    .toArray(CompletableFuture<?>[]::new);
                CompletableFuture.allOf(threads).join();
                assertTrue(loader.progress().spillBytes() > 0);
                final CompletableFuture<Long> finished = CompletableFuture.supplyAsync(() -> loader.finish(reports::add));
                for (int i = 0; i < 100; i++) {
                    store.put(bytes(i + "/beside"), bytes(i));
                    models.get(0).put(bytes(i + "/beside"), bytes(i));
                }
                assertTrue(finished.join() > 0);
                assertThrows(IllegalStateException.class, () -> loader.put(store, bytes("late"), bytes("")));
            }
            assertEquals(new BulkLoader.Progress(ROWS, ROWS, 0), reports.get(reports.size() - 1));
            assertHolds(models.get(0), tables.get(0));
            assertHolds(models.get(1), tables.get(1));
            assertEquals(List.of(), spillFiles());
        }
    }

    @Test
    void shouldLoadTypedRowsAndExpiriesOnTheThreadThatDrivesTheEngine() {
        try (StoreRig rig = StoreRig.embedded(dir, "invoker"); KeyValueStore store = rig.store(); BulkLoader loader = store.bulkLoader(SMALL)) {
            final TypedTable<Long, String> typed = store.table("typed", KeyCodec.LONG, Codec.STRING);
            final long expiryMs = System.currentTimeMillis() + Duration.ofDays(2).toMillis();
            loader.put(typed, 2L, "expires", Duration.ofHours(1));
            loader.put(typed, 1L, "replaced", Duration.ofHours(1));
            loader.putUntil(typed.raw(), KeyCodec.LONG.encode(3L), bytes("until"), expiryMs);
            loader.put(typed, 4L, "replaced by a row that has expired");
            final Map<byte[], byte[]> model = newModel();
            putRows(loader, store, model, 0, ROWS / 2);
            loader.put(typed, 1L, "stays");
            loader.putUntil(typed.raw(), KeyCodec.LONG.encode(4L), bytes(""), 1);
            loader.finish();

            assertHolds(model, store);
            assertEquals(new TypedTable.Row<>(1L, "stays", null), typed.getRow(1L));
            assertNotNull(typed.getRow(2L).expiry());
            assertEquals(expiryMs, typed.getRow(3L).expiry().toEpochMilli());
            assertNull(typed.get(4L));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {64 << 10, 1_570 << 10})
    void shouldTakeEveryRowThatAPutTakesAndRefuseLargerOnesAtOnce(final int recordBytes) {
        try (Cairn cairn = open(dir, "wal.record.max", Integer.toString(recordBytes)); BulkLoader loader = cairn.bulkLoader(SMALL)) {
            final byte[] value = new byte[recordBytes - 1_280];
            new SplittableRandom(1).nextBytes(value);
            int keyLength = 1_280;
            while (!takes(cairn, new byte[keyLength], value)) {
                keyLength--;
            }
            cairn.delete(new byte[keyLength]);
            final Map<byte[], byte[]> model = newModel();
            for (final String first : List.of("c", "b", "a")) {
                model.put(bytes(first.repeat(keyLength)), value);
            }
            final long expiryMs = System.currentTimeMillis() + Duration.ofHours(2).toMillis();
            loader.put(cairn, bytes("c".repeat(keyLength)), value);
            loader.put(cairn, bytes("b".repeat(keyLength)), value, Duration.ofHours(1));
            loader.putUntil(cairn, bytes("a".repeat(keyLength)), value, expiryMs);
            assertRefused(ApplyStatus.VALUE_TOO_LONG, () -> loader.put(cairn, bytes("k"), new byte[value.length + 1]));
            assertRefused(ReplyStatus.TOO_LARGE, () -> loader.put(cairn, new byte[1_281], value));
            assertRefused(ApplyStatus.KEY_TOO_LONG, () -> loader.put(cairn, new byte[Limits.KEY_BYTES_MAX + 1], bytes("")));
            assertRefused(ApplyStatus.KEY_EMPTY, () -> loader.put(cairn, bytes(""), bytes("")));
            putRows(loader, cairn, model, 0, 2_000);
            loader.finish();

            assertHolds(model, cairn);
            assertEquals(expiryMs, cairn.getRow(bytes("a".repeat(keyLength))).expiryMs(), 60_000.0);
        }
    }

    private static boolean takes(final KeyValueStore store, final byte[] key, final byte[] value) {
        try {
            store.put(key, value);
            return true;
        } catch (final KeyValueException ex) {
            assertEquals(ReplyStatus.TOO_LARGE, ex.status());
            return false;
        }
    }

    @Test
    void shouldRefuseATableOfAnotherStoreAndFailForOneThatIsDropped() {
        try (Cairn cairn = open(dir.resolve("a")); Cairn other = open(dir.resolve("b")); BulkLoader loader = cairn.bulkLoader()) {
            cairn.createTable("first");
            loader.put(cairn.createTable("second"), bytes("k"), bytes("v"));
            assertThrows(IllegalArgumentException.class, () -> loader.put(other.createTable("second"), bytes("k"), bytes("v")));
            cairn.dropTable("second");
            assertRefused(ApplyStatus.UNKNOWN_TABLE, loader::finish);
            assertThrows(IllegalStateException.class, loader::finish);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"header", "contents", "truncation"})
    void shouldFailForADamagedSpillFileWithoutStoringAWrongRow(final String damage) throws IOException {
        try (Cairn cairn = open(dir); BulkLoader loader = cairn.bulkLoader(SMALL)) {
            final SplittableRandom random = new SplittableRandom(1);
            for (int i = 0; i < 4_000; i++) {
                final byte[] key = bytes(random.nextLong());
                loader.put(cairn, key, valueOf(key));
            }
            try (RandomAccessFile file = new RandomAccessFile(spillFiles().get(0).toFile(), "rw")) {
                file.seek("header".equals(damage) ? 2 : 500_000);
                final int old = file.read();
                file.seek(file.getFilePointer() - 1);
                file.write(old ^ 0x40);
                if ("truncation".equals(damage)) {
                    file.setLength(400_000);
                }
            }
            final String message = assertThrows(EngineException.class, loader::finish).getMessage();
            assertTrue(message.contains("spill file is damaged"), message);
            assertEquals(List.of(), spillFiles());
            cairn.scan(KeyRange.all()).forEach(row -> assertArrayEquals(valueOf(row.key()), row.value()));
        }
    }

    private static byte[] valueOf(final byte[] key) {
        final byte[] value = new byte[1_000];
        new SplittableRandom(Arrays.hashCode(key)).nextBytes(value);
        return value;
    }

    @Test
    void shouldFreeTheSpillFileWhenAbandonedOrInterruptedOrItsStoreCloses() throws IOException {
        final Path leftover = Files.createFile(Files.createDirectories(dir.resolve("snapshots")).resolve(".cairn-spill-1"));
        try (Cairn cairn = open(dir)) {
            assertTrue(Files.notExists(leftover));
            final KeyValueStore store = cairn.engine().keyValueStore();
            final List<BulkLoader> loaders = List.of(
                cairn.bulkLoader(SMALL), store.bulkLoader(SMALL.withSpillDirectory(dir.resolve("new/place"))), cairn.bulkLoader(SMALL));
            loaders.forEach(loader -> putRows(loader, cairn, newModel(), 0, ROWS));
            assertEquals(3, spillFiles().size());
            loaders.get(0).abort();
            assertThrows(IllegalStateException.class, store::close);
            assertEquals(1, spillFiles().size());
            assertThrows(IllegalStateException.class, loaders.get(1)::finish);
            assertEquals(0, cairn.count());

            Thread.currentThread().interrupt();
            assertRefused(ReplyStatus.UNKNOWN, loaders.get(2)::finish);
            assertTrue(Thread.interrupted());
            assertEquals(List.of(), spillFiles());
        }
    }

    @Test
    void shouldThrowOnceWhenClosedWithRowsAndWithoutFinish() throws IOException {
        try (Cairn cairn = open(dir)) {
            final BulkLoader loader = cairn.bulkLoader(SMALL);
            putRows(loader, cairn, newModel(), 0, ROWS);
            final String message = assertThrows(IllegalStateException.class, loader::close).getMessage();
            assertTrue(message.contains(" of its " + ROWS + " rows; call finish()"), message);
            assertEquals(List.of(), spillFiles());
            loader.close();
        }
    }

    @Test
    void shouldCloseQuietlyWhenEmptyOrAborted() {
        try (Cairn cairn = open(dir)) {
            cairn.bulkLoader(SMALL).close();
            try (BulkLoader loader = cairn.bulkLoader(SMALL)) {
                loader.put(cairn, bytes("key"), bytes("value"));
                loader.abort();
                assertThrows(IllegalStateException.class, loader::finish);
            }
            assertEquals(0, cairn.count());
        }
    }

    @Test
    void shouldCloseEverythingAndThrowWhenTheStoreIsClosedUnderUnfinishedLoads() {
        final Cairn cairn = open(dir);
        final List<BulkLoader> loaders = List.of(cairn.bulkLoader(SMALL), cairn.bulkLoader(SMALL));
        loaders.forEach(loader -> loader.put(cairn, bytes("key"), bytes("value")));
        assertEquals(1, assertThrows(IllegalStateException.class, cairn::close).getSuppressed().length);

        try (Cairn reopened = open(dir)) {
            final BulkLoader loader = reopened.bulkLoader(SMALL);
            loader.put(reopened, bytes("key"), bytes("value"));
            reopened.engine().close();
            assertThrows(IllegalStateException.class, loader::close);
        }
    }

    @Test
    void shouldFailOnAFullDiskAndCompleteWhenRepeatedWithRoom() throws IOException {
        final int rows = 30_000;
        try (Cairn cairn = open(dir, "disk.max", "24m"); BulkLoader loader = cairn.bulkLoader(SMALL.withMemoryBytes(12 << 20))) {
            assertRefused(ReplyStatus.NO_SPACE, () -> loadScattered(loader, cairn, rows));
            assertEquals(List.of(), spillFiles());
            assertTrue(cairn.count() > 0);
            assertEquals(loader.progress().rowsWritten(), cairn.count());
            cairn.scan(KeyRange.all()).forEach(row -> assertArrayEquals(valueOf(row.key()), row.value()));
        }
        try (Cairn cairn = open(dir); BulkLoader loader = cairn.bulkLoader()) {
            loadScattered(loader, cairn, rows);
            assertEquals(rows, cairn.count());
        }
    }

    @Test
    void shouldLoadWhatPlainPutsCanStore() {
                // Plain puts are refused after about 11,500 of these rows. The exact number depends on when snapshots end.
        final int rows = 9_500;
        try (Cairn cairn = open(dir.resolve("puts"), "disk.max", "48m", "durability", "os")) {
            new SplittableRandom(1).longs(rows).mapToObj(StoreRig::bytes).forEach(key -> cairn.put(key, valueOf(key)));
        }
        try (Cairn cairn = open(dir.resolve("load"), "disk.max", "48m", "durability", "os"); BulkLoader loader = cairn.bulkLoader(SMALL)) {
            loadScattered(loader, cairn, rows);
            assertEquals(rows, cairn.count());
        }
    }

    @Test
    void shouldKeepAFinishedLoadThroughAPowerLoss() {
        final Function<StorageIo, Cairn> opener = disk -> Cairn.open(new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk)
            .profile("small").set("durability", "os").set("threading.mode", "invoker").handDriven(1));
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); Cairn cairn = opener.apply(disk); BulkLoader loader = cairn.bulkLoader(SMALL)) {
            loadScattered(loader, cairn, 100);
            for (int seed = 0; seed < 4; seed++) {
                try (SimulatedStorageIo after = disk.afterPowerLoss(seed); Cairn restarted = opener.apply(after)) {
                    assertEquals(100, restarted.count());
                }
            }
        }
    }

    private static void loadScattered(final BulkLoader loader, final KeyValueTable table, final int rows) {
        new SplittableRandom(1).longs(rows).mapToObj(StoreRig::bytes).forEach(key -> loader.put(table, key, valueOf(key)));
        loader.finish();
    }

    @Test
    void shouldFinishAcrossAFailover() {
        try (StoreRig rig = StoreRig.remote(dir, 3); KeyValueStore store = rig.store();
            BulkLoader loader = store.bulkLoader(SMALL.withMemoryBytes(1 << 20))) {
            final Map<byte[], byte[]> model = newModel();
            final CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> {
                Members.await(() -> loader.progress().rowsWritten() > 0);
                rig.members.stop(rig.members.leader());
            });
            putRows(loader, store, model, 0, ROWS);
            stopped.join();
            loader.finish();
            assertHolds(model, store);
        }
    }

    /** Each child reports every thousand rows that it has put or written, and is killed after another number of reports. */
    @Test
    void shouldEqualTheModelAfterKillsAndARepeat() throws Exception {
        for (final int reports : new int[] {15, 21, 30}) {
            final Process child = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), Child.class.getName(), dir.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD).start();
            try (BufferedReader out = child.inputReader()) {
                assertEquals(reports, out.lines().filter("progress"::equals).limit(reports).count());
            } finally {
                child.destroyForcibly().waitFor();
            }
        }
        final Map<byte[], byte[]> model = newModel();
        try (Cairn cairn = open(dir); BulkLoader loader = cairn.bulkLoader(SMALL); Stream<Path> files = Files.list(dir.resolve("snapshots"))) {
            assertTrue(files.noneMatch(file -> file.toString().contains("spill-")));
            assertTrue(cairn.count() > 0);
            putRows(loader, cairn, model, 0, ROWS);
            loader.finish();
        }
        try (Cairn cairn = open(dir)) {
            assertHolds(model, cairn);
        }
    }

    @Test
    void shouldRefuseAnExpiryOfZeroAndATableThatOnlySharesTheIdOfALoadedOne() {
        try (Cairn cairn = open(dir.resolve("a")); Cairn other = open(dir.resolve("b")); BulkLoader loader = cairn.bulkLoader(SMALL)) {
            assertThrows(IllegalArgumentException.class, () -> loader.putUntil(cairn, bytes("k"), bytes("v"), 0));
            loader.put(cairn.createTable("first"), bytes("k"), bytes("v"));
            cairn.createTable("second");
            assertThrows(IllegalArgumentException.class, () -> loader.put(other.createTable("second"), bytes("k"), bytes("v")));
            loader.abort();
        }
    }

    @Test
    void shouldWriteNoFurtherBatchOnceItIsClosed() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); Cairn cairn = Cairn.open(new EngineContext().dataDirectory(Path.of("/data"))
            .storageIo(disk).profile("small").set("durability", "group").set("threading.mode", "invoker").handDriven(1))) {
            final BulkLoader loader = cairn.bulkLoader(SMALL);
            final Thread closer = new Thread(loader::abort);
            disk.observer((number, operation, path) -> {
                if (loader.progress().rowsWritten() > 0) {
                    disk.observer(OperationObserver.NONE);
                    closer.start();
                    Members.await(() -> closer.getState() == Thread.State.WAITING);
                }
            });
            assertRefused(ReplyStatus.CLOSED, () -> loadScattered(loader, cairn, 700));
            assertTrue(cairn.count() < 700);
            assertEquals(cairn.count(), loader.progress().rowsWritten());
            assertThrows(IllegalStateException.class, () -> loader.put(cairn, bytes("late"), bytes("")));
            Members.await(() -> !closer.isAlive());
        }
    }

    static final class Child {
        public static void main(final String[] arguments) throws InterruptedException {
            final Cairn cairn = open(Path.of(arguments[0]));
            final BulkLoader loader = cairn.bulkLoader(SMALL);
            new Thread(() -> {
                putRows(loader, cairn, newModel(), 0, ROWS);
                loader.finish();
            }).start();
            for (long rows = 1_000; rows <= 2 * ROWS; rows += 1_000) {
                while (loader.progress().rowsPut() + loader.progress().rowsWritten() < rows) {
                    Thread.sleep(1);
                }
                System.out.println("progress");
            }
        }
    }
}

package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.wal.SegmentSummary;
import io.cairn.wal.WalException;
import io.cairn.wal.WalInspector;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Makes single sectors unreadable in a block device below real ext4 and XFS. The store has the default settings, and no log that could stand in for
 * its snapshot. {@code -Dcairn.sectors.seeds=N} tries N places of each kind on each file system, and {@code -Dcairn.sectors.types} names these.
 *
 * <p>With the sector in a snapshot, a running store, a start, a backup and a restore must yield every row. With it in the log or a small file, a
 * start must yield every row, or be refused so that a salvage works. The file system's own metadata is never damaged, and ZFS is not tested. The test
 * needs root, {@code /dev/fuse}, loop devices and {@code xfs_io}.
 */
@Tag("full")
@Timeout(300)
final class FailingDiskTest {
    private static final int SEEDS = Integer.getInteger("cairn.sectors.seeds", 1);
    private static final List<String> TYPES = List.of(System.getProperty("cairn.sectors.types", "ext4,xfs").split(","));
    private static final int ROWS = 3000;
    private static final int LOGGED_ROWS = 400;
    private static final int BATCH_ROWS = 20;
    private static final int PAGE_LENGTH = 4096;
    private static final Map<String, FailingVolume> VOLUMES = new HashMap<>();

    /** Holds the volumes, the store {@code compacted}, its {@code backup}, and the store {@code logged}, which has further rows in its log. */
    @TempDir
    private static Path shared;
    @TempDir
    private Path dir;
    private final AtomicLong skippedMs = new AtomicLong();
    private final List<String> warnings = new ArrayList<>();

    @BeforeAll
    static void createStores() {
        try (Cairn store = Cairn.open(shared.resolve("compacted"))) {
            write(store, 0, ROWS);
            store.engine().compact().join();
            assertTrue(store.engine().firstIndex() > 1);
        }
        final Backup backup = new Backup(shared.resolve("backup"));
        backup.take(shared.resolve("compacted"));
        backup.restore(context(shared.resolve("logged")));
        try (Cairn store = Cairn.open(withoutSnapshots(shared.resolve("logged")))) {
            write(store, ROWS, ROWS + LOGGED_ROWS);
        }
    }

    @AfterAll
    static void unmount() throws IOException {
        for (final FailingVolume volume : VOLUMES.values()) {
            volume.close();
        }
        VOLUMES.clear();
    }

    static Stream<Arguments> places() {
        return TYPES.stream().flatMap(type -> IntStream.range(0, SEEDS).mapToObj(seed -> Arguments.of(type, seed)));
    }

    /** With one seed, the file systems take turns. */
    static Stream<Arguments> smallFiles() throws IOException {
        final Path data = shared.resolve("logged");
        final List<String> names = files(data).stream().filter(file -> file.toFile().length() > 0).map(file -> data.relativize(file).toString())
            .filter(name -> !name.matches("snapshots/.*/.*|wal/(\\d|spare).*")).toList();
        return names.stream().flatMap(name ->
            (SEEDS > 1 ? TYPES.stream() : Stream.of(TYPES.get(names.indexOf(name) % TYPES.size()))).map(type -> Arguments.of(type, name)));
    }

    @ParameterizedTest
    @MethodSource("places")
    void shouldBackUpAndStartWithABadSectorInASnapshot(final String type, final int seed) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("compacted"));
        final boolean isData = failSnapshot(type, data, seed);
        final Backup backup = new Backup(dir.resolve("backup"));
        backup.take(data);
        assertEquals(isData, backup.report().warnings().toString().contains("parity"), backup.report()::toString);
        try (KeyValueStore copy = Cairn.openReadOnly(dir.resolve("backup"))) {
            read(copy, ROWS);
        }

        failSnapshot(type, data, seed);
        try (Cairn store = Cairn.open(data)) {
            read(store, ROWS);
        }
    }

    @ParameterizedTest
    @MethodSource("places")
    void shouldRestoreWithABadSectorInASnapshot(final String type, final int seed) throws IOException {
        final Path backup = volume(type).copyOf(shared.resolve("backup"));
        final boolean isData = failSnapshot(type, backup, seed);
        new Backup(backup).onWarning(warnings::add).restore(context(dir));
        assertEquals(isData, warnings.toString().contains("parity"), warnings::toString);
        try (KeyValueStore store = Cairn.openReadOnly(dir)) {
            read(store, ROWS);
        }
    }

    /** The default cache holds all rows, so that only the scrub meets the sector. Every other place gets a small one, so that a read does. */
    @ParameterizedTest
    @MethodSource("places")
    void shouldRunOnWithABadSectorInASnapshot(final String type, final int seed) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("compacted"));
        final boolean isCacheSmall = "xfs".equals(type) == (seed % 2 == 0);
        try (Cairn store = Cairn.open(withSkippedTime(isCacheSmall ? context(data).set("state.cache.size", "1m") : context(data)))) {
            read(store, ROWS);
            final boolean isData = failSnapshot(type, data, seed);
            read(store, ROWS);
            scrub(store);
            assertTrue(volume(type).hasFailedRead());
            assertEquals(isData ? 1 : 0, counter(store, EngineCounter.SNAPSHOT_REPAIRS));
        }
        try (KeyValueStore store = Cairn.salvage(context(data), warnings::add)) {
            read(store, ROWS);
        }
        assertEquals(List.of(), warnings);
    }

    @ParameterizedTest
    @MethodSource("places")
    void shouldStartOrSalvageWithABadSectorInTheLog(final String type, final int seed) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("logged"));
        final SegmentSummary segment = fullestSegment(data);
        final SplittableRandom random = new SplittableRandom(type.hashCode() + seed);
        final long length = Files.size(segment.file());
        // In turn: an unused page that shares a folio with records, a record, the header, the marks, the footer, and any place.
        final long[] offsets = {Math.min(length - 1, segment.usedBytes() + 2 * PAGE_LENGTH), random.nextLong(segment.usedBytes()), 0, PAGE_LENGTH,
            length - 1, random.nextLong(length)};
        volume(type).failSector(segment.file(), offsets[(seed + ("xfs".equals(type) ? 0 : 1)) % offsets.length]);
        startOrSalvage(data, ROWS);
        assertTrue(volume(type).hasFailedRead());
    }

    @ParameterizedTest
    @MethodSource("places")
    void shouldRunOnWithABadSectorInTheLog(final String type, final int seed) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("logged"));
        final SegmentSummary segment = fullestSegment(data);
        try (Cairn store = Cairn.open(withSkippedTime(withoutSnapshots(data)))) {
            read(store, ROWS + LOGGED_ROWS);
            final SplittableRandom random = new SplittableRandom(type.hashCode() + seed);
            volume(type).failSector(segment.file(), random.nextLong(2 * PAGE_LENGTH, segment.usedBytes() - PAGE_LENGTH));
            scrub(store);
            assertTrue(volume(type).hasFailedRead());
            assertTrue(store.engine().errorCount() > 0);
            store.engine().takeSnapshot().join();
            write(store, ROWS + LOGGED_ROWS, ROWS + LOGGED_ROWS + BATCH_ROWS);
        }
        try (Cairn store = Cairn.open(data)) {
            read(store, ROWS + LOGGED_ROWS + BATCH_ROWS);
        }
    }

    @ParameterizedTest
    @MethodSource("places")
    void shouldKeepAcknowledgedRowsWhenAnAppendMeetsABadSector(final String type, final int seed) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("logged"));
        final SegmentSummary segment = fullestSegment(data);
        int rows = ROWS + LOGGED_ROWS;
        final Cairn first = Cairn.open(data);
        try (first) {
            volume(type).failSector(segment.file(), segment.usedBytes() + (2L + seed % 8) * PAGE_LENGTH);
            for (; rows < ROWS + 2 * LOGGED_ROWS; rows++) {
                first.put(key(rows), value(rows));
            }
        } catch (final KeyValueException stopped) {
            final String failure = String.valueOf(first.engine().failure());
            assertTrue(failure.contains(data.resolve("wal").toString()), failure);
        }
        assertTrue(volume(type).hasFailedRead());
        try (Cairn store = Cairn.open(data)) {
            read(store, rows);
            write(store, 0, LOGGED_ROWS);
        }
    }

    @ParameterizedTest
    @MethodSource("smallFiles")
    void shouldStartOrSalvageEveryRowWithABadSectorInASmallFile(final String type, final String name) throws IOException {
        final Path data = volume(type).copyOf(shared.resolve("logged"));
        volume(type).failSector(data.resolve(name), 0);
        final boolean hasStarted = startOrSalvage(data, ROWS + LOGGED_ROWS);
        assertTrue(hasStarted || !name.matches("(wal/)?lock|clock|log|counters.dat|wal/stable"), "a node can do without this sector");
    }

    /** Returns false if the start was refused. */
    private boolean startOrSalvage(final Path data, final int salvagedRowsMin) throws IOException {
        final Cairn store;
        try {
            store = Cairn.open(data);
        } catch (final EngineException | WalException | StorageException refusal) {
            assertTrue(refusal.getMessage().contains(data.toString()), refusal::toString);
            try (KeyValueStore salvaged = Cairn.salvage(context(data), warnings::add)) {
                final long rows = salvaged.exportTo(OutputStream.nullOutputStream()).rows();
                assertTrue(rows >= salvagedRowsMin, rows + " rows");
                assertTrue(rows == ROWS + LOGGED_ROWS || !warnings.isEmpty(), "rows are missing without a warning");
                read(salvaged, (int)rows);
            }
            return false;
        }
        try (store) {
            read(store, ROWS + LOGGED_ROWS);
            write(store, 0, BATCH_ROWS);
        }
        return true;
    }

    /** Returns false if the sector is in the parity, which costs no data and needs no repair by a reader. */
    private static boolean failSnapshot(final String type, final Path root, final int seed) throws IOException {
        final String name = switch (seed % 10) {
            case 3 -> "pages.idx";
            case 6 -> "MANIFEST";
            case 9 -> "PARITY";
            default -> "pages.dat";
        };
        final Path file = files(root).stream().filter(path -> path.endsWith("pages.dat"))
            .max(Comparator.comparingLong(path -> path.toFile().length())).orElseThrow().resolveSibling(name);
        volume(type).failSector(file, new SplittableRandom(type.hashCode() + seed).nextLong(Files.size(file)));
        return !"PARITY".equals(name);
    }

    private static SegmentSummary fullestSegment(final Path data) {
        return new WalInspector(new MappedStorageIo(), data.resolve("wal")).segments().stream()
            .max(Comparator.comparingLong(SegmentSummary::usedBytes)).orElseThrow();
    }

    private void scrub(final Cairn store) {
        skippedMs.addAndGet(TimeUnit.DAYS.toMillis(8));
        while (counter(store, EngineCounter.SCRUBS) == 0) {
            assertTrue(store.engine().isServing(), () -> String.valueOf(store.engine().failure()));
            assertFalse(Thread.interrupted(), "the scrub has not ended");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    private static long counter(final Cairn store, final EngineCounter counter) {
        return store.engine().status().counters().stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).sum();
    }

    private static FailingVolume volume(final String type) throws IOException {
        if (!VOLUMES.containsKey(type)) {
            VOLUMES.put(type, new FailingVolume(Files.createTempDirectory(shared, type), type));
        }
        return VOLUMES.get(type);
    }

    private static List<Path> files(final Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static EngineContext context(final Path data) {
        return new EngineContext().dataDirectory(data);
    }

    private static EngineContext withoutSnapshots(final Path data) {
        return context(data).set("snapshot.close.timeout", "0").set("snapshot.trigger.interval", "0").set("snapshot.trigger.idle", "0");
    }

    private EngineContext withSkippedTime(final EngineContext context) {
        return context.clocks(() -> System.currentTimeMillis() + skippedMs.get(), () -> System.nanoTime() + skippedMs.get() * 1_000_000);
    }

    private static void write(final KeyValueStore store, final int from, final int until) {
        for (int first = from; first < until; first += BATCH_ROWS) {
            final WriteBatch batch = new WriteBatch();
            IntStream.range(first, first + BATCH_ROWS).forEach(row -> batch.put(key(row), value(row)));
            store.write(batch);
        }
    }

    private static void read(final KeyValueStore store, final int rows) {
        IntStream.range(0, rows).forEach(row -> assertArrayEquals(value(row), store.get(key(row))));
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[1200];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }
}

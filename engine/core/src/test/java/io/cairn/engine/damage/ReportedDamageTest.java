package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Whoever meets damage in the files of a running node, the node writes them again from its memory, also if it is closed at once. */
@Tag("full")
@Timeout(120)
final class ReportedDamageTest {
    private static final int ROWS = 600;
    private static final int WITHIN_PARITY = 100;
    private static final int BEYOND_PARITY = 200 << 10;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final StorageIo io = new MappedStorageIo();
    private final AtomicLong skippedNs = new AtomicLong();
    private Cairn store;
    private Path pages;
    private int rows;

    private enum Reader {
        BACKUP, REMOTE_BACKUP, DIRECTORY_BACKUP, CHECKPOINT, DIRECTORY_CHECKPOINT, CHANGE_STREAM
    }

    /** In invoker mode the node does nothing between the reader's report and the close. */
    private EngineContext context() {
        return new EngineContext().dataDirectory(dir.resolve("live")).profile("small").set("durability", "os").set("threading.mode", "invoker")
            .clocks(() -> System.currentTimeMillis() + skippedNs.get() / 1_000_000, () -> System.nanoTime() + skippedNs.get())
            .set("snapshot.trigger.interval", "0").set("snapshot.rate", "0").set("snapshot.trigger.ratio", "0").set("snapshot.close.timeout", "0")
            .set("log.trailing.entries", "0").set("wal.segment.size", "128k").set("wal.record.max", "16k");
    }

    private static byte[] key(final int row) {
        return ("row-" + row).getBytes(ISO_8859_1);
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[900];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    private void put(final int count) {
        IntStream.range(rows, rows + count).forEach(row -> store.put(key(row), value(row)));
        rows += count;
    }

    private void step() {
        assertFalse(Thread.interrupted(), "the node has not finished");
        if (store.engine().doWork() == 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private void stepUntil(final BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            step();
        }
    }

    @BeforeEach
    void create() {
        store = Cairn.open(context());
        put(ROWS);
        stepUntil(store.engine().compact()::isDone);
        assertTrue(store.engine().firstIndex() > 1);
        final Path snapshots = dir.resolve("live/snapshots");
        pages = snapshots.resolve(new SnapshotVerifier(io).names(snapshots).get(0)).resolve("pages.dat");
    }

    @AfterEach
    void close() {
        CloseHelper.close(store);
    }

    private static void zero(final Path file, final long position, final int length) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(position);
            open.write(new byte[length]);
        }
    }

    private void damageEntry(final int laterRows) throws IOException {
        put(10);
        store.sync();
        put(laterRows);
        for (final String name : io.list(dir.resolve("live/wal"))) {
            final Path file = dir.resolve("live/wal").resolve(name);
            final int position = name.matches("\\d.*wal") ? Files.readString(file, ISO_8859_1).indexOf("row-" + (ROWS + 9)) : -1;
            if (position >= 0) {
                zero(file, position, 4);
            }
        }
    }

    private void read(final Reader reader) {
        final Path copy = dir.resolve("copy");
        switch (reader) {
            case BACKUP, REMOTE_BACKUP -> EngineAccess.takeBackup(new Backup(copy), store.engine(), reader == Reader.REMOTE_BACKUP, this::step);
            case DIRECTORY_BACKUP -> new Backup(copy).take(dir.resolve("live"));
            case CHECKPOINT -> EngineAccess.takeCheckpoint(store.engine(), copy, this::step);
            case DIRECTORY_CHECKPOINT -> new Checkpoint(copy).take(context());
            default -> {
                try (ChangeStream stream = EngineAccess.subscribe(store.engine(), store.engine().appliedIndex() - 5)) {
                    stream.poll((index, term, timestampMs, buffer, offset, length) -> { }, 10);
                }
            }
        }
    }

    private SnapshotStore snapshots() {
        return EngineInternals.storage(store.engine()).snapshots();
    }

    private void closeAndReadAgain() {
        store.close();
        final Path snapshots = dir.resolve("live/snapshots");
        final SnapshotVerifier verifier = new SnapshotVerifier(io);
        verifier.names(snapshots).forEach(name -> assertEquals(List.of(), verifier.verify(snapshots, name)));
        assertEquals(List.of(), markers());
        store = Cairn.open(context());
        IntStream.range(0, rows).forEach(row -> assertArrayEquals(value(row), store.get(key(row))));
    }

    private List<String> markers() {
        return new SuspectMarkers(io, dir.resolve("live")).names();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CHANGE_STREAM")
    void shouldKeepEveryRowIfClosedRightAfterAReaderHasFailed(final Reader reader) throws IOException {
        zero(pages, 100_000, BEYOND_PARITY);
        assertThrows(SnapshotException.class, () -> read(reader));
        closeAndReadAgain();
    }

    @ParameterizedTest
    @EnumSource(names = {"BACKUP", "DIRECTORY_CHECKPOINT"})
    void shouldReplaceAFileThatAReaderHasRepaired(final Reader reader) throws IOException {
        zero(pages, 100_000, WITHIN_PARITY);
        read(reader);
        closeAndReadAgain();
    }

    @ParameterizedTest
    @EnumSource(names = {"BACKUP", "DIRECTORY_BACKUP"})
    void shouldReplaceATruncatedSnapshotWhileRunning(final Reader reader) throws IOException {
        Files.write(pages, new byte[0]);
        assertThrows(SnapshotException.class, () -> read(reader));
        skippedNs.addAndGet(TimeUnit.SECONDS.toNanos(10));
        stepUntil(() -> !Files.exists(pages) && snapshots().newestIndex() > 0);
        assertTrue(store.engine().errorCount() > 0);
        read(reader);
    }

    @ParameterizedTest
    @CsvSource({"CHANGE_STREAM, 2", "DIRECTORY_BACKUP, 2", "DIRECTORY_CHECKPOINT, 2", "DIRECTORY_BACKUP, 0", "DIRECTORY_CHECKPOINT, 0"})
    void shouldCoverADamagedEntryWithASnapshot(final Reader reader, final int laterRows) throws IOException {
        damageEntry(laterRows);
        assertThrows(EngineException.class, () -> read(reader));
        closeAndReadAgain();
    }

    @Test
    void shouldReportAndCoverWhileRunningWhatAChangeStreamHasFound() throws IOException {
        damageEntry(2);
        assertThrows(EngineException.class, () -> read(Reader.CHANGE_STREAM));
        final long index = store.engine().appliedIndex();
        stepUntil(() -> snapshots().newestIndex() >= index);
        assertEquals(1, store.engine().errorCount());
    }

    @Test
    void shouldCheckNothingAfterSoundReadsAndChangeNothingAfterAFalseReport() {
        put(10);
        for (final Reader reader : Reader.values()) {
            read(reader);
            IoUtil.delete(dir.resolve("copy").toFile(), true);
        }
        snapshots().damage().suspect("no such snapshot");
        assertFalse(snapshots().damage().hasSuspects());
        assertEquals(0, snapshots().damage().scrubbedBytes());
        assertEquals(List.of(), markers());

        snapshots().damage().suspect(pages.getParent().getFileName().toString());
        store.close();
        assertTrue(snapshots().damage().scrubbedBytes() > 0 && Files.exists(pages));
        assertEquals(0, store.engine().errorCount());
    }

    @Test
    void shouldCheckpointADamagedStoppedStoreOnlyWithoutVerification() throws IOException {
        store.close();
        zero(pages, 100_000, BEYOND_PARITY);
        assertThrows(SnapshotException.class, () -> read(Reader.DIRECTORY_CHECKPOINT));
        assertEquals(List.of(), markers());
        assertThrows(EngineException.class, () -> Cairn.open(dir.resolve("copy")));
        assertTrue(new Checkpoint(dir.resolve("copy")).verify(false).take(context()).linkedBytes() > 0);
    }
}

package io.cairn.wal;

import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

import static io.cairn.wal.LogMisuseTest.assertMisuse;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A {@link LogStore} on one thread and a simulated disk. */
final class LogStoreTest {
    private static final Path DIR = Path.of("/log");
    private static final byte[] ONE = {1};

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogStore.Options options = new LogStore.Options().storageIo(disk).segmentBytes(16 << 10).epochClockMs(() -> 1);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private LogStore open() {
        return LogStore.open(DIR, options);
    }

    private static void assertFails(final WalException.Kind kind, final Executable call) {
        final WalException failure = assertThrows(WalException.class, call);
        assertEquals(kind, failure.kind(), failure::getMessage);
    }

    private long diskBytes() {
        return disk.files().stream().mapToLong(disk::sizeOf).sum();
    }

    @Test
    void shouldAppendTheRemainingBytesOfEveryKindOfBuffer() {
        final byte[] bytes = {1, 2, 3, 4};
        final ByteBuffer direct = ByteBuffer.allocateDirect(4).put(bytes).position(2);
        final ByteBuffer slice = ByteBuffer.wrap(bytes).slice(1, 3).position(1);
        try (LogStore store = open()) {
            assertEquals(4, store.append(direct, slice, slice.asReadOnlyBuffer(), ByteBuffer.allocateDirect(0)));
            assertEquals(4, store.append(List.of()));
            assertArrayEquals(new byte[][] {{3, 4}, {3, 4}, {3, 4}, {}}, store.read(1, 10).toArray());
            assertEquals(2, direct.position());
        }
    }

    @Test
    void shouldRefuseWrongArgumentsAndChangeNothing() {
        try (LogStore store = open()) {
            store.appendAt(7, ONE);
            for (int i = 0; i < LogStore.VALUE_COUNT_MAX; i++) {
                store.putValue("v" + i, ONE);
            }
            final long before = disk.fingerprint(DIR);
            List.<Executable>of(() -> store.append((byte[])null), () -> store.append(Arrays.asList(ONE, null)), () -> store.appendAt(9, ONE),
                () -> store.appendAt(7, ONE), () -> store.read(7, -1), () -> store.read(6, 1), () -> store.await(1, null), () -> store.reset(0),
                () -> store.putValue("another", ONE), () -> store.putValue("v1", new byte[LogStore.VALUE_BYTES_MAX + 1]), () -> store.getValue(""),
                () -> store.putValue("v1", null), () -> store.getValue("x".repeat(65)), () -> store.getValue(String.valueOf((char)0xD800)),
                () -> store.removeValue(null), () -> LogStore.open(null), () -> LogStore.open(DIR, new LogStore.Options().segmentBytes(5)))
                .forEach(LogMisuseTest::assertMisuse);
            assertEquals(before, disk.fingerprint(DIR));
            store.removeValue("v3");
            store.putValue("another", ONE);
        }
    }

    @Test
    void shouldRefuseEveryCallAfterClose() {
        final LogStore store = open();
        store.close();
        store.close();
        List.<Executable>of(store::firstIndex, store::lastIndex, store::sync, store::valueNames, store::recovery, () -> store.append(ONE),
            () -> store.get(1), () -> store.read(1, 1), () -> store.await(1, Duration.ofDays(1)), () -> store.deleteBefore(1),
            () -> store.deleteFrom(1), () -> store.reset(1), () -> store.getValue("v"), () -> store.putValue("v", ONE), () -> store.removeValue("v"))
            .forEach(call -> assertTrue(assertMisuse(call).contains("closed")));
    }

    @Test
    void shouldRefuseAWholeBatchOnAFullDiskAndGoOnWithEverythingElse() {
        disk.capacityBytes(800 << 10).countsOpenFiles(true);
        final List<byte[]> batch = Collections.nCopies(7, new byte[1_500]);
        long last;
        try (LogStore store = open()) {
            assertFails(WalException.Kind.NO_SPACE, () -> {
                for (int i = 0; i < 100; i++) {
                    store.append(batch);
                }
            });
            last = store.lastIndex();
            assertTrue(last > 0 && last % batch.size() == 0, "last index " + last);
            disk.capacityBytes(diskBytes());
            store.putValue("position", ONE);
        }
        disk.capacityBytes(diskBytes());
        try (LogStore store = open()) {
            assertEquals(last, store.read(1, Integer.MAX_VALUE).size());
            store.deleteFrom(last--);
            store.deleteBefore(last);
            assertEquals(last + batch.size(), store.append(batch));
            store.reset(1);
            assertArrayEquals(ONE, store.getValue("position"));
        }
    }

    @Test
    void shouldStaySmallAndGiveBackTheSpaceOfABurst() throws InterruptedException {
        try (LogStore store = LogStore.open(DIR, options.segmentBytes(64 << 20))) {
            store.append(ONE);
            assertTrue(diskBytes() < 10 << 20);
            final long last = store.append(new byte[12 << 20]);
            assertEquals(12 << 20, store.get(last).length);
            store.deleteBefore(last + 1);
            store.shrink();
            assertTrue(diskBytes() < 10 << 20, disk.files()::toString);
            assertEquals(last + 1, store.append(ONE));
            assertTrue(store.await(last + 1, Duration.ZERO));
            assertFalse(store.await(last + 2, Duration.ofMillis(1)));
        }
    }

    @Test
    @Tag("full")
    void shouldFreeMoreSegmentsThanMayWaitForTheAllocator() {
        try (LogStore store = open()) {
            store.deleteBefore(store.append(Collections.nCopies(SegmentAllocator.RETIRED_CAPACITY + 50, new byte[3_000])));
            assertTrue(disk.files().size() < 12, disk.files().size() + " files");
        }
    }

    @Test
    void shouldReportNoDeletedEntryAsRecovered() {
        try (LogStore store = open()) {
            store.deleteBefore(store.append(List.of(ONE, ONE, ONE)));
        }
        try (LogStore store = open()) {
            assertEquals(List.of(3L, 3L), List.of(store.recovery().firstIndex(), store.recovery().lastIndex()));
        }
    }

    @Test
    void shouldAdviseNoReadOnlyOpenOnAFullDisk() {
        disk.capacityBytes(0);
        final WalException full = assertThrows(WalException.class, this::open);
        assertTrue(full.getMessage().endsWith(": free some space"), full::getMessage);
    }

    @Test
    void shouldShowNoEntryWhoseFsyncHasFailed() {
        try (LogStore store = open()) {
            store.append(ONE);
            disk.faults((number, operation, path) -> operation == SimulatedOperation.FORCE ? StorageException.Kind.IO : null);
            assertFails(WalException.Kind.IO, () -> store.append(ONE));
            disk.faults((number, operation, path) -> null);
            assertFails(WalException.Kind.IO, () -> store.append(ONE));
            assertFails(WalException.Kind.IO, store::sync);
            assertFails(WalException.Kind.IO, () -> store.putValue("v", ONE));
            assertNull(store.get(2));
            assertArrayEquals(ONE, store.get(1));
        }
        assertEquals(0, disk.openHandles());
        open().close();
    }

    @Test
    void shouldReportADamagedEntryAndReadTheOthers() {
        try (LogStore store = open()) {
            store.append(List.of(ONE, ONE));
            disk.damage(disk.files().get(0), SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.HEADER_LENGTH, (byte)9);
            assertFails(WalException.Kind.CORRUPT, () -> store.get(1));
            assertArrayEquals(ONE, store.get(2));
        }
    }

    @Test
    void shouldRepairOneCopyOfAValueAndRefuseToLoseIt() {
        final Path file = DIR.resolve(StoreValues.FILE_NAME);
        try (LogStore store = open()) {
            store.putValue("vote", ONE);
        }
        disk.damage(file, StableFile.offset(1, 0, 0) + 100, (byte)9);
        assertEquals(file, WalVerifier.verify(disk, DIR).findings().get(0).file());
        try (LogStore store = open()) {
            assertArrayEquals(ONE, store.getValue("vote"));
        }
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
        disk.damage(file, StableFile.offset(1, 0, 0) + 100, (byte)9);
        disk.damage(file, StableFile.offset(1, 0, 1) + 100, (byte)9);
        assertFails(WalException.Kind.CORRUPT, this::open);
        disk.damageByLoss(file);
        assertFails(WalException.Kind.LOST, this::open);
        assertEquals(0, disk.openHandles());
    }

    @Test
    void shouldReportMissingValuesToAVerificationUnlessTheyWereNeverCreated() {
        final Path file = DIR.resolve(StoreValues.FILE_NAME);
        disk.faults((number, operation, path) -> String.valueOf(path).endsWith("values.tmp") ? StorageException.Kind.IO : null);
        assertFails(WalException.Kind.IO, this::open);
        disk.faults((number, operation, path) -> null);
        assertFalse(disk.exists(file));
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
        open().close();
        disk.damageByLoss(file);
        assertEquals(List.of(file), WalVerifier.verify(disk, DIR).findings().stream().map(WalFinding::file).toList());
    }

    @Test
    void shouldRefuseValuesOfALaterVersion() {
        open().close();
        try (StableFile file = StableFile.open(disk, DIR.resolve(StoreValues.FILE_NAME), StoreValues.RECORD_COUNT, new LogHealth())) {
            final UnsafeBuffer record = new UnsafeBuffer(new byte[StableFile.COPY_LENGTH]);
            file.load(0, record);
            record.putInt(StableFile.FIELDS_OFFSET, 2);
            file.store(0, record);
        }
        assertFails(WalException.Kind.NEWER_VERSION, this::open);
    }

    @Test
    void shouldDeleteNoSuffixThatWouldLeaveADamagedEntryLast() {
        try (LogStore store = open()) {
            store.append(List.of(ONE, ONE));
            disk.damage(disk.files().get(0), SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.HEADER_LENGTH, (byte)9);
            assertFails(WalException.Kind.CORRUPT, () -> store.deleteFrom(2));
            assertArrayEquals(ONE, store.get(2));
        }
    }

    @Test
    void shouldSyncTheEntriesBeforeItStoresAFirstIndexAmongThem() {
        try (LogStore store = LogStore.open(DIR, options.syncAppends(false))) {
            store.append(List.of(ONE, ONE, ONE));
            store.deleteBefore(3);
            for (int seed = 0; seed < 8; seed++) {
                try (SimulatedStorageIo after = disk.afterPowerLoss(seed); LogStore reopened = LogStore.open(DIR, options.storageIo(after))) {
                    assertEquals(3, reopened.firstIndex());
                    assertArrayEquals(ONE, reopened.get(3));
                }
            }
        }
    }

    @Test
    void shouldLeaveTheDirectoryOfAnotherLogAlone() {
        new LogFixture(DIR, disk).open().close();
        final long before = disk.fingerprint(DIR);
        assertFails(WalException.Kind.FOREIGN, this::open);
        assertEquals(before, disk.fingerprint(DIR));
    }
}

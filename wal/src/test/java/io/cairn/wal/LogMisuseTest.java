package io.cairn.wal;

import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** No sequence of calls crashes the JVM, ruins the log, or makes a sound log look damaged. */
final class LogMisuseTest {
    private static final Path DIR = Path.of("/log");

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(DIR, disk);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    static String assertMisuse(final Executable call) {
        final WalException refusal = assertThrows(WalException.class, call);
        assertEquals(WalException.Kind.USAGE, refusal.kind(), refusal::getMessage);
        return refusal.getMessage();
    }

    static void assertNoEntry(final LogCursor cursor) {
        List.<Executable>of(cursor::type, cursor::flags, cursor::index, cursor::term, cursor::timestampMs, cursor::payloadCrc, cursor::chain,
            cursor::payloadOffset, cursor::payloadLength, cursor::verifyPayload, cursor::verifyRecord, cursor::verifyRun, cursor::segmentId,
            cursor::suspect).forEach(LogMisuseTest::assertMisuse);
        assertEquals(0, cursor.buffer().capacity());
    }

    private WriteAheadLog filled(final long count) {
        fixture.open();
        fixture.appendAll(1, count, 1);
        fixture.log.force();
        return fixture.log;
    }

    private WalContext defaults() {
        return new WalContext().dir(DIR).storageIo(disk).segmentBytes(LogFixture.SEGMENT_BYTES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPrepareAndFreeSegmentsWhenNobodyRunsTheAllocator(final boolean isRequested) {
        try (WriteAheadLog log = new WriteAheadLog((isRequested ? defaults().prepareInline(true) : defaults()).conclude())) {
            fixture.log = log;
            fixture.appendAll(1, 1_000, 1);
            log.force();
            assertTrue(segmentFiles() > 40);
            try (LogCursor cursor = log.newCursor()) {
                assertTrue(cursor.next() && cursor.isResident(1_000));
            }
            log.releasePrefix(1_000);
            assertTrue(segmentFiles() <= 3, disk.files()::toString);
        }
    }

    private long segmentFiles() {
        return disk.files().stream().filter(file -> disk.sizeOf(file) == LogFixture.SEGMENT_BYTES).count();
    }

    @Test
    void shouldLeavePreparationToWhoeverHasTakenTheAllocator() {
        try (WriteAheadLog log = new WriteAheadLog(defaults().conclude())) {
            fixture.log = log;
            final SegmentAllocator allocator = log.allocator();
            assertEquals(1, fixture.append(RecordDescriptor.COMMAND, 1, 1, 3_000));
            assertEquals(WriteAheadLog.NOT_READY, fixture.append(RecordDescriptor.COMMAND, 2, 1, 3_000));
            allocator.doWork();
            assertEquals(2, fixture.append(RecordDescriptor.COMMAND, 2, 1, 3_000));
        }
    }

    @Test
    void shouldRefuseToDescribeAnEntryThatTheCursorIsNotOn() {
        try (WriteAheadLog log = filled(100)) {
            final LogCursor cursor = log.newCursor();
            assertNoEntry(cursor);
            assertTrue(cursor.nextRun(3, 1_000) && cursor.verifyRun() && cursor.next());
            assertMisuse(cursor::verifyRun);
            assertTrue(cursor.seek(5));
            assertNoEntry(cursor);
            assertTrue(cursor.next());
            cursor.release();
            assertNoEntry(cursor);
            cursor.close();
            assertNoEntry(cursor);
            assertMisuse(cursor::next);
        }
    }

    @Test
    void shouldRefuseCallsAfterClose(@TempDir final Path dir) {
        final LogFixture real = new LogFixture(dir);
        final WriteAheadLog log = real.open();
        real.appendAll(1, 100, 1);
        final LogCursor cursor = log.newCursor();
        assertTrue(cursor.next());
        log.close();
        assertNoEntry(cursor);
        List.<Executable>of(cursor::next, cursor::peek, () -> cursor.seek(1), () -> cursor.nextRun(100, 100), () -> real.append(101, 1), log::publish,
            log::force, log::forceFull, log::rollIfOversized, () -> log.sealShortened(1), () -> log.truncateSuffix(5), () -> log.releasePrefix(50),
            () -> log.relievePrefix(50), () -> log.reset(200, 1, 0), log::newCursor, () -> log.stableStore().store(5, 1))
            .forEach(call -> assertTrue(assertMisuse(call).contains("closed")));
        assertEquals(100, log.lastIndex());
        cursor.close();
        real.open();
        real.checkAll(1, 100, 1);
        real.log.close();
    }

    @Test
    void shouldLetAReleasedCursorContinueAfterATruncation() {
        try (WriteAheadLog log = filled(100); LogCursor cursor = log.newCursor()) {
            assertTrue(cursor.seek(50) && cursor.next());
            cursor.release();
            log.truncateSuffix(50);
            assertFalse(cursor.next());
            fixture.appendAll(50, 51, 2);
            assertTrue(cursor.next());
            fixture.check(cursor, 51, 2);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldShowACursorOnlyTheNewEntriesAfterAReset(final boolean isReleased) {
        try (WriteAheadLog log = filled(10); LogCursor behind = log.newCursor(); LogCursor atEnd = log.newCursor()) {
            assertTrue(behind.seek(6) && behind.next() && atEnd.seek(10) && atEnd.next());
            if (isReleased) {
                behind.release();
                atEnd.release();
            }
            log.reset(3, 1, 0);
            assertFalse(behind.next());
            fixture.appendAll(4, 8, 2);
            assertTrue(behind.next());
            fixture.check(behind, 7, 2);
            log.reset(1_000, 2, 0);
            assertFalse(atEnd.next());
            assertTrue(atEnd.isCompacted());
        }
    }

    @Test
    void shouldReadALongEntryThatHasEndedAnEmptySegment() {
        fixture.open();
        fixture.append(RecordDescriptor.COMMAND, 1, 1, 3_000);
        fixture.append(RecordDescriptor.COMMAND, 2, 1, 3_000);
        fixture.log.publish();
        fixture.log.truncateSuffix(2);
        fixture.log.close();
        for (int run = 0; run < 2; run++) {
            try (WriteAheadLog log = new WriteAheadLog(fixture.context().segmentBytes(64 << 10).conclude()); LogCursor cursor = log.newCursor()) {
                fixture.log = log;
                if (run == 0) {
                    assertEquals(2, fixture.append(RecordDescriptor.COMMAND, 2, 1, 8_000));
                    log.publish();
                }
                assertTrue(cursor.next() && cursor.next());
                fixture.check(cursor, 2, 1, 8_000);
            }
        }
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    @Test
    void shouldRefuseArgumentsThatWouldRuinTheLog() {
        try (WriteAheadLog log = filled(10)) {
            final long before = disk.fingerprint(DIR);
            final UnsafeBuffer bytes = new UnsafeBuffer(new byte[8]);
            final int crc = Crc32c.compute(bytes, 0, 8);
            assertTrue(assertMisuse(() -> log.append(1, 0, 11, 1, 0, crc + 1, bytes, 0, 8)).contains("CRC32C"));
            List.<Executable>of(() -> log.append(1 << 16, 0, 11, 1, 0, crc, bytes, 0, 8), () -> log.append(1, 0, 11, 1, 0, crc, bytes, 1, 8),
                () -> log.append(1, 0, 11, 1, 0, crc, bytes, 0, -1), () -> log.append(1, 0, 11, 1, 0, crc, null, 0, 8), () -> log.reset(-1, 1, 0),
                () -> log.reset(Long.MAX_VALUE, 1, 0), () -> log.reset(LogPositions.INDEX_MASK, 1, 0), () -> log.reset(20, -1, 0))
                .forEach(LogMisuseTest::assertMisuse);
            assertEquals(before, disk.fingerprint(DIR));
            log.reset(LogPositions.INDEX_MAX - 1, 1, 0);
            assertEquals(LogPositions.INDEX_MAX, log.append(1, 0, LogPositions.INDEX_MAX, 1, 0, crc, bytes, 0, 8));
            assertMisuse(() -> log.append(1, 0, LogPositions.INDEX_MAX + 1, 1, 0, crc, bytes, 0, 8));
        }
        try (WriteAheadLog log = fixture.open()) {
            assertEquals(LogPositions.INDEX_MAX, log.lastIndex());
        }
    }

    @Test
    void shouldLeaveNoCompactedSegmentAboveAResetToALowerIndex() {
        final WriteAheadLog log = filled(300);
        final LogCursor pinning = log.newCursor();
        assertTrue(pinning.seek(100) && pinning.next());
        log.releasePrefix(300);
        log.reset(5, 1, 0);
        fixture.appendAll(6, 10, 1);
        log.force();
        disk.powerLoss(1);
        assertEquals(6, fixture.open().firstIndex());
        fixture.checkAll(6, 10, 1);
        fixture.log.close();
    }

    @Test
    void shouldVerifyALogThatWasResetToTheEndOfACompactedSegment() {
        try (WriteAheadLog log = filled(100)) {
            log.allocator().doWork();
            log.releasePrefix(100);
            log.reset(log.firstIndex() - 1, 7, 7);
        }
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    @ParameterizedTest
    @ValueSource(strings = {"reset", "suffix", "prefix"})
    @Tag("full")
    void shouldRemoveMoreSegmentsAtOnceThanACompactionHandsToTheAllocator(final String how) {
        final int count = SegmentAllocator.RETIRED_CAPACITY + 20;
        try (WriteAheadLog log = new WriteAheadLog(defaults().conclude())) {
            fixture.log = log;
            for (long index = 1; index <= count; index++) {
                assertEquals(index, fixture.append(RecordDescriptor.COMMAND, index, 1, 3_000));
            }
            log.publish();
            log.force();
            switch (how) {
                case "reset" -> log.reset(5_000, 1, 0);
                case "suffix" -> log.truncateSuffix(2);
                default -> log.releasePrefix(count);
            }
            assertTrue(segmentFiles() <= 3);
            fixture.appendAll(log.lastIndex() + 1, log.lastIndex() + 1, 1);
        }
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    @Test
    void shouldDropTheLastEntriesWithoutReadingTheirSegment() {
        try (WriteAheadLog log = new WriteAheadLog(defaults().segmentBytes(1 << 20).conclude())) {
            fixture.log = log;
            fixture.appendAll(1, 1_000, 1);
            disk.faults((number, operation, path) -> {
                assertFalse(operation == SimulatedOperation.READ, path::toString);
                return null;
            });
            log.truncateSuffix(991);
            disk.faults((number, operation, path) -> null);
            fixture.checkAll(1, 990, 1);
        }
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    @Test
    void shouldNameAMissingConclude() {
        assertTrue(assertMisuse(() -> new WriteAheadLog(defaults())).contains("conclude()"));
        assertEquals(List.of(), disk.files());
    }

    /** Opens a store in the directory that the argument names. */
    public static void main(final String[] args) {
        LogStore.open(Path.of(args[0])).close();
    }

    @Test
    @Tag("full")
    void shouldNameAMissingJvmFlag(@TempDir final Path dir) throws IOException, InterruptedException {
        final Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
            "-cp", System.getProperty("java.class.path"), LogMisuseTest.class.getName(), dir.resolve("log").toString())
            .redirectErrorStream(true).start();
        final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(1, process.waitFor());
        assertTrue(output.contains("WalException") && output.contains("add --add-exports java.base/jdk.internal.misc=ALL-UNNAMED"), output);
        assertTrue(Files.notExists(dir.resolve("log")));
    }
}

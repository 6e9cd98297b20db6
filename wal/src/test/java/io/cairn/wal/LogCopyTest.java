package io.cairn.wal;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class LogCopyTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final Path ROOT = Path.of("/logs").toAbsolutePath();

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1).seedIds(1);
    private StorageIo io = disk;
    private Path root = ROOT;
    private int segmentBytes = SEGMENT_BYTES;
    private ForceMethod method = ForceMethod.MSYNC_RANGE;
    private LogFixture source;
    private int copyCount;
    private long nowMs = 1;

    @AfterEach
    void closeDisk() {
        disk.close();
    }

    private LogFixture open(final StorageIo on, final Path dir, final boolean isSingle) {
        final LogFixture fixture = new LogFixture(dir, on);
        fixture.method = method;
        fixture.log = new WriteAheadLog(
            fixture.context().segmentBytes(segmentBytes).trailingBytes(0).singleMember(isSingle).epochClockMs(() -> nowMs).conclude());
        return fixture;
    }

    private void openSource() {
        source = open(io, root.resolve("source"), true);
    }

    private static void append(final LogFixture fixture, final int count, final long term) {
        fixture.appendAll(fixture.log.lastIndex() + 1, fixture.log.lastIndex() + count, term);
        fixture.log.forceFull();
    }

    private Path copy(final long after, final long last) {
        return copy(after, last, copy -> copy);
    }

    private Path copy(final long after, final long last, final UnaryOperator<LogCopy> options) {
        final Path dir = root.resolve("copy-" + copyCount++);
        io.createDirectories(dir);
        final LogCopy copy = new LogCopy(source.log, io, dir);
        if (after > 0) {
            try (LogCursor entry = source.log.newCursor()) {
                assertTrue(entry.seek(after) && entry.next());
                copy.after(after, entry.term(), entry.chain(), entry.timestampMs());
            }
        }
        final LogCopy.Result result = options.apply(copy).write(last);
        assertEquals(last, result.index());
        assertEquals(3 * last, result.timestampMs());
        return dir;
    }

    /** Checks the entries of a copy, all of term 1, and that every byte of it follows the format. */
    private void check(final StorageIo on, final Path dir, final long after, final long last) {
        assertEquals(List.of(), WalVerifier.verify(on, dir).findings());
        final LogFixture copy = open(on, dir, true);
        assertEquals(List.of(), copy.log.recovery().warnings());
        assertEquals(last, copy.log.lastIndex());
        copy.checkAll(after + 1, last, 1);
        copy.log.close();
    }

    private static Map<String, ByteBuffer> segments(final StorageIo on, final Path dir) {
        final Map<String, ByteBuffer> files = new TreeMap<>();
        for (final String name : on.list(dir)) {
            if (SegmentNames.isActive(name)) {
                try (StorageFile file = on.open(dir.resolve(name), OpenMode.READ)) {
                    final ByteBuffer bytes = ByteBuffer.allocate((int)file.size());
                    file.read(0, bytes);
                    files.put(name, bytes.flip());
                }
            }
        }
        return files;
    }

    private List<String> keptLinks() {
        return io.list(source.dir).stream().filter(name -> name.startsWith(SegmentNames.PIECE_PREFIX)).toList();
    }

    private void delete(final Path dir) {
        io.list(dir).forEach(name -> io.delete(dir.resolve(name)));
    }

    /** Fills and compacts many segments, so that every file of the log is recycled if it may be. */
    private static void churn(final LogFixture fixture, final long term) {
        for (int i = 0; i < 6; i++) {
            append(fixture, 300, term);
            fixture.log.force();
            fixture.log.releasePrefix(fixture.log.lastIndex());
        }
    }

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    void shouldEndAtExactlyTheGivenEntry(final ForceMethod forceMethod) {
        method = forceMethod;
        openSource();
        append(source, 1_000, 1);
        for (final long[] range : new long[][] {{0, 0}, {0, 1}, {0, 1_000}, {0, 500}, {400, 999}, {100, 700}, {700, 700}, {1_000, 1_000}}) {
            check(io, copy(range[0], range[1]), range[0], range[1]);
        }
    }

    @Test
    void shouldWriteOnlyNewEntriesEvenIfEarlierCopiesAreDeleted() {
        openSource();
        append(source, 1_000, 1);
        final Path first = copy(0, 1_000);
        final Map<String, ByteBuffer> before = segments(io, first);
        delete(first);
        append(source, 1, 1);
        final List<Path> synced = new ArrayList<>();
        disk.observer((number, operation, path) -> {
            if (operation == SimulatedOperation.FORCE) {
                synced.add(path);
            }
        });
        final Path second = copy(0, 1_001);
        assertEquals(3, synced.size(), "the piece, stable and identity: " + synced);
        final Map<String, ByteBuffer> after = segments(io, second);
        assertTrue(after.entrySet().containsAll(before.entrySet()));
        after.keySet().removeAll(before.keySet());
        assertEquals(List.of(SegmentDescriptor.SEGMENT_BYTES_MIN), after.values().stream().map(ByteBuffer::limit).toList());
        assertEquals(2, keptLinks().size(), "full segments are linked, not copied");
        check(io, second, 0, 1_001);
    }

    @Test
    void shouldCopyUnderTheSameNamesWithoutLinks() {
        disk.linksSupported(false);
        openSource();
        append(source, 700, 1);
        final Map<String, ByteBuffer> before = segments(io, copy(5, 700));
        append(source, 700, 1);
        final Path second = copy(5, 1_400);
        assertTrue(segments(io, second).entrySet().containsAll(before.entrySet()));
        check(io, second, 5, 1_400);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldShareNothingIfAskedOrOnWindows(final boolean isWindows) {
        io = isWindows ? disk.onWindows() : disk;
        openSource();
        append(source, 1_000, 1);
        final Path dir = copy(0, 1_000, copy -> copy.link(isWindows));
        assertTrue(disk.list(dir).stream().noneMatch(name -> disk.hasOtherLinks(dir.resolve(name))));
        check(io, dir, 0, 1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNeverChangeASharedFile(final boolean isReal, @TempDir final Path temporary) {
        io = isReal ? new MappedStorageIo() : disk;
        root = isReal ? temporary : ROOT;
        openSource();
        append(source, 1_200, 1);
        final Path waiting = copy(0, 1_200);
        final Map<String, ByteBuffer> before = segments(io, waiting);
        final LogFixture used = open(io, copy(0, 1_200), true);
        churn(used, 2);
        used.log.close();
        final LogFixture member = open(io, copy(0, 1_200), false);
        member.log.truncateSuffix(100);
        churn(member, 3);
        member.log.close();
        source.checkAll(1, 1_200, 1);
        churn(source, 1);
        source.log.close();
        assertEquals(before, segments(io, waiting));
        check(io, waiting, 0, 1_200);
    }

    private static List<Path> writeProtected(final Path dir) throws IOException {
        final List<Path> found = new ArrayList<>();
        for (final String name : new MappedStorageIo().list(dir)) {
            if (name.endsWith(".wal") && !Files.getPosixFilePermissions(dir.resolve(name)).contains(PosixFilePermission.OWNER_WRITE)) {
                found.add(dir.resolve(name));
            }
        }
        return found;
    }

    /** The modes tell whether a later open would fail, because root may write to any file. */
    @DisabledOnOs(OS.WINDOWS)
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepOtherLogsWritableIfACopyIsWriteProtected(final boolean isDeleted, @TempDir final Path temporary) throws IOException {
        io = new MappedStorageIo();
        root = temporary;
        openSource();
        append(source, 1_200, 1);
        final Path kept = copy(0, 1_200);
        final Map<String, ByteBuffer> before = segments(io, kept);
        before.keySet().forEach(name -> assertTrue(kept.resolve(name).toFile().setReadOnly()));
        assertNotEquals(List.of(), writeProtected(source.dir));

        final Path sibling = copy(0, 1_200);
        check(io, sibling, 0, 1_200);
        assertEquals(List.of(), writeProtected(sibling));
        if (isDeleted) {
            delete(kept);
            source.log.force();
            source.log.releasePrefix(1_200);
            append(source, 600, 1);
            assertEquals(List.of(), writeProtected(source.dir), "nothing is recycled");
            source.log.close();
        } else {
            source.log.close();
            check(io, source.dir, 0, 1_200);
            assertEquals(before.size(), writeProtected(kept).size());
            assertEquals(before, segments(io, kept));
        }
        assertEquals(List.of(), writeProtected(source.dir));
    }

    @Test
    void shouldNotRecycleASharedFileThatACrashLeftBelowTheFirstIndex() {
        openSource();
        append(source, 1_000, 1);
        final Path waiting = copy(0, 1_000);
        final Map<String, ByteBuffer> before = segments(io, waiting);
        source.log.force();
        source.log.metadata().recordFirstIndex(source.log.segmentOf(1_000).baseIndex());
        disk.processCrash();
        openSource();
        assertEquals(List.of(), keptLinks());
        churn(source, 1);
        assertEquals(before, segments(io, waiting));
    }

    @Test
    void shouldNotAppendToASharedPieceWhoseFooterIsDamaged() {
        openSource();
        append(source, 10, 1);
        final Path waiting = copy(0, 10);
        final Path used = copy(0, 10);
        disk.damage(used.resolve(segments(io, used).keySet().iterator().next()), SegmentDescriptor.SEGMENT_BYTES_MIN - 1, (byte)1);
        final Map<String, ByteBuffer> before = segments(io, waiting);
        final LogFixture fixture = open(io, used, true);
        append(fixture, 5, 1);
        fixture.checkAll(1, 15, 1);
        fixture.log.close();
        assertEquals(before, segments(io, waiting));
    }

    @ParameterizedTest
    @ValueSource(ints = {SEGMENT_BYTES, 1 << 20})
    void shouldBoundTheFilesAndWhatIsWrittenAgain(final int length) {
        segmentBytes = length;
        openSource();
        final Map<String, Integer> shipped = new HashMap<>();
        Path dir = null;
        for (int last = 4; last <= 600; last += 4) {
            if (dir != null) {
                delete(dir);
            }
            append(source, 4, 1);
            dir = copy(0, last);
            final List<String> names = io.list(dir).stream().filter(SegmentNames::isActive).toList();
            assertTrue(names.size() <= LogPieces.EXTRA_PIECES_MAX + 6, names.size() + " files");
            for (final String name : names) {
                try (StorageFile file = io.open(dir.resolve(name), OpenMode.READ)) {
                    shipped.put(name, (int)file.size());
                }
            }
        }
        assertTrue(shipped.values().stream().mapToLong(bytes -> bytes).sum() < 170L * SegmentDescriptor.SEGMENT_BYTES_MIN);
        check(io, dir, 0, 600);
    }

    @Test
    void shouldCountKeptPiecesAndFreeThemWhenCoveredOrSpaceIsShort() {
        openSource();
        append(source, 20, 1);
        final long before = source.log.diskBytes();
        copy(0, 10);
        final Map<String, ByteBuffer> files = segments(io, copy(0, 20));
        assertEquals(before + 2 * SegmentDescriptor.SEGMENT_BYTES_MIN, source.log.diskBytes());
        source.log.releasePrefix(11);
        assertEquals(1, keptLinks().size());
        source.log.allocator().leaveFree(Long.MAX_VALUE / 2);
        source.log.allocator().doWork();
        assertEquals(List.of(), keptLinks());
        assertEquals(files, segments(io, copy(0, 20)));
        source.log.close();
        assertEquals(List.of(), keptLinks());
    }

    @Test
    void shouldLeaveTheSourceUsableIfTheDiskFillsDuringACopy() {
        openSource();
        append(source, 600, 1);
        copy(0, 590);
        final long usedBytes = (1L << 40) - disk.usableSpaceBytes(root);
        disk.capacityBytes(usedBytes + 2 * SegmentDescriptor.PAGE_LENGTH);
        assertEquals(StorageException.Kind.NO_SPACE, assertThrows(StorageException.class, () -> copy(0, 600)).kind());
        disk.capacityBytes(1L << 40);
        append(source, 600, 1);
        check(io, copy(0, 1_200), 0, 1_200);
    }

    @Test
    void shouldCopyRecordsThatAreLongerThanAChunk() {
        segmentBytes = 1 << 20;
        openSource();
        final UnsafeBuffer payload = new UnsafeBuffer(new byte[2 * PieceWriter.CHUNK_LENGTH + 3]);
        new SplittableRandom(1).nextBytes(payload.byteArray());
        final int crc = Crc32c.compute(payload, 0, payload.capacity());
        for (int index = 1; index <= 2; index++) {
            assertEquals(index, source.log.append(RecordDescriptor.COMMAND, 0, index, 1, 3 * index, crc, payload, 0, payload.capacity()));
        }
        source.log.publish();
        final WalVerification verification = WalVerifier.verify(io, copy(0, 2));
        assertEquals(List.of(), verification.findings());
        assertEquals(2, verification.lastIndex());
    }

    @Test
    void shouldCopyBesideAWriterThatRollsAndCompacts(@TempDir final Path temporary) {
        io = new MappedStorageIo();
        root = temporary;
        openSource();
        final AtomicLong copied = new AtomicLong();
        final AtomicLong wanted = new AtomicLong();
        final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            while (wanted.get() >= 0) {
                append(source, source.log.lastIndex() < wanted.get() ? 7 : 0, 1);
                source.log.releasePrefix(copied.get());
            }
        });
        final Map<Path, long[]> ranges = new HashMap<>();
        try {
            while (ranges.size() < 20 && !writer.isDone()) {
                final long last = source.log.lastIndex();
                wanted.set(last + 500);
                ranges.put(copy(copied.get(), last), new long[] {copied.get(), last});
                copied.set(Math.max(copied.get(), last - 600));
            }
        } finally {
            wanted.set(-1);
            writer.join();
            source.log.close();
        }
        ranges.forEach((dir, range) -> check(io, dir, range[0], range[1]));
    }

    @Test
    void shouldKeepReleasesThatRecycleSharedSegmentsOutOfACopyThatMayHaveAny() {
        openSource();
        append(source, 10, 1);
        final Path shared = copy(0, 10);
        LogIdentity.read(io, shared).renew(io, shared);
        assertEquals(List.of(2, 3, 2), List.of(source.dir, shared, copy(0, 10, copy -> copy.link(false))).stream()
            .map(dir -> (int)disk.byteAt(dir.resolve(LogIdentity.FILE_NAME), SegmentDescriptor.VERSION_OFFSET)).toList());
    }

    @Test
    void shouldNotRelyOnAPieceThatAnEarlierCopyDidNotFsync() {
        openSource();
        append(source, 10, 1);
        copy(0, 10, copy -> copy.sync(false));
        final Path synced = copy(0, 10);
        for (int seed = 0; seed < 10; seed++) {
            try (SimulatedStorageIo after = disk.afterPowerLoss(seed)) {
                check(after, synced, 0, 10);
            }
        }
    }

    @Test
    void shouldKeepReadingSegmentsThatAreCompactedMeanwhile() {
        openSource();
        append(source, 1_000, 1);
        final Path dir = copy(0, 1_000, copy -> copy.link(false).onBytes(bytes -> churn(source, 1)));
        check(io, dir, 0, 1_000);
        assertEquals(WalException.Kind.USAGE, assertThrows(WalException.class, () -> copy(0, 1_000)).kind());
    }

    @Test
    void shouldRefuseEntriesThatTheLogLacksOrAClosedLog() {
        openSource();
        append(source, 10, 1);
        assertEquals(WalException.Kind.USAGE, assertThrows(WalException.class, () -> copy(0, 11)).kind());
        assertEquals(WalException.Kind.USAGE, assertThrows(WalException.class, () -> copy(5, 4)).kind());
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> copy(0, 9, copy -> copy.after(5, 1, 7, 15))).kind());
        source.log.close();
        assertEquals(WalException.Kind.USAGE, assertThrows(WalException.class, () -> copy(0, 10)).kind());
    }

    @Test
    void shouldReportDamageOnlyInEntriesThatAreNeeded() {
        openSource();
        append(source, 1_000, 1);
        final Segment first = source.log.segmentOf(1);
        final int payload = SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.HEADER_LENGTH;
        disk.damage(first.path(), payload, (byte)~disk.byteAt(first.path(), payload));
        copy(0, 1_000, copy -> copy.verify(false));
        final WalException damage = assertThrows(WalException.class, () -> copy(0, 1_000));
        assertTrue(damage.getMessage().contains("index 1: the payload's checksum does not match"), damage.getMessage());
        check(io, copy(1, 1_000), 1, 1_000);
    }

    @Test
    void shouldReadEachEntryForOneCopyOnly() {
        openSource();
        append(source, 1_000, 1);
        copy(0, 1_000);
        copy(0, 1_000, copy -> copy.onBytes(bytes -> assertEquals(0, bytes)));
    }

    /** Damages the first entry of a copy, and with it every file that shares that entry. */
    private void damageFirstEntry(final Path dir) throws IOException {
        final Path file = dir.resolve(segments(io, dir).keySet().iterator().next());
        final int payload = SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.HEADER_LENGTH;
        if (io == disk) {
            disk.damage(file, payload, (byte)~disk.byteAt(file, payload));
            return;
        }
        final FileTime before = Files.getLastModifiedTime(file);
        final byte[] bytes = Files.readAllBytes(file);
        bytes[payload] ^= 1;
        Files.write(file, bytes, StandardOpenOption.WRITE);
        // The file system's clock may not have advanced yet.
        Files.setLastModifiedTime(file, FileTime.fromMillis(before.toMillis() + 2_000));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotShareAFileThatWasWrittenToOrLastReadLongAgo(final boolean isWritten, @TempDir final Path temporary) throws IOException {
        io = isWritten ? new MappedStorageIo() : disk;
        root = isWritten ? temporary : ROOT;
        openSource();
        append(source, 10, 1);
        final Path first = copy(0, 10);
        final Map<String, ByteBuffer> intact = segments(io, first);
        damageFirstEntry(first);
        nowMs += isWritten ? 0 : LogPieces.CHECK_INTERVAL_MS;
        assertEquals(intact, segments(io, copy(0, 10)), "a piece is written again");

        append(source, 1_000, 1);
        damageFirstEntry(copy(0, 1_010));
        nowMs += isWritten ? 0 : LogPieces.CHECK_INTERVAL_MS;
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> copy(0, 1_010)).kind(), "the segment itself is damaged");
        source.log.close();
    }

    @Test
    void shouldVerifyASegmentAgainOnceAReaderHasFoundDamage() throws IOException {
        openSource();
        append(source, 1_000, 1);
        damageFirstEntry(copy(0, 1_000));
        try (LogCursor cursor = source.log.newCursor()) {
            assertTrue(cursor.seek(1) && cursor.next());
            assertFalse(cursor.verifyRecord());
        }
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> copy(0, 1_000)).kind());
    }

    @Test
    void shouldEndAMembersCopyWithAConfiguration() {
        source = open(io, root.resolve("source"), false);
        append(source, 1_000, 1);
        final LogFixture copy = open(io, copy(0, 1_000, options -> options.endWithConfiguration(new byte[] {1, 2, 3})), true);
        assertTrue(segments(io, source.dir).keySet().stream().noneMatch(name -> io.hasOtherLinks(source.dir.resolve(name))));
        assertEquals(1_001, copy.log.configurationAtOrBelow(2_000));
        assertEquals(2, copy.log.termAt(1_001));
        assertEquals(2, copy.log.stableStore().term());
        copy.log.close();
        assertEquals(List.of(), WalVerifier.verify(io, copy.dir).findings());
    }

    @Test
    void shouldRefuseACopyThatLacksAFileOrPartOfOne() {
        openSource();
        append(source, 700, 1);
        copy(0, 690);
        for (final String name : segments(io, copy(0, 700)).keySet()) {
            final Path lacking = copy(0, 700);
            io.delete(lacking.resolve(name));
            assertThrows(WalException.class, () -> open(io, lacking, true), name);
            try (StorageFile file = io.open(lacking.resolve(name), OpenMode.CREATE_NEW)) {
                file.write(0, segments(io, copy(0, 700)).get(name).limit(SegmentDescriptor.RECORDS_OFFSET));
            }
            assertThrows(WalException.class, () -> open(io, lacking, true), name);
        }
    }

    @Test
    void shouldLeaveTheSourceAndFinishedCopiesIntactAtEveryPowerCut() {
        openSource();
        append(source, 600, 1);
        final Path first = copy(0, 600);
        append(source, 10, 1);
        copy(0, 610, copy -> copy.sync(false));
        append(source, 500, 1);
        source.log.force();
        final List<SimulatedStorageIo> cuts = new ArrayList<>();
        disk.observer((number, operation, path) -> {
            if (operation != SimulatedOperation.WRITE) {
                cuts.add(disk.afterPowerLoss(number));
            }
        });
        final Path second = copy(0, 1_110);
        disk.observer((number, operation, path) -> { });
        for (final SimulatedStorageIo cut : cuts) {
            try (cut) {
                check(cut, first, 0, 600);
                final LogFixture recovered = open(cut, source.dir, true);
                recovered.checkAll(1, 1_110, 1);
                recovered.log.close();
            }
        }
        assertFalse(cuts.isEmpty());
        for (int seed = 0; seed < 10; seed++) {
            try (SimulatedStorageIo cut = disk.afterPowerLoss(seed)) {
                check(cut, second, 0, 1_110);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldGiveEachNameOneContentThroughPowerCutsThatLoseEntries(final long seed) {
        final SplittableRandom random = new SplittableRandom(seed);
        final Map<String, ByteBuffer> shipped = new HashMap<>();
        final Map<Path, Long> lastIndexes = new HashMap<>();
        long lost = 0;
        for (int term = 1; term <= 8; term++) {
            openSource();
            lost += lastIndexes.getOrDefault(root.resolve("copy-" + (copyCount - 1)), 0L) - source.log.lastIndex();
            for (int i = 0; i < 5; i++) {
                append(source, 2 + random.nextInt(250), term);
                final long last = source.log.lastIndex();
                final long after = Math.min(last, Math.max(source.log.firstIndex(), last - 600));
                final Path dir = copy(after, last);
                lastIndexes.put(dir, last);
                segments(io, dir).forEach((name, bytes) -> assertEquals(shipped.computeIfAbsent(name, absent -> bytes), bytes, name));
                source.log.releasePrefix(after);
            }
            disk.powerLoss(random.nextLong());
        }
        assertNotEquals(0, lost);
        lastIndexes.forEach((dir, last) -> {
            segments(io, dir).forEach((name, bytes) -> assertEquals(shipped.get(name), bytes, name));
            final WalVerification verification = WalVerifier.verify(io, dir);
            assertEquals(List.of(), verification.findings());
            assertEquals(last, verification.lastIndex());
        });
    }
}

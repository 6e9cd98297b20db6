package io.cairn.fsm;

import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.space.DirtyPageBound;
import org.agrona.DirectBuffer;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Random;
import java.util.stream.IntStream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each command is applied to a state in which every page is clean, and the pages that it leaves dirty are counted. */
final class DirtyPageBoundTest {
    private static final int PAGE_BYTES = 4_096;

    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1 << 16), 0, 1 << 16);
    private final KeyValueBatch batch = new KeyValueBatch();
    private final UnsafeBuffer batchBytes = MachineFixture.buffer(1 << 20);
    /** Of the last command. */
    private BatchFootprint footprint;
    private long pagesMax;

    @ParameterizedTest
    @CsvSource({"512, 40, 30", "512, 300, 1500", "1024, 16, 600", "4096, 1500, 9000"})
    void shouldBoundRandomCommandsAndWhatExpiresBeforeThem(final int pageSize, final int keyBytesMax, final int valueBytesMax) {
        final Random random = new Random(pageSize + keyBytesMax);
        final CommandGenerator generator = new CommandGenerator(random, 1_500, keyBytesMax, valueBytesMax, 2);
        try (MachineFixture fixture = new MachineFixture(pageSize, 1 << 15)) {
            for (int i = 0; i < 4_000; i++) {
                fixture.advance(random.nextInt(100) == 0 ? random.nextInt(200) : 0);
                generator.timeMs(fixture.timestampMs());
                applyWithinBound(fixture, generator.buffer(), generator.nextCommand());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"8, 8, 0", "8, 200, 0", "940, 940, 0", "1900, 1900, 0", "1500, 8, 0", "100, 100, 1000000"})
    void shouldBoundScatteredBatches(final int loadedBytes, final int putBytes, final long ttlMs) {
        final Random random = new Random(loadedBytes);
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            load(fixture, 20_000, loadedBytes, ttlMs);
            for (int round = 0; round < 24; round++) {
                batch.begin(batchBytes, 0);
                for (int i = 1 << random.nextInt(9); i > 0; i--) {
                    if (round % 2 == 0) {
                        batch.put(0, key(random.nextInt(40_000)), 0, Long.BYTES, new UnsafeBuffer(new byte[putBytes]), 0, putBytes,
                            ttlMs == 0 ? NO_EXPIRY : ttlMs);
                    } else {
                        batch.delete(0, key(2 * random.nextInt(20_000)), 0, Long.BYTES);
                    }
                }
                applyWithinBound(fixture, batchBytes, batch.length());
                assertEquals(ApplyStatus.OK, reply.status());
            }
        }
    }

    @Test
    void shouldBoundADeleteThatDeletesTheCertificatesOfManyTables() {
        final int tableCount = 100;
        final KeyValueCommands commands = new KeyValueCommands();
        final UnsafeBuffer zeros = new UnsafeBuffer(new byte[PAGE_BYTES / 8]);
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            final int indexes = fixture.tables().create(IndexKeys.TABLE_NAME).tableId();
            final int[] ids = IntStream.range(0, tableCount).map(i -> fixture.tables().create("t" + i).tableId()).toArray();
            fixture.restart();
            // The last level that admits raw puts to the table of the indexes.
            fixture.nextEntry(null, 0, 0).rules(FeatureLevel.CHECKED_WRITES, 0);
            for (final int id : ids) {
                // The rows after the header give each certificate a leaf of its own.
                for (int list = -1; list < 20; list++) {
                    final UnsafeBuffer key = new UnsafeBuffer(list < 0 ? IndexKeys.certificate(id) : IndexKeys.header(id, list));
                    final int length = commands.encodePut(batchBytes, 0, indexes, key, 0, key.capacity(), zeros, 0, zeros.capacity(), NO_EXPIRY);
                    fixture.apply(batchBytes, 0, length, reply);
                }
            }
            fixture.nextEntry(null, 0, 0).rules(FeatureLevel.CURRENT, 0);
            final long before = fixture.tables().table(indexes).size();
            batch.begin(batchBytes, 0);
            IntStream.of(ids).forEach(id -> batch.delete(id, zeros, 0, 1));
            applyWithinBound(fixture, batchBytes, batch.length());
            assertEquals(before - tableCount, fixture.tables().table(indexes).size());
        }
    }

    @ParameterizedTest
    @CsvSource({"8, 20000, 256", "900, 1000, 256", "32768, 10, 16"})
    void shouldBoundTheNotesOfAnIndexedTable(final int keyBytes, final int loadedRows, final int batchRows) {
        final Random random = new Random(keyBytes);
        final KeyValueCommands commands = new KeyValueCommands();
        final UnsafeBuffer key = new UnsafeBuffer(new byte[keyBytes]);
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            final int indexes = fixture.tables().create(IndexKeys.TABLE_NAME).tableId();
            fixture.restart();
            fixture.nextEntry(null, 0, 0).rules(FeatureLevel.INDEX_NOTES, 0);
            final UnsafeBuffer header = new UnsafeBuffer(IndexKeys.header(0, 0));
            for (final int length : new int[] {IndexKeys.RECORD_BYTES, IndexKeys.HEADER_BYTES}) {
                fixture.apply(batchBytes, 0, commands.encodePut(batchBytes, 0, indexes, header, 0, length, key, 0, 1, NO_EXPIRY), reply);
                assertTrue(fixture.machine().mayNote(0));
                assertFalse(fixture.machine().mayNote(indexes));
            }
            for (int row = 0; row < loadedRows; row++) {
                key.putLong(0, random.nextLong());
                fixture.apply(batchBytes, 0, commands.encodeIncrement(batchBytes, 0, 0, key, 0, keyBytes, 1), reply);
            }
            batch.begin(batchBytes, 0);
            for (int row = 0; row < batchRows; row++) {
                key.putLong(0, random.nextLong());
                batch.put(0, key, 0, keyBytes, key, 0, 1, NO_EXPIRY);
            }
            applyWithinBound(fixture, batchBytes, batch.length());
            key.putLong(0, random.nextLong());
            applyWithinBound(fixture, batchBytes, commands.encodePut(batchBytes, 0, 0, key, 0, keyBytes, key, 0, 1, 1_000));
            assertEquals(2 + loadedRows + batchRows + 1, fixture.tables().table(indexes).size());
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 1000000", "900, 1000000", "2100, 0"})
    void shouldBoundALargeBatchInAnEmptyState(final int valueBytes, final long ttlMs) {
        final int rows = Limits.BATCH_OPERATIONS_MAX + 1;
        final UnsafeBuffer command = MachineFixture.buffer(rows * (valueBytes + 32));
        final UnsafeBuffer value = new UnsafeBuffer(new byte[valueBytes]);
        batch.begin(command, 0);
        new Random(1).ints(rows).forEach(number -> batch.put(0, key(number), 6, 2, value, 0, valueBytes, ttlMs == 0 ? NO_EXPIRY : ttlMs));
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            fixture.nextEntry(null, 0, 0).rules(FeatureLevel.LARGE_BATCHES, 0);
            applyWithinBound(fixture, command, batch.length());
            assertEquals(ApplyStatus.OK, reply.status());
        }
    }

    @Test
    void shouldChargeASortedBatchForItsBytesAndNotForItsRows() {
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            load(fixture, 8_000, 940, 0);
            batch.begin(batchBytes, 0);
            for (int row = 0; row < 4_000; row++) {
                batch.put(0, key(16_000 + row), 0, Long.BYTES, key(row), 0, Long.BYTES, NO_EXPIRY);
            }
            applyWithinBound(fixture, batchBytes, batch.length());
            assertTrue(pagesMax < 200, pagesMax + " pages");
        }
    }

    @Test
    void shouldBoundTheScatteredExpiryRowsOfSortedKeys() {
        final Random random = new Random(1);
        try (MachineFixture fixture = new MachineFixture(512, 1 << 16)) {
            for (int first = 0; first < 12_000; first += 500) {
                batch.begin(batchBytes, 0);
                for (int row = first; row < first + 500; row++) {
                    batch.put(0, key(row), 0, Long.BYTES, key(row), 0, 0, 1_000_000 + random.nextInt(1_000_000));
                }
                applyWithinBound(fixture, batchBytes, batch.length());
            }
            batch.begin(batchBytes, 0);
            for (int row = 0; row < 1_000; row++) {
                batch.delete(0, key(row), 0, Long.BYTES);
            }
            assertTrue(applyWithinBound(fixture, batchBytes, batch.length()) > 500);
        }
    }

    /** The runs ascend or descend, with gaps or without, through full and sparse leaves whose keys have long prefixes or none. */
    @ParameterizedTest
    @CsvSource({"512, 0, 20", "512, 100, 8", "512, 8, 340", "1024, 40, 200", "4096, 900, 40"})
    void shouldBoundRunsOfRowsByTheirLeaves(final int pageSize, final int paddingBytes, final int valueBytesMax) {
        final Random random = new Random(pageSize + paddingBytes);
        final UnsafeBuffer key = new UnsafeBuffer(new byte[paddingBytes + Long.BYTES]);
        final UnsafeBuffer value = new UnsafeBuffer(new byte[valueBytesMax]);
        try (MachineFixture fixture = new MachineFixture(pageSize, 1 << 18)) {
            for (int round = 40; round > 0; round--) {
                fixture.advance(10);
                batch.begin(batchBytes, 0);
                final int runs = 1 << random.nextInt(8);
                final int step = (random.nextBoolean() ? 1 : -1) << random.nextInt(6);
                final int valueBytes = random.nextInt(valueBytesMax);
                final int deletesInFour = random.nextBoolean() ? 0 : random.nextInt(5);
                final long ttlMs = random.nextInt(4) == 0 ? 1 + random.nextInt(300) : 0;
                for (int i = 0, number = 0; i < 1_024; i++) {
                    number = (i % (1_024 / runs) == 0 ? random.nextInt() : number + step) & 0x7FFF;
                    key.putInt(0, number >> 7, ByteOrder.BIG_ENDIAN);
                    key.putInt(Integer.BYTES + paddingBytes, number, ByteOrder.BIG_ENDIAN);
                    if (random.nextInt(4) < deletesInFour) {
                        batch.delete(0, key, 0, key.capacity());
                    } else {
                        batch.put(0, key, 0, key.capacity(), value, 0, valueBytes, ttlMs == 0 ? NO_EXPIRY : ttlMs);
                    }
                }
                applyWithinBound(fixture, batchBytes, batch.length());
                assertEquals(ApplyStatus.OK, reply.status());
            }
        }
    }

    /** Even keys exist, seven to a leaf. A value of -1 deletes the key, and one of -2 the range up to the next. */
    @ParameterizedTest
    @CsvSource({"0, 14, 8", "0, 14, 500", "1, 14, 500", "1, 56, 500", "1, 14, 8", "0, 2, 8", "0, 2, -1", "0, 14, -1", "1, 14, -1", "0, 40, -2"})
    void shouldBoundThePagesOfAnEvenlySpreadBatch(final int first, final int step, final int valueBytes) {
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            load(fixture, 4_000, 500, 0);
            batch.begin(batchBytes, 0);
            for (int number = first; number < 8_000; number += step) {
                switch (valueBytes) {
                    case -1 -> batch.delete(0, key(number), 0, Long.BYTES);
                    case -2 -> batch.deleteRange(0, key(number), 0, Long.BYTES, key(number + step), 0, Long.BYTES);
                    default -> batch.put(0, key(number), 0, Long.BYTES, new UnsafeBuffer(new byte[valueBytes]), 0, valueBytes, NO_EXPIRY);
                }
            }
            applyWithinBound(fixture, batchBytes, batch.length());
        }
    }

    @Test
    void shouldBoundABatchThatSplitsEveryLeaf() {
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            load(fixture, 900, 1_330, 0);
            batch.begin(batchBytes, 0);
            for (int number = 1; number < 1_800; number += 6) {
                batch.put(0, key(number), 0, Long.BYTES, new UnsafeBuffer(new byte[40]), 0, 40, NO_EXPIRY);
            }
            assertEquals(600, applyWithinBound(fixture, batchBytes, batch.length()), 16);
        }
    }

    @Test
    void shouldReserveLittleMoreThanALeafForEachDelete() {
        try (MachineFixture fixture = new MachineFixture(PAGE_BYTES, 1 << 16)) {
            load(fixture, 40_000, 940, 0);
            final TreeCensus census = fixture.tables().census();
            assertEquals(fixture.arena().livePages(), census.branchPages() + census.leafPages());
            final long pages = new DirtyPageBound(PAGE_BYTES, tableId -> false).forState(census, fixture.arena().livePages(), 0).deletes(4_000);
            assertTrue(pages > 4_000 && pages < 4_200, pages + " pages");
        }
    }

    private void load(final MachineFixture fixture, final int rows, final int valueBytes, final long ttlMs) {
        final UnsafeBuffer command = MachineFixture.buffer(2 * valueBytes + 1_024);
        final KeyValueCommands commands = new KeyValueCommands();
        final UnsafeBuffer value = new UnsafeBuffer(new byte[valueBytes]);
        for (int row = 0; row < rows; row++) {
            fixture.apply(command, 0, commands.encodePut(command, 0, 0, key(2 * row), 0, Long.BYTES, value, 0, valueBytes,
                ttlMs == 0 ? NO_EXPIRY : ttlMs), reply);
        }
    }

    /** Returns the number of pages that the command has left dirty. */
    private long applyWithinBound(final MachineFixture fixture, final DirectBuffer command, final int length) {
        final long baseEpoch = fixture.tables().freeze().epoch();
        final DirtyPageBound bound = new DirtyPageBound(fixture.arena().pageSize(), fixture.machine()::mayNote);
        final boolean isTimerDue = fixture.machine().nextTimerMs() <= fixture.timestampMs();
        footprint = fixture.machine().locateBatch(command, 0, length, fixture.timestampMs());
        pagesMax = Long.MAX_VALUE;
        for (final TreeCensus census : new TreeCensus[] {TreeCensus.UNKNOWN, fixture.tables().census()}) {
            bound.forState(census, fixture.arena().livePages(), fixture.machine().timerPagesBound());
            final long pages = footprint == null ? bound.command(command, 0, length) : bound.batch(bound.count(command, 0, length), footprint);
            pagesMax = Math.min(pagesMax, pages + (isTimerDue ? bound.expiry() : 0));
        }
        fixture.apply(command, 0, length, reply);
        final FrozenRoot root = fixture.tables().freeze();
        final MutableLong dirtyPages = new MutableLong();
        fixture.tables().forEachPage(root, baseEpoch, (pageId, address, epoch, type) -> dirtyPages.increment());
        assertTrue(dirtyPages.get() <= pagesMax, "entry " + fixture.index() + " dirtied " + dirtyPages + " pages of " + pagesMax);
        return dirtyPages.get();
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }
}

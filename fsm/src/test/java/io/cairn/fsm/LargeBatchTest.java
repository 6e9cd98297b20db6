package io.cairn.fsm;

import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.space.DirtyPageBound;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LargeBatchTest {
    private static final long LEASE = 0x6000_0000_0000_0001L;

    private final MachineFixture fixture = new MachineFixture(4096, 1 << 14);
    private final ExpandableArrayBuffer command = new ExpandableArrayBuffer();
    private final KeyValueBatch batch = new KeyValueBatch().begin(command, 0);
    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final Reply reply = new Reply();

    @AfterEach
    void close() {
        fixture.close();
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(ByteBuffer.allocate(4).putInt(number).array());
    }

    private void put(final int from, final int to, final long ttlMs) {
        IntStream.range(from, to).forEach(i -> batch.put(0, key(i), 0, 4, command, 0, 0, ttlMs == 0 ? NO_EXPIRY : ttlMs));
    }

    private int apply(final int level) {
        reply.wrap(new UnsafeBuffer(new byte[64]), 0, 64);
        fixture.machine().apply(fixture.nextEntry(command, 0, batch.length()).rules(level, 0), reply);
        batch.begin(command, 0);
        return reply.status();
    }

    private long rows() {
        return fixture.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME).size();
    }

    @Test
    void shouldKeepTheBytesAndTheRulesOfOlderLevels() {
        put(0, 4_096, 0);
        assertEquals("0000070064000100" + "05000000" + "0d000010", HexFormat.of().formatHex(command.byteArray(), 0, 16));
        assertEquals(0, fixture.machine().featureLevel(command, 0, batch.length()));
        put(4_096, 4_097, 0);
        assertEquals(6, fixture.machine().featureLevel(command, 0, batch.length()));
        assertEquals(ApplyStatus.BAD_COMMAND, apply(5));
        assertEquals(0, rows());
    }

    /** The last condition is inserted before the operations, where it may also widen the count. */
    @ParameterizedTest
    @ValueSource(ints = {65_534, 65_535, 65_536})
    void shouldCountBeyondSixteenBits(final int count) {
        IntStream.range(1, count).forEach(i -> batch.ifAbsent(0, key(i), 0, 4));
        put(0, count - 1, 0);
        batch.ifLeaseAlive(LEASE);
        put(count - 1, count, 0);

        final CommandChanges changes = new CommandChanges().wrap(command, 0, batch.length());
        for (int i = 0; i < count; i++) {
            assertTrue(changes.next());
            assertArrayEquals(key(i).byteArray(), changes.key().toArray());
        }
        assertFalse(changes.next());
        assertEquals(ApplyStatus.NOT_MATCHED, apply(6));
        assertEquals(count - 1, reply.buffer().getInt(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0000", "00000000", "ffffffff", "ffffff7f"})
    void shouldRefuseAWideCountThatIsCutSmallOrUntrue(final String count) {
        final byte[] bytes = HexFormat.of().parseHex("0000070064000100" + "05000000" + "0d00ffff" + count);
        assertEquals(ApplyStatus.MALFORMED, reader.read(new UnsafeBuffer(bytes), 0, bytes.length, 100));
    }

    @Test
    void shouldEvictEveryKeyInOrderWhenLaterEntriesHaveTheSameExpiry() {
        put(0, 13_000, 10);
        assertEquals(ApplyStatus.OK, apply(6));
        put(13_000, 13_100, 10);
        assertEquals(ApplyStatus.OK, apply(6));
        fixture.restart();
        put(13_100, 13_200, 10);
        assertEquals(ApplyStatus.OK, apply(6));

        fixture.advance(10);
        final BTreeCursor cursor = fixture.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME).cursor();
        for (int first = 0; first < 13_200; first += Limits.EXPIRIES_PER_ENTRY_MAX) {
            assertTrue(cursor.seekFirst());
            assertEquals(key(first).getInt(0), cursor.key().getInt(0));
            fixture.tick();
        }
        assertEquals(0, rows());
    }

    @Test
    void shouldCheckManyIncrementsAndRanges() {
        for (final long last : new long[] {Long.MAX_VALUE - 1, Long.MAX_VALUE - 2}) {
            assertEquals(0, rows());
            IntStream.range(0, 10_000).forEach(i -> batch.increment(0, key(i % 5_000), 0, 4, 1));
            batch.increment(0, key(77), 0, 4, last);
            assertEquals(last == Long.MAX_VALUE - 1 ? ApplyStatus.OVERFLOW : ApplyStatus.OK, apply(6));
        }
        IntStream.range(0, 1_000).forEach(i -> batch.ifCount(0, key(5 * i), 0, 4, key(5 * i + 5), 0, 4, 5));
        IntStream.range(0, 1_000).forEach(i -> batch.deleteRange(0, key(5 * i), 0, 4, key(5 * i + 2), 0, 4));
        assertEquals(ApplyStatus.OK, apply(6));
        assertEquals(3_000, rows());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_000})
    void shouldReserveEnoughPagesButFarFewerThanOneForEachRow(final long ttlMs) {
        final SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 2; round++) {
            random.ints(10_000).forEach(i -> batch.put(0, key(i), 0, 4, command, 0, 0, ttlMs == 0 ? NO_EXPIRY : ttlMs));
            fixture.freeze();
            final long live = fixture.arena().livePages();
            final long available = fixture.arena().availablePages();
            final int reserved = fixture.machine().pagesBound(command, 0, batch.length());
            final long dirty = new DirtyPageBound(4096, id -> false).forState(fixture.tables().census(), live, fixture.machine().timerPagesBound())
                .command(command, 0, batch.length());
            try (ReadView view = fixture.views().open()) {
                assertEquals(ApplyStatus.OK, apply(6), view::toString);
                final long taken = available - fixture.arena().availablePages();
                assertTrue(taken <= Math.min(reserved, dirty), taken + " pages of " + reserved + " and " + dirty);
                assertTrue(reserved < 2_000, reserved + " pages");
            }
        }
    }
}

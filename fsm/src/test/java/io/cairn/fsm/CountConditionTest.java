package io.cairn.fsm;

import com.sun.management.ThreadMXBean;
import io.cairn.fsm.command.CommandRewriter;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The condition on the number of keys in a range: its result at both feature levels, its work, and its former limit. */
final class CountConditionTest {
    private static final int KEYS = 6_000;
    private static final int OPEN = -1;
    private static final long TTL_MS = 1_000;
    private static final UnsafeBuffer EMPTY = new UnsafeBuffer(new byte[0]);

    private final MachineFixture fixture = new MachineFixture(1_024, 16_384);
    private final UnsafeBuffer buffer = MachineFixture.buffer(1 << 18);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);
    private final MutableLong steps = new MutableLong();
    /** The expiry time of each key. */
    private final NavigableMap<Integer, Long> model = new TreeMap<>();

    @BeforeEach
    void setUp() {
        setLevel(FeatureLevel.GUARDED_STATE);
        fixture.machine().betweenRows(steps::increment);
    }

    @AfterEach
    void tearDown() {
        fixture.close();
    }

    /** An odd seed begins in page format 1, whose branches have no counts. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void shouldAgreeWithAModelAtBothLevels(final int seed) {
        final SplittableRandom random = new SplittableRandom(seed);
        if (seed % 2 == 1) {
            PageFormat.restrictToVersion1(fixture.arena());
        }
        for (int round = 0; round < 12; round++) {
            if (round == 6) {
                PageFormat.upgrade(fixture.arena());
            }
            writeRandomly(random);
            fixture.advance(random.nextLong(TTL_MS));
            if (random.nextInt(4) == 0) {
                fixture.restart();
            }
            for (int i = 0; i < 8; i++) {
                final int from = random.nextInt(6) == 0 ? OPEN : random.nextInt(KEYS);
                compare(from, random.nextInt(6) == 0 ? OPEN : Math.max(0, from - 50 + random.nextInt(i % 2 == 0 ? KEYS : 500)));
            }
        }
    }

    private void writeRandomly(final SplittableRandom random) {
        final KeyValueBatch batch = batch();
        for (int i = random.nextInt(KEYS / 2); i > 0; i--) {
            final int key = random.nextInt(KEYS);
            final long ttlMs = random.nextBoolean() ? NO_EXPIRY : 1 + random.nextLong(2 * TTL_MS);
            model.put(key, ttlMs == NO_EXPIRY ? Long.MAX_VALUE : fixture.timestampMs() + ttlMs);
            put(batch, key, ttlMs);
        }
        final int first = random.nextInt(KEYS);
        final int end = first + random.nextInt(KEYS / 4);
        model.subMap(first, end).clear();
        assertEquals(ApplyStatus.OK, apply(batch.deleteRange(0, key(first), 0, Integer.BYTES, key(end), 0, Integer.BYTES)));
    }

    private void compare(final int from, final int to) {
        final long count = model.tailMap(from, true).entrySet().stream()
            .filter(row -> (to == OPEN || row.getKey() < to) && row.getValue() > fixture.timestampMs()).count();
        for (long expected = Math.max(0, count - 1); expected <= count + 1; expected++) {
            final int status = expected == count ? ApplyStatus.OK : ApplyStatus.NOT_MATCHED;
            assertEquals(status, query(ifCount(from, to, expected)));
            setLevel(FeatureLevel.CHECKED_WRITES);
            assertEquals(status, apply(ifCount(from, to, expected)));
            setLevel(FeatureLevel.GUARDED_STATE);
            assertEquals(status, apply(ifCount(from, to, expected)));
        }
    }

    @Test
    void shouldCountTheKeysOfAnEndedLeaseUntilTheyAreRemoved() {
        final long leaseId = LeaseRules.FIRST_ID;
        assertEquals(ApplyStatus.OK, apply(LeaseCommands.grant(leaseId, 60_000)));
        final KeyValueBatch batch = batch().ifLeaseAlive(leaseId);
        for (int key = 0; key < 1_000; key++) {
            batch.putUntil(0, key(key), 0, Integer.BYTES, EMPTY, 0, 0, leaseId);
        }
        assertEquals(ApplyStatus.OK, apply(batch));
        assertEquals(ApplyStatus.OK, apply(ifCount(OPEN, OPEN, 1_000)));

        assertEquals(ApplyStatus.OK, apply(LeaseCommands.revoke(leaseId)));

        final long stored = fixture.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME).size();
        assertEquals(ApplyStatus.OK, query(ifCount(OPEN, OPEN, stored)));
        assertEquals(ApplyStatus.OK, apply(ifCount(OPEN, OPEN, stored - Limits.EXPIRIES_PER_ENTRY_MAX)));
    }

    /** The ids of a large batch run into those of the next entry. */
    @Test
    void shouldSubtractAnExpiredKeyOnceWhenAStaleRowOfAnotherTimeHasItsId() {
        final int last = 4_097;
        final KeyValueBatch batch = batch();
        for (int key = 0; key < KEYS; key++) {
            put(batch, key, key == last ? TTL_MS : NO_EXPIRY);
        }
        apply(batch);
        apply(put(batch().deleteRange(0, EMPTY, 0, 0, key(last + 1), 0, Integer.BYTES), last, TTL_MS + 1));

        fixture.advance(2 * TTL_MS);

        assertEquals(ApplyStatus.OK, query(ifCount(OPEN, OPEN, KEYS - last - 1)));
    }

    @Test
    void shouldReadOnlyTheEdgesOfARangeAndAllocateNothing() {
        fill(NO_EXPIRY);
        final int length = ifCount(1, KEYS - 1, KEYS - 2).length();
        assertEquals(ApplyStatus.OK, fixture.apply(buffer, 0, length, reply));
        assertTrue(steps.get() < KEYS / 50, steps + " steps");

        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        final long beforeBytes = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 1_000; i++) {
            fixture.apply(buffer, 0, length, reply);
        }
        final long bytes = threads.getCurrentThreadAllocatedBytes() - beforeBytes;
        assertTrue(bytes < 8_000, bytes + " bytes");
    }

    @Test
    void shouldReportEachKeyThatItReadsBelowLevel9() {
        fill(NO_EXPIRY);
        setLevel(FeatureLevel.CHECKED_WRITES);

        assertEquals(ApplyStatus.OK, apply(ifCount(OPEN, OPEN, KEYS)));

        assertTrue(steps.get() >= KEYS, steps + " steps");
    }

    @Test
    void shouldReportEachExpiredKeyThatAnEntryOrAQueryReads() {
        fill(TTL_MS);
        fixture.advance(TTL_MS);

        assertEquals(ApplyStatus.NOT_MATCHED, apply(ifCount(OPEN, OPEN, KEYS)));
        assertTrue(steps.get() >= KEYS - Limits.EXPIRIES_PER_ENTRY_MAX, steps + " steps");

        steps.set(0);
        assertEquals(ApplyStatus.NOT_MATCHED, query(ifCount(KEYS / 2, OPEN, KEYS)));
        assertTrue(steps.get() >= KEYS, "the due rows, and then the range, took " + steps + " steps");
    }

    @Test
    void shouldReportEachLeafThatItReadsBelowBranchesWithoutCounts() {
        PageFormat.restrictToVersion1(fixture.arena());
        fill(NO_EXPIRY);

        assertEquals(ApplyStatus.OK, apply(ifCount(1, KEYS - 1, KEYS - 2)));

        assertTrue(steps.get() >= fixture.arena().livePages() / 2, steps + " steps");
    }

    @Test
    void shouldLimitTheCountedKeysOnlyBelowLevel9() {
        fill(NO_EXPIRY);
        final KeyValueBatch batch = batch();
        for (int i = 0; i <= Limits.BATCH_COUNTED_KEYS_MAX / KEYS; i++) {
            batch.ifCount(0, EMPTY, 0, 0, EMPTY, 0, 0, KEYS);
        }
        assertEquals(FeatureLevel.GUARDED_STATE, fixture.machine().featureLevel(buffer, 0, batch.length()));
        assertEquals(ApplyStatus.OK, query(batch));
        assertEquals(ApplyStatus.OK, apply(batch));

        setLevel(FeatureLevel.CHECKED_WRITES);

        assertEquals(ApplyStatus.BAD_COMMAND, apply(batch));
    }

    @Test
    void shouldGiveAWatcherOnlyTheOperationsOfABatchThatCountsManyKeys() {
        final byte[] plain = new Bytes().wrap(buffer, 0, put(batch(), 1, NO_EXPIRY).length()).toArray();
        final KeyValueBatch counting = ifCount(OPEN, OPEN, Limits.BATCH_COUNTED_KEYS_MAX + 1);
        final Bytes command = new Bytes().wrap(buffer, 0, put(counting, 1, NO_EXPIRY).length());

        new CommandRewriter().resolveExpiries(command, 1);

        assertArrayEquals(plain, command.toArray());
    }

    private void setLevel(final int level) {
        fixture.nextEntry(null, 0, 0).rules(level, 0);
    }

    private void fill(final long ttlMs) {
        final KeyValueBatch batch = batch();
        for (int key = 0; key < KEYS; key++) {
            put(batch, key, ttlMs);
        }
        assertEquals(ApplyStatus.OK, apply(batch));
        steps.set(0);
    }

    private KeyValueBatch batch() {
        return new KeyValueBatch().begin(buffer, 0);
    }

    private static KeyValueBatch put(final KeyValueBatch batch, final int key, final long ttlMs) {
        return batch.put(0, key(key), 0, Integer.BYTES, EMPTY, 0, 0, ttlMs);
    }

    private KeyValueBatch ifCount(final int from, final int to, final long count) {
        return batch().ifCount(0, key(from), 0, key(from).capacity(), key(to), 0, key(to).capacity(), count);
    }

    private int apply(final KeyValueBatch batch) {
        return fixture.apply(buffer, 0, batch.length(), reply);
    }

    private int apply(final byte[] command) {
        return fixture.apply(new UnsafeBuffer(command), 0, command.length, reply);
    }

    private int query(final KeyValueBatch batch) {
        fixture.machine().query(buffer, 0, batch.length(), fixture.timestampMs(), reply.reset());
        return reply.status();
    }

    private static UnsafeBuffer key(final int number) {
        return number == OPEN ? EMPTY : new UnsafeBuffer(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }
}

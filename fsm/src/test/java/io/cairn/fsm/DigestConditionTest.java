package io.cairn.fsm;

import io.cairn.fsm.census.LongCommands;
import io.cairn.fsm.command.CommandRewriter;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.collections.MutableInteger;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The conditions on digests: what they notice, their limits, and what older levels and watchers see of them. */
final class DigestConditionTest {
    private static final long NEVER = Long.MAX_VALUE;
    private static final UnsafeBuffer A = bytes("a");
    private static final UnsafeBuffer Z = bytes("z");

    private final MachineFixture fixture = new MachineFixture(4096, 1 << 12);
    private final UnsafeBuffer buffer = MachineFixture.buffer(64 * 1024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);
    private final RowDigest digests = new RowDigest().seed(1, 2);
    private final RowDigest.Range rows = new RowDigest.Range();

    @BeforeEach
    void setUp() {
        fixture.nextEntry(null, 0, 0).rules(FeatureLevel.CHECKED_WRITES, 0);
    }

    @AfterEach
    void tearDown() {
        fixture.close();
    }

    @Test
    void shouldFailWhenAnyByteOfAValueOfManyPagesHasChanged() {
        final String value = "v".repeat(20_000);
        put("b", value, NEVER);
        add("b", value, NEVER);
        assertEquals(ApplyStatus.OK, apply(ifRange(ifDigest(batch(), "b", value, NEVER))));

        for (int at = 0; at < value.length(); at += 2_857) {
            put("b", value.substring(0, at) + 'w' + value.substring(at + 1), NEVER);

            assertEquals(ApplyStatus.NOT_MATCHED, apply(ifDigest(batch(), "b", value, NEVER)));
            assertEquals(ApplyStatus.NOT_MATCHED, apply(ifRange(batch())));
        }
    }

    @Test
    void shouldFailWhenAnExpiryHasChangedOnlyIfTheConditionCoversIt() {
        final long expiryMs = fixture.timestampMs() + 100;
        put("b", "1", expiryMs + 1);

        assertEquals(ApplyStatus.OK, apply(ifDigest(batch(), "b", "1", RowDigest.ANY_EXPIRY)));
        assertEquals(ApplyStatus.NOT_MATCHED, apply(ifDigest(batch(), "b", "1", expiryMs)));
        add("b", "1", expiryMs);
        assertEquals(ApplyStatus.OK, apply(ifRange(batch())));
        rows.clear(true);
        add("b", "1", expiryMs);
        assertEquals(ApplyStatus.NOT_MATCHED, apply(ifRange(batch())));
        put("b", "1", expiryMs);
        assertEquals(ApplyStatus.OK, apply(ifRange(ifDigest(batch(), "b", "1", expiryMs))));
    }

    @Test
    void shouldFailWhenARowHasBeenInsertedOrHasExpired() {
        put("c", "", NEVER);
        add("c", "", NEVER);
        for (final String phantom : new String[] { "a", "d" }) {
            put(phantom, "", fixture.timestampMs() + 10);
            assertEquals(ApplyStatus.NOT_MATCHED, apply(ifRange(batch())));
            fixture.advance(10);
            fixture.machine().query(buffer, 0, ifRange(batch()).length(), fixture.timestampMs(), reply.reset());
            assertEquals(ApplyStatus.OK, reply.status());
        }

        put("c", "", fixture.timestampMs() + 10);
        fixture.advance(10);

        fixture.machine().query(buffer, 0, ifRange(batch()).length(), fixture.timestampMs(), reply.reset());
        assertEquals(ApplyStatus.NOT_MATCHED, reply.status());
    }

    @Test
    void shouldReadNoMoreThanItExpectsWhenARangeHasMoreRowsOrBytes() {
        IntStream.range(100, 200).forEach(i -> put("k" + i, "v".repeat(20_000), NEVER));
        final MutableInteger steps = new MutableInteger();
        fixture.machine().betweenRows(steps::increment);

        IntStream.range(100, 200).forEach(i -> add("k" + i, "", NEVER));
        assertEquals(ApplyStatus.NOT_MATCHED, apply(ifRange(batch())));
        assertTrue(steps.get() < 10, steps + " steps");

        rows.clear(false);
        IntStream.range(100, 200).forEach(i -> add("k" + i, "v".repeat(20_000), NEVER));
        assertEquals(ApplyStatus.OK, apply(ifRange(batch())));
        assertTrue(steps.get() > 500, "a member's Sequencer gets its turns at each page, but there were " + steps + " steps");
    }

    @Test
    void shouldRefuseABatchWhenItsDigestsCoverTooManyBytes() {
        final int half = Limits.BATCH_DIGESTED_BYTES_MAX / 2;
        assertEquals(ApplyStatus.OK, validate(ifLength(ifLength(batch(), half), half)));
        assertEquals(ApplyStatus.BATCH_TOO_LARGE, validate(ifLength(ifLength(batch(), half), half + 1)));

        rows.add(digests, A, 0, 1, 0, Limits.BATCH_DIGESTED_BYTES_MAX - Limits.DIGESTED_ROW_OVERHEAD_BYTES, NEVER);
        assertEquals(ApplyStatus.BATCH_TOO_LARGE, validate(ifRange(batch())));

        fixture.machine().query(buffer, 0, ifLength(batch(), Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX + 1).length(), 0, reply.reset());
        assertEquals(ApplyStatus.BATCH_TOO_LARGE, reply.status());
    }

    @Test
    void shouldTakeTheKeyAndAFewBytesWhenADigestFollowsAnother() {
        final int one = ifLength(batch(), 1 << 20).length();

        assertEquals(one + 1 + 25, ifLength(ifLength(batch(), 1 << 20), 1 << 20).length());
    }

    @Test
    void shouldBeMalformedWhenALengthIsNegativeOrTheFirstDigestHasNoSeed() {
        assertEquals(ApplyStatus.MALFORMED, validate(ifLength(batch(), -1)));

        final int emptyLength = batch().length();
        final int firstLength = ifLength(batch(), 1).length() - emptyLength;
        final int length = ifLength(ifLength(batch(), 1), 1).length();
        final int conditionsOffset = emptyLength - Integer.BYTES;
        final byte[] rest = new Bytes().wrap(buffer, conditionsOffset + firstLength, length - conditionsOffset - firstLength).toArray();
        buffer.putBytes(conditionsOffset, rest);
        buffer.putByte(conditionsOffset - Short.BYTES, (byte)1);

        assertEquals(ApplyStatus.MALFORMED, fixture.machine().validate(buffer, 0, length - firstLength));
    }

    @Test
    void shouldStayABadCommandWhenItWasLoggedBelowLevel8() {
        final KeyValueBatch batch = ifRange(batch()).put(0, A, 0, 1, A, 0, 1, NO_EXPIRY);
        assertEquals(FeatureLevel.CHECKED_WRITES, fixture.machine().featureLevel(buffer, 0, batch.length()));

        fixture.nextEntry(null, 0, 0).rules(FeatureLevel.ADMITTED_TIMERS, 0);

        assertEquals(ApplyStatus.BAD_COMMAND, apply(batch));
        assertEquals(ApplyStatus.OK, apply(batch().ifAbsent(0, A, 0, 1)));
    }

    @Test
    void shouldGiveAWatcherOnlyTheOperationsWhenABatchHasDigests() {
        final byte[] plain = new Bytes().wrap(buffer, 0, batch().put(0, A, 0, 1, Z, 0, 1, 5).length()).toArray();
        for (final boolean isRange : new boolean[] { false, true }) {
            final KeyValueBatch batch = isRange ? ifRange(batch()) : ifLength(batch(), 1);
            final Bytes command = new Bytes().wrap(buffer, 0, batch.put(0, A, 0, 1, Z, 0, 1, 5).length());

            new CommandRewriter().resolveExpiries(command, 1);

            assertArrayEquals(plain, command.toArray());
        }
    }

    @Test
    void shouldCountAsLongWhenItChecksManyRowsOrBytes() {
        assertEquals(LongCommands.Length.SHORT, lengthOf(ifRange(ifLength(batch(), 1_000))));
        assertEquals(LongCommands.Length.LONG, lengthOf(ifLength(batch(), 1 << 20)));
        IntStream.range(0, 300).forEach(i -> add("k" + i, "", NEVER));
        assertEquals(LongCommands.Length.MEDIUM, lengthOf(ifRange(batch())));
        IntStream.range(300, 5_000).forEach(i -> add("k" + i, "", NEVER));
        assertEquals(LongCommands.Length.LONG, lengthOf(ifRange(batch())));
        rows.clear(true).add(digests, A, 0, 1, 0, 1 << 20, NEVER);
        assertEquals(LongCommands.Length.LONG, lengthOf(ifRange(batch())));
    }

    private LongCommands.Length lengthOf(final KeyValueBatch batch) {
        return new LongCommands((tableId, bounds, from, fromLength, to, toLength) -> 0).lengthOf(buffer, 0, batch.length(), 256);
    }

    private KeyValueBatch batch() {
        return new KeyValueBatch().begin(buffer, 0);
    }

    private KeyValueBatch ifDigest(final KeyValueBatch batch, final String key, final String value, final long expiryMs) {
        return batch.ifDigest(0, bytes(key), 0, key.length(), digests, digests.ofValue(bytes(value), 0, value.length()), value.length(), expiryMs);
    }

    private KeyValueBatch ifLength(final KeyValueBatch batch, final int valueLength) {
        return batch.ifDigest(0, A, 0, 1, digests, 0, valueLength, RowDigest.ANY_EXPIRY);
    }

    private KeyValueBatch ifRange(final KeyValueBatch batch) {
        return batch.ifRange(0, A, 0, 1, Z, 0, 1, digests, rows);
    }

    private void add(final String key, final String value, final long expiryMs) {
        rows.add(digests, bytes(key), 0, key.length(), digests.ofValue(bytes(value), 0, value.length()), value.length(), expiryMs);
    }

    private void put(final String key, final String value, final long expiryMs) {
        assertEquals(ApplyStatus.OK, apply(batch().putUntil(0, bytes(key), 0, key.length(), bytes(value), 0, value.length(), expiryMs)));
    }

    private int validate(final KeyValueBatch batch) {
        return fixture.machine().validate(buffer, 0, batch.length());
    }

    private int apply(final KeyValueBatch batch) {
        return fixture.apply(buffer, 0, batch.length(), reply);
    }

    private static UnsafeBuffer bytes(final String text) {
        return new UnsafeBuffer(text.getBytes(US_ASCII));
    }
}

package io.cairn.fsm;

import io.cairn.fsm.codec.CountRangeEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.page.PageFormat;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class CountRangeTest {
    private static final int KEYS = 6_000;
    private static final long TTL_MS = 1_000;
    private static final long DECLINED = -1;
    private static final byte[] OPEN = new byte[0];

    private final MachineFixture fixture = new MachineFixture(1_024, 16_384);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer request = MachineFixture.buffer(1 << 17);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);

    @AfterEach
    void close() {
        fixture.close();
    }

    /** The tree is written in format 1 until the given round, and so may have branches with and without counts. */
    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "3, false", "99, false"})
    void shouldCountWhatAScanReturns(final int upgradeRound, final boolean hasLongKeys) {
        final Random random = new Random(upgradeRound);
        PageFormat.restrictToVersion1(fixture.arena());
        for (int round = 0; round < 6; round++) {
            if (round == upgradeRound) {
                PageFormat.upgrade(fixture.arena());
            }
            for (int i = 0; i < KEYS / 4; i++) {
                put(key(random.nextInt(KEYS), hasLongKeys), random.nextInt(4) == 0 ? 1 + random.nextInt(2 * (int)TTL_MS) : 0);
            }
            final int first = random.nextInt(KEYS);
            final UnsafeBuffer from = new UnsafeBuffer(key(first, false));
            final UnsafeBuffer to = new UnsafeBuffer(key(first + random.nextInt(KEYS / 8), false));
            fixture.apply(request, 0, commands.encodeDeleteRange(request, 0, 0, from, 0, 4, to, 0, 4, Integer.MAX_VALUE), reply);
            fixture.advance(round % 2 * TTL_MS);
            fixture.freeze();
            compareWithScans(random, hasLongKeys);
        }
    }

    private void compareWithScans(final Random random, final boolean hasLongKeys) {
        try (ReadView view = fixture.views().open()) {
            for (int i = 0; i < 40; i++) {
                final int first = random.nextInt(KEYS);
                final byte[] from = i % 7 == 0 ? OPEN : key(first, hasLongKeys);
                final byte[] to = i % 5 == 0 ? OPEN : key(Math.max(0, first - 5 + random.nextInt(i % 2 == 0 ? KEYS : 60)), hasLongKeys);
                final ScanRange range = new ScanRange();
                range.from().wrap(new UnsafeBuffer(from), 0, from.length);
                range.to().wrap(new UnsafeBuffer(to), 0, to.length);
                long scanned = 0;
                for (final ScanCursor rows = view.scan(0, range); rows.next();) {
                    scanned++;
                }
                assertEquals(scanned, count(from, to, Long.MAX_VALUE));
                reply.reset();
                view.query(request, 0, encode(from, to, Long.MAX_VALUE), reply);
                assertEquals(scanned, new KeyValueReplies().wrap(reply).number());
            }
        }
    }

    @Test
    void shouldDeclineOnlyALargeRangeWhenManyKeysAreDue() {
        fill(TTL_MS);
        assertEquals(KEYS - 2, count(key(1, false), key(KEYS - 1, false), 0));
        fixture.advance(TTL_MS);

        assertEquals(DECLINED, count(key(1, false), key(102, false), 100));
        assertEquals(0, count(key(1, false), key(101, false), 100));
    }

    @Test
    void shouldDeclineWhenBranchesWithoutCountsTakeTooManyPages() {
        PageFormat.restrictToVersion1(fixture.arena());
        fill(0);

        assertEquals(DECLINED, count(key(1, false), key(KEYS - 1, false), 10));
        assertEquals(KEYS / 2 - 1, count(key(1, false), key(KEYS / 2, false), KEYS));
    }

    @Test
    void shouldRefuseANegativeLimitAndABoundThatIsTooLong() {
        count(OPEN, OPEN, -1);
        assertEquals(ApplyStatus.MALFORMED, reply.status());
        count(OPEN, new byte[Limits.KEY_BYTES_MAX + 1], 0);
        assertEquals(ApplyStatus.KEY_TOO_LONG, reply.status());
    }

    private void fill(final long ttlMs) {
        for (int i = 0; i < KEYS; i++) {
            put(key(i, false), ttlMs);
        }
    }

    private static byte[] key(final int number, final boolean mayBeLong) {
        final byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
        return mayBeLong && number % 9 == 0 ? Arrays.copyOf(key, 1_500) : key;
    }

    private void put(final byte[] key, final long ttlMs) {
        final UnsafeBuffer bytes = new UnsafeBuffer(key);
        assertEquals(ApplyStatus.OK, fixture.apply(request, 0, commands.encodePut(request, 0, 0, bytes, 0, key.length, bytes, 0, 4,
            ttlMs == 0 ? NO_EXPIRY : ttlMs), reply));
    }

    private int encode(final byte[] from, final byte[] to, final long workMax) {
        return MessageHeaderEncoder.ENCODED_LENGTH + new CountRangeEncoder().wrapAndApplyHeader(request, 0, new MessageHeaderEncoder()).tableId(0)
            .workMax(workMax).putFromKey(from, 0, from.length).putToKey(to, 0, to.length).encodedLength();
    }

    private long count(final byte[] from, final byte[] to, final long workMax) {
        reply.reset();
        fixture.machine().query(request, 0, encode(from, to, workMax), fixture.timestampMs(), reply);
        return reply.status() == ApplyStatus.OK ? new KeyValueReplies().wrap(reply).number() : DECLINED;
    }
}

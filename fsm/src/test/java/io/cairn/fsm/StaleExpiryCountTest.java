package io.cairn.fsm;

import io.cairn.fsm.codec.CountRangeEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A long range delete leaves rows of its keys in the expiry index, so a key that is put again can have two rows that are due. */
final class StaleExpiryCountTest {
    /** The last of the keys that expire, whose row the range delete leaves. */
    private static final int KEY = ReplayRules.EXPIRIES_PER_RANGE_MAX;
    private static final int LASTING_KEYS = 100;
    private static final int KEYS = KEY + 1 + LASTING_KEYS;
    private static final long TTL_MS = 1_000;

    private final MachineFixture fixture = new MachineFixture(1_024, 16_384);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer request = MachineFixture.buffer(1_024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void shouldSubtractAnExpiredKeyOnceWhenItHasAStaleRowInTheIndex() {
        for (int key = 0; key < KEYS; key++) {
            put(key, key <= KEY ? TTL_MS : 0);
        }
        apply(commands.encodeDeleteRange(request, 0, 0, key(0), 0, Integer.BYTES, key(KEY + 1), 0, Integer.BYTES, Integer.MAX_VALUE));
        put(KEY, TTL_MS);
        assertEquals(LASTING_KEYS + 1, count());

        fixture.advance(2 * TTL_MS);

        assertEquals(LASTING_KEYS, count());
    }

    private void put(final int key, final long ttlMs) {
        apply(commands.encodePut(request, 0, 0, key(key), 0, Integer.BYTES, key(key), 0, Integer.BYTES, ttlMs == 0 ? NO_EXPIRY : ttlMs));
    }

    private void apply(final int length) {
        assertEquals(ApplyStatus.OK, fixture.apply(request, 0, length, reply));
    }

    private long count() {
        final CountRangeEncoder encoder = new CountRangeEncoder().wrapAndApplyHeader(request, 0, new MessageHeaderEncoder()).tableId(0)
            .workMax(Long.MAX_VALUE).putFromKey(key(0), 0, Integer.BYTES).putToKey(key(KEYS), 0, Integer.BYTES);
        reply.reset();
        fixture.machine().query(request, 0, MessageHeaderEncoder.ENCODED_LENGTH + encoder.encodedLength(), fixture.timestampMs(), reply);
        assertEquals(ApplyStatus.OK, reply.status());
        return new KeyValueReplies().wrap(reply).number();
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }
}

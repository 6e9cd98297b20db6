package io.cairn.fsm;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class LimitedCountTest {
    private static final int EXPIRING = 10;
    private static final long TTL_MS = 1_000;

    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer request = MachineFixture.buffer(128);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(64), 0, 64);

    @Test
    void shouldDeclineOnlyIfMoreKeysAreDueThanTheQueryAllows() {
        try (MachineFixture fixture = new MachineFixture(4_096, 256)) {
            for (int i = 0; i <= EXPIRING; i++) {
                final UnsafeBuffer key = new UnsafeBuffer(new byte[] {(byte)i});
                fixture.apply(request, 0, commands.encodePut(request, 0, 0, key, 0, 1, key, 0, 1, i < EXPIRING ? TTL_MS : NO_EXPIRY), reply);
            }
            final long nowMs = fixture.timestampMs();

            assertEquals(ApplyStatus.OK, count(fixture, nowMs, 0));
            assertEquals(EXPIRING + 1, new KeyValueReplies().wrap(reply).number());
            assertEquals(ApplyStatus.OK, count(fixture, nowMs + TTL_MS, EXPIRING));
            assertEquals(1, new KeyValueReplies().wrap(reply).number());
            assertEquals(ApplyStatus.NOT_MATCHED, count(fixture, nowMs + TTL_MS, EXPIRING - 1));
        }
    }

    private int count(final MachineFixture fixture, final long timeMs, final int dueMax) {
        final int length = commands.encodeCount(request, 0, 0);
        request.putInt(length, dueMax, LITTLE_ENDIAN);
        reply.reset();
        fixture.machine().query(request, 0, length + Integer.BYTES, timeMs, reply);
        return reply.status();
    }
}

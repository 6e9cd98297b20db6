package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RingRewindTest {
    private static final int BODY_BYTES = 256 << 10;

    private final UnsafeBuffer body = new UnsafeBuffer(new byte[BODY_BYTES]);
    private long nextRead;
    private int offsetMax;

    private void read(final ClientChannel channel) {
        channel.replies().read((type, buffer, offset, length) -> {
            assertEquals(nextRead++, ReplyDescriptor.correlationId(buffer, offset));
            offsetMax = Math.max(offsetMax, offset);
        }, 1);
        channel.onRepliesRead();
    }

    @Test
    void shouldUseOnlyTheStartOfALongRingAndSkipNoMessage() {
        final ClientChannel channel = new ClientRegistry(1, 64 << 20, true, false).register(16);
        for (long id = 0; id < 300; id++) {
            assertTrue(channel.admitsBody(BODY_BYTES));
            assertTrue(channel.offerReply(id, 0, 0, body, 0, BODY_BYTES));
            for (int i = 0; id % 5 == 4 && i < 5; i++) {
                read(channel);
            }
        }
        channel.release();
        assertEquals(300, nextRead);
        assertTrue(offsetMax < 18 << 20, () -> "offset " + offsetMax);
    }
}

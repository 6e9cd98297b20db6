package io.cairn.engine.pipeline.ring;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.lang.ref.Reference;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;

/** The tests keep each freed buffer reachable, so that it stays available for reuse. */
final class LongMessagesTest {
    private static final int LENGTH = 2 << 20;

    @Test
    void shouldNotReuseABufferThatIsTooShort() {
        final UnsafeBuffer freed = LongMessages.tryAllocate(LENGTH);
        final int longer = freed.byteBuffer().capacity() + 1;
        LongMessages.free(freed);

        assertEquals(longer, LongMessages.tryAllocate(longer).capacity());
        Reference.reachabilityFence(freed);
    }

    @Test
    void shouldGiveAFreedBufferToOnlyOneMessage() {
        final LongMessages messages = new LongMessages();
        final UnsafeBuffer freed = LongMessages.tryAllocate(LENGTH);
        messages.remove(messages.add(freed));

        assertNotSame(LongMessages.tryAllocate(LENGTH).byteBuffer(), LongMessages.tryAllocate(LENGTH).byteBuffer());
        Reference.reachabilityFence(freed);
    }
}

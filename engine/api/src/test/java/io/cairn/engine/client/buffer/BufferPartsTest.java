package io.cairn.engine.client.buffer;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class BufferPartsTest {
    @Test
    void shouldCopyAValueThatFitsExactlyButNoLongerOne() {
        final byte[] target = new byte[4];
        assertEquals(2, BufferParts.fill(new UnsafeBuffer(target), 1, 2, new byte[] {7, 8}));
        assertEquals(3, BufferParts.fill(new UnsafeBuffer(target), 1, 2, new byte[] {1, 2, 3}));
        assertArrayEquals(new byte[] {0, 7, 8, 0}, target);
    }
}

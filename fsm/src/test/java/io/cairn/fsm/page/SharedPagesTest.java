package io.cairn.fsm.page;

import org.agrona.UnsafeApi;
import org.junit.jupiter.api.Test;

import java.util.Arrays;

import static org.agrona.BufferUtil.ARRAY_BASE_OFFSET;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class SharedPagesTest {
    private static final int PAGE_BYTES = 512;
    private static final int VALUE_BYTES = 200;

    /** A snapshot stores the whole of a shared page. */
    @Test
    void shouldKeepNothingOfThePageThatHadItsMemoryBefore() {
        try (PageArena arena = new PageArena(new DirectExtentSource(), PAGE_BYTES, 128, 128)) {
            final byte[] bytes = new byte[OverflowPages.pieceLengthMax(PAGE_BYTES)];
            Arrays.fill(bytes, (byte)7);
            final int deleted = OverflowPages.write(arena, bytes, ARRAY_BASE_OFFSET, bytes.length);
            final long address = arena.address(deleted);
            OverflowPages.retire(arena, deleted);

            final int shared = SharedPages.write(arena, bytes, ARRAY_BASE_OFFSET, VALUE_BYTES);

            assertEquals(address, arena.address(shared));
            final byte[] stored = new byte[bytes.length];
            UnsafeApi.copyMemory(null, address + PageDescriptor.HEADER_LENGTH, stored, ARRAY_BASE_OFFSET, stored.length);
            Arrays.fill(bytes, VALUE_BYTES, bytes.length, (byte)0);
            assertArrayEquals(bytes, stored);
        }
    }
}

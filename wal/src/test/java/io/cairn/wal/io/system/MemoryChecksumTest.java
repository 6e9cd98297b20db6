package io.cairn.wal.io.system;

import org.agrona.BufferUtil;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.zip.CRC32C;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class MemoryChecksumTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7, 36, 509, 70_001})
    void shouldAgreeWithTheJdkWhenContinued(final int length) {
        final byte[] array = new byte[length];
        new Random(length).nextBytes(array);
        final ByteBuffer direct = ByteBuffer.allocateDirect(length).put(array);
        final long address = BufferUtil.address(direct);
        final CRC32C reference = new CRC32C();
        reference.update(array);
        final int expected = (int)reference.getValue();
        final int split = length / 3;

        assertEquals(expected, MemoryChecksum.update(MemoryChecksum.update(0, array, 0, split), address + split, length - split));
        assertEquals(expected, MemoryChecksum.update(MemoryChecksum.update(0, address, split), array, split, length - split));
        assertEquals(expected, MemoryChecksum.updateBitwise(MemoryChecksum.update(0, address, split), null, address + split, length - split));
        assertTrue(Fallbacks.taken().stream().noneMatch(fallback -> "checksum".equals(fallback.name())));
        Reference.reachabilityFence(direct);
    }
}

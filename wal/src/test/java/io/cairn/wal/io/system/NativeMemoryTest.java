package io.cairn.wal.io.system;

import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

final class NativeMemoryTest {
    /** The bytes that turn to zero show which range the kernel was given. */
    @ParameterizedTest
    @ValueSource(ints = {4_096, 16_384, 65_536})
    void shouldReleaseOnlyWholePagesInsideTheBuffer(final int pageSize) {
        assumeTrue(pageSize >= SystemPages.CURRENT.sizeBytes());
        final ByteBuffer all = NativeMemory.allocate(32 * pageSize);
        final int boundary = (int)(-BufferUtil.address(all) & pageSize - 1);
        new UnsafeBuffer(all).setMemory(0, all.capacity(), (byte)1);

        NativeMemory.release(all.slice(boundary + 128, 30 * pageSize - 256), new SystemPages(pageSize));

        for (int at = 0; at < all.capacity(); at += 64) {
            assertEquals(at >= boundary + pageSize && at < boundary + 29 * pageSize ? 0 : 1, all.get(at), "offset " + at);
        }
    }

    @ParameterizedTest
    @CsvSource({"4096, 2", "16384, 32", "65536, 512"})
    void shouldDeriveTheHugePageSize(final int pageSize, final long hugeMebibytes) {
        assertEquals(hugeMebibytes << 20, new SystemPages(pageSize).hugeSizeBytes());
    }

    @ParameterizedTest
    @CsvSource({"4096, 2", "2097152, 2", "2097153, 4"})
    void shouldGiveDirectIoWholeHugePagesAndReleaseThem(final int length, final int mebibytes) {
        assumeTrue(SystemPages.CURRENT.hugeSizeBytes() == 2 << 20);
        final ByteBuffer buffer = NativeMemory.allocateForDirectIo(length);
        assertEquals(0, BufferUtil.address(buffer) % (2 << 20));
        assertEquals(mebibytes << 20, buffer.capacity());
        new UnsafeBuffer(buffer).setMemory(0, buffer.capacity(), (byte)1);

        NativeMemory.release(buffer);

        assertEquals(ByteBuffer.allocate(buffer.capacity()), buffer);
    }

    @Test
    void shouldNotCountAsDirectMemory() {
        final BufferPoolMXBean direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> "direct".equals(pool.getName())).findFirst().orElseThrow();
        final long before = direct.getMemoryUsed();
        final ByteBuffer buffer = NativeMemory.allocate(512 << 20);
        assertTrue(direct.getMemoryUsed() - before < buffer.capacity() / 2);
    }

    @Test
    void shouldStayUsableThroughAViewAfterReleaseAndCollection() {
        final ByteBuffer view = NativeMemory.allocate(1 << 20).putLong(0, 7).duplicate();
        NativeMemory.release(view);
        System.gc();
        assertEquals(0, view.getLong(0));
        assertEquals(9, view.putLong(0, 9).getLong(0));
    }
}

package io.cairn.wal.io;

import org.junit.jupiter.api.Test;

import java.nio.ByteOrder;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

final class PlatformTest {
    @Test
    void shouldCompareKernelReleasesByNumber() {
        assertEquals(
            List.of("6.12", "6.12.0-1-amd64", "6.100-rc1", "7.0.3", "10"),
            Stream.of("", "unknown", "5.15.0-91-generic", "6", "6.8.12", "6.x", "6.12", "6.12.0-1-amd64", "6.100-rc1", "7.0.3", "10")
                .filter(release -> Platform.isAtLeast(release, 6, 12)).toList());
    }

    @Test
    void shouldAcceptOnly64BitLittleEndianLinux() {
        assertNull(Platform.problem("Linux", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "arm", "32", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "s390x", "64", ByteOrder.BIG_ENDIAN));
        assertEquals("Cairn needs 64-bit little-endian Linux, but this is Mac OS X on aarch64: run it in a Linux container or VM",
            Platform.problem("Mac OS X", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
    }
}

package io.cairn.wal.io;

import org.junit.jupiter.api.Test;

import java.nio.ByteOrder;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

final class PlatformTest {

    @Test
    void shouldAcceptOnly64BitLittleEndianLinux() {
        assertNull(Platform.problem("Linux", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "arm", "32", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "s390x", "64", ByteOrder.BIG_ENDIAN));
        assertEquals("Cairn needs 64-bit little-endian Linux, but this is Mac OS X on aarch64: run it in a Linux container or VM",
            Platform.problem("Mac OS X", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
    }
}

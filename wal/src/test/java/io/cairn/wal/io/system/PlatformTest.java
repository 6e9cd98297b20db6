package io.cairn.wal.io.system;

import org.junit.jupiter.api.Test;

import java.nio.ByteOrder;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

final class PlatformTest {

    @Test
    void shouldAcceptOnly64BitLittleEndianJvmsOnKnownSystems() {
        assertNull(Platform.problem("Linux", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "arm", "32", ByteOrder.LITTLE_ENDIAN));
        assertNotNull(Platform.problem("Linux", "s390x", "64", ByteOrder.BIG_ENDIAN));
        assertNull(Platform.problem("Mac OS X", "aarch64", "64", ByteOrder.LITTLE_ENDIAN));
        assertNull(Platform.problem("Windows 11", "amd64", "64", ByteOrder.LITTLE_ENDIAN));
        assertEquals(
            "Cairn needs a 64-bit little-endian JVM on Linux, macOS or Windows, but this is FreeBSD on amd64: use one, or a Linux container",
            Platform.problem("FreeBSD", "amd64", "64", ByteOrder.LITTLE_ENDIAN));
    }
}

package io.cairn.snapshot.plan;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class DiskUseTest {
    @ParameterizedTest
    @CsvSource({"50, 60", "100, 60", "140, 20", "160, 0", "1000, 0"})
    void shouldChargeLinkedFilesToTheVolumeBeyondTheLimitFirst(final long freeBytes, final long unfreeableBytes) {
        final DiskUse use = new DiskUse();
        use.limitRoomBytes = 100;
        use.linkedBytes = 60;
        use.freeBytes = freeBytes;
        assertEquals(unfreeableBytes, use.unfreeableBytes());
    }
}

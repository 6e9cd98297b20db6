package io.cairn.wal;

import io.cairn.wal.io.IoBudget;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PreparationThrottleTest {
    private static final int MIB = 1 << 20;

    @Test
    void shouldLetASlowAppenderGoOnInLittleRoom() {
        assertTrue(PreparationThrottle.isSpaceSufficient(2 * MIB, 4_000, MIB, 64 * MIB));
        assertFalse(PreparationThrottle.isSpaceSufficient(2 * MIB, 40_000, MIB, 64 * MIB));
        assertTrue(PreparationThrottle.isSpaceSufficient(2 * MIB, 40_000, 32 * MIB, 64 * MIB));
        assertFalse(PreparationThrottle.isSpaceSufficient(2 * MIB, 0, 0, 64 * MIB), "nothing is known of the rate yet");
    }

    @Test
    void shouldFsyncAnUrgentSegmentInParts() {
        final WalContext context = new LogFixture(Path.of("/log")).context();
        // Without an appender every segment is urgent.
        final PreparationThrottle pace =
            new PreparationThrottle(
                true, new IoBudget(), new PreTouch(context, new CursorRegistry(), new RecordLengths(context)),
                new ArrayDeque<>(), () -> false, () -> 0);
        pace.beginSegment(16 * MIB);

        assertEquals(16, IntStream.range(0, 16 * MIB / PreparationThrottle.SLICE_LENGTH).filter(slice -> pace.endSlice(true)).count());
    }
}

package io.cairn.engine.embedded.call;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The marks of asynchronous writes never miss a key, and hardly ever report another. */
final class PendingWritesTest {
    private static final int IN_FLIGHT_MAX = 8_192;

    private final PendingWrites.Sets sets = new PendingWrites.Sets();
    private final PendingWrites pending = new PendingWrites(sets);

    private static byte[] key(final int number, final int length) {
        return ByteBuffer.allocate(length).putInt(length - Integer.BYTES, number).array();
    }

    private long[] add(final byte[] key) {
        final long[] marks = pending.marksOfKey(1, key);
        sets.allocate(IN_FLIGHT_MAX);
        pending.add(marks);
        return marks;
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 8, 11, 16, 40})
    void shouldReportExactlyTheKeysOfAFullWindow(final int length) {
        IntStream.range(0, IN_FLIGHT_MAX).forEach(number -> add(key(number, length)));

        for (int number = 0; number < 100_000; number++) {
            assertEquals(number < IN_FLIGHT_MAX, pending.mayChangeKey(1, key(number, length)));
        }
    }

    @Test
    void shouldMissNoKeyAndSpareOtherTablesWhenTheSetOverflows() {
        final List<long[]> added = IntStream.range(0, 100_000).mapToObj(number -> add(key(number, 8))).toList();
        for (int number = 0; number < added.size(); number++) {
            assertTrue(pending.mayChangeKey(1, key(number, 8)));
            assertFalse(pending.mayChangeKey(2, key(number, 8)));
            pending.remove(added.get(number));
        }
        assertFalse(pending.mayChangeAnything());
    }

    @Test
    void shouldKeepAKeyUntilItsLastWriteIsDone() {
        add(key(2, 8));
        final long[] first = add(key(1, 8));
        final long[] second = add(key(1, 8));
        pending.remove(second);
        assertTrue(pending.mayChangeKey(1, key(1, 8)));
        pending.remove(first);
        assertFalse(pending.mayChangeKey(1, key(1, 8)));
    }
}

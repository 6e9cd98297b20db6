package io.cairn.engine.embedded.call;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

class CommandArraysTest {
    private final CommandArrays arrays = new CommandArrays(1_000);

    @Test
    void shouldKeepTheNewestArraysWithinItsLimit() {
        final byte[] first = arrays.take(400);
        final byte[] second = arrays.take(400);
        final byte[] third = arrays.take(400);
        arrays.give(first);
        arrays.give(second);
        arrays.give(third);
        arrays.give(arrays.take(400));
        arrays.give(new byte[1_001]);

        assertSame(third, arrays.take(400));
        assertSame(second, arrays.take(400));
        assertNotSame(first, arrays.take(400));
    }

    @Test
    void shouldReplaceAnArrayThatIsTooShort() {
        arrays.give(arrays.take(100));
        assertTrue(arrays.take(200).length >= 200);
    }
}

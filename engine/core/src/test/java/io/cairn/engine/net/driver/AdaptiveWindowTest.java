package io.cairn.engine.net.driver;

import io.aeron.driver.CongestionControl;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The window follows what the path carries, within its bounds. */
final class AdaptiveWindowTest {
    private static final int MAX = 2 << 20;

    private final AdaptiveWindow window = new AdaptiveWindow(MAX, () -> { });
    private long position;

    private int receive(final int bytes, final boolean isGapFound) {
        final long from = position;
        position += bytes;
        return CongestionControl.receiverWindowLength(window.onTrackRebuild(0, position, position, position + 1, from, position, isGapFound));
    }

    @Test
    void shouldDoubleUpToTheSocketBufferWithoutLoss() {
        int length = window.initialWindowLength();
        for (final int expected : new int[] {256 << 10, 512 << 10, 1 << 20, MAX, MAX}) {
            length = receive(length, false);
            assertEquals(expected, length);
        }
    }

    @Test
    void shouldHalveOnceForTheGapsOfOneWindowAndThenGrowSlowly() {
        for (int i = 0; i < 4; i++) {
            receive(MAX, false);
        }
        assertEquals(MAX / 2, receive(0, true));
        assertEquals(MAX / 2, receive(MAX / 2, true));
        assertEquals(MAX / 2 + MAX / 16, receive(MAX / 2, false));
    }

    @Test
    void shouldKeepItsMinimumUnderConstantLoss() {
        for (int i = 0; i < 4; i++) {
            assertEquals(AdaptiveWindow.LENGTH_MIN, receive(MAX, true));
        }
        assertEquals(1 << 15, new AdaptiveWindow(1 << 15, () -> { }).initialWindowLength());
    }
}

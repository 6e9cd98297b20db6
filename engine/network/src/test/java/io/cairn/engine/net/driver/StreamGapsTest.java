package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Which ranges are requested, and when. */
final class StreamGapsTest {
    private static final int TERM = 1 << 20;
    private static final int MTU = 1_000;

    private final StreamGaps gaps = new StreamGaps(TERM, MTU);

    private String naksAt(final long nowMs) {
        final List<String> naks = new ArrayList<>();
        gaps.request((term, offset, length) -> naks.add(term + ":" + offset + "+" + length), 4_500, 100_000_000, nowMs * 1_000_000);
        return String.join(" ", naks);
    }

    private void receive(final int... offsets) {
        for (final int offset : offsets) {
            gaps.onReceived(7, offset, MTU, 0);
        }
    }

    @Test
    void shouldRequestAllGapsAtOnceAndRepeatOnlyWhatIsOverdue() {
        receive(0, 2_000, 6_000);
        assertEquals("7:1000+1000 7:3000+3000", naksAt(0));
        receive(1_000, 4_000);
        assertEquals("", naksAt(120));
        assertEquals("7:3000+1000 7:5000+1000", naksAt(130));
        assertEquals(2_000, gaps.missingBytes());
    }

    @Test
    void shouldRepeatTheRequestForAShortGapWithinALongRoundTrip() {
        receive(0, 1_128);
        for (int i = 0; i < 100; i++) {
            assertEquals("7:1000+128", naksAt(64 * i));
            assertEquals("", naksAt(64 * i + 63));
        }
    }

    @Test
    void shouldRequestALongGapInParts() {
        receive(0, 8_000);
        assertEquals("7:1000+4500", naksAt(0));
        receive(1_000, 2_000, 3_000);
        assertEquals("", naksAt(100));
        receive(4_000);
        assertEquals("7:5000+3000", naksAt(100));
    }

    @Test
    void shouldRequestEachTermOfAGapWhenTheTermIdWraps() {
        gaps.onReceived(Integer.MAX_VALUE, TERM - 1_100, MTU, 0);
        assertEquals(1_100, gaps.onReceived(Integer.MIN_VALUE, 1_000, 0, 0));
        assertEquals(Integer.MAX_VALUE + ":" + (TERM - 100) + "+100", naksAt(0));
        assertEquals("", naksAt(1));
        gaps.onReceived(Integer.MAX_VALUE, TERM - 100, 100, 0);
        assertEquals(Integer.MIN_VALUE + ":0+1000", naksAt(2));
    }

    @Test
    void shouldRequestAnUnknownGapOnlyWhenAeronRepeatsIt() {
        receive(1_000);
        gaps.onFirstGap(7, 0, MTU);
        assertEquals("", naksAt(0));
        gaps.onFirstGap(7, 0, MTU);
        assertEquals("7:0+1000", naksAt(0));
    }

    @Test
    void shouldRequestAeronsGapWhateverArrivedBefore() {
        final Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            gaps.onReceived(random.nextInt(), random.nextInt(), random.nextInt(), 0);
            for (int i = 0; i < 4 * StreamGaps.COUNT_MAX; i++) {
                gaps.onReceived(7, round % 2 == 0 ? 2 * MTU * i : random.nextInt(TERM), random.nextInt(MTU), 0);
            }
            final int offset = random.nextInt(TERM - MTU);
            gaps.onFirstGap(7, offset, MTU);
            gaps.onFirstGap(7, offset, MTU);
            assertTrue(naksAt(1_000L * round).startsWith("7:" + offset + "+"), "round " + round);
        }
    }
}

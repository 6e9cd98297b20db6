package io.cairn.engine.net.auth;

import io.aeron.protocol.DataHeaderFlyweight;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class FrameCheckerTest {
    private static final int TERM = 1 << 16;
    private static final int UNIT = 32;

    private static DataHeaderFlyweight datagram(final int[] starts, final int from, final int to) {
        final int length = starts[to] - starts[from];
        final DataHeaderFlyweight datagram = Frames.data(1, 7, starts[from], 0, length);
        for (int i = from; i < to; i++) {
            final int frameLength = starts[i + 1] - starts[i];
            datagram.putBytes(starts[i] - starts[from], Frames.data(1, 7, starts[i], frameLength, frameLength), 0, frameLength);
        }
        return datagram;
    }

    /** Datagrams of any grouping arrive in any order, mixed with forged ones that begin inside a frame. */
    @Test
    void shouldPassEveryByteOnceAndNoOverlap() {
        for (int seed = 0; seed < 50; seed++) {
            final Random random = new Random(seed);
            final int[] starts = new int[301];
            Arrays.setAll(starts, i -> i == 0 ? 0 : starts[i - 1] + UNIT * (2 + random.nextInt(4)));
            final FrameChecker checker = new FrameChecker(Frames.setup(1, 7, TERM));
            final BitSet written = new BitSet();
            for (int round = 0; written.cardinality() < starts[300]; round++) {
                assertTrue(round < 5_000, "seed " + seed);
                final int from = round % 4 == 0 ? Arrays.binarySearch(starts, written.nextClearBit(0)) : random.nextInt(300);
                final DataHeaderFlyweight datagram = datagram(starts, from, Math.min(300, from + 1 + random.nextInt(3)));
                final int taken = checker.acceptFrames(datagram, datagram.capacity(), true);
                assertTrue(written.get(starts[from], starts[from] + taken).isEmpty(), "seed " + seed);
                assertTrue(taken > 0 || round % 4 != 0, "a retransmission of the first gap always passes");
                written.set(starts[from], starts[from] + taken);
                if (taken > 0) {
                    assertEquals(0, checker.acceptFrames(Frames.data(1, 7, starts[from] + UNIT, UNIT * 2, UNIT * 2), UNIT * 2, true));
                }
            }
        }
    }

    @Test
    void shouldRefuseAFrameThatReachesIntoLaterBytesOrBeyondTheTerm() {
        final FrameChecker checker = new FrameChecker(Frames.setup(1, 7, TERM));
        assertEquals(0, checker.acceptFrames(Frames.data(1, 7, 64, 64, 64), 64, false));
        assertEquals(64, checker.acceptFrames(Frames.data(1, 7, 64, 64, 64), 64, true));
        assertEquals(0, checker.acceptFrames(Frames.data(1, 7, 0, 96, 96), 96, true));
        assertEquals(0, checker.acceptFrames(Frames.data(1, 7, 128, TERM, 64), 64, true));
    }
}

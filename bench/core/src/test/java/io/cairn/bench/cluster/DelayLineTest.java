package io.cairn.bench.cluster;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class DelayLineTest {
    private static final long MS = 1_000_000;
    /** With its headers, such a datagram takes a millisecond at 8 Mbit/s. */
    private static final int LENGTH = 972;

    private final List<Integer> delivered = new ArrayList<>();

    private DelayLine line(final NetworkPath path) {
        return new DelayLine(path, new SplittableRandom(path.seed()), (route, buffer, offset, length) -> {
            assertEquals(LENGTH, length);
            assertEquals((byte) route, buffer.getByte(offset + length - 1));
            delivered.add(route);
        });
    }

    private static DelayLine.Outcome offer(final DelayLine line, final int number, final long nowNs) {
        return line.offer(number, ByteBuffer.allocate(LENGTH).put(LENGTH - 1, (byte) number), LENGTH, nowNs);
    }

    @Test
    void shouldDeliverInOrderAfterHalfTheRoundTripWhatItDoesNotLose() {
        final DelayLine line = line(new NetworkPath(50 * MS, 1, 0, 0, 1));
        final List<Integer> kept = IntStream.range(0, 10_000).filter(i -> offer(line, i, 0) != DelayLine.Outcome.LOST).boxed().toList();

        assertEquals(9_900, kept.size(), 40);
        assertEquals(1, line.release(25 * MS - 1));
        assertEquals(List.of(), delivered);
        assertEquals(Long.MAX_VALUE, line.release(25 * MS));
        assertEquals(kept, delivered);
    }

    @Test
    void shouldKeepTheOrderWhenThePathGetsShorter() {
        final DelayLine line = line(new NetworkPath(70 * MS, 0, 0, 0, 1));
        offer(line, 0, 0);
        line.changePath(new NetworkPath(30 * MS, 0, 0, 0, 1));
        offer(line, 1, MS);

        assertEquals(MS, line.release(34 * MS));
        assertEquals(List.of(), delivered);
        line.release(35 * MS);
        assertEquals(List.of(0, 1), delivered);
    }

    @Test
    void shouldSpaceDatagramsByTheBandwidthAndDropWhatExceedsTheQueue() {
        final DelayLine line = line(new NetworkPath(20 * MS, 0, 8_000_000, 3_000, 1));
        IntStream.range(0, 3).forEach(i -> assertEquals(DelayLine.Outcome.DELAYED, offer(line, i, 0)));

        assertEquals(DelayLine.Outcome.OVERFLOWED, offer(line, 3, MS - 1));
        assertEquals(DelayLine.Outcome.DELAYED, offer(line, 4, MS));
        assertEquals(MS, line.release(12 * MS));
        assertEquals(List.of(0, 1), delivered);
        line.release(14 * MS);
        assertEquals(List.of(0, 1, 2, 4), delivered);
    }
}

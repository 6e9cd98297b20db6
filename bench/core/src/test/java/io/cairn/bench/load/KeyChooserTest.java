package io.cairn.bench.load;

import org.junit.jupiter.api.Test;

import java.util.BitSet;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class KeyChooserTest {
    private static final int KEYS = 100_000;

    private final Function<SplittableRandom, IntSupplier> choosers = KeyChooser.perThread(KeyChooser.Distribution.ZIPFIAN, KEYS);

    @Test
    void shouldGiveTheHottestKeyItsShare() {
        final int draws = 200_000;
        final int[] counts = new int[KEYS];
        IntStream.generate(choosers.apply(new SplittableRandom(1))).limit(draws).forEach(key -> counts[key]++);

        final double zeta = IntStream.rangeClosed(1, KEYS).mapToDouble(rank -> Math.pow(rank, -0.99)).sum();
        assertEquals(1 / zeta, (double) IntStream.of(counts).max().orElseThrow() / draws, 0.003);
    }

    @Test
    void shouldGiveASecondThreadKeysThatTheFirstNeverRead() {
        final BitSet seen = new BitSet();
        IntStream.generate(choosers.apply(new SplittableRandom(1))).limit(300_000).forEach(seen::set);

        assertTrue(IntStream.generate(choosers.apply(new SplittableRandom(2))).limit(10_000).filter(key -> !seen.get(key)).count() > 300);
    }
}

package io.cairn.bench.load;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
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
    void shouldChooseKeysThatAreAdjacentInTheStore() {
        final KeyBytes bytes = new KeyBytes(16, 8);
        final Comparator<Integer> byKey = Comparator.comparing(number -> bytes.key(number).byteArray().clone(), Arrays::compareUnsigned);
        assertEquals(
            IntStream.range(0, 100).boxed().sorted(byKey).limit(10).toList(),
            IntStream.generate(KeyChooser.adjacent(10, 100)::next).limit(30).distinct().boxed().sorted(byKey).toList());
    }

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

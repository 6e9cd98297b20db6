package io.cairn.bench.load;

import java.util.Arrays;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/**
 * A cyclic sequence of key numbers, generated before the measurement so that choosing a key costs one array read.
 *
 * <p>Owned by the generator thread.
 */
public final class KeyChooser {
    /** The probability distribution of key accesses. */
    public enum Distribution {
        /** Every key is equally likely. */
        UNIFORM,
        /** Zipfian with exponent 0.99: a few hot keys, scattered over the key space. */
        ZIPFIAN,
        /** Key numbers in ascending order, wrapping around to 0. */
        SEQUENTIAL;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final int DRAWN_MAX = 1 << 21;

    private final int[] drawn;
    private final int length;
    private int position;

    private KeyChooser(final int[] drawn, final int length) {
        this.drawn = drawn;
        this.length = length;
    }

    /** Generates a sequence over {@code keys} key numbers, which must be at least 1. */
    public static KeyChooser draw(final Distribution distribution, final int keys, final long seed) {
        if (keys < 1) {
            throw new IllegalArgumentException("keys must be at least 1, not " + keys);
        }
        if (distribution == Distribution.SEQUENTIAL) {
            return new KeyChooser(null, keys);
        }
        final int[] drawn = new int[Math.min(DRAWN_MAX, Math.max(1 << 16, Integer.highestOneBit(keys) << 1))];
        final IntSupplier source = perThread(distribution, keys).apply(new SplittableRandom(seed));
        Arrays.setAll(drawn, i -> source.getAsInt());
        return new KeyChooser(drawn, drawn.length);
    }

    /** Returns a cycle of those {@code count} key numbers below {@code keys} whose {@link KeyBytes keys} sort first. */
    public static KeyChooser adjacent(final int count, final int keys) {
        // Keys sort as unsigned numbers.
        final IntToLongFunction order = number -> KeyBytes.mix(number) ^ Long.MIN_VALUE;
        final long last = IntStream.range(0, keys).mapToLong(order).sorted().skip(count - 1).findFirst().orElseThrow();
        return new KeyChooser(IntStream.range(0, keys).filter(number -> order.applyAsLong(number) <= last).toArray(), count);
    }

    /**
     * Returns a factory of per-thread key sources, each of which draws keys on demand from its own random generator. Threads that shared one
     * pregenerated sequence would repeat each other's keys and inflate the store's cache hit rate.
     *
     * @param keys the number of keys, at least 1.
     */
    public static Function<SplittableRandom, IntSupplier> perThread(final Distribution distribution, final int keys) {
        return switch (distribution) {
            case UNIFORM -> random -> () -> random.nextInt(keys);
            case SEQUENTIAL -> random -> {
                final KeyChooser cycle = new KeyChooser(null, keys);
                cycle.position = Math.floorMod(random.nextInt(), keys);
                return cycle::next;
            };
            case ZIPFIAN -> {
                final Zipfian zipfian = new Zipfian(keys);
                yield random -> () -> zipfian.next(random);
            }
        };
    }

    /** Returns the next zero-based key number. */
    public int next() {
        final int key = drawn == null ? position : drawn[position];
        position = position + 1 == length ? 0 : position + 1;
        return key;
    }
}

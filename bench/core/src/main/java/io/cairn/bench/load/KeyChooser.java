package io.cairn.bench.load;

import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * A sequence of key numbers that was drawn before the measurement, so that choosing a key costs one array read. The sequence repeats when it ends.
 *
 * <p>Owned by the generator's thread.
 */
public final class KeyChooser {
    /** How keys are drawn. */
    public enum Distribution {
        /** Every key equally likely. */
        UNIFORM,
        /** Few keys hot, exponent 0.99, hot keys scattered. */
        ZIPFIAN,
        /** 0, 1, 2, … and again from 0. */
        SEQUENTIAL;

        /**
         * Reads the name as a person writes it.
         *
         * @param name in any case.
         */
        public static Distribution parse(final String name) {
            for (final Distribution distribution : values()) {
                if (distribution.name().equalsIgnoreCase(name)) {
                    return distribution;
                }
            }
            throw new IllegalArgumentException("unknown distribution '" + name + "': uniform, zipfian or sequential");
        }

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

    /**
     * Draws a sequence.
     *
     * @param keys         number of keys, at least 1.
     * @return a chooser at the start of its sequence.
     */
    public static KeyChooser draw(final Distribution distribution, final int keys, final long seed) {
        if (keys < 1) {
            throw new IllegalArgumentException("keys must be at least 1, not " + keys);
        }
        if (distribution == Distribution.SEQUENTIAL) {
            return new KeyChooser(null, keys);
        }
        final int[] drawn = new int[Math.min(DRAWN_MAX, Math.max(1 << 16, Integer.highestOneBit(keys) << 1))];
        final IntSupplier source = perThread(distribution, keys).apply(new SplittableRandom(seed));
        for (int i = 0; i < drawn.length; i++) {
            drawn[i] = source.getAsInt();
        }
        return new KeyChooser(drawn, drawn.length);
    }

    /**
     * Draws each key when it is needed. Threads that shared a drawn sequence would repeat each other's keys, and find them in the store's cache.
     *
     * @param keys number of keys, at least 1.
     * @return makes the keys of one thread from its own random numbers.
     */
    public static Function<SplittableRandom, IntSupplier> perThread(final Distribution distribution, final int keys) {
        return switch (distribution) {
            case UNIFORM -> random -> () -> random.nextInt(keys);
            case SEQUENTIAL -> random -> new KeyChooser(null, keys).startingAt(random.nextInt())::next;
            case ZIPFIAN -> {
                final Zipfian zipfian = new Zipfian(keys);
                yield random -> () -> zipfian.next(random);
            }
        };
    }

    /**
     * The next key of the sequence.
     *
     * @return number of a key, from 0.
     */
    public int next() {
        final int key = drawn == null ? position : drawn[position];
        position = position + 1 == length ? 0 : position + 1;
        return key;
    }

    /**
     * The same sequence for another thread.
     *
     * @param offset where it starts, modulo its length.
     * @return a chooser with its own position.
     */
    public KeyChooser startingAt(final int offset) {
        final KeyChooser chooser = new KeyChooser(drawn, length);
        chooser.position = Math.floorMod(offset, length);
        return chooser;
    }
}

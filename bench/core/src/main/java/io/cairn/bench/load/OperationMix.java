package io.cairn.bench.load;

import java.util.Arrays;
import java.util.SplittableRandom;

/** A cyclic sequence of operation types, drawn by weight before the measurement. Owned by the generator thread. */
public final class OperationMix {
    private static final int DRAWN = 1 << 14;

    private final byte[] drawn;
    private int position;

    private OperationMix(final byte[] drawn) {
        this.drawn = drawn;
    }

    /** Returns a mix that consists of a single {@link LoadOperation}. */
    public static OperationMix only(final int operation) {
        return new OperationMix(new byte[] {(byte) operation});
    }

    /**
     * Draws a random mix, which is deterministic for a given seed.
     *
     * @param weights the relative frequency of each {@link LoadOperation}, indexed by its number. At least one must be positive.
     */
    public static OperationMix weighted(final double[] weights, final long seed) {
        final double sum = Arrays.stream(weights).sum();
        if (weights.length > LoadOperation.COUNT || !(sum > 0)) {
            throw new IllegalArgumentException("weights must be at most " + LoadOperation.COUNT + " and one above 0");
        }
        final SplittableRandom random = new SplittableRandom(seed);
        final byte[] drawn = new byte[DRAWN];
        for (int i = 0; i < DRAWN; i++) {
            double left = random.nextDouble() * sum;
            int operation = 0;
            while (operation < weights.length - 1 && left >= weights[operation]) {
                left -= weights[operation];
                operation++;
            }
            drawn[i] = (byte) operation;
        }
        return new OperationMix(drawn);
    }

    int next() {
        final int operation = drawn[position];
        position = position + 1 == drawn.length ? 0 : position + 1;
        return operation;
    }
}

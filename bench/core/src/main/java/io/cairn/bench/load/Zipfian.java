package io.cairn.bench.load;

import java.util.SplittableRandom;

/**
 * The Zipfian distribution of Gray et al., "Quickly generating billion-record synthetic databases" (SIGMOD 1994), with ranks scattered over the key
 * space, as in YCSB. Immutable.
 */
final class Zipfian {
    private static final double EXPONENT = 0.99;
    private static final double ALPHA = 1 / (1 - EXPONENT);
    private static final double ZETA_OF_TWO = 1 + Math.pow(0.5, EXPONENT);

    private final int keys;
    private final double zeta;
    private final double eta;

    Zipfian(final int keys) {
        this.keys = keys;
        double sum = 0;
        for (int rank = 1; rank <= keys; rank++) {
            sum += 1 / Math.pow(rank, EXPONENT);
        }
        zeta = sum;
        eta = keys < 3 ? 1 : (1 - Math.pow(2.0 / keys, 1 - EXPONENT)) / (1 - ZETA_OF_TWO / zeta);
    }

    int next(final SplittableRandom random) {
        final double u = random.nextDouble();
        final long rank = u * zeta < 1 ? 0 : u * zeta < ZETA_OF_TWO ? 1 : (long) (keys * Math.pow(eta * u - eta + 1, ALPHA));
        return (int) Long.remainderUnsigned(KeyBytes.mix(Math.min(rank, keys - 1L)), keys);
    }
}

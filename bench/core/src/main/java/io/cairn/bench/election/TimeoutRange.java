package io.cairn.bench.election;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The election timeout ranges of the Raft paper's figure 16, each with the paper's measured time without a leader in milliseconds at
 * {@link #PERCENTILES}. The values were read from the same figure in D. Ongaro, <i>Consensus: Bridging Theory and Practice</i> (figure 9.4, CC BY
 * 4.0).
 */
public enum TimeoutRange {
    /** A fixed timeout without randomization. */
    FROM_150_TO_150(150, 150, true, 54_600,
        9_865, 13_818, 17_401, 19_969, 27_169, 31_993, 36_457, 41_104, 50_090, 57_178, 66_362, 84_933, 121_426, 527_964, 527_964),
    FROM_150_TO_151(150, 151, true, 1_537, 86.9, 113.9, 287.2, 434.4, 689.2, 849.1, 1_021, 1_199, 1_475, 1_779, 2_238, 3_132, 4_007, 6_013, 8_231),
    FROM_150_TO_155(150, 155, true, 345, 86.6, 93.1, 106.4, 119.2, 143.1, 243.8, 266.9, 287.3, 308.1, 419.5, 453, 609.4, 763.7, 1_242, 2_143),
    FROM_150_TO_175(150, 175, true, 164, 86.9, 89.5, 101.9, 106.8, 116, 124.4, 133.1, 141, 150.2, 159.7, 172.6, 291.2, 313.5, 466.8, 610),
    FROM_150_TO_200(150, 200, true, 156, 91.2, 94.1, 104.4, 110.5, 119.6, 129.1, 138.1, 146.5, 154, 162.2, 172.4, 193.5, 296.3, 352, 512.4),
    /** The range that the paper recommends. It appears in both panels of the figure. */
    FROM_150_TO_300(150, 300, true, 181, 92.8, 103.2, 114.8, 124.6, 138.2, 148.5, 159.7, 171.3, 184.8, 199.6, 216.7, 244.2, 265.2, 414.6, 603.2),
    /** The shortest range, whose minimum is below the broadcast time. */
    FROM_12_TO_24(12, 24, false, 34.7, 15.5, 16.7, 18.5, 19.7, 22.9, 25.8, 27.9, 30, 32.8, 39.1, 44.6, 53, 66.7, 86.9, 151.6),
    FROM_25_TO_50(25, 50, false, 47.9, 24.2, 25.3, 28.9, 30.5, 33.7, 36.8, 39.7, 43, 46.3, 50.4, 55.2, 73.7, 83.1, 118.9, 276.3),
    FROM_50_TO_100(50, 100, false, 71.4, 37.3, 39.1, 44.1, 47.5, 54, 58.5, 62.1, 66.7, 70.9, 76.6, 83.9, 95.8, 119.8, 168.8, 253.2),
    FROM_100_TO_200(100, 200, false, 125.5, 66.7, 68.9, 77.7, 85.1, 95.5, 104.7, 110.9, 120.1, 128.8, 139.7, 152.3, 165.5, 182.5, 277, 335.1);

    /** The percentiles at which the paper's curves were sampled: 0 is the shortest trial and 100 the longest. */
    public static final List<Integer> PERCENTILES = List.of(0, 1, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 95, 99, 100);

    private static final int MEDIAN = PERCENTILES.indexOf(50);
    private static final int P99 = PERCENTILES.indexOf(99);
    private static final double NS_PER_MS = 1e6;

    private final int minMs;
    private final int maxMs;
    private final boolean isInUpperPanel;
    private final double paperMeanMs;
    private final double[] paperMs;

    TimeoutRange(final int minMs, final int maxMs, final boolean isInUpperPanel, final double paperMeanMs, final double... paperMs) {
        this.minMs = minMs;
        this.maxMs = maxMs;
        this.isInUpperPanel = isInUpperPanel;
        this.paperMeanMs = paperMeanMs;
        this.paperMs = paperMs;
    }

    /** Returns the range in milliseconds as the figure and the command line write it, such as {@code 150-300}. */
    public String label() {
        return minMs + "-" + maxMs;
    }

    /**
     * Returns true if the range appears in the given panel of the figure. The upper panel varies the randomization, and the lower panel varies the
     * minimum timeout.
     */
    public boolean isInPanel(final boolean isUpper) {
        return isUpper == isInUpperPanel || this == FROM_150_TO_300;
    }

    public long minNs() {
        return TimeUnit.MILLISECONDS.toNanos(minMs);
    }

    public long maxNs() {
        return TimeUnit.MILLISECONDS.toNanos(maxMs);
    }

    /** Returns the heartbeat interval, which is half the minimum timeout, as in the paper. */
    public long heartbeatNs() {
        return minNs() / 2;
    }

    /** Returns the paper's time without a leader at the given index of {@link #PERCENTILES}. */
    public double paperNs(final int index) {
        return paperMs[index] * NS_PER_MS;
    }

    /** Returns the paper's median, mean, p99 and maximum in nanoseconds, in the order of {@link Distribution#statistics}. */
    public List<Double> paperFigures() {
        return List.of(paperNs(MEDIAN), paperMeanMs * NS_PER_MS, paperNs(P99), paperNs(paperMs.length - 1));
    }
}

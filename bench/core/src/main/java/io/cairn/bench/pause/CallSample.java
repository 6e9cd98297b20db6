package io.cairn.bench.pause;

/**
 * Keeps the due time and the latency of calls, because the pauses around them are known only afterwards. If there are too many, each has the same
 * chance to be kept, whatever its latency (Vitter's algorithm R). Owned by one thread, and does not allocate after construction.
 */
public final class CallSample {
    /** The threads of one measurement keep this many calls together, in 4 MiB. */
    private static final int CALLS = 1 << 19;
    private static final int CALLS_PER_THREAD_MIN = 1 << 10;
    /** Due times are kept in units of 66 µs, and repeat after three days. */
    private static final int DUE_SHIFT = 16;
    private static final int SERIES_MASK = 15;

    /** The due time in the upper half. The lower half is the latency as a float, whose last four bits are replaced by the series. */
    private final long[] calls;
    private long seen;
    private long random = 0x9E3779B97F4A7C15L;

    /** Receives the calls that were kept. */
    @FunctionalInterface
    interface Visitor {
        void onCall(int series, long dueNs, long latencyNs);
    }

    /** Creates the sample of one of so many threads. */
    public CallSample(final int threads) {
        calls = new long[Math.max(CALLS_PER_THREAD_MIN, CALLS / threads)];
    }

    /**
     * Records one call.
     *
     * @param series a number from 0 to 15 for the kind of call.
     * @param dueNs when it was due by {@link System#nanoTime}, or in a closed loop when it was made.
     */
    public void record(final int series, final long dueNs, final long latencyNs) {
        final long slot = seen++ < calls.length ? seen - 1 : nextBelow(seen);
        if (slot < calls.length) {
            calls[(int) slot] = dueNs >> DUE_SHIFT << Integer.SIZE | Float.floatToRawIntBits(Math.max(0, latencyNs)) & ~SERIES_MASK | series;
        }
    }

    private long nextBelow(final long bound) {
        random = random * 6364136223846793005L + 1442695040888963407L;
        return Math.multiplyHigh(random >>> 1, bound << 1);
    }

    public void reset() {
        seen = 0;
    }

    /** Returns for how many calls each one stands that was kept. */
    double weight() {
        return Math.max(1, (double) seen / calls.length);
    }

    /** @param nearNs any time within a day of the calls. */
    void forEach(final long nearNs, final Visitor visitor) {
        final long near = nearNs >> DUE_SHIFT;
        for (int i = 0; i < Math.min(seen, calls.length); i++) {
            final int distance = (int) (calls[i] >> Integer.SIZE) - (int) near;
            visitor.onCall((int) calls[i] & SERIES_MASK, near + distance << DUE_SHIFT, (long) Float.intBitsToFloat((int) calls[i] & ~SERIES_MASK));
        }
    }
}

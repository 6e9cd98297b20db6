package io.cairn.bench.report;

/** The outcome of a {@link MetricComparison}. */
public enum Verdict {
    BETTER,
    WORSE,
    /** The medians are within the tolerance. */
    TIE,
    /** Chance, the disk or the machine's pauses could have caused the difference. */
    UNDECIDED,
    /** One side has no range, so nothing can be decided. */
    SINGLE_RUN,
    /** A run had too few calls to measure the percentile. */
    TOO_FEW_CALLS,
    /** The calls of the two sides did not do the same; see {@link Work}. */
    DIFFERENT_WORK,
    /** The faster side did not keep the offered rate, so its latency is that of its queue. */
    SATURATED;

    boolean isInconclusive() {
        return this != BETTER && this != WORSE && this != TIE;
    }

    @Override
    public String toString() {
        return Figures.name(this).replace('_', ' ');
    }
}

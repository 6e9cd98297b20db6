package io.cairn.bench.report;

/** The outcome of a {@link MetricComparison}. */
public enum Verdict {
    BETTER("better"),
    WORSE("worse"),
    /** The medians are within the tolerance. */
    TIE("tie"),
    /** The medians differ, but chance or the disk could have caused that. */
    UNDECIDED("undecided"),
    /** One side has no range, so nothing can be decided. */
    SINGLE_RUN("single run"),
    /** A run had too few calls to measure the percentile. */
    TOO_FEW_CALLS("too few calls");

    private final String text;

    Verdict(final String text) {
        this.text = text;
    }

    boolean isInconclusive() {
        return this != BETTER && this != WORSE && this != TIE;
    }

    @Override
    public String toString() {
        return text;
    }
}

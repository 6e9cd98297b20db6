package io.cairn.bench.tune;

import java.util.List;

/**
 * The tuning result for one setting. Immutable.
 *
 * @param value the chosen value.
 * @param measurements the measurements of each tried value, starting with the current one; empty if none was tried.
 */
public record Decision(Tunable tunable, String value, List<Measurements> measurements) {
    /**
     * Chooses the best value. A candidate replaces the best so far only if it is clearly faster, so the earlier value wins a tie.
     *
     * @param measurements the measurements of each value, starting with the current one.
     */
    public static Decision choose(final Tunable tunable, final List<Measurements> measurements) {
        Measurements best = measurements.get(0);
        for (final Measurements candidate : measurements) {
            if (candidate.isBetterThan(best)) {
                best = candidate;
            }
        }
        return new Decision(tunable, best.value(), measurements);
    }

    /** Returns a decision that keeps the current value without measuring. */
    public static Decision untried(final Tunable tunable) {
        return new Decision(tunable, tunable.currentValue(), List.of());
    }

    /** Returns true if the chosen value differs from the original one. */
    public boolean isChanged() {
        return !value.equals(tunable.currentValue());
    }

    /** Explains the decision, as a phrase without a final full stop. */
    public String reason() {
        final String remark = tunable.note().isEmpty() ? "" : "; " + tunable.note();
        if (isChanged()) {
            return "changed from " + tunable.currentValue() + " to " + value + ", faster in every turn" + remark;
        }
        return "stays " + value + (measurements.isEmpty() ?
            ", nothing else was tried" : ", nothing was faster beyond doubt") + remark;
    }
}

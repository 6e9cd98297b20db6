package io.cairn.bench.tune;

import java.util.List;

/**
 * The tuning result for one setting. Immutable.
 *
 * @param value the chosen value.
 * @param evidence the measurements of each tried value, starting with the current one; empty if none was tried.
 */
public record Decision(Question question, String value, List<Evidence> evidence) {
    /**
     * Chooses the best value. A candidate replaces the best so far only if it is clearly faster, so the earlier value wins a tie.
     *
     * @param evidence the measurements of each value, starting with the current one.
     */
    public static Decision of(final Question question, final List<Evidence> evidence) {
        Evidence best = evidence.get(0);
        for (final Evidence candidate : evidence) {
            if (candidate.isBetterThan(best)) {
                best = candidate;
            }
        }
        return new Decision(question, best.value(), evidence);
    }

    /** Returns a decision that keeps the current value without measuring. */
    public static Decision untried(final Question question) {
        return new Decision(question, question.present(), List.of());
    }

    /** Returns true if the chosen value differs from the original one. */
    public boolean isChanged() {
        return !value.equals(question.present());
    }

    /** Explains the decision, as a phrase without a final full stop. */
    public String reason() {
        final String remark = question.remark().isEmpty() ? "" : "; " + question.remark();
        if (isChanged()) {
            return "changed from " + question.present() + " to " + value + ", faster in every turn" + remark;
        }
        return "stays " + value + (evidence.isEmpty() ?
            ", nothing else was tried" : ", nothing was faster beyond doubt") + remark;
    }
}

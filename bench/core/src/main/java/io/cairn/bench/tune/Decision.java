package io.cairn.bench.tune;

import java.util.List;

/**
 * What became of one setting. Immutable.
 *
 * @param value    that the setting has from now on.
 * @param evidence for each value that was tried, the present one first; empty where nothing was.
 */
public record Decision(Question question, String value, List<Evidence> evidence) {
    /**
     * Compares each value with the best so far. One replaces it only where it is clearly better, so what is as fast and comes first wins.
     *
     * @param evidence for each value, the present one first.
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

    /** Leaves a setting that nothing was tried for. */
    public static Decision untried(final Question question) {
        return new Decision(question, question.present(), List.of());
    }

    /** Whether the setting is another one than before. */
    public boolean isChanged() {
        return !value.equals(question.present());
    }

    /**
     * Says what was decided, and why.
     *
     * @return a sentence without a full stop.
     */
    public String reason() {
        final String remark = question.remark().isEmpty() ? "" : "; " + question.remark();
        if (isChanged()) {
            return "changed from " + question.present() + " to " + value + ", faster by more than the turns of one value differ" + remark;
        }
        return "stays " + value + (evidence.isEmpty() ?
            ", nothing else was tried" : ", nothing was faster by more than the turns of one value differ") + remark;
    }
}

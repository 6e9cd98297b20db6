package io.cairn.bench.weather;

/** How today's outcome compares with a release's, from best to worst. */
enum Verdict {
    PASSED, BOTH_FAIL, NOT_COMPARED, UNDER_HALF, FAILED;

    static Verdict of(final Outcome release, final Outcome today) {
        if (today.status() == Outcome.Status.WRONG) {
            return FAILED;
        }
        if (release.status() == Outcome.Status.NOT_RUN || today.status() == Outcome.Status.NOT_RUN) {
            return NOT_COMPARED;
        }
        if (today.status().compareTo(release.status()) > 0) {
            return FAILED;
        }
        if (2 * today.completed() < release.completed()) {
            return UNDER_HALF;
        }
        if (today.completed() == 0) {
            return NOT_COMPARED;
        }
        return today.status() == Outcome.Status.OK ? PASSED : BOTH_FAIL;
    }

    /** Compares an outcome that has no counterpart, such as that of an upgrade, with a store that completes all that is offered. */
    static Verdict alone(final Outcome outcome) {
        return of(new Outcome(Outcome.Status.OK, outcome.offered(), outcome.offered(), 0, 0, ""), outcome);
    }

    boolean isAccepted() {
        return this == PASSED || this == BOTH_FAIL;
    }
}

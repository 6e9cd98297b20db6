package io.cairn.bench.weather;

import java.util.Optional;

/**
 * The result of one trial.
 *
 * @param offered the calls that were due while the load was measured.
 * @param completed the calls that succeeded in that time.
 * @param errors the calls of the whole load that failed.
 * @param elections the terms that began under the fault.
 * @param detail the reason for the status, or else the first error.
 */
record Outcome(Status status, long offered, long completed, long errors, long elections, String detail) {
    private static final String PREFIX = "outcome\t";

    enum Status {
        OK,
        /** Calls failed, although the fault leaves the store a way to answer them. */
        ERRORS,
        /** The store did not start, stopped, or did not serve again after the fault. */
        DOWN,
        /** An answer was wrong, or an acknowledged write was lost. */
        WRONG,
        /** The fault could not be set up or did not take effect, or the trial gave no result. */
        NOT_RUN
    }

    static Outcome notRun(final String reason) {
        return new Outcome(Status.NOT_RUN, 0, 0, 0, 0, reason);
    }

    /** Finds the result of {@link #toLine} in a trial's output. */
    static Optional<Outcome> find(final String output) {
        return output.lines().filter(line -> line.startsWith(PREFIX)).findFirst().map(line -> line.split("\t", -1)).map(fields -> new Outcome(
            Status.valueOf(fields[1]), Long.parseLong(fields[2]), Long.parseLong(fields[3]), Long.parseLong(fields[4]), Long.parseLong(fields[5]),
            fields[6]));
    }

    String toLine() {
        return PREFIX + status + '\t' + offered + '\t' + completed + '\t' + errors + '\t' + elections + '\t' + detail.replaceAll("\\s+", " ");
    }
}

package io.cairn.bench.load;

import io.cairn.bench.report.Result;

import java.util.function.Supplier;

/** Repeats runs that met the JIT compiler, within an allowance of time. Not thread-safe. */
public final class CompilerRepeats {
    private static final int REPEATS_MAX = 2;

    private long allowanceNs;
    private int count;

    public CompilerRepeats(final long allowanceNs) {
        this.allowanceNs = allowanceNs;
    }

    /** Returns the first outcome without compilation, or else the last. The latencies play no part, and a run with a failure is never discarded. */
    public PhaseOutcome run(final Supplier<PhaseOutcome> phase) {
        PhaseOutcome outcome = phase.get();
        for (int i = 0; i < REPEATS_MAX && isSpoiled(outcome) && outcome.tally().elapsedNs() <= allowanceNs; i++) {
            outcome = phase.get();
            allowanceNs -= outcome.tally().elapsedNs();
            count++;
        }
        return outcome;
    }

    public void extend(final long moreNs) {
        allowanceNs += moreNs;
    }

    private static boolean isSpoiled(final PhaseOutcome outcome) {
        return outcome.failed() == 0 && outcome.tally().unanswered == 0
            && outcome.compilerNs() > Result.COMPILER_CORES_SETTLED * outcome.tally().elapsedNs();
    }

    /** Returns how many runs were discarded. */
    public int count() {
        return count;
    }
}

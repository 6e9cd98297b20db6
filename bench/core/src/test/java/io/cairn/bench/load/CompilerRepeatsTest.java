package io.cairn.bench.load;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

final class CompilerRepeatsTest {
    private static final long RUN_NS = 1_000;

    @ParameterizedTest
    @CsvSource({"0, 0, 9000, 1", "1, 0, 9000, 2", "9, 0, 9000, 3", "9, 0, 1999, 2", "9, 0, 999, 1", "9, 1, 9000, 1"})
    void shouldRepeatARunThatMetTheCompilerWithinBoundsUnlessItFailed(
        final int compilingRuns, final long failed, final long allowanceNs, final int expected) {
        final CompilerRepeats repeats = new CompilerRepeats(allowanceNs);
        final List<PhaseOutcome> all = new ArrayList<>();

        final PhaseOutcome kept = repeats.run(() -> {
            final PhaseTally tally = new PhaseTally();
            tally.lastCompletionNs = RUN_NS;
            all.add(new PhaseOutcome(List.of(), failed, tally, Map.of(), all.size() < compilingRuns ? RUN_NS / 10 : RUN_NS / 100, Map.of()));
            return all.get(all.size() - 1);
        });

        assertEquals(expected, all.size());
        assertSame(all.get(expected - 1), kept);
        assertEquals(expected - 1, repeats.count());
    }

    @Test
    void shouldKeepARunWithAnUnansweredCall() {
        final CompilerRepeats repeats = new CompilerRepeats(9 * RUN_NS);

        repeats.run(() -> compiling(1));

        assertEquals(0, repeats.count());
    }

    @Test
    void shouldShareOneAllowanceAmongAllRunsUntilItIsExtended() {
        final CompilerRepeats repeats = new CompilerRepeats(RUN_NS);
        repeats.run(() -> compiling(0));
        repeats.run(() -> compiling(0));
        assertEquals(1, repeats.count());

        repeats.extend(RUN_NS);
        repeats.run(() -> compiling(0));
        assertEquals(2, repeats.count());
    }

    private static PhaseOutcome compiling(final int unanswered) {
        final PhaseTally tally = new PhaseTally();
        tally.lastCompletionNs = RUN_NS;
        tally.unanswered = unanswered;
        return new PhaseOutcome(List.of(), 0, tally, Map.of(), RUN_NS, Map.of());
    }
}

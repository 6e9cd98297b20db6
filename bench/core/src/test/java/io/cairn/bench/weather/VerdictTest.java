package io.cairn.bench.weather;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class VerdictTest {
    private static Outcome outcome(final Outcome.Status status, final long completed) {
        return new Outcome(status, 2_000, completed, 0, 0, "");
    }

    private static Outcome ok(final long completed) {
        return outcome(Outcome.Status.OK, completed);
    }

    @Test
    void shouldRequireHalfOfWhatTheReleaseCompletes() {
        assertEquals(Verdict.PASSED, Verdict.of(ok(1_000), ok(500)));
        assertEquals(Verdict.UNDER_HALF, Verdict.of(ok(1_001), ok(500)));
        assertEquals(Verdict.UNDER_HALF, Verdict.of(outcome(Outcome.Status.ERRORS, 1_001), outcome(Outcome.Status.ERRORS, 500)));
    }

    @Test
    void shouldFailWhereTodayFailsWorseThanTheRelease() {
        final Outcome errors = outcome(Outcome.Status.ERRORS, 1_000);
        final Outcome down = outcome(Outcome.Status.DOWN, 1_000);

        assertEquals(Verdict.FAILED, Verdict.of(ok(1), errors));
        assertEquals(Verdict.FAILED, Verdict.of(errors, down));
        assertEquals(Verdict.BOTH_FAIL, Verdict.of(errors, errors));
        assertEquals(Verdict.PASSED, Verdict.of(down, ok(1_000)));
    }

    @Test
    void shouldFailAWrongAnswerWhateverTheReleaseDoes() {
        for (final Outcome.Status status : Outcome.Status.values()) {
            assertEquals(Verdict.FAILED, Verdict.of(outcome(status, 1), outcome(Outcome.Status.WRONG, 2_000)));
        }
    }

    @Test
    void shouldNotAcceptWhatWasNotCompared() {
        assertEquals(Verdict.NOT_COMPARED, Verdict.of(Outcome.notRun("no runsc"), ok(2_000)));
        assertEquals(Verdict.NOT_COMPARED, Verdict.of(ok(2_000), outcome(Outcome.Status.NOT_RUN, 2_000)));
        assertEquals(Verdict.NOT_COMPARED, Verdict.of(outcome(Outcome.Status.DOWN, 0), outcome(Outcome.Status.DOWN, 0)));
        assertEquals(List.of(Verdict.PASSED, Verdict.BOTH_FAIL), Stream.of(Verdict.values()).filter(Verdict::isAccepted).toList());
    }

    @Test
    void shouldJudgeAnUpgradeByWhatWasOffered() {
        assertEquals(Verdict.PASSED, Verdict.alone(ok(1_000)));
        assertEquals(Verdict.UNDER_HALF, Verdict.alone(ok(999)));
        assertEquals(Verdict.FAILED, Verdict.alone(outcome(Outcome.Status.ERRORS, 1_999)));
    }
}

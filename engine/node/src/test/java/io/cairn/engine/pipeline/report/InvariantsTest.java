package io.cairn.engine.pipeline.report;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A failed check is an error, which no agent recovers from, and it names both values. The seeded defects exercise the checks in place. */
final class InvariantsTest {
    @Test
    void shouldFailOnlyAboveTheLimit() {
        Invariants.checkAtMost(7, 7, "applied too early");

        assertEquals("pipeline invariant broken: applied too early (8 > 7); this is a bug: keep the data directory and report it",
            assertThrows(AssertionError.class, () -> Invariants.checkAtMost(8, 7, "applied too early")).getMessage());
    }

    @Test
    void shouldFailOnlyForAnotherValue() {
        Invariants.checkEqual(7, 7, "the term was not stored");

        assertTrue(assertThrows(AssertionError.class, () -> Invariants.checkEqual(6, 7, "the term was not stored")).getMessage()
            .contains("the term was not stored (6 instead of 7)"));
    }
}

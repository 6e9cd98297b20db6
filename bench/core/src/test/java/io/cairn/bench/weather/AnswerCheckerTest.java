package io.cairn.bench.weather;

import org.junit.jupiter.api.Test;

import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class AnswerCheckerTest {
    private static String wrongAfter(final Consumer<AnswerChecker> answers) {
        final AnswerChecker checker = new AnswerChecker();
        answers.accept(checker);
        return checker.firstWrong().orElse("");
    }

    /** Two increments overlap, and a third begins after their answers. */
    private static String wrongAfterIncrements(final long first, final long second, final long third) {
        return wrongAfter(checker -> {
            final long countMin = checker.beginIncrement();
            checker.onIncrement(checker.beginIncrement(), first);
            checker.onIncrement(countMin, second);
            checker.onIncrement(checker.beginIncrement(), third);
        });
    }

    @Test
    void shouldFindARowThatIsLostOrChanged() {
        assertEquals("", wrongAfter(checker -> checker.onGet(7, AnswerChecker.value(7))));
        assertEquals("the acknowledged row 7 is missing", wrongAfter(checker -> checker.onGet(7, null)));
        assertEquals("the acknowledged row 7 has another value", wrongAfter(checker -> checker.onGet(7, AnswerChecker.value(8))));
    }

    @Test
    void shouldFindAnIncrementThatIsLostOrAppliedTwice() {
        assertEquals("", wrongAfterIncrements(2, 1, 3));
        assertEquals("two increments returned 1", wrongAfterIncrements(1, 1, 2));
        assertEquals("an increment returned 2 instead of 3 to 3", wrongAfterIncrements(1, 2, 2));
        assertEquals("an increment returned 4 instead of 3 to 3", wrongAfterIncrements(1, 2, 4));
    }
}

package io.cairn.wal;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

class VerdictTest {
    private static final Path PAGE = Path.of("..", "docs", "formats", "wal.md");

    @Test
    void shouldMatchExactlyOneRowForEveryCombinationOfEvidence() {
        for (int facts = 0; facts < 8; facts++) {
            final boolean isForced = (facts & 1) != 0;
            final boolean isMarked = (facts & 2) != 0;
            final boolean isCovered = (facts & 4) != 0;
            final List<Verdict> rows = Arrays.stream(Verdict.values()).filter(row -> row.matches(isForced, isMarked, isCovered)).toList();
            assertEquals(1, rows.size(), () -> "forced=" + isForced + " marked=" + isMarked + " covered=" + isCovered + ": " + rows);
            assertSame(rows.get(0), Verdict.of(isForced, isMarked, isCovered));
        }
    }

    @Test
    void shouldNeverCutWhatWasForcedAndNeverRefuseWhatWasNot() {
        for (final boolean isSingle : new boolean[] {true, false}) {
            for (final boolean isMarked : new boolean[] {true, false}) {
                assertEquals(
                    isSingle ? Verdict.RecoveryAction.REFUSED : Verdict.RecoveryAction.FAULTY, Verdict.of(true, isMarked, false).action(isSingle));
                assertEquals(Verdict.RecoveryAction.PASSED, Verdict.of(true, isMarked, true).action(isSingle));
            }
            assertEquals(
                isSingle ? Verdict.RecoveryAction.KEPT_ASIDE : Verdict.RecoveryAction.FAULTY, Verdict.of(false, true, false).action(isSingle));
            assertEquals(
                isSingle ? Verdict.RecoveryAction.KEPT_ASIDE : Verdict.RecoveryAction.PASSED, Verdict.of(false, true, true).action(isSingle));
            assertEquals(Verdict.RecoveryAction.CUT, Verdict.of(false, false, true).action(isSingle));
            assertEquals(Verdict.RecoveryAction.CUT, Verdict.of(false, false, false).action(isSingle));
        }
    }

    @Test
    void shouldStandInThePageAsItIs() throws IOException {
        final List<String> page = Files.readAllLines(PAGE);
        final int first = page.indexOf(row(Verdict.values()[0]));
        final List<String> rows = Arrays.stream(Verdict.values()).map(VerdictTest::row).toList();
        assertEquals(rows, page.subList(Math.max(0, first), Math.max(0, first) + rows.size()));
    }

    private static String row(final Verdict verdict) {
        final IntPredicate matches = facts -> verdict.matches((facts & 1) != 0, (facts & 2) != 0, (facts & 4) != 0);
        return "| " + String.join(" | ", condition(matches, 1), condition(matches, 2), condition(matches, 4),
            verdict.name().toLowerCase(Locale.ROOT), text(verdict.action(true)), text(verdict.action(false))) + " |";
    }

    private static String condition(final IntPredicate matches, final int fact) {
        final int[] values = IntStream.range(0, 8).filter(matches).map(facts -> facts & fact).distinct().toArray();
        return values.length == 2 ? "–" : values[0] == 0 ? "no" : "yes";
    }

    private static String text(final Verdict.RecoveryAction action) {
        return switch (action) {
            case PASSED -> "reported, the log begins after it";
            case REFUSED -> "refused";
            case KEPT_ASIDE -> "set aside, then truncated";
            case FAULTY -> "a faulty range";
            case CUT -> "cut";
        };
    }
}

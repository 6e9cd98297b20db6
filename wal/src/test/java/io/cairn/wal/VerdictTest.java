package io.cairn.wal;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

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
        final int first = page.indexOf(Verdict.values()[0].toTableRow());
        final List<String> rows = Arrays.stream(Verdict.values()).map(Verdict::toTableRow).toList();
        assertEquals(rows, page.subList(Math.max(0, first), Math.max(0, first) + rows.size()));
    }
}

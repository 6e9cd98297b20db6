package io.cairn.engine.cli.kv;

import java.util.Locale;
import java.util.Optional;

/** Detects rows that are separated by another character than {@code --cells} names. A few rows with only a key are normal. Not thread-safe. */
final class SeparatorCheck {
    private final Cells.Separator separator;
    private long separatedCount;
    /** The rows without the separator: their number, the line of the first, and whether any has another separator. */
    private long unseparatedCount;
    private long firstUnseparatedLine;
    private boolean hasOtherSeparator;

    SeparatorCheck(final Cells.Separator separator) {
        this.separator = separator;
    }

    void onRow(final Cells cells, final long line) {
        if (cells.hasSeparator()) {
            separatedCount++;
            return;
        }
        if (unseparatedCount++ == 0) {
            firstUnseparatedLine = line;
        }
        for (final byte each : cells.get(0)) {
            hasOtherSeparator |= each != separator.character() && ",;\t".indexOf(each) >= 0;
        }
    }

    Optional<String> warning() {
        if (!hasOtherSeparator && unseparatedCount <= separatedCount) {
            return Optional.empty();
        }
        final String name = separator.name().toLowerCase(Locale.ROOT);
        final String finding = separatedCount == 0 ? "no line has a " + name + " between cells" : "there is no " + name + " between cells in " +
            unseparatedCount + " of " + (separatedCount + unseparatedCount) + " rows, first in line " + firstUnseparatedLine;
        return Optional.of(
            finding + ", so each was loaded as a key with an empty value; if another character separates key and value, choose it with --cells");
    }
}

package io.cairn.engine.node.backup;

import java.util.ArrayList;
import java.util.List;

/** An inclusive range of entries that the backup lacks, so that a restore cannot stop at any of them. */
public record LogGap(long firstIndex, long lastIndex) {
    /** Returns the entries of an inclusive range that lie in none of the spans, which are sorted. */
    public static List<LogGap> between(final List<BackupCatalog.Span> spans, final long firstIndex, final long lastIndex) {
        final List<LogGap> gaps = new ArrayList<>();
        long next = firstIndex;
        for (final BackupCatalog.Span span : spans) {
            if (next < span.firstIndex() && next <= lastIndex) {
                gaps.add(new LogGap(next, Math.min(lastIndex, span.firstIndex() - 1)));
            }
            next = Math.max(next, span.lastIndex() + 1);
        }
        if (next <= lastIndex) {
            gaps.add(new LogGap(next, lastIndex));
        }
        return gaps;
    }
}

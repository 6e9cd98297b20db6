package io.cairn.wal;

import java.util.Locale;

/**
 * Classifies an entry that recovery finds not to be intact. Each constant is one row of the recovery table in docs/formats/wal.md, and every
 * combination of evidence matches exactly one row.
 */
enum Verdict {
    /** The entry was fsynced, but a valid snapshot covers all of the damage. */
    COVERED(Known.YES, Known.ANY, Known.YES, Done.PASSED, Done.PASSED),

    /** The entry was fsynced, so it may have been acknowledged, and no snapshot covers the damage. */
    CORRUPT(Known.YES, Known.ANY, Known.NO, Done.REFUSED, Done.FAULTY),

    /** An fsync of the entry had started, and it is unknown whether it finished. */
    UNDECIDED(Known.NO, Known.YES, Known.NO, Done.KEPT_ASIDE, Done.FAULTY),

    /** An fsync of the entry had started, but a valid snapshot covers the damage, so a cluster member no longer needs the entry. */
    REPLACED(Known.NO, Known.YES, Known.YES, Done.KEPT_ASIDE, Done.PASSED),

    /** No fsync of the entry had started, so it was never acknowledged as durable. */
    TORN(Known.NO, Known.NO, Known.ANY, Done.CUT, Done.CUT);

    /** The value that a row of the table requires of one kind of evidence. */
    private enum Known {
        YES("yes"), NO("no"), ANY("–");

        private final String text;

        Known(final String text) {
            this.text = text;
        }

        boolean matches(final boolean fact) {
            return this == ANY || (this == YES) == fact;
        }
    }

    /** The action that recovery takes for a verdict. */
    enum Done {
        /** The damage is reported, and the log starts after it. */
        PASSED("reported, the log begins after it"),

        /** The log is not opened, and no file is changed. */
        REFUSED("refused"),

        /** The entry's bytes are copied to a file for inspection, and the log is then truncated before the entry. */
        KEPT_ASIDE("set aside, then truncated"),

        /** The entry stays in the log as part of a faulty range, to be repaired from a peer. */
        FAULTY("a faulty range"),

        /** The entry and everything after it are zeroed. */
        CUT("cut");

        private final String text;

        Done(final String text) {
            this.text = text;
        }
    }

    private final Known forced;
    private final Known marked;
    private final Known covered;
    private final Done single;
    private final Done member;

    Verdict(final Known forced, final Known marked, final Known covered, final Done single, final Done member) {
        this.forced = forced;
        this.marked = marked;
        this.covered = covered;
        this.single = single;
        this.member = member;
    }

    boolean matches(final boolean isForced, final boolean isMarked, final boolean isCovered) {
        return forced.matches(isForced) && marked.matches(isMarked) && covered.matches(isCovered);
    }

    /**
     * Returns the one verdict that matches the evidence.
     *
     * @param isForced true if a completed fsync covered the entry.
     * @param isMarked true if a mark shows that an fsync of the entry had started.
     * @param isCovered true if a valid snapshot covers the entry and the rest of its damaged range.
     */
    static Verdict of(final boolean isForced, final boolean isMarked, final boolean isCovered) {
        for (final Verdict verdict : values()) {
            if (verdict.matches(isForced, isMarked, isCovered)) {
                return verdict;
            }
        }
        throw new IllegalStateException("no row for forced=" + isForced + " marked=" + isMarked + " covered=" + isCovered);
    }

    Done done(final boolean isSingle) {
        return isSingle ? single : member;
    }

    /** Formats this verdict as its row of the Markdown table in docs/formats/wal.md. */
    String row() {
        final String name = name().toLowerCase(Locale.ROOT);
        return "| " + String.join(" | ", forced.text, marked.text, covered.text, name, single.text, member.text) + " |";
    }
}

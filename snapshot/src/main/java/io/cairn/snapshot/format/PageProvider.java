package io.cairn.snapshot.format;

/** Supplies the pages of a new snapshot, from an arena or from the files of a chain. Pages are requested in ascending id order. */
@FunctionalInterface
public interface PageProvider {
    /** Writes a page's record to {@code target}, which has room for a whole page. Returns the record's {@linkplain PageRecord index entry}. */
    int copy(int pageId, long target);
}

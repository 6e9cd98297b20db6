package io.cairn.snapshot.format;

/** Where the pages of a new snapshot come from: an arena, or the files of a chain. Asked in ascending order of id. */
@FunctionalInterface
public interface PageProvider {
    /**
     * Writes the record of a page.
     *
     * @param target has room for a page.
     * @return the {@link PageRecord entry} of the record.
     */
    int copy(int pageId, long target);
}

package io.cairn.snapshot.format;

/** Told where a page is stored. */
@FunctionalInterface
public interface PlaceConsumer {
    /**
     * @param place    see {@link PageRecord}.
     * @param checksum CRC32C of the record.
     */
    void onPage(int pageId, long place, int checksum);
}

package io.cairn.snapshot.format;

/** Receives the file locations of stored pages. */
@FunctionalInterface
public interface LocationConsumer {
    /**
     * @param location the record's position, encoding and length, packed as described in {@link PageRecord}.
     * @param checksum the CRC32C of the record.
     */
    void onPage(int pageId, long location, int checksum);
}

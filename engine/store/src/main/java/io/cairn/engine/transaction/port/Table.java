package io.cairn.engine.transaction.port;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.List;

/** Reads the live state of one table. Each read blocks, and records the versions that it saw in the span. Thread-safe. */
public interface Table {
    int KEYS_PER_QUERY_MAX = 1_024;

    int id();

    String name();

    /** Returns true if a read costs a round trip over the network. */
    default boolean isRemote() {
        return false;
    }

    /** See {@link Reads#row}. */
    Row row(byte[] key, ReadSpan span);

    /** See {@link Reads#rows}. */
    List<Row> rows(List<byte[]> keys, ReadSpan span);

    /** See {@link Reads#leadingRows}. */
    List<Row> leadingRows(List<byte[]> keys, ReadSpan span);

    Page page(KeyRange range, ReadSpan span);

    /** See {@link Reads#count}. */
    long count(KeyRange range, ReadSpan span);
}

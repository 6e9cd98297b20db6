package io.cairn.engine.transaction.port;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.List;

/** Blocking reads of the rows of any table. The caller owns the values, and the keys of a page. For one thread at a time. */
public interface Reads {
    /** Returns null if the key is absent. The caller must not modify the key afterwards. */
    Row row(Table table, byte[] key);

    /** Returns a row or null for each key. */
    List<Row> rows(Table table, List<byte[]> keys);

    /** Like {@link #rows}, for so many leading keys that their values are of bounded size. */
    List<Row> leadingRows(Table table, List<byte[]> keys);

    Page page(Table table, KeyRange range);

    /** Returns the number of keys in a range that has no limit. */
    long count(Table table, KeyRange range);
}

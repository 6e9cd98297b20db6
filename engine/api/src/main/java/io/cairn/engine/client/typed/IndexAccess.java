package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.PagedIterator.Part;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The lookups and the maintenance of one index, on encoded keys and on ranges that are known to be of this index. The methods are those of
 * {@link TableIndex}, unless they say otherwise.
 */
public interface IndexAccess<K, V> {
    /** Returns the start of a message about this index. */
    String describe();

    IndexAccess<K, V> in(Transaction transaction);

    Map.Entry<K, V> get(byte[] indexKey);

    List<Map.Entry<K, V>> scan(KeyRange range);

    long count(KeyRange range);

    /** @param after the last key of the page before; empty for the first. */
    Part<Map.Entry<K, V>> page(KeyRange range, byte[] after, int rowsMax);

    long deleteRange(KeyRange range);

    Stream<Map.Entry<K, V>> stream(KeyRange range);

    Stream<byte[]> distinctKeys(KeyRange range);

    boolean isComplete();

    void build();

    void rebuild();

    TableIndex.Check check();
}

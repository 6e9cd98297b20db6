package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;

import java.util.List;

/** A table of Cairn, which gives a stream a state that is at least as recent as a read that begins now, and may take it away again. */
public interface StreamSource {
    /** All tables of a store at one version. Not thread-safe. */
    interface Pinned extends AutoCloseable {
        /** Returns null if each read is a query, so that rows are better read together. */
        OneVersion direct();

        /** Returns a transaction that only reads this version. */
        Transaction transaction();

        @Override
        void close();
    }

    /** A transaction on a version, which may be able to read several rows with one query. */
    interface LeadingValues {
        /** Returns the values of some leading keys, and null for an absent one. Returns null if single gets are as fast. */
        List<byte[]> tryReadLeading(List<byte[]> keys);
    }

    /** Like {@link KeyValueTable#iterate}. Without values, those of the rows may be empty. */
    RowIterator iterate(KeyRange range, boolean withValues, StreamRead read);

    /** Returns null if the store has no versions. */
    Pinned tryPin(StreamRead read);
}

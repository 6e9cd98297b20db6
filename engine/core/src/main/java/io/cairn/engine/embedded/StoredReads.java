package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.ApplyStatus;

import java.util.List;

/**
 * Reads committed rows for a transaction.
 *
 * @param pinned the version to read; null for the live state.
 * @param span records the versions that reads of the live state see.
 */
record StoredReads(PinnedReads pinned, ReadSpan span) {
    /** A read on the caller's thread has no reply that would bound its bytes, so it takes this many keys. */
    private static final int LOCAL_KEYS_MAX = 16;

    StoredReads(final PinnedReads pinned) {
        this(pinned, new ReadSpan());
    }

    Row row(final EmbeddedTable table, final byte[] key) {
        return pinned == null ? table.readRow(key, span) : pinned.row(table.id(), key);
    }

    /** Returns a row or null for each key. Returns no elements if the member runs a release without the multi-key query. */
    List<Row> rows(final EmbeddedTable table, final List<byte[]> keys) {
        try {
            return pinned == null ? table.readRows(keys, span) : new MultiGet(table, keys).readPinned(pinned);
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.MALFORMED) {
                throw ex;
            }
            return List.of();
        }
    }

    /** Like {@link #rows}, for so many leading keys that their values are of bounded size. */
    List<Row> leadingRows(final EmbeddedTable table, final List<byte[]> keys) {
        if (pinned != null) {
            return LeadingRows.read(pinned, table.id(), keys);
        }
        return span.isLocal() ? rows(table, keys.subList(0, Math.min(keys.size(), LOCAL_KEYS_MAX))) : LeadingRows.read(table, keys, span);
    }

    Page page(final EmbeddedTable table, final KeyRange range) {
        return pinned == null ? table.readPage(range, span) : pinned.page(table.id(), range);
    }
}

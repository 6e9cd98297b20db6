package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.PagedIterator.Part;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexReader.Match;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.Limits;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * One lookup on a local version, without a transaction. It serves only an index that is complete and verified, and for which no row has a note, so
 * that each row has its entry. It tests each row with the function. Whatever needs a write or an error message, such as an outdated entry, makes it
 * return null, and an {@link IndexReader} then does the whole lookup.
 */
record VersionLookup<K, V>(TypedRows<K, V> table, IndexDefinition<V, ?> definition, int entriesId, OneVersion version, Recorded index,
    boolean isCertified) {

    /** Returns null if the index needs an {@link IndexReader}. */
    static <K, V> VersionLookup<K, V> open(final TypedRows<K, V> table, final IndexCatalog<V> catalog, final String name, final OneVersion version) {
        final IndexHead head = IndexHead.of(catalog, name, version);
        if (head == null) {
            return null;
        }
        catalog.findings().requireNoMismatch(head.index());
        return new VersionLookup<>(table, catalog.declared().get(name), catalog.entries().id(), version, head.index(), head.isCertified());
    }

    /** Returns null unless the index is certified. */
    ExactEntries exactEntries() {
        return !isCertified ? null : new ExactEntries(index, range -> version.count(entriesId, range), range ->
            PagedIterator.ofRows(range, part -> version.page(entriesId, part)).stream()
                .map(entry -> new Transaction.Entry(entry.key(), entry.value())).toList());
    }

    /** Returns the row with a key of a unique index, if there is one. */
    List<Map.Entry<K, V>> get(final byte[] indexKey) {
        final byte[] entryKey = index.entryKey(indexKey, null);
        if (entryKey.length > Limits.KEY_BYTES_MAX) {
            return null;
        }
        final Row entry = version.row(entriesId, entryKey);
        if (entry == null) {
            return List.of();
        }
        final Row row = version.row(table.raw().id(), entry.value());
        final Map.Entry<K, V> decoded = row == null ? null : table.entry(row.key(), row.value());
        return decoded != null && Arrays.equals(indexKey, indexKeyOf(decoded)) ? List.of(decoded) : null;
    }

    /**
     * Reads rows until it has a number of them, or of their bytes, or the end of the range.
     *
     * @param after the position after which to start; empty for the start of the range.
     */
    Part<Match<K, V>> page(final KeyRange range, final byte[] after, final int limit, final long bytesMax) {
        if (limit <= 0) {
            return null;
        }
        final List<Match<K, V>> matches = new ArrayList<>();
        long bytes = 0;
        KeyRange rest = IndexReader.entriesFrom(index, range, after);
        while (true) {
            // The first entry may be that of the position.
            final Page entries = version.page(entriesId, rest.atMost(Math.min(limit - matches.size(), IndexReader.ROWS_MAX) + 1));
            for (final Row entry : entries.rows()) {
                if (after.length > 0 && matches.isEmpty() && !isBeyond(entry, after, range.isReversed())) {
                    continue;
                }
                final Match<K, V> match = match(entry);
                if (match == null) {
                    return null;
                }
                matches.add(match);
                bytes += match.row().key().length + match.row().stored().length;
                if (matches.size() == limit || bytes >= bytesMax) {
                    return new Part<>(matches, IndexReader.position(index, entry.key(), entry.value()));
                }
            }
            if (!entries.hasMore()) {
                return new Part<>(matches, null);
            }
            rest = rest.after(entries.rows().get(entries.rows().size() - 1).key());
        }
    }

    private boolean isBeyond(final Row entry, final byte[] position, final boolean isReversed) {
        final int order = Arrays.compareUnsigned(IndexReader.position(index, entry.key(), entry.value()), position);
        return isReversed ? order < 0 : order > 0;
    }

    private Match<K, V> match(final Row entry) {
        final Row row = version.row(table.raw().id(), entry.value());
        final Map.Entry<K, V> decoded = row == null ? null : table.entry(row.key(), row.value());
        final byte[] indexKey = decoded == null ? null : indexKeyOf(decoded);
        return indexKey == null || !Arrays.equals(entry.key(), index.entryKey(indexKey, row.key())) ? null :
            new Match<>(new DecodedRow(row.key(), row.value(), Map.of(index.name(), indexKey)), decoded);
    }

    private byte[] indexKeyOf(final Map.Entry<K, V> row) {
        try {
            return row.getValue() == null ? null : definition.keyOf(row.getValue());
        } catch (final RuntimeException reportedByReader) {
            return null;
        }
    }
}

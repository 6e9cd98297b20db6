package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.PagedIterator.Part;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamSource;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexReader.Match;

import java.util.concurrent.CompletableFuture;

/**
 * Reads all pages of one stream of an index from one version: by a {@link VersionLookup} as long as that works, and then by an {@link IndexReader}.
 * Both use the same positions. Not thread-safe.
 */
final class IndexVersion<K, V> implements AutoCloseable {
    private final TypedRows<K, V> table;
    private final IndexCatalog<V> catalog;
    private final String name;
    private final StreamSource.Pinned pinned;
    private final boolean isWritable;
    /** Null once the index needs a reader. */
    private VersionLookup<K, V> lookup;
    /** The reader of the last range, which has found its noted rows; null until one is needed. */
    private IndexReader<K, V> reader;
    private KeyRange readerRange;

    private IndexVersion(
        final TypedRows<K, V> table, final IndexCatalog<V> catalog, final String name, final StreamSource.Pinned pinned, final boolean isWritable) {
        this.table = table;
        this.catalog = catalog;
        this.name = name;
        this.pinned = pinned;
        this.isWritable = isWritable;
    }

    /** Pins a version, after a catch-up if rows have notes. Returns null if the store has no versions, or a wrapper hides them. */
    static <K, V> IndexVersion<K, V> tryOpen(
        final TypedRows<K, V> table, final IndexMaintenance<V> maintenance, final KeyRange range, final StreamRead read) {
        if (!(table.raw().call(CompletableFuture::completedFuture) instanceof StreamSource source)) {
            return null;
        }
        maintenance.catalog().discardEmptySample();
        for (boolean mayCatchUp = true; ; mayCatchUp = false) {
            final StreamSource.Pinned pinned = source.tryPin(read);
            if (pinned == null) {
                return null;
            }
            final IndexVersion<K, V> version =
                new IndexVersion<>(table, maintenance.catalog(), maintenance.name(), pinned, source instanceof OneVersion.Source);
            if (!version.isBehind(range) || !mayCatchUp) {
                return version;
            }
            version.close();
            maintenance.tryCatchUp();
        }
    }

    /** This is the first read. It closes the version if it throws. */
    private boolean isBehind(final KeyRange range) {
        try {
            final OneVersion direct = pinned.direct();
            lookup = direct == null ? null : VersionLookup.open(table, catalog, name, direct);
            return lookup == null && reader(range).isBehind();
        } catch (final Throwable ex) {
            close();
            throw ex;
        }
    }

    IndexReader<K, V> reader(final KeyRange range) {
        if (range != readerRange) {
            reader = new IndexReader<>(table, new IndexEntries<>(catalog, pinned.transaction()), name, range, true);
            readerRange = range;
        }
        return reader;
    }

    /** Returns null unless the entries alone tell the rows. */
    ExactEntries exactEntries(final KeyRange range) {
        return lookup != null && lookup.isCertified() ? lookup.exactEntries() : reader(range).exactEntries();
    }

    /** @param after the position after which to start; empty for the start of the range. */
    Part<Match<K, V>> page(final KeyRange range, final byte[] after, final int limit) {
        final Part<Match<K, V>> direct = lookup == null ? null : lookup.page(range, after, limit, Transactions.PAGE_BYTES);
        if (direct != null) {
            return direct;
        }
        lookup = null;
        final Part<Match<K, V>> page = reader(range).fullPage(after, limit);
        if (isWritable) {
            reader.sweepPassed(limit);
        }
        return page;
    }

    @Override
    public void close() {
        pinned.close();
    }
}

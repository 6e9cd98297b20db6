package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.client.attempt.UncheckedView;
import io.cairn.engine.client.typed.DecodingList;
import io.cairn.engine.client.typed.IndexAccess;
import io.cairn.engine.client.typed.OneStateStream;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.PagedIterator.Part;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamRows;
import io.cairn.engine.client.typed.StreamRows.Opened;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexReader.Match;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.collections.MutableBoolean;
import org.agrona.collections.MutableLong;
import org.agrona.collections.MutableReference;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements {@link TableIndex}: tries a {@link VersionLookup}, and otherwise an {@link IndexReader} in a transaction, after a catch-up if rows have
 * notes. A stream of more than one page reads an {@link IndexVersion}.
 */
final class IndexLookups<K, V> implements IndexAccess<K, V> {
    private static final long DELETED_BYTES_MAX = 16 << 20;

    private final TypedRows<K, V> table;
    private final IndexCatalog<V> catalog;
    private final IndexMaintenance<V> maintenance;
    private final String name;
    /** Null if each lookup is a transaction of its own. */
    private final Transaction transaction;

    IndexLookups(final TypedRows<K, V> table, final IndexCatalog<V> catalog, final String name, final Transaction transaction) {
        this.table = table;
        this.catalog = catalog;
        this.name = name;
        this.transaction = transaction;
        maintenance = new IndexMaintenance<>(catalog, name);
    }

    @Override
    public String describe() {
        return catalog.describe(name);
    }

    @Override
    public IndexLookups<K, V> in(final Transaction within) {
        return new IndexLookups<>(table, catalog, name, within);
    }

    @Override
    public Map.Entry<K, V> get(final byte[] indexKey) {
        final List<Map.Entry<K, V>> local = readLocally(lookup -> lookup.get(indexKey));
        if (local != null) {
            return local.isEmpty() ? null : local.get(0);
        }
        final Match<K, V> match = read(KeyRange.between(indexKey, RangeBounds.successor(indexKey)), reader -> reader.get(indexKey));
        return match == null ? null : decode(match);
    }

    private Map.Entry<K, V> decode(final Match<K, V> match) {
        return table.entry(match.row().key(), match.row().stored());
    }

    /** A lookup also decodes rows that it does not return. A single match cannot show whether they have overwritten it, so it is decoded again. */
    private List<Map.Entry<K, V>> entries(final List<Match<K, V>> matches) {
        if (matches.size() == 1) {
            return Collections.singletonList(decode(matches.get(0)));
        }
        return DecodingList.ifRowsShare(matches.stream().map(Match::entry).toList(), i -> decode(matches.get(i)));
    }

    @Override
    public Part<Map.Entry<K, V>> page(final KeyRange range, final byte[] after, final int limit) {
        return decode(matches(range, after, limit));
    }

    private Part<Map.Entry<K, V>> decode(final Part<Match<K, V>> page) {
        return new Part<>(entries(page.elements()), page.lastKey());
    }

    private Part<Match<K, V>> matches(final KeyRange range, final byte[] after, final int limit) {
        final Part<Match<K, V>> local = readLocally(lookup -> lookup.page(range, after, limit, Transactions.PAGE_BYTES));
        return local != null ? local : read(range, reader -> reader.fullPage(after, limit));
    }

    @Override
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        final Part<Match<K, V>> local = readLocally(lookup -> lookup.page(range, new byte[0], range.rowsMax(), Long.MAX_VALUE));
        return entries(local != null ? local.elements() : read(range, reader -> reader.all().toList()));
    }

    @Override
    public long count(final KeyRange range) {
        final Long local = readLocally(lookup -> lookup.isCertified() ? (Long)lookup.exactEntries().count(range) : null);
        if (local != null) {
            return local;
        }
        final MutableReference<Recorded> uncertified = new MutableReference<>();
        final long count = read(range, reader -> {
            if (transaction != null) {
                return Objects.requireNonNullElseGet(reader.countEntries(), () -> reader.all().count());
            }
            final ExactEntries exact = reader.exactEntries();
            uncertified.set(exact == null ? reader.index() : null);
            return exact == null ? reader.all().count() : exact.count(range);
        });
        onRowsCounted(uncertified.get(), count);
        return count;
    }

    /** @param uncertified null if no row was read, or within the application's transaction. */
    private void onRowsCounted(final Recorded uncertified, final long rowCount) {
        if (uncertified != null) {
            catalog.findings().certifyingSweep(uncertified).advance(catalog, uncertified, rowCount);
        }
    }

    /** Returns the page after some rows of a range. It skips and reads in one state, or a row that moved meanwhile could come back. */
    private Part<Match<K, V>> matchesAfter(final KeyRange range, final long rowCount, final int limit) {
        final Part<Match<K, V>> local = readLocally(lookup -> !lookup.isCertified() ? null :
            pageAfter(lookup.exactEntries().positionAfter(range, rowCount), after -> lookup.page(range, after, limit, Transactions.PAGE_BYTES)));
        if (local != null) {
            return local;
        }
        final MutableReference<Recorded> uncertified = new MutableReference<>();
        final MutableLong readCount = new MutableLong();
        final Part<Match<K, V>> page = read(range, reader -> {
            final ExactEntries exact = reader.exactEntries();
            uncertified.set(exact == null ? reader.index() : null);
            readCount.set(0);
            final byte[] position = exact == null ? reader.skip(rowCount, readCount) : exact.positionAfter(range, rowCount);
            return pageAfter(position, after -> reader.fullPage(after, limit));
        });
        onRowsCounted(uncertified.get(), readCount.get());
        return page;
    }

    /** @param position null if the range has fewer rows than were skipped. */
    private Part<Match<K, V>> pageAfter(final byte[] position, final Function<byte[], Part<Match<K, V>>> pages) {
        return position == null ? new Part<>(List.of(), null) : pages.apply(position);
    }

    @Override
    public long deleteRange(final KeyRange range) {
        if (transaction != null) {
            final Transaction checked = transaction instanceof UncheckedView<?> view ? (Transaction)view.checked() : transaction;
            return in(checked).deleteRows(range, Long.MAX_VALUE);
        }
        try {
            return catalog.store().transaction(own -> in(own).deleteRows(range, DELETED_BYTES_MAX));
        } catch (final KeyValueException ex) {
            final boolean isTooLarge = ex.status() == ReplyStatus.TOO_LARGE || ex.status() == ApplyStatus.BATCH_TOO_LARGE;
            throw !isTooLarge ? ex : new KeyValueException(ex.status(), describe() +
                ": the rows of this range do not fit into one commit, so none was deleted; delete range.atMost(n) until that returns 0");
        }
    }

    /** @param bytesMax ends a range that no commit could hold, before it fills the heap. */
    private long deleteRows(final KeyRange range, final long bytesMax) {
        final IndexedTransaction<V> rows = new IndexedWrites<>(catalog).in(transaction);
        final Iterator<DecodedRow> found =
            completePages(range, part -> read(range, reader -> reader.decodedPage(part.after(), part.limit()))).iterator();
        long count = 0;
        long bytes = 0;
        while (found.hasNext()) {
            final DecodedRow row = found.next();
            bytes += IndexReader.ROW_OVERHEAD_BYTES + row.key().length + row.stored().length;
            if (bytes > bytesMax) {
                throw new KeyValueException(ApplyStatus.BATCH_TOO_LARGE);
            }
            rows.delete(row);
            count++;
        }
        return count;
    }

    @Override
    public Stream<Map.Entry<K, V>> stream(final KeyRange range) {
        requireComplete();
        if (transaction != null) {
            return new PagedIterator<>(IndexReader.paging(range), part -> page(range, part.after(), part.limit())).stream();
        }
        return OneStateStream.of((read, skipped, rowsMax) -> openRows(range, read, skipped, rowsMax), Function.identity());
    }

    /** A few rows are read as one page, which needs no version afterwards. */
    private Opened<Map.Entry<K, V>> openRows(final KeyRange range, final StreamRead read, final long skipped, final long rowsMax) {
        final long wanted = Math.min(rowsMax, range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit() - skipped);
        if (wanted <= 0) {
            return Opened.of(List.of());
        }
        if (wanted <= IndexReader.ROWS_MAX) {
            final Part<Match<K, V>> page = skipped > 0 ? matchesAfter(range, skipped, (int)wanted) : matches(range, new byte[0], (int)wanted);
            if (page.lastKey() == null || page.elements().size() == wanted) {
                return Opened.of(entries(page.elements()));
            }
        }
        final IndexVersion<K, V> version = tryOpenVersion(range, read);
        if (version == null) {
            return Opened.of(entries(read(range, reader -> reader.all().skip(skipped).limit(wanted).toList())));
        }
        return openPages(version, wanted, part -> {
            final byte[] after = skipped > 0 && part.after().length == 0 ? positionAfter(version, range, skipped) : part.after();
            return decode(pageAfter(after, position -> version.page(range, position, part.limit())));
        });
    }

    /**
     * Returns null if the stream must be read at once in a transaction, as where all members are in invoker mode. Within the body of another, that
     * is refused.
     */
    private IndexVersion<K, V> tryOpenVersion(final KeyRange range, final StreamRead read) {
        return CurrentAttempt.get() != null ? null : IndexVersion.tryOpen(table, maintenance, range, read);
    }

    private byte[] positionAfter(final IndexVersion<K, V> version, final KeyRange range, final long rowCount) {
        final ExactEntries exact = version.exactEntries(range);
        if (exact != null) {
            return exact.positionAfter(range, rowCount);
        }
        final MutableLong readCount = new MutableLong();
        final byte[] position = version.reader(range).skip(rowCount, readCount);
        onRowsCounted(version.reader(range).index(), readCount.get());
        return position;
    }

    /** The version is released with the last page. */
    private static <T> Opened<T> openPages(final IndexVersion<?, ?> version, final long rowsMax, final Function<KeyRange, Part<T>> pages) {
        final KeyRange paging = rowsMax < Integer.MAX_VALUE ? KeyRange.all().atMost((int)rowsMax) : KeyRange.all();
        return new Opened<>(new PagedIterator<>(paging, part -> {
            final Part<T> page = pages.apply(part);
            if (page.lastKey() == null) {
                version.close();
            }
            return page;
        }), version::close);
    }

    @Override
    public Stream<byte[]> distinctKeys(final KeyRange range) {
        if (transaction != null) {
            return completePages(range, new DistinctKeys(range, this::matchesFromStart)::next);
        }
        requireComplete();
        return OneStateStream.of((read, skipped, rowsMax) -> {
            final long keysMax = Math.min(range.rowsMax(), StreamRows.sum(skipped, rowsMax));
            return openKeys(range, read, keysMax).after(skipped, read);
        }, Function.identity());
    }

    private Part<Match<K, V>> matchesFromStart(final KeyRange range, final int limit) {
        return matches(range, new byte[0], limit);
    }

    private Opened<byte[]> openKeys(final KeyRange range, final StreamRead read, final long keysMax) {
        if (keysMax == 1) {
            return Opened.of(new DistinctKeys(range, this::matchesFromStart).next(KeyRange.all().atMost(1)).elements());
        }
        final IndexVersion<K, V> version = tryOpenVersion(range, read);
        if (version == null) {
            return Opened.of(catalog.store().transaction(own -> in(own).distinctKeys(range).limit(keysMax).toList()));
        }
        return openPages(version, keysMax, new DistinctKeys(range, (rest, limit) -> version.page(rest, new byte[0], limit))::next);
    }

    /** Reads a few rows, and continues beyond the key of the last. The fewer keys it finds among them, the fewer rows it reads next. */
    private final class DistinctKeys {
        /** Returns the first rows of a range, up to a number. */
        private final BiFunction<KeyRange, Integer, Part<Match<K, V>>> pages;
        private KeyRange rest;
        private int rowsMax = 1;

        DistinctKeys(final KeyRange range, final BiFunction<KeyRange, Integer, Part<Match<K, V>>> pages) {
            this.pages = pages;
            rest = range;
        }

        Part<byte[]> next(final KeyRange part) {
            final int limit = Math.min(rowsMax, part.limit());
            final Part<Match<K, V>> page = pages.apply(rest, limit);
            final List<byte[]> keys = page.elements().stream()
                .map(match -> ByteBuffer.wrap(match.row().indexKeys().get(name))).distinct().map(ByteBuffer::array).toList();
            if (page.lastKey() != null) {
                final byte[] last = keys.get(keys.size() - 1);
                rest = rest.isReversed() ? rest.below(last, false) : rest.above(last, false);
                rowsMax = Math.min(2 * keys.size(), IndexReader.ROWS_MAX);
            }
            return new Part<>(keys, page.lastKey());
        }
    }

    private <T> Stream<T> completePages(final KeyRange range, final Function<KeyRange, Part<T>> pages) {
        requireComplete();
        return new PagedIterator<>(IndexReader.paging(range), pages).stream();
    }

    private void requireComplete() {
        final Recorded recorded = maintenance.recorded();
        if (!recorded.isComplete()) {
            throw catalog.incomplete(recorded);
        }
    }

    @Override
    public boolean isComplete() {
        return maintenance.recorded().isComplete();
    }

    @Override
    public void build() {
        maintenance.build(true);
        maintenance.resume(true);
    }

    @Override
    public void rebuild() {
        maintenance.rebuild();
        CodecRecord.tryWrite(() -> CertifyingSweep.runRound(catalog, maintenance.recorded()));
    }

    @Override
    public TableIndex.Check check() {
        return maintenance.check();
    }

    /** Returns null if the lookup needs a transaction. Within the body of another, that is refused, because this read would be unchecked. */
    private <T> T readLocally(final Function<VersionLookup<K, V>, T> lookup) {
        if (transaction != null || CurrentAttempt.get() != null || !(table.raw() instanceof OneVersion.Source source)) {
            return null;
        }
        catalog.discardEmptySample();
        return source.tryReadLocalVersion(version -> {
            final VersionLookup<K, V> opened = VersionLookup.open(table, catalog, name, version);
            return opened == null ? null : lookup.apply(opened);
        });
    }

    /** Runs a lookup, after a catch-up if there are notes. The result is exact either way. */
    private <T> T read(final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        catalog.discardEmptySample();
        if (transaction instanceof UncheckedView<?> view) {
            return readUnchecked(view, range, lookup);
        }
        if (transaction != null) {
            return readWithin(range, lookup);
        }
        final Function<Transaction, IndexReader<K, V>> open =
            own -> new IndexReader<>(table, new IndexEntries<>(catalog, own), name, range, true);
        final MutableBoolean isBehind = new MutableBoolean();
        final T result = catalog.store().transaction(open.andThen(reader -> {
            isBehind.set(reader.isBehind());
            return isBehind.get() ? null : lookup.apply(reader);
        }));
        if (!isBehind.get()) {
            return result;
        }
        maintenance.tryCatchUp();
        return catalog.store().transaction(open.andThen(lookup));
    }

    /** A noted row gets its entry later, perhaps among those that the transaction has deleted, so later lookups must not skip these. */
    private <T> T readUnchecked(final UncheckedView<?> view, final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        final MutableBoolean maySkipLater = new MutableBoolean();
        return view.readTogether(own -> in((Transaction)own).readWithin(range, reader -> {
            maySkipLater.set(!reader.hasNotedRows());
            return lookup.apply(reader);
        }), maySkipLater::get);
    }

    /** Runs a lookup in the application's transaction. Only the first of an attempt catches up. */
    private <T> T readWithin(final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final Supplier<IndexReader<K, V>> open = () -> new IndexReader<>(table, state, name, range, false);
        if (!(state.rows() instanceof AttemptTable attempt)) {
            if (Transactions.tryRun(table.raw(), catalog::read)) {
                maintenance.tryCatchUp();
            }
            return lookup.apply(open.get());
        }
        final Recorded recorded = catalog.requireComplete(state.entries(), name);
        @SuppressWarnings("unchecked") // The owner holds the catalog, so both have the same type of values.
        final NotedRowsCheck<V> check = attempt.attachment(maintenance, NotedRowsCheck.class, () -> new NotedRowsCheck<>(catalog, recorded));
        IndexReader<K, V> reader = open.get();
        if (check.isEmpty() && reader.isBehind()) {
            Transactions.runBeside(state.rows(), maintenance::tryCatchUp);
            reader = open.get();
        }
        // A lookup that throws needs no check, because the rows that caused that stay conditions.
        final T result = lookup.apply(reader);
        if (check.isEmpty()) {
            attempt.addCheck(check);
        }
        check.add(reader);
        attempt.onCheckExtended();
        return result;
    }
}

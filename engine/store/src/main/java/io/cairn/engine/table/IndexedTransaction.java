package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.UncheckedView;
import io.cairn.engine.client.typed.Increments;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.key.IndexKeys;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A table within a transaction, whose writes also change the entries of its recorded indexes, or leave notes for those whose function it lacks. A
 * write that throws has changed nothing, so the body may catch that and go on.
 */
final class IndexedTransaction<V> implements Transaction {
    private final IndexCatalog<V> catalog;
    /** The table for the application's reads, which may be unchecked. The reads that maintain the indexes never are. */
    private final Transaction visible;
    private final Transaction rows;
    private final Transaction entries;
    private final IndexEntries<V> state;
    private final boolean mayDefer;

    /** @param mayDefer true if the body is the application's, whose later writes may resolve a duplicate. */
    IndexedTransaction(final IndexCatalog<V> catalog, final Transaction transaction, final boolean mayDefer) {
        this.catalog = catalog;
        this.mayDefer = mayDefer;
        final Transaction checked = transaction instanceof UncheckedView<?> view ? (Transaction)view.checked() : transaction;
        state = new IndexEntries<>(catalog, checked);
        rows = state.rows();
        visible = checked == transaction ? rows : rows.unchecked();
        entries = state.entries();
    }

    @Override
    public Transaction table(final KeyValueTable table) {
        return visible.table(table);
    }

    @Override
    public byte[] get(final byte[] key) {
        return visible.get(key);
    }

    @Override
    public Row getRow(final byte[] key) {
        return visible.getRow(key);
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        return visible.scan(range);
    }

    @Override
    public long count(final KeyRange range) {
        return visible.count(range);
    }

    @Override
    public RowIterator iterate(final KeyRange range) {
        return visible.iterate(range);
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        put(key, value, kept -> rows.put(key, kept, timeToLive));
    }

    @Override
    public void putKeepingExpiry(final byte[] key, final byte[] value) {
        put(key, value, kept -> rows.putKeepingExpiry(key, kept));
    }

    /** Copies the value, because its array may be one that the codec overwrites when it decodes. */
    private void put(final byte[] key, final byte[] value, final Consumer<byte[]> writeRow) {
        final byte[] kept = value.clone();
        write(key, kept, null, () -> writeRow.accept(kept));
    }

    @Override
    public long increment(final byte[] key, final long delta) {
        return Increments.apply(rows, this, key, delta);
    }

    @Override
    public Transaction unchecked() {
        throw notTyped("unchecked");
    }

    @Override
    public void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
        throw notTyped("putWithExpiryOf");
    }

    @Override
    public void requireLease(final long leaseId) {
        throw notTyped("requireLease");
    }

    @Override
    public void putLeased(final byte[] key, final byte[] value, final long leaseId) {
        throw notTyped("putLeased");
    }

    /** Applications reach this class only through {@link TypedTable.InTransaction}, which lacks these methods. */
    private UnsupportedOperationException notTyped(final String method) {
        return new UnsupportedOperationException("table '" + catalog.table().name() + "' has no typed " + method + "; call it on the transaction");
    }

    @Override
    public void delete(final byte[] key) {
        write(key, null, null, () -> rows.delete(key));
    }

    /** Each row is read, because its entries follow from its value. If this throws, the rows before it stay deleted. */
    @Override
    public void deleteRange(final byte[] from, final byte[] to) {
        try (RowIterator stored = rows.iterate(KeyRange.between(from, to))) {
            stored.forEachRemaining(row -> delete(row.key()));
        }
    }

    void delete(final DecodedRow row) {
        write(row.key(), null, row, () -> rows.delete(row.key()));
    }

    /** Reads with a few queries what puts of these rows would read one by one. */
    void prefetch(final List<Row> puts) {
        uniqueKeys();
        rows.multiGet(puts.stream().map(Row::key).toList());
        for (final Recorded index : catalog.read(entries).indexes()) {
            if (index.isUnique() && catalog.hasFunction(index)) {
                entries.multiGet(puts.stream().map(row -> catalog.entryKeyIfAny(index, row.key(), row.value())).filter(Objects::nonNull).toList());
            }
        }
    }

    /** The first call of an attempt also arranges for its marker. */
    @SuppressWarnings("unchecked") // The catalog owns the attachment, so both have the same type of values.
    private UniqueKeys<V> uniqueKeys() {
        if (!(entries instanceof AttemptTable attempt)) {
            return new UniqueKeys<>(state);
        }
        return attempt.attachment(catalog, UniqueKeys.class, () -> {
            attempt.beforeCommit(() -> {
                if (!state.hasRawPuts()) {
                    attempt.assumeAbsent(IndexKeys.marker(catalog.table().id()));
                }
            });
            return new UniqueKeys<>(state);
        });
    }

    /**
     * Indexes the value as it is decoded, because that is the form from which its entries are found again. Null is a delete.
     *
     * <p>The codec may decode every row into one object, which may also be the one that the caller is writing. So the keys of a value are computed
     * before anything else is decoded, and the new value is decoded last.
     *
     * @param known the row as the caller has read it, or null.
     */
    private void write(final byte[] key, final byte[] stored, final DecodedRow known, final Runnable writeRow) {
        final UniqueKeys<V> uniqueKeys = uniqueKeys();
        final List<Recorded> indexes = catalog.read(entries).indexes();
        final byte[] before = rows.get(key);
        final boolean isKnown = DecodedRow.isOf(known, before);
        final V oldValue = isKnown ? null : catalog.decodeIfPossible(key, before);
        final Map<String, byte[]> oldKeys = isKnown ? known.indexKeys() : catalog.indexKeysIfAny(oldValue);
        final V value = catalog.rows().decodeValue(key, stored);
        final Map<String, byte[]> newEntries = entryKeys(indexes, key, value);
        final List<Runnable> changes = new ArrayList<>();
        boolean isExact = true;
        for (final Recorded index : indexes) {
            if (!newEntries.containsKey(index.name())) {
                isExact = false;
                changes.add(() -> state.note(index, key));
                continue;
            }
            isExact &= before == null || oldKeys.containsKey(index.name());
            final byte[] entry = newEntries.get(index.name());
            final byte[] old = catalog.entryKeyIfItFits(index, key, oldKeys.get(index.name()));
            if (old != null && index.isUnique()) {
                uniqueKeys.prepareToRead(index, old);
            }
            // The entry under a duplicate's key belongs to the other row.
            final boolean ownsOld = old != null && (!index.isUnique() || Arrays.equals(entries.get(old), key));
            final boolean keepsEntry = ownsOld && Arrays.equals(old, entry);
            if (ownsOld && !keepsEntry) {
                changes.add(() -> entries.delete(old));
            }
            if (entry != null) {
                final boolean keepsKey = keepsEntry || awaitsEntry(index, old, entry);
                final byte[] holder = index.isUnique() && !keepsKey ? uniqueKeys.otherHolder(index, entry, key) : null;
                changes.add(holder == null ? () -> state.putEntry(entry, key) : deferDuplicate(index, holder, key.clone()));
            }
            if (catalog.findings().isInDoubt(index)) {
                isExact = false;
                changes.add(() -> state.note(index, key));
            }
        }
        writeRow.run();
        changes.forEach(Runnable::run);
        if (rows instanceof AttemptTable attempt) {
            attempt.onIndexed(key);
        }
        if (isExact) {
            ExactWrites.onWrite(state);
        }
        final boolean mayReuseObject = oldValue == null || oldValue == value;
        if (mayReuseObject && catalog.declaresUnique()) {
            // The check for uniqueness may have decoded other rows.
            catalog.rows().decodeValue(key, stored);
        }
    }

    /** Returns a value's entry, or null, for the name of each index whose function this table has. The other indexes need a note. */
    private Map<String, byte[]> entryKeys(final List<Recorded> indexes, final byte[] key, final V value) {
        final Map<String, byte[]> entryKeys = new HashMap<>();
        for (final Recorded index : indexes) {
            if (catalog.hasFunction(index)) {
                entryKeys.put(index.name(), catalog.entryKey(index, key, value));
            } else {
                requireNoteSuffices(index);
            }
        }
        return entryKeys;
    }

    /** Returns true if a row keeps its key in an emptied index, where no other row has the entry. Such a write adds no duplicate. */
    private boolean awaitsEntry(final Recorded index, final byte[] old, final byte[] entry) {
        return index.isUnique() && Arrays.equals(old, entry) && uniqueKeys().isInvalidated(index) && entries.get(entry) == null;
    }

    /** A note cannot keep an index unique. */
    private void requireNoteSuffices(final Recorded index) {
        if (catalog.read(entries).isEnforced(index)) {
            catalog.findings().requireNoMismatch(index);
            throw new IllegalStateException("table '" + catalog.table().name() + "' was opened without its index '" + index.name() + "', which " +
                "is unique, and so takes no writes; open it with that, or call dropIndex");
        }
    }

    /** Throws, or returns a change that gives the row a note until the end of the body, by when the other row must have let go of the key. */
    private Runnable deferDuplicate(final Recorded index, final byte[] holder, final byte[] key) {
        if (mayDefer && entries instanceof AttemptTable attempt && attempt.defersDuplicates()) {
            return () -> {
                state.note(index, key);
                attempt.beforeCommit(() -> addDeferredEntry(index, key));
            };
        }
        throw catalog.duplicate(index, holder, key, "would have");
    }

    private void addDeferredEntry(final Recorded index, final byte[] key) {
        final byte[] entry = catalog.entryKeyIfAny(index, key, rows.get(key));
        if (entry != null) {
            final byte[] holder = uniqueKeys().otherHolder(index, entry, key);
            if (holder != null) {
                throw catalog.duplicate(index, holder, key, "would have");
            }
            state.putEntry(entry, key);
        }
        if (index.isComplete()) {
            state.removeNote(index, key);
        }
    }
}

package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseRules;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The rows of a table, and their index entries and notes, within one transaction. An entry gets the expiry of its row. */
record IndexEntries<V>(IndexCatalog<V> catalog, Transaction rows, Transaction entries) {
    private static final byte[] EMPTY = new byte[0];

    IndexEntries(final IndexCatalog<V> catalog, final Transaction transaction) {
        this(catalog, transaction.table(catalog.table()), transaction.table(catalog.entries()));
    }

    /** Reads rows up to a bounded size, and returns the leading keys that it has read. */
    List<byte[]> readLeading(final List<byte[]> keys) {
        catalog.turns().onProgress();
        return keys.subList(0, Transactions.leadingValues(rows, keys).size());
    }

    /** Returns the keys of the rows that a note stands for. They may be absent. */
    List<byte[]> rowKeysOf(final byte[] note) {
        final byte[] key = IndexKeys.notedKey(note);
        return sharesNote(key) ? rows.scan(KeyRange.prefix(key)).stream().map(Transaction.Entry::key).toList() : List.of(key);
    }

    private static boolean sharesNote(final byte[] key) {
        return key.length >= IndexKeys.NOTED_KEY_BYTES_MAX;
    }

    /** Returns true if this transaction has set rows through the raw table. They get their notes only when it commits. */
    boolean hasRawPuts() {
        return rows instanceof AttemptTable attempt && attempt.hasUnindexedPuts();
    }

    /**
     * Returns the keys of those rows by their positions in an index, from one position to before another. Valid until the next write.
     *
     * @param user the class that asks. It always passes the same function.
     * @param to null for no bound.
     * @param entryKeyOf returns the key of a row's entry, or null.
     */
    NavigableMap<byte[], byte[]> rawPuts(
        final Class<?> user, final Recorded index, final byte[] from, final byte[] to, final UnaryOperator<byte[]> entryKeyOf) {
        if (!hasRawPuts() || to != null && Arrays.compareUnsigned(from, to) >= 0) {
            return new TreeMap<>(Arrays::compareUnsigned);
        }
        final NavigableMap<byte[], byte[]> all =
            ((AttemptTable)rows).unindexedPuts(List.of(user, index.name()), List.of(catalog, index), key -> {
                final byte[] entry = entryKeyOf.apply(key);
                return entry == null ? null : IndexReader.position(index, entry, key);
            });
        return to == null ? all.tailMap(from, true) : all.subMap(from, true, to, false);
    }

    boolean isNoted(final Recorded index, final byte[] key) {
        return notesOf(index, key).anyMatch(note -> entries.get(note) != null);
    }

    /** Returns the keys that have no note for an index, with few queries. */
    List<byte[]> withoutNote(final Recorded index, final List<byte[]> keys) {
        entries.multiGet(keys.stream().flatMap(key -> notesOf(index, key)).toList());
        return keys.stream().filter(key -> !isNoted(index, key)).toList();
    }

    private Stream<byte[]> notesOf(final Recorded index, final byte[] key) {
        return Stream.of(IndexKeys.note(catalog.notes().tableHeader(), key), IndexKeys.note(index.notesHeader(), key));
    }

    /** Leaves a row to the programs that have an index's function. An absent row needs no note. */
    void note(final Recorded index, final byte[] key) {
        if (rows.get(key) == null) {
            removeNote(index, key);
        } else if (sharesNote(key)) {
            noteUnread(index, key);
        } else {
            entries.putWithExpiryOf(IndexKeys.note(index.notesHeader(), key), EMPTY, rows, key);
        }
    }

    /** Like {@link #note}, without reading the row, so that no write to it conflicts. The note never expires. */
    void noteUnread(final Recorded index, final byte[] key) {
        entries.put(IndexKeys.note(index.notesHeader(), key), EMPTY);
    }

    void removeNote(final Recorded index, final byte[] key) {
        if (!sharesNote(key)) {
            entries.delete(IndexKeys.note(index.notesHeader(), key));
        }
    }

    void putEntry(final byte[] entry, final byte[] key) {
        entries.putWithExpiryOf(entry, key, rows, key);
    }

    /** Returns true if a row exists, and this is the key of its entry. */
    boolean matches(final Recorded index, final byte[] entry, final byte[] key) {
        return Arrays.equals(entry, catalog.entryKeyIfAny(index, key, rows.get(key)));
    }

    /** Returns the key of another row that holds this entry of a unique index, or null. An outdated entry does not count. */
    byte[] otherOwner(final Recorded index, final byte[] entry, final byte[] key) {
        final byte[] owner = index.isUnique() ? entries.get(entry) : null;
        return owner == null || Arrays.equals(owner, key) || isStale(index, entry, owner) ? null : owner;
    }

    /**
     * Returns true if a row does not need this entry. If this program cannot decode the row, the entry may be right for a newer one, and only a note
     * can stand in for it.
     */
    boolean isStale(final Recorded index, final byte[] entry, final byte[] key) {
        final byte[] stored = rows.get(key);
        try {
            return !Arrays.equals(entry, catalog.entryKey(index, key, catalog.rows().decodeValue(key, stored)));
        } catch (final RuntimeException unknown) {
            return isNoted(index, key);
        }
    }

    /** Examines some leading entries, passes on those that are stale, and returns how many it has examined. */
    int forEachStale(final Recorded index, final List<byte[]> entryKeys, final Consumer<byte[]> action) {
        final List<byte[]> keys = entries.multiGet(entryKeys);
        int unexamined = readLeading(keys.stream().filter(Objects::nonNull).toList()).size();
        for (int i = 0; i < keys.size(); i++) {
            if (keys.get(i) == null) {
                continue;
            }
            if (unexamined-- == 0) {
                return i;
            }
            if (isStale(index, entryKeys.get(i), keys.get(i))) {
                action.accept(entryKeys.get(i));
            }
        }
        return keys.size();
    }

    /**
     * Gives stored rows the entries that they lack. A key that is absent is skipped.
     *
     * @param onUnfit gets each row that cannot have an entry, with the reason: it is a duplicate, or its codec or the function throws.
     */
    void add(final Recorded index, final List<byte[]> keys, final BiConsumer<byte[], RuntimeException> onUnfit) {
        for (final Row entry : wantedEntries(index, keys, onUnfit)) {
            final byte[] key = entry.value();
            final byte[] owner = otherOwner(index, entry.key(), key);
            if (owner != null) {
                onUnfit.accept(key, catalog.duplicate(index, owner, key, index.isComplete() ? "have" : "would have"));
            } else if (!isStored(entry) || mayEndBeforeRow(index, entry)) {
                putEntry(entry.key(), key);
            }
        }
    }

    /** The keys of a lease are removed in the order of their writes, and a noted row may have been written after its entry. */
    private boolean mayEndBeforeRow(final Recorded index, final Row entry) {
        return LeaseRules.isId(entry.expiryMs()) && isNoted(index, entry.value());
    }

    private boolean isStored(final Row entry) {
        return entry.equals(entries.getRow(entry.key()));
    }

    /** Returns the keys of the stored rows whose entry is absent or has another expiry. Those that cannot be indexed go to {@code onUnfit}. */
    List<byte[]> rowsWithoutEntry(final Recorded index, final List<byte[]> keys, final BiConsumer<byte[], RuntimeException> onUnfit) {
        return wantedEntries(index, keys, onUnfit).stream().filter(entry -> !isStored(entry)).map(Row::value).toList();
    }

    /** Computes the entries of stored rows, and reads what is stored under their keys. */
    private List<Row> wantedEntries(final Recorded index, final List<byte[]> keys, final BiConsumer<byte[], RuntimeException> onUnfit) {
        final List<Row> wanted = new ArrayList<>();
        for (final byte[] key : keys) {
            final Row row = rows.getRow(key);
            final byte[] entry = row == null ? null : entryKey(index, row, onUnfit);
            if (entry != null) {
                wanted.add(new Row(entry, key, row.expiryMs()));
            }
        }
        entries.multiGet(wanted.stream().map(Row::key).toList());
        return wanted;
    }

    private byte[] entryKey(final Recorded index, final Row row, final BiConsumer<byte[], RuntimeException> onUnfit) {
        final byte[] entry;
        try {
            entry = catalog.entryKey(index, row.key(), catalog.rows().decodeValue(row.key(), row.value()));
        } catch (final RuntimeException reason) {
            onUnfit.accept(row.key(), reason);
            return null;
        }
        if (entry != null && entry.length > Limits.KEY_BYTES_MAX) {
            onUnfit.accept(row.key(), new KeyValueException(ApplyStatus.KEY_TOO_LONG,
                catalog.describe(index.name()) + ": the row " + catalog.describeRow(row.key()) + " has too long a key in it; shorten that"));
            return null;
        }
        return entry;
    }
}

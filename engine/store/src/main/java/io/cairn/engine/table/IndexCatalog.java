package io.cairn.engine.table;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.DecodeFailures;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.collections.Hashing;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The indexes of one typed table: those that the store records, and the definitions that the table was opened with. Thread-safe. The record is read
 * anew in every transaction, so a change to it makes transactions in flight run again.
 */
final class IndexCatalog<V> {
    /** Each further attempt means that another client changed the record meanwhile. */
    static final int ATTEMPTS_MAX = 64;
    private static final int ORPHAN_CHECKS_MIN = 8;

    private final KeyValueStore store;
    private final TypedRows<?, V> rows;
    private final KeyValueTable entries;
    private final Map<String, IndexDefinition<V, ?>> declared;
    private final boolean declaresUnique;
    private final IndexFindings findings = new IndexFindings();
    private final CatchUpTurns<V> turns = new CatchUpTurns<>();
    /** The last record under which the functions were tested; null before the first test. */
    private volatile Sampled sampled;

    /** @param wasEmpty true if a function could not be tested, because the table had no rows. */
    private record Sampled(byte[] stored, IndexRecord record, boolean wasEmpty) {
    }

    /**
     * @param rows the table without its indexes.
     * @param entries the table {@link KeyValueStore#INDEXES_TABLE}.
     * @param declared the definitions, by name.
     */
    IndexCatalog(
        final KeyValueStore store, final TypedRows<?, V> rows, final KeyValueTable entries, final Map<String, IndexDefinition<V, ?>> declared) {
        this.store = store;
        this.rows = rows;
        this.entries = entries;
        this.declared = declared;
        declaresUnique = declared.values().stream().anyMatch(IndexDefinition::isUnique);
    }

    /** Returns a catalog without definitions, or null if no table of the store has ever had an index. */
    static IndexCatalog<byte[]> find(final KeyValueTable table) {
        final KeyValueStore store = table.store();
        final KeyValueTable entries = CodecRecord.find(store, KeyValueStore.INDEXES_TABLE);
        return entries == null ? null : new IndexCatalog<>(store, new TypedRows<>(table, KeyCodec.BYTES, Codec.BYTES), entries, Map.of());
    }

    KeyValueStore store() {
        return store;
    }

    TypedRows<?, V> rows() {
        return rows;
    }

    KeyValueTable entries() {
        return entries;
    }

    Map<String, IndexDefinition<V, ?>> declared() {
        return declared;
    }

    boolean declaresUnique() {
        return declaresUnique;
    }

    IndexFindings findings() {
        return findings;
    }

    CatchUpTurns<V> turns() {
        return turns;
    }

    NoteLists notes() {
        return new NoteLists(entries, table().id());
    }

    KeyValueTable table() {
        return rows.raw();
    }

    /** Returns the start of a message about an index. */
    String describe(final String indexName) {
        return "index '" + indexName + "' of table '" + table().name() + "'";
    }

    /** Names a row in a message, even if a raw write gave it a key that the codec cannot read. */
    String describeRow(final byte[] key) {
        try {
            return DecodeFailures.formatKey(rows.decodeKey(key));
        } catch (final RuntimeException undecodable) {
            return DecodeFailures.formatKey(key);
        }
    }

    IndexRecord read() {
        return parse(entries.get(IndexRecord.key(table().id())));
    }

    /** Reads the record in a transaction. If it has changed, first tests the declared functions on a sample. */
    IndexRecord read(final Transaction transaction) {
        final byte[] stored = transaction.table(entries).get(IndexRecord.key(table().id()));
        final Sampled last = sampled;
        if (last != null && Arrays.equals(last.stored(), stored)) {
            return last.record();
        }
        final IndexRecord record = parse(stored);
        final boolean wasEmpty = !declared.isEmpty() && !hasRows();
        Transactions.runBeside(transaction, () -> record.indexes().stream().filter(index -> index.isComplete() && isDeclared(index))
            .forEach(index -> new IndexSample<>(this, index).test()));
        sampled = new Sampled(stored, record, wasEmpty);
        return record;
    }

    /** Returns the record with these bytes, or null unless the functions were last tested under it. */
    IndexRecord ifSampled(final byte[] stored) {
        final Sampled last = sampled;
        return last != null && Arrays.equals(last.stored(), stored) ? last.record() : null;
    }

    /** Makes the next transaction test the functions again, if the table has got its first rows since the last test. */
    void discardEmptySample() {
        final Sampled last = sampled;
        if (last != null && last.wasEmpty() && hasRows()) {
            sampled = null;
        }
    }

    private boolean hasRows() {
        try {
            return !table().pageKeys(KeyRange.all().atMost(1)).rows().isEmpty();
        } catch (final KeyValueException refused) {
            if (refused.status() != ReplyStatus.DAMAGED) {
                throw refused;
            }
            return true;
        }
    }

    IndexRecord parse(final byte[] stored) {
        final IndexRecord record = IndexRecord.parse(table().id(), table().name(), stored);
        // An export of an older release includes the indexes. After its import, their table ids may be those of other tables.
        return record.tableName().equals(table().name()) ? record : new IndexRecord(table().id(), table().name(), record.nextNumber());
    }

    boolean isDeclared(final Recorded recorded) {
        final IndexDefinition<V, ?> index = declared.get(recorded.name());
        return index != null && recorded.isDefinedAs(index);
    }

    /** Returns true if this table object may write the entries of an index. */
    boolean hasFunction(final Recorded recorded) {
        return isDeclared(recorded) && !findings.hasOtherFunction(recorded);
    }

    /** Returns the recorded form of a declared index. Throws if there is none. */
    Recorded require(final IndexRecord record, final String name) {
        final Recorded recorded = record.find(name);
        if (recorded == null) {
            throw new IllegalStateException(describe(name) + " was dropped or never built; open the table with it on a store that takes writes");
        }
        if (!isDeclared(recorded)) {
            throw new IllegalArgumentException(describe(name) + " is " + (recorded.isUnique() ? "" : "not ") + "unique and has keys of " +
                recorded.codecName() + "; define it so, give the new one another name, or call dropIndex");
        }
        return recorded;
    }

    /** Like {@link #require}, for an index that has all rows. */
    Recorded requireComplete(final Transaction transaction, final String name) {
        return requireComplete(read(transaction), name);
    }

    Recorded requireComplete(final IndexRecord record, final String name) {
        final Recorded index = require(record, name);
        if (!index.isComplete()) {
            throw incomplete(index);
        }
        return index;
    }

    IllegalStateException incomplete(final Recorded index) {
        return new IllegalStateException(describe(index.name()) + " is not complete; call build(), which waits until it is");
    }

    /** @param verb "have", or "would have" for a write or a build that is refused. */
    DuplicateKeyException duplicate(final Recorded index, final byte[] first, final byte[] second, final String verb) {
        return new DuplicateKeyException(index.name(), describe(index.name()) + " is unique, and the rows " + describeRow(first) + " and " +
            describeRow(second) + " " + verb + " the same key in it; change or delete one of them");
    }

    /** Like {@link #entryKey}, for stored bytes. Returns null also if they cannot be indexed, so that such a row can be replaced. */
    byte[] entryKeyIfAny(final Recorded recorded, final byte[] rowKey, final byte[] stored) {
        return entryKeyIfItFits(recorded, rowKey, indexKeyIfAny(recorded.name(), decodeIfPossible(rowKey, stored)));
    }

    /** Returns null if the row is absent or cannot be decoded. */
    V decodeIfPossible(final byte[] rowKey, final byte[] stored) {
        try {
            return rows.decodeValue(rowKey, stored);
        } catch (final RuntimeException neverIndexed) {
            return null;
        }
    }

    /**
     * Returns the keys of a value by the names of the declared indexes. A key is null if the index leaves the value out. A name is missing if its
     * function throws or the value is null, because a newer program may have given that row an entry.
     */
    Map<String, byte[]> indexKeysIfAny(final V value) {
        final Map<String, byte[]> keys = new HashMap<>();
        if (value != null) {
            declared.forEach((name, index) -> {
                try {
                    keys.put(name, index.keyOf(value));
                } catch (final RuntimeException unknown) {
                    // The row can still be replaced or deleted.
                }
            });
        }
        return keys;
    }

    byte[] indexKeyIfAny(final String name, final V value) {
        try {
            return value == null ? null : declared.get(name).keyOf(value);
        } catch (final RuntimeException neverIndexed) {
            return null;
        }
    }

    /** Returns the key of a row's entry, or null if that would be too long or the row has no key in the index. */
    byte[] entryKeyIfItFits(final Recorded recorded, final byte[] rowKey, final byte[] indexKey) {
        final byte[] entry = indexKey == null ? null : recorded.entryKey(indexKey, rowKey);
        return entry == null || entry.length > Limits.KEY_BYTES_MAX ? null : entry;
    }

    /** Returns the key of the entry that a row has in an index, or null if it has none. */
    byte[] entryKey(final Recorded recorded, final byte[] rowKey, final V value) {
        final byte[] indexKey = value == null ? null : declared.get(recorded.name()).keyOf(value);
        return indexKey == null ? null : recorded.entryKey(indexKey, rowKey);
    }

    /**
     * Changes the record, and returns the one before. The entries and notes of an index that leaves the record are deleted in the same batch, so no
     * crash can leave them behind.
     */
    IndexRecord change(final UnaryOperator<IndexRecord> change) {
        final byte[] key = IndexRecord.key(table().id());
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            final byte[] stored = entries.get(key);
            final IndexRecord before = parse(stored);
            final IndexRecord after = change.apply(before);
            if (after.equals(before)) {
                return before;
            }
            final List<Recorded> added = after.indexes().stream().filter(index -> index.number() >= before.nextNumber()).toList();
            final byte[] setting = notes().setting();
            if (!added.isEmpty() && stored == null) {
                // The record comes before the request for notes, because it makes the engine reserve space for them.
                entries.putIfAbsent(key, before.encode());
                continue;
            }
            if (!added.isEmpty() && setting == null) {
                notes().request(stored);
                continue;
            }
            final WriteBatch batch = new WriteBatch().ifEqual(entries.id(), key, stored).ifEqual(entries.id(), notes().tableHeader(), setting)
                .put(entries.id(), key, after.encode());
            added.forEach(index -> batch.put(entries.id(), index.notesHeader(), setting));
            if (after.indexes().isEmpty()) {
                notes().deleteAll(batch);
            }
            for (final Recorded old : before.indexes()) {
                final Recorded now = after.find(old.name());
                if (now == null || now.number() != old.number()) {
                    batch.deleteRange(entries.id(), old.progressKey(), RangeBounds.prefixEnd(old.progressKey()));
                    batch.deleteRange(entries.id(), old.notesHeader(), RangeBounds.prefixEnd(old.notesHeader()));
                } else if (now.isComplete() && !after.isSuspended(now)) {
                    batch.delete(entries.id(), old.progressKey());
                }
            }
            if (store.write(batch).isApplied()) {
                return before;
            }
        }
        throw keepsChanging();
    }

    /**
     * Keeps lookups from missing imported rows. With notes, only clients that read none have to wait for a build. A build that has begun may be
     * theirs, and past some of the rows, so it must start again.
     */
    void onImport() {
        if (!NoteLists.isConfirmed(notes().setting())) {
            invalidate();
        } else if (notes().isSuspendedByImports()) {
            change(record -> record.suspending(index -> index.isComplete() && entries.get(index.progressKey()) == null));
        }
    }

    void invalidate() {
        change(record -> record.suspending(index -> false));
    }

    KeyValueException keepsChanging() {
        return new KeyValueException(ApplyStatus.NOT_MATCHED, "table '" + table().name() + "': other clients keep changing its indexes; try again");
    }

    /**
     * Deletes the indexes of tables that were dropped without them. Table ids are never used again, so no table can need these entries. It examines a
     * few records, and one more for each row of this table, so that adding an index takes no longer in a store with many tables. Where it starts
     * differs from one new index to the next.
     */
    void removeOrphans(final IndexRecord record) {
        final List<Row> last = entries.pageKeys(KeyRange.all().reversed().atMost(1)).rows();
        if (last.isEmpty()) {
            return;
        }
        final int lastId = ByteBuffer.wrap(Arrays.copyOf(last.get(0).key(), Integer.BYTES)).getInt();
        final long firstId = Math.floorMod(Hashing.hash(Hashing.compoundKey(record.tableId(), record.nextNumber())), Math.max(0, lastId) + 1L);
        final byte[] start = IndexRecord.key((int)firstId);
        final long rest = removeOrphans(KeyRange.all().from(start), ORPHAN_CHECKS_MIN + table().count());
        removeOrphans(KeyRange.all().below(start, false), rest);
    }

    /** Examines up to so many records of a range, and returns how many more it could have. */
    private long removeOrphans(final KeyRange range, final long checksMax) {
        KeyRange rest = range.atMost(1);
        for (long checks = checksMax; checks > 0; checks--) {
            final List<Row> next = entries.page(rest).rows();
            if (next.isEmpty() || next.get(0).key().length != Integer.BYTES) {
                return checks;
            }
            final byte[] key = next.get(0).key();
            final int tableId = ByteBuffer.wrap(key).getInt();
            final KeyValueTable owner = CodecRecord.find(store, IndexRecord.parse(tableId, "#" + tableId, next.get(0).value()).tableName());
            if (owner == null || owner.id() != tableId) {
                entries.deleteRange(key, RangeBounds.prefixEnd(key));
            }
            rest = rest.from(RangeBounds.prefixEnd(key));
        }
        return 0;
    }
}

package io.cairn.engine.table;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.client.typed.TypedTables.Opened;
import io.cairn.fsm.ApplyStatus;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Opens a typed table: records its codecs, and adds and builds the indexes that it is given. */
final class TableOpening {
    /** The statuses with which a build would fail again. After any other, such as an outage, the next open continues it. */
    private static final Set<Integer> LASTING_REFUSALS = Set.of(ReplyStatus.TOO_LARGE, ApplyStatus.KEY_TOO_LONG, ReplyStatus.UNSUPPORTED);

    private TableOpening() {
    }

    static <K, V> Opened<K, V> open(
        final KeyValueStore store, final String name, final KeyCodec<K> keys, final Codec<V> values, final List<IndexDefinition<V, ?>> indexes) {
        final Map<String, IndexDefinition<V, ?>> declared = new LinkedHashMap<>();
        for (final IndexDefinition<V, ?> index : indexes) {
            if (declared.put(index.name(), index) != null) {
                throw new IllegalArgumentException("table '" + name + "' is given two indexes named '" + index.name() + "'; rename one");
            }
        }
        final TypedRows<K, V> plain = new TypedRows<>(new CodecRecord(store, name, keys, values).openTable(), keys, values);
        final KeyValueTable found = CodecRecord.find(store, KeyValueStore.INDEXES_TABLE);
        if (found == null && declared.isEmpty()) {
            return new Opened<>(plain, null);
        }
        final IndexCatalog<V> catalog =
            new IndexCatalog<>(store, plain, found == null ? store.createTable(KeyValueStore.INDEXES_TABLE) : found, declared);
        CodecRecord.tryWrite(() -> prepareNotes(catalog));
        if (declared.isEmpty() && catalog.read().indexes().isEmpty()) {
            return new Opened<>(plain, null);
        }
        try {
            addAndBuild(catalog);
        } catch (final KeyValueException ex) {
            // The rows stay readable on a store that takes no writes, if lookups and writes cannot miss an index that is not recorded.
            final IndexRecord record = CodecRecord.refusesWrites(ex) ? catalog.read() : null;
            if (record == null || !declared.keySet().stream().allMatch(index -> record.find(index) != null)) {
                throw ex;
            }
        }
        // Inside the body of a transaction, the sample and the catch-up are left to the first use.
        if (Transactions.tryRun(plain.raw(), catalog::read)) {
            indexes.stream().filter(index -> !index.isDeferred()).forEach(index -> new IndexMaintenance<>(catalog, index.name()).resume(false));
        }
        return new Opened<>(plain, new DeclaredIndexes<>(plain, catalog));
    }

    /** Repeats a request for notes that a lower feature level did not confirm, and removes the lists that no index needs. */
    private static void prepareNotes(final IndexCatalog<?> catalog) {
        final NoteLists notes = catalog.notes();
        final byte[] setting = notes.setting();
        if (setting != null) {
            final byte[] stored = catalog.entries().get(IndexRecord.key(catalog.table().id()));
            notes.removeUnused(stored, catalog.parse(stored));
            if (!NoteLists.isConfirmed(setting) && !catalog.parse(stored).indexes().isEmpty()) {
                notes.request(stored);
            }
        }
    }

    private static <V> void addAndBuild(final IndexCatalog<V> catalog) {
        final IndexRecord first = catalog.read();
        if (catalog.declared().keySet().stream().anyMatch(name -> first.find(name) == null)) {
            catalog.removeOrphans(first);
        }
        final IndexRecord before = catalog.change(record -> {
            IndexRecord extended = record;
            for (final IndexDefinition<V, ?> index : catalog.declared().values()) {
                if (record.find(index.name()) == null) {
                    extended = extended.with(index);
                } else {
                    catalog.require(record, index.name());
                }
            }
            return extended;
        });
        catalog.read().indexes().forEach(catalog.findings()::adopt);
        final List<String> added = catalog.declared().keySet().stream().filter(name -> before.find(name) == null).toList();
        try {
            new IndexBuild<>(catalog).run(catalog.declared().values().stream().filter(index -> !index.isDeferred()).map(IndexDefinition::name)
                .filter(name -> added.contains(name) || !before.find(name).isComplete()).toList(), false);
        } catch (final RuntimeException ex) {
            if (!(ex instanceof KeyValueException refusal) || LASTING_REFUSALS.contains(refusal.status())) {
                withdraw(catalog, added, ex);
            }
            throw ex;
        }
    }

    /** Drops new indexes that the rows do not fit. If they stayed, the program's previous version could no longer write. */
    private static void withdraw(final IndexCatalog<?> catalog, final List<String> added, final RuntimeException reason) {
        try {
            added.forEach(name -> catalog.change(record -> record.without(name)));
        } catch (final KeyValueException ex) {
            reason.addSuppressed(ex);
        }
    }
}

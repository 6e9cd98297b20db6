package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.PagedIterator.Part;
import io.cairn.engine.table.IndexCatchUp.Goal;
import io.cairn.engine.table.IndexRecord.Recorded;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Builds, verifies, repairs and checks one index while the table is in use. docs/decisions/indexes.md argues why none of these misses a row. */
record IndexMaintenance<V>(IndexCatalog<V> catalog, String name) {
    private static final int ROWS_MAX = 256;

    /** See {@link IndexBuild#run}. */
    void build(final boolean isAlwaysStrict) {
        new IndexBuild<>(catalog).run(List.of(name), isAlwaysStrict);
    }

    /** Repairs the index in place. The entries of another function are of no use, so in that case it starts from an empty index. */
    void rebuild() {
        final Recorded index = catalog.store().transaction(catalog::read).find(name);
        if (index == null || !catalog.hasFunction(index)) {
            catalog.change(record -> record.without(name).with(catalog.declared().get(name)));
        } else if (new RowIndexing<>(catalog, index, false).addAll()) {
            new KeyPass(catalog.store(), catalog.entries(), index.entries(KeyRange.all())).run((transaction, keys) -> {
                final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
                return state.forEachStale(index, keys, state.entries()::delete);
            }, (key, reason) -> { });
            catalog.change(IndexRecord::touched);
        }
        build(true);
        resume(true);
    }

    Recorded recorded() {
        return catalog.require(catalog.read(), name);
    }

    /** Like {@link #recorded}, after the function has been tested under the present record. */
    private Recorded sampled() {
        return catalog.require(catalog.store().transaction(catalog::read), name);
    }

    /** Verifies the index if that is due, and replaces its notes with entries. */
    IndexCatchUp<V> catchUp(final Goal goal) {
        return catalog.turns().share(name, goal, () -> {
            final Recorded index = sampled();
            if (index.isComplete() && catalog.hasFunction(index)) {
                verify(index);
            }
            return new IndexCatchUp<>(catalog, index, goal).run();
        });
    }

    /** Catches up as far as the store takes writes. After an import, it then lets clients that read no notes use the index again. */
    void resume(final boolean throwsIfUnfit) {
        CodecRecord.tryWrite(() -> {
            final IndexRecord before = catalog.read();
            final Recorded index = catalog.require(before, name);
            final boolean hasAllEntries = !catchUp(Goal.of(throwsIfUnfit)).hasLeftovers() && index.isComplete() && catalog.hasFunction(index);
            if (hasAllEntries && before.isSuspended(index)) {
                // An import that has begun or ended meanwhile has skipped a number.
                catalog.change(record -> record.nextNumber() == before.nextNumber() ? record.completing(index) : record);
            }
        });
    }

    /** Catches up for a lookup, as far as the store takes writes. */
    void tryCatchUp() {
        CodecRecord.tryWrite(() -> catchUp(Goal.FEWER_NOTES));
    }

    /** Compares the index with all rows, unless that was done under the table's present setting, and records that. */
    private void verify(final Recorded index) {
        final NoteLists notes = catalog.notes();
        final byte[] recordKey = IndexRecord.key(index.tableId());
        for (int attempt = 0; attempt < IndexCatalog.ATTEMPTS_MAX; attempt++) {
            final byte[] stored = catalog.entries().get(recordKey);
            final IndexRecord record = catalog.parse(stored);
            if (!record.indexes().contains(index)) {
                return;
            }
            final byte[] setting = requestNotesIfDue(stored);
            if (NoteLists.isVerified(catalog.entries().get(index.notesHeader()), setting)) {
                return;
            }
            catalog.findings().compareOnce(index, setting, new RowIndexing<>(catalog, index, false)::addAll);
            if (setting == null) {
                notes.request(stored);
            } else {
                final int entriesId = catalog.entries().id();
                catalog.store().write(
                    notes.ifRecordIs(stored).put(entriesId, index.notesHeader(), setting).put(entriesId, recordKey, record.touched().encode()));
            }
        }
        throw catalog.keepsChanging();
    }

    /** Returns the table's setting. A note without a confirmation shows that the feature level has risen since the last request. */
    private byte[] requestNotesIfDue(final byte[] storedRecord) {
        final NoteLists notes = catalog.notes();
        final byte[] setting = notes.setting();
        if (NoteLists.isConfirmed(setting)) {
            return setting;
        }
        if (setting == null || !catalog.entries().page(NoteLists.notesOf(notes.tableHeader()).atMost(1)).rows().isEmpty()) {
            CodecRecord.tryWrite(() -> notes.request(storedRecord));
        }
        return notes.setting();
    }

    /** Compares one page at a time, each in a transaction that only reads, so that concurrent writes show no false differences. */
    TableIndex.Check check() {
        final Recorded index = catalog.store().transaction(transaction -> catalog.requireComplete(transaction, name));
        tryCatchUp();
        return new TableIndex.Check(countKeys(catalog.table(), KeyRange.all(), index, this::forEachMissing),
            countKeys(catalog.entries(), index.entries(KeyRange.all()), index, IndexEntries::forEachStale));
    }

    /** Examines some leading keys, passes on those that differ, and returns how many it has examined. */
    private interface Comparison<V> {
        int apply(IndexEntries<V> state, Recorded index, List<byte[]> keys, Consumer<byte[]> onDifference);
    }

    private long countKeys(final KeyValueTable table, final KeyRange range, final Recorded index, final Comparison<V> comparison) {
        return new PagedIterator<byte[]>(range, part -> {
            final KeyValueTable.Page page = table.pageKeys(part.atMost(Math.min(part.limit(), ROWS_MAX)));
            final List<byte[]> keys = page.rows().stream().map(Row::key).toList();
            return catalog.store().transaction(transaction -> {
                requireUnchanged(transaction, index);
                final List<byte[]> found = new ArrayList<>();
                final int count = comparison.apply(new IndexEntries<>(catalog, transaction), index, keys, found::add);
                return new Part<>(found, page.hasMore() || count < keys.size() ? keys.get(count - 1) : null);
            });
        }).stream().count();
    }

    /** Throws if the index was dropped or replaced since an earlier page, because its entries are then gone. */
    private void requireUnchanged(final Transaction transaction, final Recorded index) {
        if (!index.equals(catalog.requireComplete(transaction, name))) {
            throw new IllegalStateException(catalog.describe(name) + " was rebuilt while it was being read; start again");
        }
    }

    /** A row that only waits for the next catch-up is not missing. */
    private int forEachMissing(final IndexEntries<V> state, final Recorded index, final List<byte[]> listed, final Consumer<byte[]> action) {
        final List<byte[]> keys = state.readLeading(listed);
        for (final byte[] key : state.rowsWithoutEntry(index, keys, (unfit, reason) -> action.accept(unfit))) {
            if (!state.isNoted(index, key) || state.otherOwner(index, catalog.entryKeyIfAny(index, key, state.rows().get(key)), key) != null) {
                action.accept(key);
            }
        }
        return keys.size();
    }
}

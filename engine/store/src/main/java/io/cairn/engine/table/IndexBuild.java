package io.cairn.engine.table;

import io.cairn.engine.table.IndexCatchUp.Goal;
import io.cairn.engine.table.IndexRecord.Recorded;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds recorded indexes of one table together, while it is in use. docs/decisions/index-builds.md has the steps, and argues why they miss no row.
 *
 * @param firstPartBytes see {@link SortedPass}.
 */
record IndexBuild<V>(IndexCatalog<V> catalog, long firstPartBytes) {
    IndexBuild(final IndexCatalog<V> catalog) {
        this(catalog, SortedPass.FIRST_PART_BYTES);
    }

    /**
     * Returns once the indexes are complete. Starts over with one that another client replaces meanwhile.
     *
     * <p>A raw write may store a duplicate after the catch-up has passed. So a new unique index first begins to refuse such writes, and becomes
     * complete only after a second round has checked the last of them.
     *
     * @param isAlwaysStrict false to give a duplicate, or another row that cannot have an entry, a note if the index has been complete before. In an
     *     index that never was, such a row throws.
     */
    void run(final List<String> names, final boolean isAlwaysStrict) {
        final List<Recorded> completed = new ArrayList<>();
        final List<String> pending = new ArrayList<>(names);
        while (!pending.isEmpty()) {
            final IndexRecord record = catalog.read();
            pending.removeIf(name -> catalog.require(record, name).isComplete());
            final List<RowIndexing<V>> targets = pending.stream().map(record::find)
                .map(index -> new RowIndexing<>(catalog, index, isAlwaysStrict || !record.isSuspended(index))).toList();
            targets.forEach(target -> catalog.findings().adopt(target.index()));
            if (!targets.isEmpty() && new SortedPass<>(catalog, targets).run(firstPartBytes)) {
                targets.forEach(target -> advance(record, target, completed));
            }
        }
        if (!completed.isEmpty()) {
            CodecRecord.tryWrite(() -> new OutdatedEntries<>(catalog, completed).remove());
        }
    }

    /** Takes an index to its next state, and adds it to the list if this call has completed it. */
    private void advance(final IndexRecord record, final RowIndexing<V> target, final List<Recorded> completed) {
        final Recorded index = target.index();
        new IndexCatchUp<>(catalog, index, Goal.of(target.throwsIfUnfit())).run();
        if (index.isUnique() && !record.isEnforced(index)) {
            catalog.change(now -> now.checking(index));
            return;
        }
        final IndexRecord before = catalog.change(now -> now.completing(index));
        if (before.indexes().contains(index)) {
            completed.add(before.completing(index).find(index.name()));
        }
    }
}

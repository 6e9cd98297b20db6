package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Tests a declared function on the rows at both ends of a table and of its complete index. Each of them must have its entry or a note. */
record IndexSample<V>(IndexCatalog<V> catalog, Recorded index) {
    private static final int ROWS_PER_END = 16;

    /** Records the outcome in the catalog's findings. It has none for an index that is gone or not verified. */
    void test() {
        final Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        for (final KeyRange end : List.of(KeyRange.all().atMost(ROWS_PER_END), KeyRange.all().reversed().atMost(ROWS_PER_END))) {
            catalog.table().pageKeys(end).rows().forEach(row -> keys.add(row.key()));
            catalog.entries().page(index.entries(end)).rows().forEach(entry -> keys.add(entry.value()));
        }
        // Only the last attempt counts, because an earlier one may have read several versions.
        final List<IndexFindings.Mismatch> outcome = new ArrayList<>();
        Transactions.tryRun(catalog.table(), transaction -> {
            outcome.clear();
            final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
            final List<byte[]> headers = state.entries().multiGet(List.of(index.notesHeader(), catalog.notes().tableHeader()));
            final IndexRecord record = catalog.parse(state.entries().get(IndexRecord.key(index.tableId())));
            if (record.indexes().contains(index) && NoteLists.isVerified(headers.get(0), headers.get(1))) {
                // A row that this program cannot decode says nothing about its function.
                final List<byte[]> missing = state.rowsWithoutEntry(index, state.readLeading(List.copyOf(keys)), (key, reason) -> { });
                outcome.add(missing.stream().filter(key -> !state.isNoted(index, key)).findFirst()
                    .map(key -> mismatch(key, NoteLists.isConfirmed(headers.get(1)))).orElse(null));
            }
        });
        outcome.forEach(mismatch -> catalog.findings().onSampled(index, mismatch));
    }

    private IndexFindings.Mismatch mismatch(final byte[] key, final boolean areWritesNoted) {
        return new IndexFindings.Mismatch(catalog.describe(index.name()) + " lacks the row " + catalog.describeRow(key) +
            ", so it was built with another function" + (areWritesNoted ? "" : " or a write bypassed it") +
            "; give a changed function a new name, or call rebuild()", areWritesNoted);
    }
}

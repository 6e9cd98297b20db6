package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.table.IndexRecord.Recorded;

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
            tryRead(() -> catalog.table().pageKeys(end).rows().forEach(row -> keys.add(row.key())));
            tryRead(() -> catalog.entries().page(index.entries(end)).rows().forEach(entry -> keys.add(entry.value())));
        }
        if (!tryRead(() -> test(keys))) {
            keys.removeIf(key -> !tryRead(() -> test(Set.of(key))));
            test(keys);
        }
    }

    /** Returns false if the read needs a lost page. A sample does without those rows, so that the others can still be looked up. */
    private static boolean tryRead(final Runnable read) {
        try {
            read.run();
            return true;
        } catch (final KeyValueException refused) {
            if (refused.status() != ReplyStatus.DAMAGED) {
                throw refused;
            }
            return false;
        }
    }

    private void test(final Set<byte[]> keys) {
        // Only the last attempt counts, because an earlier one may have read several versions.
        final List<IndexFindings.Mismatch> outcome = new ArrayList<>();
        Transactions.tryRun(catalog.table(), transaction -> {
            outcome.clear();
            final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
            final List<byte[]> head =
                state.entries().multiGet(List.of(IndexRecord.key(index.tableId()), catalog.notes().tableHeader(), index.notesHeader()));
            final IndexRecord record = catalog.parse(head.get(0));
            final byte[] setting = head.get(1);
            if (record.indexes().contains(index) && NoteLists.isVerified(head.get(2), setting)) {
                // A row that this program cannot decode says nothing about its function.
                final List<byte[]> missing = state.rowsWithoutEntry(index, state.readLeading(List.copyOf(keys)), (key, reason) -> { });
                outcome.add(state.withoutNote(index, missing).stream().findFirst()
                    .map(key -> mismatch(key, NoteLists.isConfirmed(setting))).orElse(null));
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

package io.cairn.engine.table;

import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.fsm.key.IndexKeys;

/**
 * Gives a commit the exact marker, which keeps the table's {@link IndexCertificate}, if each of the attempt's writes to the table has deleted the
 * entries that it outdates. It counts the writes that have, so any other, such as a raw delete, leaves the marker out. Owned by the body's thread.
 */
final class ExactWrites {
    private long count;

    private ExactWrites() {
    }

    /** Returns true if every write of the attempt to a table has been exact so far. */
    static boolean areAll(final AttemptTable rows) {
        return of(rows).count == rows.writeCallCount();
    }

    private static ExactWrites of(final AttemptTable rows) {
        return rows.attachment(ExactWrites.class, ExactWrites.class, ExactWrites::new);
    }

    /** Call it after a write of one row that has had the keys of the old value in every recorded index, and has left no note instead. */
    static void onWrite(final IndexEntries<?> state) {
        if (state.rows() instanceof AttemptTable rows && state.entries() instanceof AttemptTable entries && of(rows).count++ == 0) {
            rows.beforeCommit(() -> {
                if (areAll(rows)) {
                    entries.assumeAbsent(IndexKeys.exactMarker(state.catalog().table().id()));
                }
            });
        }
    }
}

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

    /** Call it after a write of one row that has had the keys of the old value in every recorded index, and has left no note instead. */
    static void onWrite(final IndexEntries<?> state) {
        if (state.rows() instanceof AttemptTable rows && state.entries() instanceof AttemptTable entries) {
            rows.attachment(ExactWrites.class, ExactWrites.class, () -> {
                final ExactWrites writes = new ExactWrites();
                rows.beforeCommit(() -> {
                    if (writes.count == rows.writeCallCount()) {
                        entries.assumeAbsent(IndexKeys.exactMarker(state.catalog().table().id()));
                    }
                });
                return writes;
            }).count++;
        }
    }
}

package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * Shows the state machine a window of upcoming commands, so that it can prefetch their data and overlap the cache misses. The commands' checksums are
 * not verified yet, so they serve only as hints. Owner: the Applier.
 */
final class LookAhead {
    private static final int WINDOW = LookupBatch.CAPACITY;

    private final LogCursor cursor;

    LookAhead(final LogCursor cursor) {
        this.cursor = cursor;
    }

    /**
     * Prefetches for the entries after the cursor.
     *
     * @param machine must be the current state machine, because the pages of a replaced one are freed.
     * @param entries the number of entries about to be applied.
     * @return the number of entries to apply before the next call; at least 1.
     */
    int prefetch(final StateMachine machine, final long entries) {
        final int window = (int) Math.min(entries, WINDOW);
        int seen = 0;
        int offset = 0;
        while (seen < window && offset >= 0) {
            offset = cursor.peek();
            if (offset >= 0) {
                expect(machine, cursor.buffer(), offset);
                seen++;
            }
        }
        machine.prepare();
        return Math.max(1, seen);
    }

    private static void expect(final StateMachine machine, final DirectBuffer buffer, final int offset) {
        if (buffer.getShort(offset + RecordDescriptor.TYPE_OFFSET) != RecordDescriptor.COMMAND) {
            return;
        }
        final int length = buffer.getInt(offset) - RecordDescriptor.HEADER_LENGTH;
        final int skipped = EntryDescriptor.commandOffset(buffer.getShort(offset + RecordDescriptor.FLAGS_OFFSET));
        if (length >= skipped) {
            machine.expect(buffer, offset + RecordDescriptor.HEADER_LENGTH + skipped, length - skipped);
        }
    }
}

package io.cairn.engine.divergence;

import io.cairn.fsm.ContentHash;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SessionTable;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;

/**
 * Hashes what entries do between two marks: their table writes and their replies. Each effect is hashed with the index of its entry, and the results
 * are summed, so the order of the writes within an entry does not count. Tables count by name, because their ids may differ between members. Writes
 * outside an entry, such as those of {@code StateMachine.open}, and the session table do not count. Allocates nothing. Owner: the Applier.
 */
public final class EffectHash implements WriteListener {
    private static final long PUT = 1L << 32;
    private static final long REMOVE = 2L << 32;
    private static final long REPLY = 3L << 32;

    private final ContentHash hash = new ContentHash();
    private final RangeHash range = new RangeHash();
    private final OwnHashes results;
    /** The entry that is being applied; 0 between two. */
    private long index;

    /** @param results take a hash at each mark. */
    public EffectHash(final OwnHashes results) {
        this.results = results;
    }

    /** Drops what was hashed since the last mark, and goes on after the given entry. */
    public void restart(final long afterIndex) {
        range.afterIndex = afterIndex;
        range.firstIndex = 0;
        range.value = 0;
        index = 0;
    }

    /** Writes from now until {@link #endEntry} belong to this entry. */
    public void beginEntry(final long entryIndex) {
        index = entryIndex;
    }

    /** @param reply of the entry if it is a command, else null. */
    public void endEntry(final Reply reply) {
        if (reply != null) {
            begin(REPLY | Integer.toUnsignedLong(reply.status()));
            field(reply.buffer(), reply.offset(), reply.length());
            end();
        }
        index = 0;
    }

    /** Ends the range with a mark that was just applied, and publishes its hash. */
    public void mark(final long markIndex, final long markTerm) {
        range.markIndex = markIndex;
        range.markTerm = markTerm;
        range.firstIndex = range.firstIndex == 0 ? markIndex : range.firstIndex;
        results.add(range);
        restart(markIndex);
    }

    @Override
    public void onPut(
        final String table,
        final DirectBuffer key,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer value,
        final int valueOffset,
        final int valueLength) {
        if (counts(table)) {
            begin(PUT | Integer.toUnsignedLong(table.hashCode()));
            field(key, keyOffset, keyLength);
            field(value, valueOffset, valueLength);
            end();
        }
    }

    @Override
    public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
        if (counts(table)) {
            begin(REMOVE | Integer.toUnsignedLong(table.hashCode()));
            field(key, keyOffset, keyLength);
            hash.add(rows);
            end();
        }
    }

    private boolean counts(final String table) {
        return index != 0 && table != null && !SessionTable.TABLE_NAME.equals(table);
    }

    private void begin(final long kind) {
        hash.reset().add(index);
        hash.add(kind);
    }

    private void field(final DirectBuffer buffer, final int offset, final int length) {
        hash.add(buffer, offset, length);
        hash.endField();
    }

    private void end() {
        range.value += hash.value();
        if (range.firstIndex == 0) {
            range.firstIndex = index;
            results.onFirstEffect(index);
        }
    }
}

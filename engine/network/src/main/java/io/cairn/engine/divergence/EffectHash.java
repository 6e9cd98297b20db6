package io.cairn.engine.divergence;

import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Reply;
import io.cairn.fsm.session.SessionTable;
import io.cairn.fsm.state.ContentHash;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;

/**
 * Hashes the effects of the entries between two marks (the log entries at which members compare hashes). Effects are table writes, events and
 * replies. Each is hashed with its entry's index and the hashes are summed, so the order of writes within an entry does not matter. Tables are
 * identified by name, because their ids may differ between members. Writes to the session table, and writes outside an entry such as those of
 * {@code StateMachine.open}, are excluded. Does not allocate. Owned by the Applier's thread.
 */
public final class EffectHash implements WriteListener {
    private static final long PUT = 1L << 32;
    private static final long REMOVE = 2L << 32;
    private static final long REPLY = 3L << 32;
    private static final long EVENTS = 4L << 32;

    private final ContentHash hash = new ContentHash();
    private final RangeHash range = new RangeHash();
    private final OwnHashes results;
    /** The index of the entry being applied, or 0 between entries. */
    private long index;

    /** @param results receives the hash of each range when its mark is applied. */
    public EffectHash(final OwnHashes results) {
        this.results = results;
    }

    /** Discards the partial hash and starts a new range after the entry {@code afterIndex}. */
    public void restart(final long afterIndex) {
        range.afterIndex = afterIndex;
        range.firstIndex = 0;
        range.value = 0;
        index = 0;
    }

    /** Attributes all writes until {@link #endEntry} to the entry at {@code entryIndex}. */
    public void beginEntry(final long entryIndex) {
        index = entryIndex;
    }

    /** Adds the current entry's events as one effect, because their order matters. An entry without events adds nothing. */
    public void addEvents(final ChangeDetails details) {
        if (details.hasEvents()) {
            begin(EVENTS);
            addField(details.buffer(), 0, details.length());
            end();
        }
    }

    /** Ends the current entry and adds its reply to the hash. {@code reply} is null if the entry is not a command. */
    public void endEntry(final Reply reply) {
        if (reply != null) {
            begin(REPLY | Integer.toUnsignedLong(reply.status()));
            addField(reply.buffer(), reply.offset(), reply.length());
            end();
        }
        index = 0;
    }

    /** Ends the current range at a mark entry that was just applied, and publishes the range's hash. */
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
        if (isHashedTable(table)) {
            begin(PUT | Integer.toUnsignedLong(table.hashCode()));
            addField(key, keyOffset, keyLength);
            addField(value, valueOffset, valueLength);
            end();
        }
    }

    @Override
    public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
        if (isHashedTable(table)) {
            begin(REMOVE | Integer.toUnsignedLong(table.hashCode()));
            addField(key, keyOffset, keyLength);
            hash.add(rows);
            end();
        }
    }

    private boolean isHashedTable(final String table) {
        return index != 0 && table != null && !SessionTable.TABLE_NAME.equals(table);
    }

    private void begin(final long kind) {
        hash.reset().add(index);
        hash.add(kind);
    }

    private void addField(final DirectBuffer buffer, final int offset, final int length) {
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

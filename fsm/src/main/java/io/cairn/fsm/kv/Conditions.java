package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;

import static io.cairn.fsm.kv.KeyValueOperations.isBeforeEnd;
import static io.cairn.fsm.kv.KeyValueOperations.seek;

/** Evaluates conditions on the rows of a live or pinned table, for commands and queries alike. An expired key is absent. Not thread-safe. */
public final class Conditions {
    private static final int ABSENT = ConditionType.ABSENT.value();
    private static final int PRESENT = ConditionType.PRESENT.value();
    private static final int EQUAL = ConditionType.EQUAL.value();

    private final ValueView view = new ValueView();

    /** Evaluates the batch's current condition, which must not be that of a lease. */
    public boolean isMet(final ReadTable table, final BatchReader batch, final long timestampMs) {
        if (batch.kind() == BatchReader.COUNT) {
            return hasCount(table.cursor(), batch.key(), batch.value(), batch.number(), timestampMs);
        }
        if (batch.kind() == ABSENT || batch.kind() == PRESENT) {
            return isPresent(table, batch.key(), timestampMs) == (batch.kind() == PRESENT);
        }
        if (batch.kind() == BatchReader.EQUAL_WITH_EXPIRY) {
            return isEqual(table, batch.key(), batch.value(), timestampMs) && expiresAt(table, batch.key(), batch.number());
        }
        return isEqual(table, batch.key(), batch.value(), timestampMs) == (batch.kind() == EQUAL);
    }

    /** Returns true if the key exists, has not expired and has the expected value. */
    public boolean isEqual(final ReadTable table, final Bytes key, final Bytes expected, final long timestampMs) {
        if (!isPresent(table, key, timestampMs)) {
            return false;
        }
        final int header = StoredValue.headerLength(view.head(), 0);
        if (view.length() - header != expected.length()) {
            return false;
        }
        int compared = 0;
        int skip = header;
        do {
            final DirectBuffer piece = view.piece();
            final int length = piece.capacity() - skip;
            if (!areBytesEqual(piece, skip, expected.buffer(), expected.offset() + compared, length)) {
                return false;
            }
            compared += length;
            skip = 0;
        } while (view.nextPiece());
        return true;
    }

    private boolean isPresent(final ReadTable table, final Bytes key, final long timestampMs) {
        return table.find(key.buffer(), key.offset(), key.length(), view) && !StoredValue.isExpired(view.head(), 0, timestampMs);
    }

    /** {@link Long#MAX_VALUE} matches a key that never expires. */
    private boolean expiresAt(final ReadTable table, final Bytes key, final long expiryMs) {
        return table.find(key.buffer(), key.offset(), key.length(), view) && StoredValue.expiryMs(view.head(), 0) == expiryMs;
    }

    /** Returns true if a range contains exactly {@code expected} unexpired keys. Stops scanning as soon as that count is exceeded. */
    private boolean hasCount(final BTreeCursor cursor, final Bytes from, final Bytes to, final long expected, final long timestampMs) {
        long count = 0;
        for (boolean isOn = seek(cursor, from); isOn && count <= expected && isBeforeEnd(cursor.key(), to); isOn = cursor.next()) {
            cursor.value(view);
            count += StoredValue.isExpired(view.head(), 0, timestampMs) ? 0 : 1;
        }
        return count == expected;
    }

    private static boolean areBytesEqual(final DirectBuffer a, final int aOffset, final DirectBuffer b, final int bOffset, final int length) {
        int i = 0;
        for (; i + Long.BYTES <= length; i += Long.BYTES) {
            if (a.getLong(aOffset + i) != b.getLong(bOffset + i)) {
                return false;
            }
        }
        for (; i < length; i++) {
            if (a.getByte(aOffset + i) != b.getByte(bOffset + i)) {
                return false;
            }
        }
        return true;
    }
}

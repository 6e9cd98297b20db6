package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.DigestOperand;
import io.cairn.fsm.command.RowDigest;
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
    /** Reading this many keys costs less than the edges of a range that turns out to be large. */
    private static final int READ_KEYS_MAX = 64;

    private final ValueView view = new ValueView();
    private final RowDigest digests = new RowDigest();
    private final RowDigest.Range found = new RowDigest.Range();

    /**
     * Evaluates the batch's current condition, which must not be that of a lease.
     *
     * @param counter counts along the edges of a range; null to read the keys, as entries of the lower feature levels do.
     */
    public boolean isMet(final ReadTable table, final KeyCounter counter, final BatchReader batch, final long timestampMs) {
        if (batch.isValueDigest()) {
            return hasDigest(table, batch, timestampMs);
        }
        if (batch.isRangeDigest()) {
            return hasRows(table.cursor(), batch, timestampMs);
        }
        if (batch.kind() == BatchReader.COUNT) {
            return counter == null || batch.number() <= READ_KEYS_MAX ? hasCount(table.cursor(), batch, timestampMs) :
                counter.count(batch.tableId(), batch.key(), batch.value(), timestampMs, Long.MAX_VALUE) == batch.number();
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

    private boolean hasDigest(final ReadTable table, final BatchReader batch, final long timestampMs) {
        final DigestOperand expected = batch.digest();
        if (!isPresent(table, batch.key(), timestampMs) || valueLength() != expected.valueLength()) {
            return false;
        }
        final boolean hasExpiry = expected.expiryMs() == RowDigest.ANY_EXPIRY || expected.expiryMs() == StoredValue.expiryMs(view.head(), 0);
        expected.seed(digests);
        return hasExpiry && digestOfValue(batch) == expected.valueDigest();
    }

    /** Returns true if the unexpired rows of a range are the expected ones. Digests no more rows or bytes than are expected. */
    private boolean hasRows(final BTreeCursor cursor, final BatchReader batch, final long timestampMs) {
        final RowDigest.Range expected = batch.digest().range();
        batch.digest().seed(digests);
        found.clear(expected.coversExpiries());
        for (boolean isOn = seek(cursor, batch.key()); isOn && isBeforeEnd(cursor.key(), batch.value()); isOn = cursor.next()) {
            batch.onProgress();
            cursor.value(view);
            if (!StoredValue.isExpired(view.head(), 0, timestampMs)) {
                final DirectBuffer key = cursor.key();
                final int valueLength = valueLength();
                final long expiryMs = StoredValue.expiryMs(view.head(), 0);
                if (found.rows() == expected.rows() || found.bytes() + key.capacity() + valueLength > expected.bytes()) {
                    return false;
                }
                found.add(digests, key, 0, key.capacity(), digestOfValue(batch), valueLength, expiryMs);
            }
        }
        return found.matches(expected);
    }

    private int valueLength() {
        return view.length() - StoredValue.headerLength(view.head(), 0);
    }

    /** Moves the view to its last piece. */
    private long digestOfValue(final BatchReader batch) {
        int skip = StoredValue.headerLength(view.head(), 0);
        if (view.isInline()) {
            return digests.ofValue(view.piece(), skip, view.length() - skip);
        }
        digests.beginValue();
        do {
            final DirectBuffer piece = view.piece();
            digests.addPiece(piece, skip, piece.capacity() - skip);
            skip = 0;
            batch.onProgress();
        } while (view.nextPiece());
        return digests.endValue();
    }

    private boolean isPresent(final ReadTable table, final Bytes key, final long timestampMs) {
        return table.find(key.buffer(), key.offset(), key.length(), view) && !StoredValue.isExpired(view.head(), 0, timestampMs);
    }

    /** {@link Long#MAX_VALUE} matches a key that never expires. */
    private boolean expiresAt(final ReadTable table, final Bytes key, final long expiryMs) {
        return table.find(key.buffer(), key.offset(), key.length(), view) && StoredValue.expiryMs(view.head(), 0) == expiryMs;
    }

    /** Returns true if a range has exactly the expected number of unexpired keys. Stops reading as soon as that is exceeded. */
    private boolean hasCount(final BTreeCursor cursor, final BatchReader batch, final long timestampMs) {
        final long expected = batch.number();
        long count = 0;
        for (boolean isOn = seek(cursor, batch.key()); isOn && count <= expected && isBeforeEnd(cursor.key(), batch.value()); isOn = cursor.next()) {
            batch.onProgress();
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

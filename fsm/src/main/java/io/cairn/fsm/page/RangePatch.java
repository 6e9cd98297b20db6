package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Replaces a key range of a tree with a given set of entries. Call {@link #begin}, pass the entries in key order, and call {@link #end}. Entries that
 * are already identical are not rewritten, so only actual differences dirty pages. Owned by the writer thread.
 *
 * <p>An entry that is out of order or outside the range causes an {@link IllegalArgumentException}. Keeping an entry that does not exist causes an
 * {@link IllegalStateException}. In both cases the tree may be partially modified.
 *
 * @hidden
 */
public final class RangePatch {
    private static final long UNBOUNDED = Long.MAX_VALUE;

    private final ValueView view = new ValueView();
    private final UnsafeBuffer position;
    private final UnsafeBuffer end;
    private BTree tree;
    private int positionLength;
    private int endLength;
    private boolean isAtEnd;

    /** Creates a reusable patcher for the trees of the given tables. */
    public RangePatch(final Tables tables) {
        position = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX + 1]);
        end = new UnsafeBuffer(new byte[BTree.KEY_LENGTH_MAX]);
    }

    /**
     * Starts replacing the keys of {@code target} from {@code low} (inclusive) to {@code high} (exclusive).
     *
     * @param lowLength the length of the lower bound, or 0 to start at the first key.
     * @param highLength the length of the upper bound, or -1 for no upper bound.
     */
    public void begin(
        final BTree target,
        final DirectBuffer low,
        final int lowOffset,
        final int lowLength,
        final DirectBuffer high,
        final int highOffset,
        final int highLength) {
        if (lowLength < 0 || lowLength > BTree.KEY_LENGTH_MAX || highLength < -1 || highLength > BTree.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException("a range from a key of " + lowLength + " bytes to one of " + highLength);
        }
        tree = target;
        position.putBytes(0, low, lowOffset, lowLength);
        positionLength = lowLength;
        endLength = highLength;
        end.putBytes(0, high, highOffset, Math.max(0, highLength));
        isAtEnd = false;
        if (highLength >= 0 && Bytes.order(low, lowOffset, lowLength, end, 0, highLength) >= 0) {
            throw new IllegalArgumentException("a range that ends before it begins");
        }
    }

    /** Supplies the next entry of the range, and writes it unless the tree already has the same value. */
    public void put(
        final DirectBuffer key,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer value,
        final int valueOffset,
        final int valueLength) {
        advanceTo(key, keyOffset, keyLength);
        if (!tree.find(key, keyOffset, keyLength, view) || !isEqual(value, valueOffset, valueLength)) {
            tree.put(key, keyOffset, keyLength, value, valueOffset, valueLength);
        }
    }

    /** Supplies the next entry of the range by its key alone, keeping the value that the tree already has. */
    public void keep(final DirectBuffer key, final int keyOffset, final int keyLength) {
        advanceTo(key, keyOffset, keyLength);
        if (!tree.find(key, keyOffset, keyLength, view)) {
            throw new IllegalStateException("an entry that is to be kept is not there");
        }
    }

    /** Finishes the range, removing any existing keys after the last supplied entry. */
    public void end() {
        if (!isAtEnd) {
            removeUpTo(endLength < 0 ? null : end, 0, endLength);
        }
        tree = null;
    }

    /** Removes the existing keys between the previously supplied entry and this key, then advances the position past this key. */
    private void advanceTo(final DirectBuffer key, final int offset, final int length) {
        if (length < 0 || length > BTree.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException("a key of " + length + " bytes");
        }
        final int order = Bytes.order(key, offset, length, position, 0, positionLength);
        final boolean isOutOfOrder = isAtEnd || order < 0;
        if (isOutOfOrder || isPastEnd(key, offset, length)) {
            throw new IllegalArgumentException("an entry is out of order, or outside of its range");
        }
        if (order > 0) {
            removeUpTo(key, offset, length);
        }
        position.putBytes(0, key, offset, length);
        advancePast(length);
    }

    private boolean isPastEnd(final DirectBuffer key, final int offset, final int length) {
        return endLength >= 0 && Bytes.order(key, offset, length, end, 0, endLength) >= 0;
    }

    private void removeUpTo(final DirectBuffer to, final int offset, final int length) {
        tree.removeRange(position, 0, positionLength, to, offset, length, UNBOUNDED);
    }

    /**
     * Advances the position to the next possible key by appending a zero byte. If the key already has the maximum length, increments its last byte
     * below 0xFF and truncates the key there.
     */
    private void advancePast(final int length) {
        if (length < BTree.KEY_LENGTH_MAX) {
            position.putByte(length, (byte)0);
            positionLength = length + 1;
            return;
        }
        int last = length - 1;
        while (last >= 0 && position.getByte(last) == (byte)0xFF) {
            last--;
        }
        isAtEnd = last < 0;
        if (!isAtEnd) {
            position.putByte(last, (byte)(position.getByte(last) + 1));
            positionLength = last + 1;
        }
    }

    private boolean isEqual(final DirectBuffer value, final int offset, final int length) {
        if (view.length() != length) {
            return false;
        }
        int done = 0;
        do {
            final DirectBuffer piece = view.piece();
            if (Bytes.mismatch(piece, 0, value, offset + done, piece.capacity()) < piece.capacity()) {
                return false;
            }
            done += piece.capacity();
        } while (view.nextPiece());
        return true;
    }
}

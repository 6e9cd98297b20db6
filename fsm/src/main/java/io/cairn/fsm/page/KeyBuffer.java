package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * One key, copied to an array that is followed by eight zero bytes, so that a head can be loaded at any prefix length without a bound
 * check. The array grows at the first long key. Owner: the tree or cursor it belongs to.
 */
final class KeyBuffer {
    private static final int PADDING = 16;

    /** Null in a buffer that is never searched for while it holds a long key. */
    final PageArena arena;
    final int shortLengthMax;
    byte[] bytes;
    int length;
    long firstHead;

    KeyBuffer(final PageArena arena) {
        this(arena, PageDescriptor.keyLengthMax(arena.pageSize()));
    }

    KeyBuffer(final int shortLengthMax) {
        this(null, shortLengthMax);
    }

    private KeyBuffer(final PageArena arena, final int shortLengthMax) {
        this.arena = arena;
        this.shortLengthMax = shortLengthMax;
        bytes = new byte[shortLengthMax + LongKeys.REFERENCE_LENGTH + PADDING];
    }

    static {
        if (ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN) {
            throw new PageStateException("pages are little-endian, this machine is not: use a little-endian one");
        }
    }

    void load(final DirectBuffer source, final int offset, final int keyLength) {
        if (keyLength < 0 || keyLength > shortLengthMax) {
            reserve(keyLength);
        }
        source.boundsCheck(offset, keyLength);
        Bytes.copy(source.byteArray(), source.addressOffset() + offset, bytes, Bytes.ARRAY_BASE, keyLength);
        limit(keyLength);
    }

    /** Makes room for a key, and keeps the bytes. */
    void reserve(final int keyLength) {
        if (keyLength < 0 || keyLength > BTree.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException("key length " + keyLength + " is not in 0.." + BTree.KEY_LENGTH_MAX);
        }
        if (keyLength + PADDING > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(2 * keyLength, BTree.KEY_LENGTH_MAX) + PADDING);
        }
    }

    /** @return true for a key that does not fit into a page, and for its stored form: see {@link LongKeys}. */
    boolean isLong() {
        return length > shortLengthMax;
    }

    /** Becomes the first bytes of another key. */
    void set(final KeyBuffer other, final int keyLength) {
        reserve(keyLength);
        System.arraycopy(other.bytes, 0, bytes, 0, keyLength);
        limit(keyLength);
    }

    /**
     * Set the length of what was written to the array.
     */
    void limit(final int keyLength) {
        length = keyLength;
        UnsafeApi.putLong(bytes, Bytes.ARRAY_BASE + keyLength, 0L);
        firstHead = head(0);
    }

    /**
     * @param prefix at most the length.
     * @return the eight bytes behind the prefix as a big-endian number, zero-padded.
     */
    long head(final int prefix) {
        return Long.reverseBytes(UnsafeApi.getLong(bytes, Bytes.ARRAY_BASE + prefix));
    }

    /** @return a hash of the first and the last eight bytes, which tells most keys of one batch apart. */
    long hash() {
        return firstHead ^ Long.rotateLeft(UnsafeApi.getLong(bytes, Bytes.ARRAY_BASE + Math.max(0, length - Long.BYTES)), 29);
    }

    boolean startsWith(final long prefixAddress, final int prefixLength) {
        return length >= prefixLength && Bytes.compare(prefixAddress, prefixLength, bytes, 0, prefixLength) == 0;
    }

    /** @return the length of the longest page prefix that both keys have. It never reaches into the reference of a stored form. */
    int common(final KeyBuffer other) {
        return Bytes.common(bytes, Math.min(length, shortLengthMax), other.bytes, other.length);
    }

    /**
     * Become the shortest key that is greater than the left one and not greater than the right one.
     */
    void separate(final KeyBuffer left, final KeyBuffer right) {
        final int separatorLength = Bytes.common(left.bytes, left.length, right.bytes, right.length) + 1;
        PageStateException.check(separatorLength <= right.length, "keys out of order at a split");
        set(right, separatorLength);
    }
}

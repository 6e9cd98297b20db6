package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Holds a copy of one key, followed by eight zero bytes, so that an eight-byte head can be loaded at any offset in the key without a bounds check.
 * The array grows on demand for long keys. Owned by one tree or cursor.
 */
final class KeyBuffer {
    private static final int PADDING = 16;

    /** The arena from which overflow chains are read when comparing long keys. Null if this buffer is never used to search for a long key. */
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

    /** Returns a copy of a range's bound, or null if it is empty. */
    static KeyBuffer ofBound(final PageArena arena, final DirectBuffer key) {
        if (key.capacity() == 0) {
            return null;
        }
        final KeyBuffer bound = new KeyBuffer(arena);
        bound.load(key, 0, key.capacity());
        return bound;
    }

    void load(final DirectBuffer source, final int offset, final int keyLength) {
        if (keyLength < 0 || keyLength > shortLengthMax) {
            reserve(keyLength);
        }
        source.boundsCheck(offset, keyLength);
        Bytes.copy(source.byteArray(), source.addressOffset() + offset, bytes, Bytes.ARRAY_BASE, keyLength);
        setLength(keyLength);
    }

    /** Grows the array to fit a key of {@code keyLength} bytes, preserving its content. */
    void reserve(final int keyLength) {
        if (keyLength < 0 || keyLength > BTree.KEY_LENGTH_MAX) {
            throw new IllegalArgumentException("key length " + keyLength + " is not in 0.." + BTree.KEY_LENGTH_MAX);
        }
        if (keyLength + PADDING > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(2 * keyLength, BTree.KEY_LENGTH_MAX) + PADDING);
        }
    }

    /** Returns true if this buffer holds a key that is too long for a page, or the stored form of such a key (see {@link LongKeys}). */
    boolean isLong() {
        return length > shortLengthMax;
    }

    /** Sets this key to the first {@code keyLength} bytes of {@code other}. */
    void set(final KeyBuffer other, final int keyLength) {
        reserve(keyLength);
        System.arraycopy(other.bytes, 0, bytes, 0, keyLength);
        setLength(keyLength);
    }

    /** Sets the key's length after its bytes have been written to the array, and zeroes the padding. */
    void setLength(final int keyLength) {
        length = keyLength;
        UnsafeApi.putLong(bytes, Bytes.ARRAY_BASE + keyLength, 0L);
        firstHead = head(0);
    }

    /**
     * Returns the eight key bytes at offset {@code prefix} as a big-endian number, padded with zeros. The offset must not exceed the key's length.
     */
    long head(final int prefix) {
        return Long.reverseBytes(UnsafeApi.getLong(bytes, Bytes.ARRAY_BASE + prefix));
    }

    /** Returns a cheap hash of the key's first and last eight bytes, which is enough to distinguish most keys in a {@link LookupBatch}. */
    long hash() {
        return firstHead ^ Long.rotateLeft(UnsafeApi.getLong(bytes, Bytes.ARRAY_BASE + Math.max(0, length - Long.BYTES)), 29);
    }

    boolean startsWith(final long prefixAddress, final int prefixLength) {
        return length >= prefixLength && Bytes.compare(prefixAddress, prefixLength, bytes, 0, prefixLength) == 0;
    }

    /**
     * Returns the length of the longest common prefix of two keys that can serve as a page prefix. It never includes a long key's overflow reference.
     */
    int commonPrefixLength(final KeyBuffer other) {
        return Bytes.commonPrefixLength(bytes, Math.min(length, shortLengthMax), other.bytes, other.length);
    }

    /** Sets this key to the shortest separator that is greater than {@code left} and less than or equal to {@code right}. */
    void setToSeparator(final KeyBuffer left, final KeyBuffer right) {
        final int separatorLength = Bytes.commonPrefixLength(left.bytes, left.length, right.bytes, right.length) + 1;
        PageStateException.check(separatorLength <= right.length, "keys out of order at a split");
        set(right, separatorLength);
    }
}

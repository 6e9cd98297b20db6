package io.cairn.fsm;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A flyweight over a range of bytes, such as a key or value, in a buffer that it does not own. It neither copies nor allocates, so it is valid only
 * as long as the underlying bytes are. Not thread-safe.
 */
public final class Bytes {
    private static final DirectBuffer NONE = new UnsafeBuffer(new byte[0]);

    private DirectBuffer buffer = NONE;
    private int offset;
    private int length;

    /** Points this flyweight at a range of a buffer. */
    public Bytes wrap(final DirectBuffer buffer, final int offset, final int length) {
        this.buffer = buffer;
        this.offset = offset;
        this.length = length;
        return this;
    }

    /** Points this flyweight at the same range as {@code other}. */
    public Bytes wrap(final Bytes other) {
        return wrap(other.buffer, other.offset, other.length);
    }

    /** Resets this flyweight to an empty range. */
    public Bytes clear() {
        return wrap(NONE, 0, 0);
    }

    /** Returns the buffer that holds the bytes. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the offset of the first byte in {@link #buffer()}. */
    public int offset() {
        return offset;
    }

    /** Returns the length of the range in bytes. */
    public int length() {
        return length;
    }

    /** Returns true if the length is 0. */
    public boolean isEmpty() {
        return length == 0;
    }

    /** Copies the bytes into a new array. */
    public byte[] toArray() {
        final byte[] array = new byte[length];
        buffer.getBytes(offset, array);
        return array;
    }

    /**
     * Compares two ranges in key order: lexicographically as unsigned bytes, with a prefix sorting before any longer key.
     *
     * @return a negative number, zero or a positive number if the first range sorts before, equal to or after the second.
     */
    public static int compare(
        final DirectBuffer a, final int aOffset, final int aLength, final DirectBuffer b, final int bOffset, final int bLength) {
        final int common = Math.min(aLength, bLength);
        for (int i = 0; i < common; i++) {
            final int difference = (a.getByte(aOffset + i) & 0xFF) - (b.getByte(bOffset + i) & 0xFF);
            if (difference != 0) {
                return difference;
            }
        }
        return aLength - bLength;
    }

    /** Compares this range with another in key order, as {@link #compare} does. */
    public int compareTo(final Bytes other) {
        return compare(buffer, offset, length, other.buffer, other.offset, other.length);
    }

    /** Returns true if this range starts with {@code prefix}. An empty prefix always matches. */
    public boolean startsWith(final Bytes prefix) {
        return length >= prefix.length && compare(buffer, offset, prefix.length, prefix.buffer, prefix.offset, prefix.length) == 0;
    }
}

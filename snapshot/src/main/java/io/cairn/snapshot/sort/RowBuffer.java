package io.cairn.snapshot.sort;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.DirectBuffer;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.BIG_ENDIAN;

/**
 * A list of rows in off-heap memory. A row's <i>sort key</i> is its table id followed by its key, compared as unsigned bytes. One thread owns the
 * buffer at a time.
 *
 * <pre>
 *   0  length of the sort key
 *   4  length of the value
 *   8  tag, which means nothing to the sort
 *  16  table id, big-endian
 *  20  key, then value
 * </pre>
 */
public final class RowBuffer {
    static final int SORT_KEY_OFFSET = 16;
    private static final int VALUE_LENGTH_OFFSET = 4;
    private static final int TAG_OFFSET = 8;
    private static final int KEY_OFFSET = SORT_KEY_OFFSET + Integer.BYTES;
    /** Bounds the number of rows, and so keeps the heap array of entries below a sixteenth of the capacity. */
    private static final int BYTES_PER_ENTRY = 128;
    /** A buffer of this size uses huge pages, because sorting and spilling visit its rows at random. */
    private static final int HUGE_PAGES_BYTES_MIN = 8 << 20;
    private static final int OFFSET_BITS = 29;
    private static final int REMAINING_BITS = 3;
    /** The remaining length that is recorded for a key with bytes after the current digit. */
    private static final int CONTINUES = Integer.BYTES + 1;

    private final int capacityBytes;
    /** Allocated for the first row, with room to read a whole digit at the end of the last key. */
    private final UnsafeBuffer bytes = new UnsafeBuffer(0, 0);
    /** The rows in their order. The low bits are a row's offset, and {@link #sort} uses the others. */
    private long[] entries = new long[0];
    private int count;
    private int usedBytes;
    /** The length of the prefix that the sort keys of all {@link #add added} rows share. */
    private int commonBytes;

    RowBuffer(final int capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    static int rowBytes(final byte[] key, final byte[] value) {
        return KEY_OFFSET + key.length + value.length;
    }

    static int rowBytes(final DirectBuffer buffer, final int row) {
        return SORT_KEY_OFFSET + buffer.getInt(row) + buffer.getInt(row + VALUE_LENGTH_OFFSET);
    }

    /** Returns the length of a row without its value. */
    static int headBytes(final DirectBuffer buffer, final int row) {
        return SORT_KEY_OFFSET + buffer.getInt(row);
    }

    /** Compares the sort keys of the rows at two offsets. */
    static int compare(final DirectBuffer one, final int oneRow, final DirectBuffer other, final int otherRow) {
        final int end = Math.min(headBytes(one, oneRow), headBytes(other, otherRow));
        final int at = commonHeadEnd(one, oneRow, other, otherRow);
        return at < end ? Byte.compareUnsigned(one.getByte(oneRow + at), other.getByte(otherRow + at)) :
            headBytes(one, oneRow) - headBytes(other, otherRow);
    }

    /** Returns the offset within two rows at which their sort keys first differ, or the shorter one ends. */
    private static int commonHeadEnd(final DirectBuffer one, final int oneRow, final DirectBuffer other, final int otherRow) {
        final int end = Math.min(headBytes(one, oneRow), headBytes(other, otherRow));
        int at = SORT_KEY_OFFSET;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            final long difference = one.getLong(oneRow + at, BIG_ENDIAN) ^ other.getLong(otherRow + at, BIG_ENDIAN);
            if (difference != 0) {
                return at + Long.numberOfLeadingZeros(difference) / Byte.SIZE;
            }
        }
        while (at < end && one.getByte(oneRow + at) == other.getByte(otherRow + at)) {
            at++;
        }
        return at;
    }

    /** An empty buffer has room for a row of any length, and grows for it. */
    boolean hasRoom(final int rowBytes) {
        return count == 0 || usedBytes + rowBytes <= capacityBytes && count < capacityBytes / BYTES_PER_ENTRY;
    }

    void add(final int tableId, final byte[] key, final byte[] value, final long tag) {
        final int row = claim(rowBytes(key, value));
        bytes.putInt(row, Integer.BYTES + key.length);
        bytes.putInt(row + VALUE_LENGTH_OFFSET, value.length);
        bytes.putLong(row + TAG_OFFSET, tag);
        bytes.putInt(row + SORT_KEY_OFFSET, tableId, BIG_ENDIAN);
        bytes.putBytes(row + KEY_OFFSET, key);
        bytes.putBytes(row + KEY_OFFSET + key.length, value);
        commonBytes = Math.min(row == 0 ? Integer.MAX_VALUE : commonBytes, commonHeadEnd(bytes, 0, bytes, row) - SORT_KEY_OFFSET);
    }

    /** Appends a row for which the buffer {@link #hasRoom}, and returns the offset at which the caller must write it. */
    int claim(final int rowBytes) {
        if (count == 0 && rowBytes + Integer.BYTES > bytes.capacity()) {
            release();
            final int length = Math.max(capacityBytes, rowBytes) + Integer.BYTES;
            bytes.wrap(length < HUGE_PAGES_BYTES_MIN ? NativeMemory.allocate(length) : NativeMemory.allocateForDirectIo(length));
        }
        if (count == entries.length) {
            entries = Arrays.copyOf(entries, Math.max(BYTES_PER_ENTRY, 2 * count));
        }
        final int row = usedBytes;
        entries[count++] = row;
        usedBytes += rowBytes;
        return row;
    }

    /**
     * Sorts by four bytes of the keys at a time, and then each range of equal ones by the next four. Offsets break ties, so equal keys keep the order
     * in which they were added.
     */
    void sort() {
        final IntArrayList ranges = new IntArrayList();
        push(ranges, 0, count, commonBytes);
        while (!ranges.isEmpty()) {
            final int depth = ranges.popInt();
            final int to = ranges.popInt();
            final int from = ranges.popInt();
            for (int i = from; i < to; i++) {
                entries[i] = (digit(offset(i), depth) << OFFSET_BITS | offset(i)) ^ Long.MIN_VALUE;
            }
            Arrays.sort(entries, from, to);
            int end;
            for (int start = from; start < to; start = end) {
                final long digit = entries[start] >>> OFFSET_BITS;
                end = start + 1;
                while (end < to && entries[end] >>> OFFSET_BITS == digit) {
                    end++;
                }
                if (end - start > 1 && (digit & (1 << REMAINING_BITS) - 1) == CONTINUES) {
                    push(ranges, start, end, depth + Integer.BYTES);
                }
            }
        }
    }

    private static void push(final IntArrayList ranges, final int from, final int to, final int depth) {
        ranges.pushInt(from);
        ranges.pushInt(to);
        ranges.pushInt(depth);
    }

    /** Returns four bytes of a sort key, padded with zeros, followed by its remaining length, which puts a key before those that extend it. */
    private long digit(final int row, final int depth) {
        final int remaining = Math.min(bytes.getInt(row) - depth, CONTINUES);
        final int paddingBits = Byte.SIZE * Math.max(0, Integer.BYTES - remaining);
        final long word = Integer.toUnsignedLong(bytes.getInt(row + SORT_KEY_OFFSET + depth, BIG_ENDIAN));
        return word >>> paddingBits << paddingBits << REMAINING_BITS | remaining;
    }

    int offset(final int index) {
        return (int)entries[index] & (1 << OFFSET_BITS) - 1;
    }

    void clear() {
        count = 0;
        usedBytes = 0;
    }

    /** Removes all rows and frees their memory. */
    void release() {
        clear();
        NativeMemory.release(bytes.byteBuffer());
        bytes.wrap(0, 0);
        entries = new long[0];
    }

    public int count() {
        return count;
    }

    /** Returns the memory that the offsets of keys and values refer to. */
    public UnsafeBuffer bytes() {
        return bytes;
    }

    /** Returns the length of a row, including its header. */
    public int lengthBytes(final int index) {
        return rowBytes(bytes, offset(index));
    }

    public int tableId(final int index) {
        return bytes.getInt(offset(index) + SORT_KEY_OFFSET, BIG_ENDIAN);
    }

    public long tag(final int index) {
        return bytes.getLong(offset(index) + TAG_OFFSET);
    }

    public int keyOffset(final int index) {
        return offset(index) + KEY_OFFSET;
    }

    /** Returns the length of a key. Its value follows it directly. */
    public int keyLength(final int index) {
        return bytes.getInt(offset(index)) - Integer.BYTES;
    }

    public int valueLength(final int index) {
        return bytes.getInt(offset(index) + VALUE_LENGTH_OFFSET);
    }

    /** Returns a copy of a key. */
    public byte[] key(final int index) {
        return copy(keyOffset(index), keyLength(index));
    }

    /** Returns a copy of a value. */
    public byte[] value(final int index) {
        return copy(keyOffset(index) + keyLength(index), valueLength(index));
    }

    private byte[] copy(final int offset, final int length) {
        final byte[] copy = new byte[length];
        bytes.getBytes(offset, copy);
        return copy;
    }
}

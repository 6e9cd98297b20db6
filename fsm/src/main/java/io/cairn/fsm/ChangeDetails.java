package io.cairn.fsm;

import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Records the effects of an applied entry that cannot be derived from its command, such as expired keys. The key-value machine writes them for the
 * change stream, and {@link CommandChanges} reads them. Every replica produces the same bytes. The encoding is a sequence of little-endian items:
 *
 * <pre>
 *   u8 kind | i32 tableId | u16 keyLength | key
 * </pre>
 *
 * <p>Owned by the thread that applies entries.
 *
 * @hidden
 */
public final class ChangeDetails {
    /** Item kind: the key had expired and was removed before the command took effect. */
    static final byte EXPIRED = 0;
    /** Item kind: the exclusive key at which a range delete with a key limit stopped. An empty key means the end of the table. */
    static final byte RANGE_END = 1;
    /** Item kind: the id of a table that was created or dropped. The item has no key. */
    static final byte TABLE = 2;

    static final int TABLE_OFFSET = 1;
    static final int KEY_OFFSET = 7;
    private static final int KEY_LENGTH_OFFSET = 5;

    private final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer();
    private int length;

    ChangeDetails() {
    }

    /** Returns the buffer that holds the encoded items, starting at offset 0. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the length of the encoded items in bytes, which is 0 for most log entries. */
    public int length() {
        return length;
    }

    /** Validates encoded items that were received from another process. Returns false if an item is truncated. */
    public static boolean isWellFormed(final Bytes details) {
        final int end = details.offset() + details.length();
        int item = details.offset();
        while (end - item >= KEY_OFFSET) {
            item = next(details.buffer(), item);
        }
        return item == end;
    }

    void clear() {
        length = 0;
    }

    void add(final byte kind, final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        buffer.putByte(length, kind);
        buffer.putInt(length + TABLE_OFFSET, tableId, LITTLE_ENDIAN);
        buffer.putShort(length + KEY_LENGTH_OFFSET, (short)keyLength, LITTLE_ENDIAN);
        buffer.putBytes(length + KEY_OFFSET, key, keyOffset, keyLength);
        length += KEY_OFFSET + keyLength;
    }

    void addTable(final int tableId) {
        add(TABLE, tableId, buffer, 0, 0);
    }

    /** Returns the offset of the first item of the given kind at or after {@code from}, or -1 if there is none. */
    static int find(final Bytes details, final int from, final byte kind) {
        for (int item = from; item < details.offset() + details.length(); item = next(details.buffer(), item)) {
            if (details.buffer().getByte(item) == kind) {
                return item;
            }
        }
        return -1;
    }

    static int next(final DirectBuffer items, final int item) {
        return item + KEY_OFFSET + keyLength(items, item);
    }

    static int keyLength(final DirectBuffer items, final int item) {
        return items.getShort(item + KEY_LENGTH_OFFSET, LITTLE_ENDIAN) & 0xFFFF;
    }
}

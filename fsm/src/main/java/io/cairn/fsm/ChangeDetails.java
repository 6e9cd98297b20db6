package io.cairn.fsm;

import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;

import java.util.Objects;
import java.util.function.Consumer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Records the effects of an applied entry that cannot be derived from its command, such as expired keys. The key-value machine writes them for the
 * change stream, and {@link io.cairn.fsm.command.CommandChanges} reads them. Every replica produces the same bytes. The encoding is a sequence of
 * little-endian items:
 *
 * <pre>
 *   u8 kind | i32 tableId | u16 keyLength | key
 * </pre>
 *
 * <p>A custom machine's events are items too. They keep this framing, so that releases without events skip them.
 *
 * <p>Owned by the thread that applies entries.
 *
 * @hidden
 */
public final class ChangeDetails {
    /** Item kind: the key had expired and was removed before the command took effect. */
    public static final byte EXPIRED = 0;
    /** Item kind: the exclusive key at which a range delete with a key limit stopped. An empty key means the end of the table. */
    public static final byte RANGE_END = 1;
    /** Item kind: the id of a table that was created or dropped. The item has no key. */
    public static final byte TABLE = 2;
    /** Item kind: an event. The item's key holds the event's key and then its value, and the table id holds the length of the former. */
    static final byte EVENT = 3;
    /** Item kind: the entry's events have exceeded their limit, and are incomplete. The item has no key. */
    static final byte EVENTS_LOST = 4;

    public static final int TABLE_OFFSET = 1;
    public static final int KEY_OFFSET = 7;
    private static final int KEY_LENGTH_OFFSET = 5;

    private final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer();
    private int length;
    /** The length of the event items, or more than the limit once an event was refused. */
    private int eventBytes;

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

    /** Validates encoded items that were received from another process. Returns false if an item is truncated or inconsistent. */
    public static boolean isWellFormed(final Bytes details) {
        final int end = details.offset() + details.length();
        int item = details.offset();
        while (end - item >= KEY_OFFSET) {
            final boolean isEvent = details.buffer().getByte(item) == EVENT;
            if (isEvent && Integer.compareUnsigned(eventKeyLength(details.buffer(), item), keyLength(details.buffer(), item)) > 0) {
                return false;
            }
            item = next(details.buffer(), item);
        }
        return item == end;
    }

    /** Returns true if the entry has emitted an event, or has tried to. */
    public boolean hasEvents() {
        return eventBytes > 0;
    }

    /** Returns true if the encoded items lack some of their entry's events. */
    public static boolean hasLostEvents(final Bytes details) {
        return find(details, details.offset(), EVENTS_LOST) >= 0;
    }

    /** Returns true if the encoded items have an event whose key starts with the prefix, or may have lost one. */
    public static boolean concernsEvents(final Bytes details, final Bytes prefix) {
        return findEvent(details, details.offset(), prefix) >= 0 || hasLostEvents(details);
    }

    /** Passes on copies of the encoded events whose keys start with the prefix, in order. */
    public static void forEachEvent(final Bytes details, final Bytes prefix, final long index, final long timestampMs, final Consumer<Event> to) {
        final DirectBuffer items = details.buffer();
        for (int item = findEvent(details, details.offset(), prefix); item >= 0; item = findEvent(details, next(items, item), prefix)) {
            final byte[] key = new byte[eventKeyLength(items, item)];
            final byte[] value = new byte[keyLength(items, item) - key.length];
            items.getBytes(item + KEY_OFFSET, key);
            items.getBytes(item + KEY_OFFSET + key.length, value);
            to.accept(new Event(index, timestampMs, key, value));
        }
    }

    private static int findEvent(final Bytes details, final int from, final Bytes prefix) {
        final DirectBuffer items = details.buffer();
        for (int item = find(details, from, EVENT); item >= 0; item = find(details, next(items, item), EVENT)) {
            final int compared = Math.min(prefix.length(), eventKeyLength(items, item));
            if (Bytes.compare(items, item + KEY_OFFSET, compared, prefix.buffer(), prefix.offset(), prefix.length()) == 0) {
                return item;
            }
        }
        return -1;
    }

    private static int eventKeyLength(final DirectBuffer items, final int item) {
        return items.getInt(item + TABLE_OFFSET, LITTLE_ENDIAN);
    }

    void clear() {
        length = 0;
        eventBytes = 0;
    }

    int eventBytesLeft() {
        return Math.max(0, Limits.EVENT_BYTES_PER_ENTRY - eventBytes);
    }

    boolean addEvent(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength) {
        Objects.checkFromIndexSize(keyOffset, keyLength, key.capacity());
        Objects.checkFromIndexSize(valueOffset, valueLength, value.capacity());
        if ((long)KEY_OFFSET + keyLength + valueLength > eventBytesLeft()) {
            if (eventBytes <= Limits.EVENT_BYTES_PER_ENTRY) {
                add(EVENTS_LOST, 0, buffer, 0, 0);
                eventBytes = Integer.MAX_VALUE;
            }
            return false;
        }
        final int item = length;
        add(EVENT, keyLength, key, keyOffset, keyLength);
        buffer.putShort(item + KEY_LENGTH_OFFSET, (short)(keyLength + valueLength), LITTLE_ENDIAN);
        buffer.putBytes(length, value, valueOffset, valueLength);
        length += valueLength;
        eventBytes += length - item;
        return true;
    }

    public void add(final byte kind, final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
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
    public static int find(final Bytes details, final int from, final byte kind) {
        for (int item = from; item < details.offset() + details.length(); item = next(details.buffer(), item)) {
            if (details.buffer().getByte(item) == kind) {
                return item;
            }
        }
        return -1;
    }

    public static int next(final DirectBuffer items, final int item) {
        return item + KEY_OFFSET + keyLength(items, item);
    }

    public static int keyLength(final DirectBuffer items, final int item) {
        return items.getShort(item + KEY_LENGTH_OFFSET, LITTLE_ENDIAN) & 0xFFFF;
    }
}

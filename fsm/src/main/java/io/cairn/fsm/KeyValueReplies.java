package io.cairn.fsm;

import io.cairn.fsm.command.StoredValue;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A flyweight that decodes replies of the key-value machine in place, without allocating. Check the reply's status, wrap its bytes, and call the
 * accessors for the request type. Results are valid until the next {@code wrap} or until the buffer changes. Not thread-safe. The layouts are
 * little-endian (see docs/formats/commands.md):
 *
 * <pre>
 *   get              stored value (see {@link StoredValue})
 *   increment        i64 value
 *   delete range     i64 keys removed, u8 more
 *   create table,    i32 table id
 *   table by name
 *   batch            on NOT_MATCHED: i32 position of the first condition that did not hold
 *   scan             i32 rows, u8 more, rows: i32 key length, i32 value length, i64 expiryMs, key, value
 *   list tables      as scan; key is the name, value the i32 table id
 * </pre>
 */
public final class KeyValueReplies {
    /** The length in bytes of the header before the first row of a scan reply. */
    public static final int ROWS_HEADER = Integer.BYTES + 1;
    /** The length in bytes of the header before each row's key. */
    public static final int ROW_HEADER = Integer.BYTES + Integer.BYTES + Long.BYTES;

    private DirectBuffer buffer;
    private int offset;
    private int length;
    private int rowOffset;
    private int rowsLeft;
    private int keyLength;
    private int valueLength;

    /** Points this decoder at the bytes of a reply. */
    public KeyValueReplies wrap(final DirectBuffer buffer, final int offset, final int length) {
        this.buffer = buffer;
        this.offset = offset;
        this.length = length;
        rowOffset = 0;
        rowsLeft = -1;
        return this;
    }

    /** Points this decoder at the bytes written to a {@link Reply}. */
    public KeyValueReplies wrap(final Reply reply) {
        return wrap(reply.buffer(), reply.offset(), reply.length());
    }

    /** Points {@code bytes} at the entire undecoded reply and returns it. */
    public Bytes all(final Bytes bytes) {
        return bytes.wrap(buffer, offset, length);
    }

    /**
     * Points {@code value} at the value in a get reply and returns it.
     *
     * @throws IndexOutOfBoundsException if the reply is shorter than the value's header.
     */
    public Bytes value(final Bytes value) {
        return value.wrap(buffer, valueOffset(), valueLength());
    }

    /** Returns the buffer offset of the value in a get reply. */
    public int valueOffset() {
        return offset + StoredValue.headerLength(buffer, offset);
    }

    /** Returns the length in bytes of the value in a get reply. */
    public int valueLength() {
        final int valueLength = length < 1 ? -1 : length - StoredValue.headerLength(buffer, offset);
        if (valueLength < 0) {
            throw new IndexOutOfBoundsException("a reply of " + length + " bytes holds no value");
        }
        return valueLength;
    }

    /** Returns the expiry log time in a get reply, or {@link Long#MAX_VALUE} if the key never expires. */
    public long expiryMs() {
        return StoredValue.expiryMs(buffer, offset);
    }

    /** Returns the new value after an increment, or the result of a count query. */
    public long number() {
        return buffer.getLong(offset, LITTLE_ENDIAN);
    }

    /** Returns the bytes of a size estimate. {@link #number()} returns its rows. */
    public long estimatedBytes() {
        return buffer.getLong(offset + Long.BYTES, LITTLE_ENDIAN);
    }

    /** Returns the number of keys that a range delete removed. */
    public long removed() {
        return buffer.getLong(offset, LITTLE_ENDIAN);
    }

    /** Returns true if a range delete reached its key limit and left keys in the range. */
    public boolean removeHasMore() {
        return buffer.getByte(offset + Long.BYTES) != 0;
    }

    /** Returns the id of the table that was created or looked up. */
    public int tableId() {
        return buffer.getInt(offset, LITTLE_ENDIAN);
    }

    /** Returns the zero-based position of the first condition in a batch that was not met. */
    public int failedCondition() {
        return buffer.getInt(offset, LITTLE_ENDIAN);
    }

    /** Returns the number of rows in a scan reply. */
    public int rows() {
        return buffer.getInt(offset, LITTLE_ENDIAN);
    }

    /** Returns true if a scan reached a limit before the end of its range. */
    public boolean hasMore() {
        return buffer.getByte(offset + Integer.BYTES) != 0;
    }

    /**
     * Advances to the next row of a scan reply. Returns false if there are no more rows.
     *
     * @throws IndexOutOfBoundsException if the row extends past the end of the reply.
     */
    public boolean nextRow() {
        if (rowsLeft < 0) {
            rowsLeft = rows();
            rowOffset = offset + ROWS_HEADER;
        } else if (rowsLeft > 0) {
            rowOffset += ROW_HEADER + keyLength + valueLength;
            rowsLeft--;
        }
        if (rowsLeft == 0) {
            return false;
        }
        final long available = (long)offset + length - rowOffset - ROW_HEADER;
        keyLength = available < 0 ? -1 : buffer.getInt(rowOffset, LITTLE_ENDIAN);
        valueLength = available < 0 ? -1 : buffer.getInt(rowOffset + Integer.BYTES, LITTLE_ENDIAN);
        // The reply may come from another process, so validate its lengths even if Agrona's bounds checks are disabled.
        if (rowsLeft < 0 || keyLength < 0 || valueLength < 0 || (long)keyLength + valueLength > available) {
            throw new IndexOutOfBoundsException("a row of a reply reaches beyond its end");
        }
        return true;
    }

    /** Points {@code key} at the current row's key and returns it. */
    public Bytes rowKey(final Bytes key) {
        return key.wrap(buffer, rowOffset + ROW_HEADER, keyLength);
    }

    /** Points {@code value} at the current row's value and returns it. */
    public Bytes rowValue(final Bytes value) {
        return value.wrap(buffer, rowOffset + ROW_HEADER + keyLength, valueLength);
    }

    /** Returns the log time at which the current row expires, or {@link Long#MAX_VALUE} if it never expires. */
    public long rowExpiryMs() {
        return buffer.getLong(rowOffset + Integer.BYTES + Integer.BYTES, LITTLE_ENDIAN);
    }

    /** Returns the table id in the current row of a list-tables reply. */
    public int rowTableId() {
        return buffer.getInt(rowOffset + ROW_HEADER + keyLength, LITTLE_ENDIAN);
    }

    /** Writes the header of a row, and returns the offset of its key. */
    static int putRowHeader(final MutableDirectBuffer target, final int at, final int keyLength, final int valueLength, final long expiryMs) {
        target.putInt(at, keyLength, LITTLE_ENDIAN);
        target.putInt(at + Integer.BYTES, valueLength, LITTLE_ENDIAN);
        target.putLong(at + Integer.BYTES + Integer.BYTES, expiryMs, LITTLE_ENDIAN);
        return at + ROW_HEADER;
    }

    /**
     * Fails a reply whose first row does not fit.
     *
     * @param askedBytesMax the query's own limit, or 0. A longer buffer cannot help beyond it.
     */
    static void refuseFirstRow(final Reply reply, final long rowEnd, final int askedBytesMax) {
        reply.tooLong(askedBytesMax == 0 || rowEnd <= askedBytesMax ? (int)rowEnd : 0);
    }

    /** Completes a reply of rows. It fails if not even the first row fits. */
    static void finishRows(final Reply reply, final int rows, final int length, final boolean isTruncated, final boolean hasMore) {
        if (length > reply.capacity() || isTruncated && rows == 0) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
            return;
        }
        reply.buffer().putInt(reply.offset(), rows, LITTLE_ENDIAN);
        reply.buffer().putByte(reply.offset() + Integer.BYTES, (byte) (hasMore ? 1 : 0));
        reply.length(length);
    }
}

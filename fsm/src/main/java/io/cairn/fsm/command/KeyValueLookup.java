package io.cairn.fsm.command;

import io.cairn.fsm.codec.GetManyEncoder;
import io.cairn.fsm.codec.GroupSizeEncodingEncoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes a multi-get query for one table into the caller's buffer. Call {@link #begin}, add the keys, and finish with {@link #length()}. The reply
 * has one row for each key that exists, in query order. Does not allocate, and is not thread-safe.
 */
public final class KeyValueLookup {
    private final MessageHeaderEncoder header = new MessageHeaderEncoder();
    private final GetManyEncoder query = new GetManyEncoder();
    private MutableDirectBuffer target;
    private int start;
    private int group;
    private int limit;
    private int keys;

    /**
     * Starts a new query at {@code offset}.
     *
     * @param buffer must have room for all keys, and four bytes more for each.
     * @param tableId the table to read, or 0 for the default table.
     * @param bytesMax the maximum size of the returned rows in bytes, or 0 to fill the reply buffer.
     */
    public KeyValueLookup begin(final MutableDirectBuffer buffer, final int offset, final int tableId, final int bytesMax) {
        target = buffer;
        start = offset;
        keys = 0;
        query.wrapAndApplyHeader(buffer, offset, header).tableId(tableId).bytesMax(bytesMax);
        group = offset + MessageHeaderEncoder.ENCODED_LENGTH + GetManyEncoder.BLOCK_LENGTH;
        buffer.putShort(
            group + GroupSizeEncodingEncoder.blockLengthEncodingOffset(), (short) GetManyEncoder.KeysEncoder.sbeBlockLength(), LITTLE_ENDIAN);
        limit = group + GroupSizeEncodingEncoder.ENCODED_LENGTH;
        return this;
    }

    /** Adds a key to the query. */
    public KeyValueLookup add(final DirectBuffer key, final int offset, final int length) {
        target.putInt(limit, length, LITTLE_ENDIAN);
        target.putBytes(limit + Integer.BYTES, key, offset, length);
        limit += Integer.BYTES + length;
        keys++;
        return this;
    }

    /** Finishes the query and returns its encoded length in bytes. */
    public int length() {
        target.putShort(group + GroupSizeEncodingEncoder.numInGroupEncodingOffset(), (short) keys, LITTLE_ENDIAN);
        return limit - start;
    }
}

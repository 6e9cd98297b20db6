package io.cairn.fsm.command;

import io.cairn.fsm.Bytes;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A flyweight that reads a message's group headers and length-prefixed fields. It checks every length against the remaining bytes, so it never reads
 * past the end of the message. Not thread-safe.
 */
final class VarDataReader {
    private DirectBuffer buffer;
    private int limit;
    private int end;

    void wrap(final DirectBuffer buffer, final int offset, final int end) {
        this.buffer = buffer;
        this.limit = offset;
        this.end = end;
    }

    int limit() {
        return limit;
    }

    int end() {
        return end;
    }

    /** Consumes a block of {@code length} bytes. Returns the block's offset, or -1 if the message is too short. */
    int block(final int length) {
        if (length > end - limit) {
            return -1;
        }
        final int offset = limit;
        limit += length;
        return offset;
    }

    /**
     * Consumes a field with a 32-bit length prefix and points {@code data} at its content. Returns false if the length is negative or the message is
     * too short.
     */
    boolean next(final Bytes data) {
        final int available = end - limit - Integer.BYTES;
        if (available < 0) {
            return false;
        }
        final int length = buffer.getInt(limit, LITTLE_ENDIAN);
        if (length < 0 || length > available) {
            return false;
        }
        data.wrap(buffer, limit + Integer.BYTES, length);
        limit += Integer.BYTES + length;
        return true;
    }
}

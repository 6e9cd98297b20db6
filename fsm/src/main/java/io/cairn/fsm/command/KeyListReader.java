package io.cairn.fsm.command;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.codec.GetManyDecoder;
import io.cairn.fsm.codec.GroupSizeEncodingDecoder;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A flyweight that decodes the keys of a multi-get query. Call {@link #check} first to validate all keys; they can then be iterated any number of
 * times. Not thread-safe.
 */
public final class KeyListReader {
    private static final int KEY_BLOCK = GetManyDecoder.KeysDecoder.sbeBlockLength();

    private final VarDataReader reader = new VarDataReader();
    private final Bytes key = new Bytes();
    private DirectBuffer buffer;
    private int offset;
    private int end;
    private int count;
    private int block;

    /**
     * Wraps the list of keys that starts at offset {@code at}, and validates every length and limit.
     *
     * @return the offset just past the last key, or a negative {@link ApplyStatus}.
     */
    int check(final DirectBuffer source, final int at, final int sourceEnd, final int keyBytesMax) {
        buffer = source;
        end = sourceEnd;
        reader.wrap(source, at, sourceEnd);
        final int header = reader.block(GroupSizeEncodingDecoder.ENCODED_LENGTH);
        if (header < 0) {
            return ApplyStatus.MALFORMED;
        }
        count = source.getShort(header + GroupSizeEncodingDecoder.numInGroupEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        block = source.getShort(header + GroupSizeEncodingDecoder.blockLengthEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        offset = reader.limit();
        if (count > Limits.BATCH_OPERATIONS_MAX) {
            return ApplyStatus.BATCH_TOO_LARGE;
        }
        if (block < KEY_BLOCK) {
            return ApplyStatus.MALFORMED;
        }
        for (int i = 0; i < count; i++) {
            final int status = next() ? CommandReader.checkKey(key, keyBytesMax) : ApplyStatus.MALFORMED;
            if (status < 0) {
                return status;
            }
        }
        return reader.limit();
    }

    public int count() {
        return count;
    }

    /** Positions this reader before the first key of the list that {@code other} has validated. */
    public void first(final KeyListReader other) {
        buffer = other.buffer;
        offset = other.offset;
        end = other.end;
        count = other.count;
        block = other.block;
        reader.wrap(buffer, offset, end);
    }

    public boolean next() {
        return reader.block(block) >= 0 && reader.next(key);
    }

    public Bytes key() {
        return key;
    }
}

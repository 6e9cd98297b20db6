package io.cairn.engine.client.buffer;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.util.Objects;

/** Checks and copies the parts of buffers that callers pass. Agrona's own checks are not enough, because a system property turns them off. */
public final class BufferParts {
    /** What a get into a buffer returns for an absent key. */
    public static final int ABSENT = -1;

    private BufferParts() {
    }

    /** @param name what the part holds, for the message. */
    public static void check(final String name, final DirectBuffer buffer, final int offset, final int length) {
        final int capacity = Objects.requireNonNull(buffer, name).capacity();
        if (offset < 0 || length < 0 || length > capacity - offset) {
            throw new IndexOutOfBoundsException(
                "the " + name + "'s " + length + " bytes at offset " + offset + " are outside its buffer of " + capacity + " bytes");
        }
    }

    /** Checks a part, and returns its bytes. */
    public static byte[] copy(final String name, final DirectBuffer buffer, final int offset, final int length) {
        check(name, buffer, offset, length);
        final byte[] bytes = new byte[length];
        buffer.getBytes(offset, bytes);
        return bytes;
    }

    /** Copies a value into a checked part if it fits. Returns its length, or {@link #ABSENT} if it is null. */
    public static int fill(final MutableDirectBuffer buffer, final int offset, final int capacity, final byte[] value) {
        if (value == null) {
            return ABSENT;
        }
        if (value.length <= capacity) {
            buffer.putBytes(offset, value);
        }
        return value.length;
    }
}

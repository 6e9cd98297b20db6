package io.cairn.engine.net.tls;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;

/**
 * Splits a session's plaintext into messages, each prefixed with its length as a little-endian int. Messages are assembled in an aligned off-heap
 * buffer, as log records require. Owned by the session's thread.
 */
final class MessageAssembler {
    private static final int CAPACITY_MIN = 4 << 10;

    private final UnsafeBuffer buffer = new UnsafeBuffer(0, 0);
    private final int lengthMax;
    private int lengthBytes;
    private int length;
    private int filled;

    MessageAssembler(final int lengthMax) {
        this.lengthMax = lengthMax;
    }

    /** Consumes plaintext up to the end of the current message. */
    void add(final ByteBuffer plaintext) throws SSLException {
        for (; lengthBytes < Integer.BYTES; lengthBytes++) {
            if (!plaintext.hasRemaining()) {
                return;
            }
            length |= (plaintext.get() & 0xFF) << Byte.SIZE * lengthBytes;
        }
        if (length < 0 || length > lengthMax) {
            throw new SSLException("a message of " + length + " bytes exceeds the limit of " + lengthMax);
        }
        if (length > buffer.capacity()) {
            free();
            buffer.wrap(NativeMemory.allocate(Math.max(CAPACITY_MIN, BitUtil.findNextPositivePowerOfTwo(length))));
        }
        final int count = Math.min(length - filled, plaintext.remaining());
        buffer.putBytes(filled, plaintext.array(), plaintext.position(), count);
        plaintext.position(plaintext.position() + count);
        filled += count;
    }

    boolean isComplete() {
        return lengthBytes == Integer.BYTES && filled == length;
    }

    DirectBuffer buffer() {
        return buffer;
    }

    int length() {
        return length;
    }

    void clear() {
        lengthBytes = 0;
        length = 0;
        filled = 0;
    }

    /** Returns the buffer's memory to the system, which erases the message in it. */
    void free() {
        NativeMemory.release(buffer.byteBuffer());
    }
}

package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Reassembles a reply that was too long for one message. Parts arrive in order, and those of one subchannel are never interleaved. Owned by the
 * client's network thread.
 */
final class PartAssembler {
    /** Aeron's maximum message length, which no member's reply exceeds. */
    private static final int MESSAGE_BYTES_MAX = 16 << 20;

    private UnsafeBuffer assembled = new UnsafeBuffer(0, 0);
    private int length;
    private long partCount;

    long partCount() {
        return partCount;
    }

    /** Returns true if the part's lengths are valid and consistent with the bytes received so far. */
    boolean isValidPart(final ClientMessage part) {
        return part.totalLength >= 0 && part.totalLength <= MESSAGE_BYTES_MAX && part.body.capacity() <= part.totalLength - length;
    }

    /**
     * Adds a part that {@link #isValidPart}. Returns true if it was the last one; {@code part} then has the type and body of the complete message.
     */
    boolean add(final ClientMessage part) {
        if (assembled.capacity() < part.totalLength) {
            assembled = new UnsafeBuffer(NativeMemory.allocate(part.totalLength));
        }
        assembled.putBytes(length, part.body, 0, part.body.capacity());
        length += part.body.capacity();
        partCount++;
        if (length < part.totalLength) {
            return false;
        }
        part.type = part.partType;
        part.body.wrap(assembled, 0, length);
        length = 0;
        return true;
    }
}

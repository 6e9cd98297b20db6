package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.wal.io.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Reassembles a reply that was too long for one message. Parts arrive in order, and the parts of two replies are never interleaved. Owned by the
 * client's network thread.
 */
final class PartAssembler {
    /** Aeron's maximum message length, which no member's reply exceeds. */
    private static final int WHOLE_BYTES_MAX = 16 << 20;

    private UnsafeBuffer whole = new UnsafeBuffer(0, 0);
    private int length;

    /** Returns true if the part's lengths are valid and consistent with the bytes received so far. */
    boolean fits(final ClientMessage part) {
        return part.wholeLength >= 0 && part.wholeLength <= WHOLE_BYTES_MAX && part.body.capacity() <= part.wholeLength - length;
    }

    /** Adds a part that {@link #fits}. Returns true if it was the last one; {@code part} then has the type and body of the complete message. */
    boolean add(final ClientMessage part) {
        if (whole.capacity() < part.wholeLength) {
            whole = new UnsafeBuffer(NativeMemory.allocate(part.wholeLength));
        }
        whole.putBytes(length, part.body, 0, part.body.capacity());
        length += part.body.capacity();
        if (length < part.wholeLength) {
            return false;
        }
        part.type = part.partType;
        part.body.wrap(whole, 0, length);
        length = 0;
        return true;
    }
}

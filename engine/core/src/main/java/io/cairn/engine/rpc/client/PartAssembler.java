package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.wal.io.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Joins the parts of a reply that is longer than one message of its connection. Parts arrive in order, and those of two replies are never mixed.
 * Owner: the thread of the client.
 */
final class PartAssembler {
    /** The longest message of Aeron, which members have always kept to. */
    private static final int WHOLE_BYTES_MAX = 16 << 20;

    private UnsafeBuffer whole = new UnsafeBuffer(0, 0);
    private int length;

    /** @return whether the part is consistent with those before it. */
    boolean fits(final ClientMessage part) {
        return part.wholeLength >= 0 && part.wholeLength <= WHOLE_BYTES_MAX && part.body.capacity() <= part.wholeLength - length;
    }

    /** Adds a part that {@link #fits}. @return true if it was the last one; the message then has the type and the body of the whole. */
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

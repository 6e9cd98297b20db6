package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.RequestEntry;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Reassembles the long requests of one subchannel, one at a time. A part replaces everything from its offset on. So a client can abandon a request
 * by beginning the next, and the last part can be delivered again while the request waits for its turn. Owned by the Sequencer thread.
 */
final class RequestAssembler {
    /** The memory stays this long after a request, so that a series of them does not fault its pages in again and again. */
    static final long LINGER_NS = TimeUnit.SECONDS.toNanos(1);

    private final UnsafeBuffer buffer = new UnsafeBuffer(0, 0);
    /** The length of the current request, and how much of it has arrived. The second is 0 between requests. */
    private int totalLength;
    private int filledLength;
    private boolean holdsMemory;
    private long takenNs;

    /** Returns true if the part begins or continues a request whose payload has at most the given length. */
    boolean isValid(final ClientMessage part, final int requestBytesMax) {
        final boolean continues = part.context > 0 && part.context <= filledLength && part.totalLength == totalLength;
        final boolean isInPlace = part.context == 0 || continues;
        return isInPlace && part.partType == ClientMessage.REQUESTS && part.totalLength <= RequestEntry.alignedLength(requestBytesMax) &&
            part.body.capacity() > 0 && part.context + part.body.capacity() <= part.totalLength;
    }

    /**
     * Adds a valid part. Returns true if it was the last one; its body is then the whole request.
     *
     * @throws OutOfMemoryError if there is no memory for the request.
     */
    boolean add(final ClientMessage part) {
        if (buffer.capacity() < part.totalLength) {
            release();
            buffer.wrap(NativeMemory.allocate(BitUtil.findNextPositivePowerOfTwo(part.totalLength)));
        }
        holdsMemory = true;
        buffer.putBytes((int)part.context, part.body, 0, part.body.capacity());
        totalLength = part.totalLength;
        filledLength = (int)part.context + part.body.capacity();
        if (filledLength < totalLength) {
            return false;
        }
        part.body.wrap(buffer, 0, totalLength);
        return true;
    }

    /** Records that a request of any length has been accepted or refused. Only a keep-alive can come between the parts of one that is still sent. */
    void onTaken(final int type, final long nowNs) {
        if (filledLength > 0 && type != IngressDescriptor.KEEP_ALIVE_SESSION) {
            filledLength = 0;
            takenNs = nowNs;
        }
    }

    void releaseIfIdle(final long nowNs) {
        if (holdsMemory && filledLength == 0 && nowNs - takenNs > LINGER_NS) {
            release();
        }
    }

    /** Returns the physical memory to the system. The addresses remain for the next request. */
    void release() {
        NativeMemory.release(buffer.byteBuffer());
        holdsMemory = false;
    }
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.ring.LongMessages;
import io.cairn.engine.pipeline.ring.RingMemory;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Shows a custom state machine the requests of local callers in native memory, like those from a ring, so that it can use their address or their
 * byte buffer. Owner: the holder of the writer's lock.
 */
public final class OffHeapRequests {
    /** Null unless callers run a custom machine. */
    private final UnsafeBuffer copy;
    /** The copy of a command that is longer than that, or null. It is kept while the command waits, which no other can overtake. */
    private UnsafeBuffer longCopy;
    private LocalWrite longCommand;

    public OffHeapRequests(final boolean isUsed, final CommandPath path) {
        copy = isUsed ? RingMemory.allocate(path.ingress().maxMsgLength(), ConfigKeys.INGRESS_RING_SIZE.name()) : null;
    }

    /** Returns a buffer that holds the request from offset 0 until the next call, or null if there is no memory for a long command. */
    public DirectBuffer bufferOf(final LocalWrite request) {
        if (copy == null) {
            return request.buffer();
        }
        if (isLong(request)) {
            return longCopyOf(request);
        }
        copy.putBytes(0, request.buffer(), 0, request.length());
        return copy;
    }

    /** Returns true if the request is longer than the ingress ring carries, which only a command may be. */
    public boolean isLong(final LocalWrite request) {
        return copy != null && request.length() > copy.capacity();
    }

    private DirectBuffer longCopyOf(final LocalWrite command) {
        if (command != longCommand) {
            onTaken();
            longCopy = LongMessages.tryAllocate(command.length());
            if (longCopy != null) {
                longCopy.putBytes(0, command.buffer(), 0, command.length());
                longCommand = command;
            }
        }
        return longCopy;
    }

    /** Call this once a command has been logged or refused. */
    public void onTaken() {
        if (longCopy != null) {
            LongMessages.free(longCopy);
            longCopy = null;
            longCommand = null;
        }
    }
}

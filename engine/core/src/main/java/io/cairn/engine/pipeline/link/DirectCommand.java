package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;

import java.util.function.Consumer;

/**
 * A command that its caller passes to the Sequencer as an argument, because it runs the engine's duty cycle itself. The reply comes back the same way
 * if it has no body and is known in that cycle; any other takes the reply ring.
 * <p>
 * The entry is admitted, logged, committed and applied like one from the ingress ring, so recovery cannot tell them apart. A command that was not
 * taken has left no trace.
 * <p>
 * Owner: the client's thread. The agents see it only during {@link #tryRun}.
 */
public final class DirectCommand {
    private final int clientId;
    private final Consumer<DirectCommand> engine;

    private DirectBuffer payload;
    private int length;
    private long correlationId;
    private boolean isTaken;
    private long entryIndex;
    private boolean hasReply;
    private long replyIndex;
    private int status;

    /** @param engine runs one duty cycle with the command, unless another thread is running one. */
    public DirectCommand(final int clientId, final Consumer<DirectCommand> engine) {
        this.clientId = clientId;
        this.engine = engine;
    }

    /**
     * Only while the client has nothing else in flight, and after {@link StackGuard#isEnoughForDirect}.
     *
     * @param buffer with the session header and the command, from offset 0.
     * @return false if the command has to take the ingress ring.
     */
    public boolean tryRun(final long id, final DirectBuffer buffer, final int payloadLength) {
        if (payload != buffer) {
            payload = buffer;
        }
        length = payloadLength;
        correlationId = id;
        isTaken = false;
        entryIndex = 0;
        try {
            engine.accept(this);
        } catch (final RuntimeException | VirtualMachineError ex) {
            // The cycle also signals other clients. If that failed this call, the next one would reuse its sequence number and get its reply.
            if (!isTaken) {
                throw ex;
            }
        }
        return isTaken;
    }

    /** Sequencer. @return false if the command cannot be taken now. */
    public boolean offerTo(final RequestSource.Sink sink) {
        // If the sink throws, the command may be in the log.
        isTaken = true;
        final int crc = Crc32c.compute(payload, 0, length);
        isTaken = sink.take(IngressDescriptor.COMMAND, clientId, correlationId, IngressDescriptor.FLAG_SESSION, crc, payload, 0, length);
        return isTaken;
    }

    /** Sequencer. */
    public void onLogged(final long index) {
        entryIndex = index;
    }

    long entryIndex() {
        return entryIndex;
    }

    /** Applier. */
    public void onReply(final long index, final int replyStatus) {
        replyIndex = index;
        status = replyStatus;
        hasReply = true;
    }

    /** @return true once after {@link #onReply}. */
    public boolean takeReply() {
        final boolean hadReply = hasReply;
        hasReply = false;
        return hadReply;
    }

    public long correlationId() {
        return correlationId;
    }

    public long replyIndex() {
        return replyIndex;
    }

    public int status() {
        return status;
    }
}

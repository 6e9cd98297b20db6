package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;

import java.util.function.Consumer;

/**
 * A command that bypasses the ingress ring: its caller runs the engine's duty cycle and passes the command straight to the Sequencer. The reply is
 * returned the same way if it has no body and is ready within that cycle. Other replies use the reply ring.
 *
 * <p>The entry is admitted, logged, committed and applied like any other, so recovery is unaffected. A command that was not accepted has no side
 * effects.
 *
 * <p>Owner: the client's thread. The agents access it only during {@link #tryRun}.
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
     * Tries to submit a command by running one duty cycle. The client must have nothing else in flight, and must have checked
     * {@link StackGuard#isEnoughForDirect}.
     *
     * @param buffer holds the session header and the command, from offset 0.
     * @return false if the command must be sent through the ingress ring instead.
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
            // The cycle can also throw while signalling other clients. An accepted command must not fail for that reason, or the next command would
            // reuse its sequence number and receive its reply.
            if (!isTaken) {
                throw ex;
            }
        }
        return isTaken;
    }

    /** Offers the command to the Sequencer. Returns false if it cannot be accepted now. */
    public boolean offerTo(final RequestSource.Sink sink) {
        // Set first, because the command may already be in the log if the sink throws.
        isTaken = true;
        final int crc = Crc32c.compute(payload, 0, length);
        isTaken = sink.take(IngressDescriptor.COMMAND, clientId, correlationId, IngressDescriptor.FLAG_SESSION, crc, payload, 0, length);
        return isTaken;
    }

    public void onLogged(final long index) {
        entryIndex = index;
    }

    long entryIndex() {
        return entryIndex;
    }

    public void onReply(final long index, final int replyStatus) {
        replyIndex = index;
        status = replyStatus;
        hasReply = true;
    }

    /** Returns true if the Applier has delivered a reply since the last call. */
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

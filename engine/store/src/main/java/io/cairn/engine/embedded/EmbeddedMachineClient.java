package io.cairn.engine.embedded;

import io.cairn.engine.client.MachineClient;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.CompletableFuture;

/**
 * A thread-safe {@link MachineClient} built on an {@link EmbeddedClient}.
 *
 * @hidden
 */
public final class EmbeddedMachineClient implements MachineClient {
    private static final Call.Decoder<Answer> DECODER = new AnswerDecoder();

    private final StoreCalls calls;

    EmbeddedMachineClient(final StoreCalls calls) {
        this.calls = calls;
    }

    /** Returns a view of this client whose calls fail with {@code UNKNOWN} after a positive timeout. Closing either closes both. */
    public MachineClient withTimeout(final long timeoutNs) {
        return new EmbeddedMachineClient(calls.withTimeout(timeoutNs));
    }

    /** Returns a view for leases. On a remote client, its calls never wait for room, and closing it does not outlast an outage. */
    public EmbeddedMachineClient inBackground() {
        return new EmbeddedMachineClient(calls.inBackground());
    }

    /** Returns true if the engine is reached through the network. */
    public boolean isRemote() {
        return calls.channel().deadlines() != null;
    }

    /** Waits for a future, unless a remote cluster does not answer or the thread is interrupted. Returns true if it is done. */
    public boolean awaitOnClose(final CompletableFuture<?> future) {
        return calls.awaitOnClose(future);
    }

    @Override
    public CompletableFuture<Answer> commandAsync(final byte[] command) {
        return command(false, command);
    }

    @Override
    public Answer command(final byte[] command) {
        return await(command(true, command));
    }

    private CompletableFuture<Answer> command(final boolean isAwaited, final byte[] command) {
        final UnsafeBuffer buffer = new UnsafeBuffer(command);
        return calls.command(isAwaited, to -> to.copy(buffer, buffer.capacity()), DECODER);
    }

    @Override
    public CompletableFuture<Answer> queryAsync(final byte[] query) {
        return calls.machineQuery(false, query, DECODER);
    }

    @Override
    public Answer query(final byte[] query) {
        return await(calls.machineQuery(true, query, DECODER));
    }

    @Override
    public <T> T await(final CompletableFuture<T> future) {
        return calls.await(future);
    }

    @Override
    public void close() {
        calls.close();
    }

    private static final class AnswerDecoder implements Call.Decoder<Answer> {
        @Override
        public Answer decode(final int status, final long index, final KeyValueReplies replies) {
            return new Answer(status, index, replies == null ? new byte[0] : replies.all(new Bytes()).toArray());
        }

        @Override
        public boolean acceptsStatus(final int status) {
            return status >= 0 || status <= ApplyStatus.USER_ERROR_FIRST;
        }
    }
}

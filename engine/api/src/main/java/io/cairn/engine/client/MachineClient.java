package io.cairn.engine.client;

import java.util.concurrent.CompletableFuture;

/**
 * A thread-safe client of a custom state machine, whose commands and queries are byte arrays in the machine's own format. The commands of one thread
 * take effect exactly once, in the order they were made. Queries are linearizable.
 *
 * <p>A rejected request, which had no effect, or an unknown outcome is reported as a {@link KeyValueException} with a {@link ReplyStatus}. The
 * machine's own statuses ({@code ApplyStatus.USER_FIRST} and above, {@code ApplyStatus.USER_ERROR_FIRST} and below) are returned in the
 * {@link Answer}.
 */
public interface MachineClient extends AutoCloseable {
    /**
     * The state machine's reply.
     *
     * @param status 0, or a status that the machine defines.
     * @param index the log index of a command, or the applied index at which a query ran.
     * @param body the bytes that the machine wrote.
     */
    record Answer(int status, long index, byte[] body) {
    }

    /**
     * Sends a command, and returns the reply once it is committed with the configured durability and applied. The array is copied before the call
     * returns.
     */
    default Answer command(final byte[] command) {
        return await(commandAsync(command));
    }

    /** Sends a query and returns the reply. The array is copied before the call returns. */
    default Answer query(final byte[] query) {
        return await(queryAsync(query));
    }

    /** Asynchronous form of {@link #command}. */
    CompletableFuture<Answer> commandAsync(byte[] command);

    /** Asynchronous form of {@link #query}. */
    CompletableFuture<Answer> queryAsync(byte[] query);

    /**
     * Waits for a future of this client, and returns its result. In invoker mode the caller drives the engine while it waits.
     *
     * @throws KeyValueException if the request was rejected, its outcome is unknown, or the caller was interrupted.
     */
    <T> T await(CompletableFuture<T> future);

    /** Waits for requests in flight and closes this client; the engine stays open. */
    @Override
    void close();
}

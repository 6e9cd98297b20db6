package io.cairn.engine.lease;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * What this package needs of an embedded engine or a remote client. Thread-safe.
 *
 * @param machine sends the commands and queries that the store has no methods for.
 */
record Backend(KeyValueStore store, MachineClient machine, Subscriber changes, LongSupplier historyId) implements AutoCloseable {
    /** Opens a stream that has at least the changes to the keys with a prefix. */
    @FunctionalInterface
    interface Subscriber {
        ChangeStream subscribe(long fromIndex, int tableId, byte[] prefix);
    }

    static Backend of(final CairnClient client) {
        if (!EngineAccess.hasThreadAndCurrentReads(client)) {
            throw new IllegalArgumentException(
                "leases and caches need a client with its own thread and current reads; connect one without invoker and ReadFrom.LOCAL");
        }
        return new Backend(client.keyValueStore(), client.machineClient(), client::subscribe, client::historyId);
    }

    static Backend of(final StorageEngine engine) {
        if (engine.threadingMode() == ThreadingMode.INVOKER) {
            throw new IllegalArgumentException("leases and caches call the engine from their threads; choose a threading.mode other than invoker");
        }
        return new Backend(engine.keyValueStore(), engine.machineClient(), (from, tableId, prefix) -> engine.subscribe(from), engine::historyId);
    }

    MachineClient.Answer command(final byte[] command) {
        return call(machine::command, command);
    }

    MachineClient.Answer query(final byte[] query) {
        return call(machine::query, query);
    }

    /** Sends a linearizable query, whose answer has the index of the last entry that is acknowledged, or a later one. */
    CompletableFuture<MachineClient.Answer> probe() {
        final UnsafeBuffer query = new UnsafeBuffer(new byte[KeyValueCommands.OVERHEAD_BYTES]);
        return machine.queryAsync(Arrays.copyOf(query.byteArray(), new KeyValueCommands().encodeListTables(query, 0, 1)));
    }

    /** A member of a release without leases calls their requests malformed. */
    private static MachineClient.Answer call(final Function<byte[], MachineClient.Answer> method, final byte[] request) {
        try {
            return method.apply(request);
        } catch (final KeyValueException ex) {
            throw ex.status() == ApplyStatus.MALFORMED ? new KeyValueException(ReplyStatus.UNSUPPORTED) : ex;
        }
    }

    /** Returns true if a call failed because no leader answered, so that it is worth repeating. */
    static boolean isOutage(final Throwable failure) {
        return failure instanceof KeyValueException failed && (failed.status() == ReplyStatus.UNKNOWN ||
            failed.status() == ReplyStatus.UNAVAILABLE || failed.status() == ReplyStatus.NOT_LEADER);
    }

    static boolean isClosed(final Throwable failure) {
        return failure instanceof KeyValueException failed && failed.status() == ReplyStatus.CLOSED;
    }

    /** Runs the application's listener. What it throws goes to the thread's handler of uncaught exceptions, and the thread continues. */
    static void runListener(final Runnable listener) {
        try {
            listener.run();
        } catch (final RuntimeException | Error ex) {
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), ex);
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(machine, store);
    }
}

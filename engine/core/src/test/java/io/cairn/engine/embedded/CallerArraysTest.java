package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Once a call has returned or thrown, its arrays are the caller's again. Each test first sends a command that will be refused, so that the requests
 * after it have to be sent again. In invoker mode that happens only when the test waits, after it has changed the arrays.
 */
@Timeout(60)
final class CallerArraysTest {
    private static final byte OTHER_KEY = 2;
    private static final byte OTHER_VALUE = 22;

    @TempDir
    private Path dir;
    private StorageEngine engine;
    private KeyValueStore store;
    private final byte[] key = {1};
    private final byte[] value = {11};

    @BeforeEach
    void launchAndLeaveAGap() {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker"));
        store = engine.keyValueStore();
        store.put(new byte[] {OTHER_KEY}, new byte[] {OTHER_VALUE});
        assertFalse(store.putAsync(new byte[0], value).isDone(), "the engine refuses an empty key, once it runs");
    }

    @AfterEach
    void close() {
        store.close();
        engine.close();
    }

    @Test
    void shouldNotResendAPutWhenItsCallerWasInterrupted() {
        interrupt(() -> store.put(key, value));
        reuseArrays();

        assertOtherKeyIsUntouched();
    }

    @Test
    void shouldNotResendADeleteWhenItsCallerWasInterrupted() {
        interrupt(() -> store.delete(key));
        reuseArrays();

        assertOtherKeyIsUntouched();
    }

    @Test
    void shouldNotResendAMachineCommandWhenItsCallerWasInterrupted() {
        try (MachineClient client = engine.machineClient()) {
            final byte[] command = encodedPut();
            interrupt(() -> client.command(command));
            reuseArrays();
            System.arraycopy(encodedPut(), 0, command, 0, command.length);

            assertOtherKeyIsUntouched();
        }
    }

    @Test
    void shouldResendTheOriginalBytesWhenAsynchronousCallsHaveReturned() {
        store.putAsync(key, value);
        final CompletableFuture<byte[]> read = store.getAsync(key);
        reuseArrays();

        assertArrayEquals(new byte[] {11}, store.await(read));
        assertOtherKeyIsUntouched();
    }

    @Test
    void shouldResendTheOriginalBytesWhenAnAsynchronousMachineCommandHasReturned() {
        try (MachineClient client = engine.machineClient()) {
            final byte[] command = encodedPut();
            final CompletableFuture<MachineClient.Answer> answer = client.commandAsync(command);
            Arrays.fill(command, (byte)0);
            client.await(answer);
        }

        assertArrayEquals(value, store.get(key));
    }

    @Test
    void shouldResendTheOriginalBatchWhenItWasReused() {
        final WriteBatch batch = new WriteBatch().put(key, value);
        store.writeAsync(batch);
        batch.clear();
        batch.delete(new byte[] {OTHER_KEY});

        assertOtherKeyIsUntouched();
        assertArrayEquals(value, store.get(key));
    }

    private static void interrupt(final Executable call) {
        Thread.currentThread().interrupt();
        try {
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, call).status());
        } finally {
            assertTrue(Thread.interrupted());
        }
    }

    private void reuseArrays() {
        key[0] = OTHER_KEY;
        value[0] = 99;
    }

    private byte[] encodedPut() {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[128]);
        final int length = new KeyValueCommands().encodePut(buffer, 0, 0, new UnsafeBuffer(key), 0, 1, new UnsafeBuffer(value), 0, 1, NO_EXPIRY);
        return Arrays.copyOf(buffer.byteArray(), length);
    }

    private void assertOtherKeyIsUntouched() {
        // Takes effect after everything that is resent.
        store.put(new byte[] {3}, value);
        assertArrayEquals(new byte[] {OTHER_VALUE}, store.get(new byte[] {OTHER_KEY}));
    }
}

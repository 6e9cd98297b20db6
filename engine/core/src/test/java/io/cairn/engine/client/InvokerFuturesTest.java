package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** An event loop that runs an engine or a client in invoker mode sees the futures of its stores complete. */
@Timeout(120)
final class InvokerFuturesTest {
    private static final byte[] KEY = {1};
    private static final ReplyHandler IGNORED = (id, status, index, body, offset, length) -> { };

    @TempDir
    private Path dir;

    private static <T> T loopUntilDone(final Runnable step, final CompletableFuture<T> future) {
        Members.await(() -> {
            step.run();
            return future.isDone();
        });
        return future.join();
    }

    private static void assertCompletesFutures(final Runnable step, final KeyValueStore store, final MachineClient machine) {
        assertArrayEquals(KEY, loopUntilDone(step, store.putAsync(KEY, KEY).thenCompose(index -> store.getAsync(KEY))));
        assertArrayEquals(KEY, loopUntilDone(step, store.getAsync(KEY).thenApply(store::get)));
        assertEquals(1, loopUntilDone(step, store.countAsync()));
        final ExpandableArrayBuffer command = new ExpandableArrayBuffer();
        final int length = new KeyValueCommands().encodeDelete(command, 0, KeyValueCommands.DEFAULT_TABLE, new UnsafeBuffer(KEY), 0, KEY.length);
        loopUntilDone(step, machine.commandAsync(Arrays.copyOf(command.byteArray(), length)));
        assertEquals(0, store.count());
    }

    @Test
    void shouldCompleteFuturesWhenAnEngineIsRunPolledOrClosed() {
        final CompletableFuture<Long> last;
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker"));
            AsyncKeyValue polled = engine.newClient()) {
            final MachineClient machine = engine.machineClient();
            final KeyValueStore store = engine.keyValueStore();
            assertCompletesFutures(engine::doWork, store, machine);
            assertCompletesFutures(() -> polled.poll(IGNORED, 1), store, machine);
            last = store.putAsync(KEY, KEY);
        }
        assertTrue(last.isDone());
    }

    @Test
    @Tag("full")
    void shouldCompleteFuturesWhenAClientIsRunPolledOrClosed() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            members.leader();
            final CompletableFuture<Long> last;
            try (CairnClient client = CairnClient.connect(members.context().invoker(true)); AsyncKeyValue polled = client.newClient()) {
                final KeyValueStore store = client.keyValueStore();
                assertCompletesFutures(client::doWork, store, client.machineClient());
                assertCompletesFutures(() -> polled.poll(IGNORED, 1), store, client.machineClient());
                last = store.putAsync(KEY, KEY);
            }
            assertTrue(last.isDone());
        }
    }
}

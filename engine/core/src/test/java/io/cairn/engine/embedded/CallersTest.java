package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** In {@code callers} mode the threads that wait for replies do the engine's work. Work that no thread waits for must still be done. */
@Timeout(60)
final class CallersTest {
    private static final int COUNT = 500;

    @TempDir
    private Path dir;

    private StorageEngine engine;
    private AsyncKeyValue client;
    private int answers;
    private long firstIndex;
    private final ReplyHandler handler = (id, status, index, body, offset, length) -> {
        assertEquals(ReplyStatus.OK, status);
        answers++;
    };

    @BeforeEach
    void launch() {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "callers"));
        client = engine.newClient();
        firstIndex = engine.appliedIndex();
    }

    @AfterEach
    void close() {
        client.close();
        engine.close();
    }

    private long put(final int key) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[8]);
        bytes.putInt(0, key);
        return client.put(AsyncKeyValue.DEFAULT_TABLE, bytes, 0, 8, bytes, 0, 8);
    }

    private int take(final long timeoutNs) {
        return client.poll(handler, 10, timeoutNs);
    }

    @Test
    @Tag("full")
    void shouldDoWhatNobodyWaitsForAnyMore() {
        for (int i = 1; i <= COUNT; i++) {
            assertTrue(put(i) >= 0);
            assertEquals(1, take(TimeUnit.SECONDS.toNanos(10)));
            // This one went out in the belief that the client waits for it, as it did for the last one.
            assertTrue(put(-i) >= 0);
            while (engine.appliedIndex() < firstIndex + 2 * i) {
                assertFalse(Thread.currentThread().isInterrupted(), "the time of this test is over");
                Thread.onSpinWait();
            }
            assertEquals(1, take(0));
        }
        assertEquals(2 * COUNT, answers);
    }

    @Test
    void shouldNotWaitWhereNothingIsInFlight() {
        final long startNs = System.nanoTime();
        assertEquals(0, take(TimeUnit.SECONDS.toNanos(10)));
        assertTrue(System.nanoTime() - startNs < TimeUnit.SECONDS.toNanos(10));
    }

    @Test
    @Tag("full")
    void shouldServeAClientThatOnlyPollsBesideOneThatWaits() throws InterruptedException {
        final Thread waiting = new Thread(() -> {
            try (KeyValueStore store = engine.keyValueStore()) {
                for (int i = 0; i < COUNT; i++) {
                    store.put(new byte[] {1}, new byte[] {(byte)i});
                    store.get(new byte[] {1});
                }
            }
        });
        waiting.setDaemon(true);
        waiting.start();
        for (int i = 1; i <= COUNT; i++) {
            assertTrue(put(i) >= 0);
            while (answers < i) {
                assertFalse(Thread.currentThread().isInterrupted(), "the time of this test is over");
                client.poll(handler, 10);
            }
        }
        waiting.join();
        assertEquals(COUNT, answers);
    }
}

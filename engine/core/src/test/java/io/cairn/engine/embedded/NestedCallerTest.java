package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A caller whose stack overflows must not harm the engine, whose work it may be doing, or the other threads that share its store. */
@Timeout(60)
@Tag("full")
final class NestedCallerTest {
    private static final int TIMES = 12;
    private static final int PUT_EVERY = 37;
    private static final byte[] KEY = {1};

    @TempDir
    private Path dir;

    private static void nest(final KeyValueStore store, final int depth) {
        if (depth % PUT_EVERY == 0) {
            store.put(new byte[] {2, (byte)depth}, KEY);
        } else {
            store.get(KEY);
        }
        nest(store, depth + 1);
    }

    private static boolean overflows(final KeyValueStore store, final int depth) {
        try {
            nest(store, depth);
            return false;
        } catch (final StackOverflowError expected) {
            return true;
        }
    }

    @ParameterizedTest
    @CsvSource({"callers, os", "callers, group", "shared, os"})
    void shouldServeOthersWhenTheStackOfACallerOverflows(final String mode, final String durability) throws InterruptedException {
        try (StorageEngine engine = StorageEngine.launch(
            new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode).set("durability", durability));
            KeyValueStore store = engine.keyValueStore()) {
            store.put(KEY, KEY);
            for (int i = 0; i < TIMES; i++) {
                final int depth = i;
                final AtomicBoolean overflowed = new AtomicBoolean();
                // A small stack, of another size each time, so that it overflows somewhere else.
                final Thread caller = new Thread(null, () -> overflowed.set(overflows(store, depth)), "nesting", 200_000 + 3_333L * i);
                caller.setDaemon(true);
                caller.start();
                caller.join();
                assertTrue(overflowed.get());
                assertNull(engine.failure());
                store.put(KEY, new byte[] {(byte)i});
                assertArrayEquals(new byte[] {(byte)i}, store.get(KEY));
            }
        }
    }
}

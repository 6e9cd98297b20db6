package io.cairn.engine.client;

import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(120)
final class ChainedCallsTest {
    private static final int CHAINS = 20_000;
    private static final byte[] KEY = {1};

    /** On a busy machine, a thread that is not scheduled for long is replaced too. */
    @Test
    void shouldNotStartAThreadForEachCallbackThatCalls(@TempDir final Path dir) {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            final Set<Thread> threads = ConcurrentHashMap.newKeySet();
            Stream.generate(() -> store.getAsync(KEY).thenCompose(value -> {
                threads.add(Thread.currentThread());
                return store.incrementAsync(KEY, 1);
            })).limit(CHAINS).toList().forEach(CompletableFuture::join);
            assertEquals(CHAINS, store.increment(KEY, 0));
            assertTrue(threads.size() < 40, threads.size() + " threads");
        }
    }
}

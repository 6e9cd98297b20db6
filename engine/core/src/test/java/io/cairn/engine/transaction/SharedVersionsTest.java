package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

@Tag("full")
@Timeout(120)
final class SharedVersionsTest {
    private static final int THREADS = 24;

    /** Each has read too much for one query, so beside the writer it needs a version. */
    @Test
    void shouldCommitMoreLargeTransactionsThanAClientHasVersions(@TempDir final Path dir) {
        try (BothStores stores = new BothStores(dir)) {
            final KeyValueStore store = stores.store(true);
            final List<byte[]> keys = IntStream.range(0, 2_100).mapToObj(i -> bytes(i)).toList();
            final Phaser all = new Phaser(THREADS);
            final CompletableFuture<Void> done = CompletableFuture.allOf(IntStream.range(0, THREADS).mapToObj(id -> CompletableFuture.runAsync(() -> {
                final byte[] own = bytes("own" + id);
                store.put(own, own);
                all.arriveAndAwaitAdvance();
                try (OpenTransaction tx = store.begin()) {
                    tx.multiGet(keys);
                    assertArrayEquals(own, tx.get(own));
                    tx.delete(own);
                    tx.commit();
                }
            }, task -> new Thread(task).start())).toArray(CompletableFuture[]::new));
            while (!done.isDone()) {
                store.increment(bytes("other"), 1);
            }
            done.join();
        }
    }
}

package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** A remote client of a member in invoker mode, which pins no versions for it. */
@Tag("full")
@Timeout(300)
final class ReadsWithoutVersionsTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");

    private final Members members = new Members().engine(engine -> engine.set("threading.mode", "invoker"));
    private volatile boolean isOver;
    private CompletableFuture<Void> application;
    private CairnClient client;
    private KeyValueStore store;

    @BeforeEach
    void setUp(@TempDir final Path dir) {
        final CompletableFuture<CairnClientContext> launched = new CompletableFuture<>();
        application = CompletableFuture.runAsync(() -> {
            try (members) {
                members.launch(dir, false, 1);
                launched.complete(members.context());
                while (!isOver) {
                    if (members.engine(0).doWork() == 0) {
                        LockSupport.parkNanos(100_000);
                    }
                }
            }
        }, task -> new Thread(task).start());
        CompletableFuture.anyOf(launched, application).join();
        client = CairnClient.connect(launched.join());
        store = client.keyValueStore();
    }

    @AfterEach
    void tearDown() {
        try {
            store.close();
            client.close();
        } finally {
            isOver = true;
            application.join();
        }
    }

    @Test
    void shouldValidateReadsWhenWritesComeBetweenThem() {
        store.write(new WriteBatch().put(A, bytes(0)).put(B, bytes(0)));
        assertEquals(ReplyStatus.UNSUPPORTED, assertThrows(KeyValueException.class, () -> store.iterate(KeyRange.all())).status());
        final AtomicInteger attempts = new AtomicInteger();
        assertEquals(0, (int)store.transaction(tx -> {
            final int first = number(tx.scan(KeyRange.prefix(A)).get(0).value());
            final int attempt = attempts.incrementAndGet();
            asAnotherCaller(() -> store.write(
                attempt < 3 ? new WriteBatch().put(A, bytes(attempt)).put(B, bytes(attempt)) : new WriteBatch().put(bytes("other"), A)));
            return first - number(tx.get(B));
        }));
        assertEquals(3, attempts.getAndSet(0));

        assertEquals("difference 0", assertThrows(ArithmeticException.class, () -> store.transaction(tx -> {
            final int first = number(tx.scan(KeyRange.prefix(A)).get(0).value());
            final int attempt = attempts.incrementAndGet();
            asAnotherCaller(() -> store.write(
                attempt < 3 ? new WriteBatch().put(A, bytes(-attempt)).put(B, bytes(-attempt)) : new WriteBatch().put(bytes("other"), A)));
            throw new ArithmeticException("difference " + (first - number(tx.get(B))));
        })).getMessage());
    }

    @Test
    void shouldKeepALargeOpenTransactionAtOneVersion() {
        try (OpenTransaction tx = store.begin()) {
            tx.multiGet(IntStream.range(0, 40).mapToObj(i -> bytes(i)).toList());
            store.put(A, A);
            assertArrayEquals(A, tx.get(A));
            store.write(new WriteBatch().put(A, B).put(B, B));
            assertThrows(TransactionConflictException.class, () -> tx.get(B));
        }
    }

    @Test
    void shouldLetABlockingMultiGetWaitForRoomOnAClientThatFailsWhenFull() {
        final List<byte[]> keys = IntStream.range(0, 600).mapToObj(i -> bytes(i)).toList();
        keys.stream().map(key -> store.putAsync(key, new byte[4_000])).toList().forEach(store::await);
        try (CairnClient narrow = CairnClient.connect(members.context().inFlightMax(1).failWhenFull(true));
            KeyValueStore reader = narrow.keyValueStore()) {
            reader.get(A);
            final CompletableFuture<List<byte[]>> read = CompletableFuture.supplyAsync(() -> reader.multiGet(keys));
            for (int i = 0; i < 60; i++) {
                store.put(A, B);
                reader.get(A);
            }
            assertEquals(keys.size(), read.join().size());
        }
    }

    @Test
    void shouldReadAgainWhenAWriteComesBetweenTheRepliesToAMultiGet() {
        final List<byte[]> keys = IntStream.range(0, 1_100).mapToObj(i -> bytes(10_000 + i)).toList();
        IntStream.range(0, keys.size()).mapToObj(i -> store.putAsync(keys.get(i), new byte[i < 600 ? 4_000 : 1])).toList().forEach(store::await);
        for (int round = 0; round < 3; round++) {
            final CompletableFuture<List<byte[]>> read = store.multiGetAsync(keys);
            for (int i = 0; i < 20 && !read.isDone(); i++) {
                final byte[] value = Arrays.copyOf(bytes(round + "." + i), 4_000);
                store.write(new WriteBatch().put(keys.get(0), value).put(keys.get(599), value));
            }
            final List<byte[]> values = store.await(read);
            assertArrayEquals(values.get(0), values.get(599));
            assertEquals(600 * 4_000 + 500, values.stream().mapToInt(value -> value.length).sum());
        }
    }
}

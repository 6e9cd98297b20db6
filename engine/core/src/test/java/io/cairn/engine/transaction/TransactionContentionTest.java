package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Transactions that compete for the same keys all commit, without deadlock or starvation. */
@Tag("full")
@Timeout(300)
@Tag("c2")
final class TransactionContentionTest {
    private static final int THREADS = 200;
    private static final int ROUNDS = 5;
    private static final Executor PLATFORM_THREADS = task -> new Thread(task).start();

    @TempDir
    private Path dir;

    @Test
    void shouldCommitEveryTransactionWhenThreadsOfAnEngineShareOneKey() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto")) {
            checkOneKey("embedded", rig, PLATFORM_THREADS, THREADS);
        }
    }

    @Test
    void shouldCommitEveryTransactionWhenThreadsOfAClientShareOneKey() {
        try (StoreRig rig = StoreRig.remote(dir, 1)) {
            checkOneKey("remote", rig, PLATFORM_THREADS, THREADS);
        }
    }

    @Test
    void shouldCommitEveryTransactionWhenTwoClientsCompete() {
        try (StoreRig rig = StoreRig.remote(dir, 1); CairnClient second = CairnClient.connect(rig.members.context());
            KeyValueStore other = second.keyValueStore()) {
            run(rig, PLATFORM_THREADS, 40, (own, thread) -> (thread % 2 == 0 ? own : other).transaction(tx -> add(tx, "next", 1)));
            assertEquals(40 * ROUNDS, number(other.get(bytes("next"))));
        }
    }

    @Test
    @EnabledForJreRange(min = JRE.JAVA_21)
    void shouldCommitEveryTransactionWhenVirtualThreadsShareOneKey() throws ReflectiveOperationException {
        final ExecutorService threads = (ExecutorService)Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        try (StoreRig rig = StoreRig.embedded(dir, "auto")) {
            checkOneKey("virtual threads", rig, threads, 10 * THREADS);
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void shouldNotDeadlockWhenTransfersTakeTheirKeysInOppositeOrders() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            run(rig, PLATFORM_THREADS, THREADS, (own, thread) -> own.transaction(tx -> {
                add(tx, thread % 5, -1);
                add(tx, (thread + (thread % 2 == 0 ? 1 : 4)) % 5, 1);
                return null;
            }));
            assertEquals(List.of(0, 0, 0, 0, 0), store.scan(KeyRange.all()).stream().map(row -> number(row.value())).toList());
        }
    }

    @Test
    void shouldGiveEachJobToOneThreadWhenAllTakeTheFirstOfARange() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            IntStream.range(0, THREADS * ROUNDS).forEach(job -> store.put(bytes(job), bytes(job)));
            final Set<Integer> taken = ConcurrentHashMap.newKeySet();
            run(rig, PLATFORM_THREADS, THREADS, (own, thread) -> taken.add(own.transaction(tx -> {
                final Transaction.Entry first = tx.scan(KeyRange.all().atMost(1)).get(0);
                tx.delete(first.key());
                return number(first.value());
            })));
            assertEquals(THREADS * ROUNDS, taken.size());
        }
    }

    @Test
    void shouldCommitReadersOfAKeyWhenOtherTransactionsKeepChangingIt() {
        try (StoreRig rig = StoreRig.embedded(dir, "auto"); KeyValueStore store = rig.store()) {
            run(rig, PLATFORM_THREADS, THREADS, (own, thread) -> own.transaction(tx -> {
                tx.get(bytes("hot"));
                return add(tx, thread % 10 == 0 ? "reader" + thread : "hot", 1);
            }));
            assertEquals(THREADS * ROUNDS, store.scan(KeyRange.all()).stream().mapToInt(row -> number(row.value())).sum());
        }
    }

    private static void checkOneKey(final String name, final StoreRig rig, final Executor threads, final int count) {
        final long before = rig.engine.appendedIndex();
        run(rig, threads, count, (store, thread) -> store.transaction(tx -> add(tx, "next", 1)));
        final long entries = rig.engine.appendedIndex() - before;
        final int commits = count * ROUNDS;
        System.out.println(name + ": " + count + " threads, " + commits + " commits, " + entries + " log entries");
        try (KeyValueStore store = rig.store()) {
            assertEquals(commits, number(store.get(bytes("next"))));
        }
        assertTrue(entries <= 2L * commits, entries + " entries for " + commits + " commits");
    }

    private static int add(final Transaction tx, final Object key, final int delta) {
        final int sum = number(tx.get(bytes(key))) + delta;
        tx.put(bytes(key), bytes(sum));
        return sum;
    }

    /** All start together, each with a store of its own. */
    private static void run(final StoreRig rig, final Executor threads, final int count, final ObjIntConsumer<KeyValueStore> task) {
        final Phaser start = new Phaser(count);
        IntStream.range(0, count).mapToObj(thread -> CompletableFuture.runAsync(() -> {
            try (KeyValueStore store = rig.store()) {
                start.arriveAndAwaitAdvance();
                IntStream.range(0, ROUNDS).forEach(round -> task.accept(store, thread));
            }
        }, threads)).toList().forEach(CompletableFuture::join);
    }
}

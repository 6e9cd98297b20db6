package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.live.LiveValues;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Holds the apply of an entry in the middle. A read that waited for that entry would never return. */
@Tag("full")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LongEntriesTest {
    private static final int ROWS = 2_000;
    private static final byte[] OLD = new byte[40];
    private static final byte[] NEW = new byte[90];

    @TempDir
    private Path dir;
    private StorageEngine engine;
    private KeyValueStore store;
    private NodeState state;
    private CompletableFuture<Void> resumed = new CompletableFuture<>();
    private CompletableFuture<Void> written;

    private void open(final String... settings) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("durability", "os");
        for (int i = 0; i < settings.length; i += 2) {
            context.set(settings[i], settings[i + 1]);
        }
        engine = StorageEngine.launch(context);
        store = engine.keyValueStore();
        state = EngineInternals.storage(engine).state();
        store.write(puts(ROWS, OLD));
    }

    @AfterEach
    void close() {
        resumed.complete(null);
        CloseHelper.closeAll(store, engine);
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static WriteBatch puts(final int rows, final byte[] value) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, rows).forEach(number -> batch.put(key(number), value));
        return batch;
    }

    /** Starts a write, and returns once it is held at the given change of a table. */
    private void hold(final String heldTable, final int change, final Runnable write) {
        final CompletableFuture<Void> held = new CompletableFuture<>();
        resumed = new CompletableFuture<>();
        state.tables().listen(new WriteListener() {
            private int count;

            @Override
            public void onPut(
                final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value,
                final int valueOffset, final int valueLength) {
                onRemove(table, key, keyOffset, keyLength, 1);
            }

            @Override
            public void onRemove(final String table, final DirectBuffer key, final int keyOffset, final int keyLength, final long rows) {
                if (heldTable.equals(table) && ++count == change) {
                    held.complete(null);
                    resumed.join();
                }
            }
        });
        written = CompletableFuture.runAsync(write, task -> new Thread(task).start());
        CompletableFuture.anyOf(held, written).orTimeout(1, TimeUnit.MINUTES).join();
        assertFalse(written.isDone());
    }

    private void resume() {
        resumed.complete(null);
        written.join();
    }

    private static void assertRows(final KeyValueStore from, final int rows, final byte[] value) {
        final List<byte[]> values = new ArrayList<>(from.multiGet(List.of(key(0), key(rows - 1))));
        values.add(from.get(key(1)));
        from.scan(KeyRange.all().reversed()).forEach(row -> values.add(row.value()));
        try (RowIterator iterator = from.iterate(KeyRange.all())) {
            iterator.forEachRemaining(row -> values.add(row.value()));
        }
        assertEquals(3 + 2 * rows, values.size());
        values.forEach(found -> assertArrayEquals(value, found));
        assertNull(from.get(key(rows)));
        assertEquals(rows, from.count());
    }

    /** The small cache switches the write buffer on. */
    @ParameterizedTest
    @CsvSource({"callers, os, 64m", "callers, group, 64m", "dedicated, os, 64m", "callers, os, 1m"})
    void shouldAnswerFromTheStateBeforeALargeBatch(final String mode, final String durability, final String cache) {
        open("threading.mode", mode, "durability", durability, "state.cache.size", cache);
        store.put(key(ROWS), OLD);
        hold("default", ROWS + 500, () -> store.write(puts(2 * ROWS, NEW)));
        assertRows(store, ROWS + 1, OLD);
        try (KeyValueStore pinned = store.pin()) {
            resume();
            assertRows(store, 2 * ROWS, NEW);
            assertRows(pinned, ROWS + 1, OLD);
        }
    }

    @Test
    void shouldAnswerFromTheStateBeforeThePutOfALongValue() {
        open();
        hold("default", 1, () -> store.put(key(ROWS), new byte[3 << 20]));
        assertTrue(state.views().live().isFrozen());
        assertRows(store, ROWS, OLD);
        resume();
        assertEquals(3 << 20, store.get(key(ROWS)).length);
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldAnswerReadsWithATimeoutDuringALargeBatch(final String mode) {
        open("threading.mode", mode);
        final KeyValueStore limited = store.withTimeout(Duration.ofSeconds(10));

        hold("default", ROWS + 500, () -> store.write(puts(2 * ROWS, NEW)));

        assertRows(limited, ROWS, OLD);
        assertArrayEquals(OLD, limited.getAsync(key(1)).join());
        try (KeyValueStore pinned = limited.pin()) {
            assertRows(pinned, ROWS, OLD);
        }
    }

    @Test
    void shouldEndAWriteAtItsTimeoutWhileAnotherThreadHoldsTheWriter() {
        open();
        hold("default", 1, () -> store.put(key(0), NEW));
        final KeyValueStore limited = store.withTimeout(Duration.ofMillis(10));
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> limited.put(key(1), NEW)).status());
        final CompletableFuture<Boolean> later = store.compareAndSetAsync(key(1), NEW, OLD);
        resume();
        assertTrue(later.join());
    }

    @Test
    void shouldKeepATimeoutByReadingOnlyCachedPagesOfALargerState() {
        open("state.cache.size", "1m");
        for (int from = ROWS; from < 50 * ROWS; from += ROWS) {
            store.putAll(IntStream.range(from, from + ROWS).mapToObj(number -> new KeyValueTable.Row(key(number), OLD)).toList());
        }
        store.put(key(2), NEW, Duration.ofDays(1));
        store.await(engine.takeSnapshot());
        final KeyValueStore limited = store.withTimeout(Duration.ofMillis(50));

        hold("default", 100, () -> store.write(puts(5 * ROWS, new byte[1])));
        assertArrayEquals(OLD, store.get(key(1)));
        assertNull(store.get(key(-1)));

        assertArrayEquals(OLD, limited.get(key(1)));
        assertArrayEquals(NEW, limited.get(key(2)));
        assertNull(limited.get(key(-1)));
        assertEquals(OLD.length, limited.getInto(new UnsafeBuffer(key(1)), 0, Integer.BYTES, new UnsafeBuffer(OLD.clone()), 0, OLD.length));
        assertEquals(-1, limited.getInto(new UnsafeBuffer(key(-1)), 0, Integer.BYTES, new UnsafeBuffer(OLD.clone()), 0, OLD.length));
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> limited.scan(KeyRange.all())).status());
    }

    @Test
    void shouldNotFindACachedKeyThatHasExpiredButIsNotEvicted() {
        open();
        store.put(key(1), NEW, Duration.ofDays(1));
        final LiveState live = ((EmbeddedTable)store).group().connections.newStoreCalls().localReads().state();
        for (final int days : new int[] {0, 2}) {
            final long timeMs = live.logTimeMs() + TimeUnit.DAYS.toMillis(days);
            byte[] value = LiveReader.DECLINED;
            while (value == LiveReader.DECLINED) {
                final long version = live.version();
                value = version < 0 ? value : LiveValues.findIfCached(live.tree(store.id()), version, key(1), timeMs);
            }
            assertArrayEquals(days == 0 ? NEW : null, value);
        }
    }

    @Test
    void shouldFailACountAtItsTimeoutWhileOtherLongReadsTakeAllThreads() {
        open();
        final CompletableFuture<Void> finished = new CompletableFuture<>();
        final StoreGroup group = ((EmbeddedTable)store).group();
        final StoreCalls limited = group.connections.newStoreCalls().withTimeout(TimeUnit.MILLISECONDS.toNanos(20));
        for (int i = 0; i < 16; i++) {
            group.connections.longReads.trySubmit(finished::join);
        }
        try {
            final CompletableFuture<Long> count =
                limited.readBeside(true, CompletableFuture.completedFuture(new StoreCalls.FirstReply<Long>(1, null)), index -> index, null);
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.await(count)).status());
        } finally {
            finished.complete(null);
        }
    }

    @Test
    void shouldAnswerFromTheStateBeforeARangeDelete() {
        open();
        hold("default", 1, () -> store.deleteRange(key(1_000), key(ROWS)));
        assertRows(store, ROWS, OLD);
        resume();
        hold("default", 2, () -> store.write(new WriteBatch().put(key(0), NEW).deleteRange(key(0), key(ROWS))));
        assertRows(store, 1_000, OLD);
        resume();
        assertEquals(0, store.count());
    }

    @Test
    void shouldLookUpAnIndexInTheStateBeforeALargeTransaction() {
        open();
        final Index<String, String> byCity = Index.of("city", KeyCodec.STRING, city -> city);
        final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byCity));
        users.put(0L, "Oslo");
        hold("users", ROWS - 1, () -> store.runTransaction(tx -> IntStream.range(0, ROWS).forEach(id -> users.in(tx).put((long)id, "Rome"))));
        assertEquals(1, users.by(byCity).findAll("Oslo").size());
        assertEquals(0, users.by(byCity).findAll("Rome").size());
        resume();
        assertEquals(ROWS, users.by(byCity).findAll("Rome").size());
    }

    @Test
    void shouldFinishAReadOnlyTransactionThatBeganBeforeAnEarlierWrite() {
        open();
        final int rows = store.transaction(tx -> {
            final int first = tx.scan(KeyRange.between(key(0), key(5))).size();
            if (written == null) {
                hold("default", 100, () -> {
                    store.delete(key(0));
                    store.write(puts(ROWS, NEW));
                });
            }
            return first + tx.scan(KeyRange.between(key(5), key(10))).size();
        });
        assertEquals(9, rows);
    }

    @Test
    void shouldCountBesideABatchThatChangesTheExpiryIndex() {
        open();
        store.put(key(0), OLD, Duration.ofHours(1));
        hold("default", ROWS, () -> store.write(puts(ROWS, NEW)));
        assertRows(store, ROWS, OLD);
    }

    @Test
    void shouldFreezeOnlyForLongEntriesAndFreeTheOriginals() {
        open("state.cache.size", "64m");
        assertFalse(isFrozenDuring(puts(250, NEW)));
        assertTrue(isFrozenDuring(puts(500, NEW)));
        assertTrue(isFrozenDuring(puts(ROWS, new byte[400])));
        store.write(puts(ROWS, new byte[480]));
        assertTrue(isFrozenDuring(puts(ROWS, new byte[480])));
        assertEquals(0, state.tables().arena().retiredPages());
    }

    @Test
    void shouldNotFreezeIfTheCopiesMightExceedTheLimitOfTheState() {
        open("state.memory.max", "16m");
        IntStream.range(0, 120).forEach(number -> store.put(key(ROWS + number), new byte[100_000]));
        assertTrue(isFrozenDuring(puts(20, OLD).deleteRange(key(0), key(10))));
        final WriteBatch batch = puts(20, OLD);
        IntStream.range(0, 8).forEach(number -> batch.deleteRange(key(2 * number), key(2 * number + 1)));
        assertFalse(isFrozenDuring(batch));
    }

    @Test
    void shouldDeleteANarrowRangeInPlace() {
        open("state.cache.size", "64m");
        hold("default", 1, () -> store.deleteRange(key(10), key(200)));
        assertFalse(state.views().live().isFrozen());
    }

    @Test
    void shouldFreezeForMediumBatchesOnlyWhileReadsOverlapThem() {
        open("state.cache.size", "64m");
        final WriteBatch medium = puts(1_100, OLD);
        final Runnable writeUnread = () -> IntStream.range(0, 17).forEach(round -> store.write(medium));
        writeUnread.run();
        assertFalse(isFrozenDuring(medium));

        writeUnread.run();
        final long version = state.views().live().version();
        store.put(key(0), OLD);
        assertEquals(OptimisticTree.CONFLICT, state.views().live().tree(0).find(version, key(0)));
        assertTrue(isFrozenDuring(medium));

        writeUnread.run();
        assertTrue(isFrozenDuring(puts(5_000, OLD)));
        writeUnread.run();
        assertTrue(isFrozenDuring(puts(20, OLD).deleteRange(key(0), key(5_000))));
    }

    private boolean isFrozenDuring(final WriteBatch batch) {
        hold("default", 20, () -> store.write(batch));
        final boolean isFrozen = state.views().live().isFrozen();
        resume();
        return isFrozen;
    }
}

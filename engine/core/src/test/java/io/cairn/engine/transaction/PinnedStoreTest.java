package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(300)
@Tag("full")
final class PinnedStoreTest {
    private static final int ROWS = 100;
    private static final int THREADS = 6;
    private static final byte[] KEY = bytes(7);
    private static final Index<Long, Long> LAST_DIGIT = Index.of("digit", KeyCodec.LONG, value -> value % 10);

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"callers", "invoker", "remote"})
    void shouldShowOneVersionUntilItIsClosed(final String mode) {
        try (StoreRig rig = "remote".equals(mode) ? StoreRig.remote(dir, 1) : StoreRig.embedded(dir, mode); KeyValueStore store = rig.store()) {
            checkJoins(store);
            checkTables(store);
            checkClose(rig.store(), false);
            checkClose(rig.store(), true);
        }
    }

    private static WriteBatch allRows(final int offset) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, ROWS).forEach(row -> batch.put(bytes(row), bytes(row + offset)));
        return batch;
    }

    private static List<CompletableFuture<Void>> onThreads(final Runnable task) {
        return Stream.generate(() -> CompletableFuture.runAsync(task, run -> new Thread(run).start())).limit(THREADS).toList();
    }

    private static void expectStatus(final int status, final Executable call) {
        assertEquals(status, assertThrows(KeyValueException.class, call).status());
    }

    private static void checkJoins(final KeyValueStore store) {
        store.writeAsync(allRows(0));
        try (KeyValueStore pinned = store.pin()) {
            store.write(allRows(1));
            final List<CompletableFuture<Void>> joins = onThreads(() -> {
                // More iterators than a member holds versions.
                final List<RowIterator> open = new ArrayList<>();
                final RowIterator outer = pinned.iterate(KeyRange.all().reversed());
                outer.forEachRemaining(row -> open.add(pinned.iterate(KeyRange.prefix(row.value()))));
                assertEquals(ROWS * (ROWS - 1) / 2, open.stream().mapToInt(inner -> number(inner.next().value())).sum());
                outer.seek(KEY);
                assertArrayEquals(KEY, outer.next().value());
            });
            IntStream.range(2, 20).forEach(offset -> store.write(allRows(offset)));
            joins.forEach(CompletableFuture::join);
            try (KeyValueStore again = pinned.pin()) {
                assertArrayEquals(new byte[][] {KEY, null, KEY}, again.multiGet(List.of(KEY, bytes("absent"), KEY)).toArray());
            }
            assertEquals(ROWS, pinned.count());
            expectStatus(ReplyStatus.READ_ONLY, () -> pinned.put(KEY, KEY));
        }
    }

    private static void checkTables(final KeyValueStore store) {
        final TypedTable<Long, Long> live = store.table("numbers", KeyCodec.LONG, Codec.DECIMAL, List.of(LAST_DIGIT));
        live.putAll(Map.of(1L, 13L, 2L, 24L));
        live.raw().put(KeyCodec.LONG.encode(3L), bytes(33));
        try (KeyValueStore pinned = store.pin()) {
            store.dropTable("numbers");
            store.createTable("later");
            final TypedTable<Long, Long> numbers = pinned.table("numbers", KeyCodec.LONG, Codec.DECIMAL, List.of(LAST_DIGIT));
            onThreads(() -> assertEquals(List.of(Map.entry(1L, 13L), Map.entry(3L, 33L)), numbers.by(LAST_DIGIT).findAll(3L)))
                .forEach(CompletableFuture::join);
            assertEquals(Map.of(1L, 13L, 2L, 24L, 3L, 33L), new TreeMap<>(numbers.asMap()));
            expectStatus(ReplyStatus.READ_ONLY, () -> numbers.put(4L, 4L));
            expectStatus(ApplyStatus.UNKNOWN_TABLE, () -> pinned.table("later"));
            assertThrows(IllegalArgumentException.class, () -> store.runTransaction(tx -> tx.table(pinned)));
        }
    }

    private static void checkClose(final KeyValueStore store, final boolean closesStore) {
        store.write(allRows(0));
        final KeyValueStore pinned = store.pin();
        store.write(allRows(1));
        closeDuringReads(pinned, closesStore ? store::close : pinned::close);
        store.close();
        expectStatus(ReplyStatus.CLOSED, store::pin);
    }

    private static void closeDuringReads(final KeyValueStore pinned, final Runnable close) {
        final RowIterator unfinished = pinned.iterate(KeyRange.all());
        final AtomicInteger scans = new AtomicInteger();
        final List<CompletableFuture<Void>> readers = onThreads(() -> expectStatus(ReplyStatus.CLOSED, () -> {
            while (scans.incrementAndGet() > 0) {
                assertEquals(ROWS, pinned.scan(KeyRange.all()).stream().filter(row -> Arrays.equals(row.key(), row.value())).count());
            }
        }));
        Members.await(() -> scans.get() > 4 * THREADS);
        close.run();
        readers.forEach(CompletableFuture::join);
        expectStatus(ReplyStatus.CLOSED, () -> unfinished.forEachRemaining(row -> assertArrayEquals(row.key(), row.value())));
        pinned.close();
    }

    @Test
    void shouldEndReadsWhenTheEngineOrAReadOnlyStoreIsClosed() {
        try (StoreRig rig = StoreRig.embedded(dir, "callers")) {
            rig.store().write(allRows(0));
            closeDuringReads(rig.store().pin(), rig.engine::close);
        }
        final KeyValueStore stopped = Cairn.openReadOnly(dir);
        closeDuringReads(stopped.pin(), stopped::close);
    }

    @Test
    void shouldSurviveInterruptsButNotTheLossOfItsMember() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            store.write(allRows(0));
            final KeyValueStore pinned = store.pin();
            for (int row = 0; row < ROWS; row++) {
                Thread.currentThread().interrupt();
                pinned.getAsync(KEY);
                assertTrue(Thread.interrupted());
                assertEquals(row, number(pinned.get(bytes(row))));
            }
            rig.members.restart(0);
            expectStatus(ReplyStatus.UNAVAILABLE, () -> pinned.get(KEY));
            expectStatus(ReplyStatus.UNAVAILABLE, pinned::count);
            final KeyValueStore second = store.pin();
            assertEquals(ROWS, second.count());
            rig.client.close();
            expectStatus(ReplyStatus.CLOSED, second::count);
        }
    }

    @Test
    void shouldReleaseAVersionOnlyWhenNothingCanReadIt() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            store.write(allRows(0));
            final List<RowIterator> kept = new ArrayList<>(List.of(store.pin().iterate(KeyRange.all()), store.pin().iterate(KeyRange.all())));
            awaitPins(rig, 2);
            kept.remove(1);
            awaitPins(rig, 1);
            kept.get(0).seek(KEY);
            assertArrayEquals(KEY, kept.get(0).next().value());
            kept.clear();
            awaitPins(rig, 0);
        }
    }

    private static void awaitPins(final StoreRig rig, final int count) {
        Members.await(() -> {
            System.gc();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            return rig.members.counter(0, EngineCounter.STATE_PINS) == count;
        });
    }
}

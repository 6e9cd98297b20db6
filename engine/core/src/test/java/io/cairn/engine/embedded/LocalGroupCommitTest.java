package io.cairn.engine.embedded;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.fsm.ApplyStatus;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

/** The group commit of {@code callers} mode, observed while the disk holds back one fsync of the log. */
@Timeout(value = 60, threadMode = SEPARATE_THREAD)
final class LocalGroupCommitTest {
    private static final int LATER_WRITES = 8;

    @TempDir
    private Path dir;
    private final AtomicReference<Hold> nextHold = new AtomicReference<>();
    private final Hold firstFsync = new Hold();
    private final Hold secondFsync = new Hold();
    private final Set<Thread> syncingThreads = ConcurrentHashMap.newKeySet();
    private final AtomicInteger fsyncCount = new AtomicInteger();
    private StorageEngine engine;
    private KeyValueStore store;
    private CompletableFuture<Long> first;

    /** An fsync that has begun once {@code begun} is complete, and that returns or fails when the test says so. */
    private record Hold(CompletableFuture<Void> begun, CompletableFuture<Boolean> succeeds) {
        Hold() {
            this(new CompletableFuture<>(), new CompletableFuture<>());
        }
    }

    @BeforeEach
    @Timeout(value = 60, threadMode = SEPARATE_THREAD)
    void beginAnFsync() {
        engine = StorageEngine.launch(
            new EngineContext().dataDirectory(dir).profile("small").storageIo(intercept(StorageIo.class, new MappedStorageIo())));
        store = engine.keyValueStore();
        store.put(key(-1), key(-1));
        nextHold.set(firstFsync);
        first = putOnNewThread(0);
        firstFsync.begun.join();
    }

    @AfterEach
    @Timeout(value = 60, threadMode = SEPARATE_THREAD)
    void close() {
        firstFsync.succeeds.complete(true);
        secondFsync.succeeds.complete(true);
        store.close();
        engine.close();
    }

    private <T> T intercept(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (type == StorageFile.class && "force".equals(method.getName()) && isGroupCommit()) {
                onFsync();
            }
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? intercept(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private static boolean isGroupCommit() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".SyncerAgent")));
    }

    private void onFsync() {
        fsyncCount.incrementAndGet();
        syncingThreads.add(Thread.currentThread());
        final Hold hold = nextHold.getAndSet(null);
        if (hold != null) {
            hold.begun.complete(null);
            if (!hold.succeeds.join()) {
                throw new StorageException(StorageException.Kind.IO, dir, "injected failure");
            }
        }
    }

    private static byte[] key(final int number) {
        return new byte[] {(byte)number};
    }

    private CompletableFuture<Long> putOnNewThread(final int number) {
        return CompletableFuture.supplyAsync(() -> store.put(key(number), key(number)), task -> new Thread(task).start());
    }

    /** Starts blocking and asynchronous writes in turn, and returns once the engine has accepted them all. */
    private List<CompletableFuture<Long>> writeDuringTheFsync() {
        final long before = EngineAccess.localWriteCount(engine);
        final List<CompletableFuture<Long>> puts = IntStream.rangeClosed(1, LATER_WRITES)
            .mapToObj(number -> number % 2 == 0 ? putOnNewThread(number) : store.putAsync(key(number), key(number))).toList();
        while (EngineAccess.localWriteCount(engine) < before + LATER_WRITES) {
            assertFalse(Thread.interrupted(), "the writes were not accepted during the fsync");
            Thread.yield();
        }
        return puts;
    }

    /** Nothing can be committed while the fsync is held, so a read that returns has waited for no write. */
    @Test
    void shouldDelayOnlyTheReadsThatAnAsynchronousWriteConcerns() {
        final KeyValueTable other = createTableAndHoldAnFsync();
        store.putAsync(key(1), key(1));
        store.writeAsync(new WriteBatch().put(key(2), key(2)).delete(key(0)));
        final LongAdder localReads = EngineInternals.pipeline(engine).counts().localReads;
        final long before = localReads.sum();

        assertArrayEquals(key(-1), store.get(key(-1)));
        assertNull(store.getRow(key(3)));
        assertNull(store.multiGet(List.of(key(3), key(4))).get(1));
        assertArrayEquals(key(9), other.get(key(1)));
        assertEquals(1, other.scan(KeyRange.all()).size());
        assertEquals(1, other.count());
        try (KeyValueStore second = engine.keyValueStore()) {
            assertNull(second.get(key(1)));
        }
        assertEquals(before + 7, localReads.sum());

        final var put = store.getAsync(key(1));
        final var deleted = store.getRowAsync(key(0));
        final var batched = store.multiGetAsync(List.of(key(3), key(2)));
        final var page = store.pageAsync(KeyRange.all());
        final var count = store.countAsync();
        secondFsync.succeeds.complete(true);
        assertArrayEquals(key(1), put.join());
        assertNull(deleted.join());
        assertArrayEquals(key(2), batched.join().get(1));
        assertEquals(3, page.join().rows().size());
        assertEquals(3, count.join());
        assertEquals(before + 7, localReads.sum(), "none of them read the live state; the count pinned a version after the writes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"range", "range in a batch", "large batch", "drop"})
    void shouldNotOvertakeAWriteThatNamesNoSingleKey(final String write) {
        final KeyValueTable other = createTableAndHoldAnFsync();
        final WriteBatch large = new WriteBatch();
        IntStream.range(0, 300).forEach(number -> large.delete(other.id(), key(2)));
        switch (write) {
            case "range" -> other.deleteRangeAsync(key(0), key(5), Integer.MAX_VALUE);
            case "range in a batch" -> store.writeAsync(new WriteBatch().deleteRange(other.id(), key(0), key(5)));
            case "large batch" -> store.writeAsync(large.delete(other.id(), key(1)));
            default -> store.dropTableAsync("other");
        }
        final CompletableFuture<byte[]> read = other.getAsync(key(1));
        secondFsync.succeeds.complete(true);

        if ("drop".equals(write)) {
            assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> store.await(read)).status());
        } else {
            assertNull(read.join());
        }
    }

    @Test
    void shouldReadIndexesBehindTheWritesOfAnyTable() {
        firstFsync.succeeds.complete(true);
        final KeyValueTable indexes = store.createTable(KeyValueStore.INDEXES_TABLE);
        createTableAndHoldAnFsync().putAsync(key(1), key(1));
        final LongAdder localReads = EngineInternals.pipeline(engine).counts().localReads;
        final long before = localReads.sum();

        indexes.getAsync(key(2));
        indexes.pageAsync(KeyRange.all());
        assertEquals(before, localReads.sum());
    }

    /** Reopens with dedicated threads, which answer queries during an fsync. */
    @Test
    void shouldExportAnAsynchronousWriteThatIsStillInFlight() throws Exception {
        close();
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "dedicated")
            .storageIo(intercept(StorageIo.class, new MappedStorageIo())));
        store = engine.keyValueStore();
        store.put(key(0), key(0));
        final Hold fsync = new Hold();
        nextHold.set(fsync);
        store.putAsync(key(1), key(1));
        final FutureTask<Long> rows = new FutureTask<>(() -> store.exportTo(OutputStream.nullOutputStream()).rows());
        final Thread exporter = new Thread(rows);
        exporter.start();
        // This is the export's chance to overtake the write. A correct one passes however long it takes.
        exporter.join(300);
        fsync.succeeds.complete(true);

        assertEquals(3, rows.get());
    }

    private KeyValueTable createTableAndHoldAnFsync() {
        firstFsync.succeeds.complete(true);
        final KeyValueTable other = store.createTable("other");
        other.put(key(1), key(9));
        nextHold.set(secondFsync);
        putOnNewThread(0);
        secondFsync.begun.join();
        return other;
    }

    @Test
    void shouldAcceptWritesDuringAnFsyncAndShowNoneBeforeItsCommit() {
        final List<CompletableFuture<Long>> later = writeDuringTheFsync();
        try (KeyValueStore reader = engine.keyValueStore()) {
            IntStream.rangeClosed(0, LATER_WRITES).forEach(number -> assertNull(reader.get(key(number))));
            assertFalse(first.isDone() || later.stream().anyMatch(CompletableFuture::isDone));

            final int before = fsyncCount.get();
            firstFsync.succeeds.complete(true);
            later.forEach(put -> assertTrue(put.join() > first.join()));
            assertTrue(fsyncCount.get() - before < LATER_WRITES, "the later writes share fsyncs");
            IntStream.rangeClosed(0, LATER_WRITES).forEach(number -> assertArrayEquals(key(number), reader.get(key(number))));
        }
    }

    @Test
    void shouldNotCommitAWriteWithTheFsyncThatWasRunningWhenItWasAppended() {
        final CompletableFuture<Long> later = store.putAsync(key(1), key(1));
        nextHold.set(secondFsync);
        firstFsync.succeeds.complete(true);
        secondFsync.begun.join();
        try (KeyValueStore reader = engine.keyValueStore()) {
            assertNull(reader.get(key(1)));
            assertFalse(later.isDone());

            secondFsync.succeeds.complete(true);
            assertEquals(first.join() + 1, later.join());
        }
    }

    @Test
    void shouldEndACallAtItsTimeoutWhileTheFsyncHangs() {
        final KeyValueStore timed = store.withTimeout(Duration.ofMillis(10));
        final KeyValueException overdue = assertThrows(KeyValueException.class, () -> timed.put(key(1), key(1)));
        assertEquals(ReplyStatus.UNKNOWN, overdue.status());
        assertTrue(overdue.getMessage().contains("timeout of 10 ms"), overdue.getMessage());
    }

    @Test
    void shouldLogWritesWithATimeoutAndThoseOfAMachineClientBeforeLaterOnes() {
        assertThrows(KeyValueException.class, () -> store.withTimeout(Duration.ofMillis(10)).put(key(1), key(1)));
        final CompletableFuture<Long> timed = store.withTimeout(Duration.ofHours(1)).putAsync(key(1), key(2));
        final CompletableFuture<MachineClient.Answer> command = engine.machineClient().commandAsync(WriteOrder.putCommand(key(1), key(3)));
        final CompletableFuture<Long> plain = store.putAsync(key(1), key(4));
        firstFsync.succeeds.complete(true);

        final long index = first.join();
        assertEquals(List.of(index + 2, index + 3, index + 4), List.of(timed.join(), command.join().index(), plain.join()));
        assertArrayEquals(key(4), store.get(key(1)));
    }

    @Test
    void shouldEndTheWaitForRoomAtTheTimeoutAndWriteNothing() {
        final byte[] value = new byte[(int)engine.configuration().sizeBytes(ConfigKeys.INGRESS_RING_SIZE) / 64];
        final KeyValueStore timed = store.withTimeout(Duration.ofMillis(1));
        for (int i = 0; i < 100; i++) {
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> timed.put(key(1), value)).status());
        }
        final long accepted = EngineAccess.localWriteCount(engine);
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> timed.put(key(2), key(2))).status());
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> timed.await(timed.putAsync(key(2), key(2)))).status());
        assertEquals(accepted, EngineAccess.localWriteCount(engine));

        final MachineClient leases = ((EmbeddedMachineClient)engine.machineClient()).inBackground();
        final CompletableFuture<MachineClient.Answer> renewal = leases.commandAsync(WriteOrder.putCommand(key(3), key(3)));
        firstFsync.succeeds.complete(true);
        assertEquals(renewal.join().index() + 1, store.putAsync(key(4), value).join());
        assertNull(store.get(key(2)));
    }

    /** A thread cannot leave an fsync that hangs. */
    @Test
    void shouldRunNoFsyncOnTheThreadOfACallWithATimeout() {
        firstFsync.succeeds.complete(true);
        first.join();
        syncingThreads.clear();
        final KeyValueStore timed = store.withTimeout(Duration.ofHours(1));
        IntStream.range(0, 20).forEach(number -> timed.put(key(number), key(number)));
        assertFalse(syncingThreads.isEmpty());
        assertFalse(syncingThreads.contains(Thread.currentThread()));
    }

    @Test
    void shouldAcknowledgeNothingAndEndEveryWaitWhenTheFsyncFails() {
        final List<CompletableFuture<Long>> later = writeDuringTheFsync();
        firstFsync.succeeds.complete(false);
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.await(first)).status());
        for (final CompletableFuture<Long> put : later) {
            final int status = assertThrows(KeyValueException.class, () -> store.await(put)).status();
            assertTrue(status == ReplyStatus.UNKNOWN || status == ReplyStatus.CLOSED, ReplyStatus.name(status));
        }
        assertNotNull(engine.failure());
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> store.put(key(0), key(0))).status());
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> store.await(store.putAsync(key(0), key(0)))).status());
    }

    @Test
    void shouldAcceptNoMoreAbandonedWritesThanTheWindowHoldsAndGoOnAfterTheFsync() {
        final long windowBytes = engine.configuration().sizeBytes(ConfigKeys.INGRESS_RING_SIZE);
        final byte[] value = new byte[(int)windowBytes / 64];
        final long before = EngineAccess.localWriteCount(engine);
        Thread.currentThread().interrupt();
        for (int i = 0; i < 200; i++) {
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.put(key(1), value)).status());
        }
        assertTrue(Thread.interrupted());
        final long accepted = EngineAccess.localWriteCount(engine) - before;
        assertTrue(accepted > 1 && accepted <= 64, accepted + " abandoned writes were accepted");

        final CompletableFuture<Long> waiting = putOnNewThread(2);
        firstFsync.succeeds.complete(true);
        assertEquals(first.join() + accepted + 1, waiting.join());
        assertEquals(waiting.join() + 1, store.putAsync(key(3), value).join());
    }

    @Test
    void shouldCommitTheWriteOfAnInterruptedWaiterWithoutIt() {
        Thread.currentThread().interrupt();
        assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> store.put(key(1), key(1))).status());
        assertTrue(Thread.interrupted());
        firstFsync.succeeds.complete(true);
        assertEquals(first.join() + 2, store.put(key(2), key(2)));
        assertArrayEquals(key(1), store.get(key(1)));
    }
}

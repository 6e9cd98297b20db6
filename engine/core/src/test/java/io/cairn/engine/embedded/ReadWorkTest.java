package io.cairn.engine.embedded;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Runs each public read beside a writer, on a table of a million rows. The measure is the most processor time that the Applier's thread spends
 * between two of the writer's puts, which a busy host does not change. The reads that docs/threads.md names are measured too.
 */
@Timeout(900)
final class ReadWorkTest {
    private static final Index<String, String> BY_VALUE = Index.of("value", KeyCodec.STRING, value -> value);
    private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);
    private static final long WORK_MAX_MS = 100;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    @TempDir
    Path dir;
    private final AtomicLong skippedMs = new AtomicLong();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private StorageEngine engine;
    private KeyValueStore store;
    private KeyValueTable rows;

    @AfterEach
    void close() {
        Collections.reverse(opened);
        CloseHelper.closeAll(opened);
    }

    private <T extends AutoCloseable> T own(final T resource) {
        opened.add(resource);
        return resource;
    }

    private void configure(final EngineContext context) {
        context.profile("balanced").set("durability", "os").set("threading.mode", "shared").set("state.cache.size", "512m").clocks(
            () -> System.currentTimeMillis() + skippedMs.get(), () -> System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(skippedMs.get()));
    }

    private void open(final StorageEngine launched) {
        engine = launched;
        store = own(engine.keyValueStore());
        rows = store.createTable("rows");
    }

    private static byte[] key(final long number) {
        return KeyCodec.LONG.encode(number * 0x9E37_79B9_7F4A_7C15L);
    }

    /** Writes rows that expire together. One more never does. */
    private void fill(final int count) {
        final long expiryMs = System.currentTimeMillis() + skippedMs.get() + HOUR_MS;
        rows.putAll(() -> IntStream.range(0, count).mapToObj(i -> new KeyValueTable.Row(key(i), new byte[20], expiryMs)).iterator());
        rows.put(key(-1), new byte[20]);
    }

    private void expire() {
        skippedMs.addAndGet(2 * HOUR_MS);
        // A cycle that has read the clocks already may give the first put the earlier time.
        store.put(key(0), new byte[1]);
        store.put(key(0), new byte[1]);
    }

    @Test
    @Tag("full")
    void shouldCountExpiredKeysOutsideThePipeline() {
        final EngineContext context = new EngineContext().dataDirectory(dir);
        configure(context);
        open(own(StorageEngine.launch(context)));
        final KeyValueTable limited = store.withTimeout(Duration.ofMinutes(1)).table("rows");
        fill(50_000);
        final long queries = EngineInternals.pipeline(engine).counts().queries.get();

        expire();

        assertEquals(List.of(1L, 1L, 1L), List.of(rows.count(), rows.countAsync().join(), limited.count()));
        assertArrayEquals(key(-1), rows.page(KeyRange.all()).rows().get(0).key());
        assertEquals(queries, EngineInternals.pipeline(engine).counts().queries.get());
        rows.putAsync(key(-2), new byte[1]);
        assertEquals(2, rows.countAsync().join());
        store.dropTable("rows");
        assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, rows::count).status());
        assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, limited::count).status());
    }

    @Test
    @Tag("full")
    void shouldCountAndListKeysThroughAClientWithSmallerBuffersThanItsMember() {
        final Members members = own(new Members().engine(this::configure));
        members.launch(dir, false, 1);
        open(members.engine(members.leader()));
        final KeyValueTable remote = own(own(CairnClient.connect(members.context())).keyValueStore()).table("rows");
        fill(50_000);
        assertTrue(remote.pageKeys(KeyRange.all()).hasMore());
        assertEquals(50_001, remote.count());

        expire();

        assertEquals(List.of(1L, 1L, 1L, 1L), List.of(remote.count(), remote.countAsync().join(), rows.count(), rows.countAsync().join()));
    }

    @ParameterizedTest
    @Tag("soak")
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void shouldBoundTheAppliersWorkForEachReadThatTheManualDoesNotName(final boolean isMember, final boolean areDue) {
        final Map<String, Callable<?>> reads = new LinkedHashMap<>();
        if (isMember) {
            final Members members = own(new Members().engine(this::configure));
            members.launch(dir, false, 1);
            open(members.engine(members.leader()));
            addReads(reads, "remote ", own(own(CairnClient.connect(members.context())).keyValueStore()));
        } else {
            final EngineContext context = new EngineContext().dataDirectory(dir);
            configure(context);
            open(own(StorageEngine.launch(context)));
            addReads(reads, "timed ", store.withTimeout(Duration.ofMinutes(1)));
            final Leases leases = own(Leases.of(engine));
            reads.put("leases", leases::list);
        }
        addReads(reads, "", store);
        reads.put("digest", () -> engine.digest(false));
        reads.put("allocation-free count", this::countInPipeline);
        final Map<String, Long> workMs = new LinkedHashMap<>();
        reads.forEach((name, read) -> {
            if (rows.estimateSize().rows() < 600_000) {
                fill(1_000_000);
                if (areDue) {
                    expire();
                }
            }
            workMs.put(name, longestWorkMs(read));
        });
        System.out.println("member " + isMember + ", due " + areDue + ": " + workMs);

        if (areDue) {
            assertTrue(workMs.remove("allocation-free count") > WORK_MAX_MS, "the measure must notice a long read");
            workMs.keySet().removeIf(name -> name.matches("(remote|timed) range .*|.*range (async|in a transaction)"));
        }
        workMs.values().removeIf(ms -> ms <= WORK_MAX_MS);
        assertEquals(Map.of(), workMs);
    }

    private void addReads(final Map<String, Callable<?>> all, final String prefix, final KeyValueStore from) {
        final KeyValueTable table = from.table("rows");
        final TypedTable<Long, String> indexed = from.table("indexed", KeyCodec.LONG, Codec.STRING, List.of(BY_VALUE));
        indexed.put(1L, "one");
        final List<byte[]> keys = IntStream.range(0, 1_000).mapToObj(ReadWorkTest::key).toList();
        final KeyRange first = KeyRange.all().atMost(100);
        final Map<String, Callable<?>> reads = new LinkedHashMap<>();
        reads.put("count", table::count);
        reads.put("countAsync", () -> table.countAsync().join());
        reads.put("get", () -> table.get(key(1)));
        reads.put("getRow", () -> table.getRow(key(1)));
        reads.put("multiGet", () -> table.multiGet(keys));
        reads.put("estimateSize", table::estimateSize);
        reads.put("tableNames", from::tableNames);
        reads.put("table", () -> from.table("rows"));
        reads.put("index", () -> indexed.by(BY_VALUE).count(KeyRange.all()));
        reads.put("export", () -> from.exportTo(OutputStream.nullOutputStream()));
        reads.put("pin", () -> {
            try (KeyValueStore pinned = from.pin()) {
                return pinned.table("rows").scan(first);
            }
        });
        reads.put("range page", () -> table.page(KeyRange.all()));
        reads.put("range pageKeys", () -> table.pageKeys(KeyRange.all().reversed()));
        reads.put("range async", () -> table.pageAsync(first).join());
        reads.put("range scan", () -> table.scan(first));
        reads.put("range in a transaction", () -> from.transaction(tx -> tx.table(table).scan(first)));
        reads.put("iterate", () -> {
            try (RowIterator iterator = table.iterate(KeyRange.all())) {
                return iterator.next();
            }
        });
        reads.forEach((name, read) -> all.put(prefix + name, read));
    }

    private Object countInPipeline() {
        final UnsafeBuffer query = new UnsafeBuffer(new byte[64]);
        try (AsyncKeyValue client = engine.newClient()) {
            assertTrue(client.query(query, 0, new KeyValueCommands().encodeCount(query, 0, rows.id())) >= 0);
            Members.await(() -> client.poll((id, status, index, body, offset, length) -> assertEquals(0, status), 1) > 0);
        }
        return null;
    }

    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    private long longestWorkMs(final Callable<?> read) {
        final long applier = Thread.getAllStackTraces().entrySet().stream()
            .filter(thread -> thread.getKey().getName().startsWith("cairn-sequencer-applier")).findFirst().orElseThrow().getKey().getId();
        final FutureTask<?> reading = new FutureTask<>(read);
        long longestNs = 0;
        long beforeNs = THREADS.getThreadCpuTime(applier);
        new Thread(reading).start();
        for (boolean isLast = false; !isLast;) {
            isLast = reading.isDone();
            store.put(key(0), new byte[1]);
            final long afterNs = THREADS.getThreadCpuTime(applier);
            longestNs = Math.max(longestNs, afterNs - beforeNs);
            beforeNs = afterNs;
        }
        assertDoesNotThrow(() -> reading.get());
        return TimeUnit.NANOSECONDS.toMillis(longestNs);
    }
}

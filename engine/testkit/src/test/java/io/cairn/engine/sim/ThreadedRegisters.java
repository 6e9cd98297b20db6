package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.history.LinearizabilityChecker;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Verdict;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Records what real threads see of one shared store. Each group of keys is a register: a batch or a transaction gives all its rows one value, and any
 * kind of read must find one value in all of them. One more register has a single row, and is written by plain puts, which pass the write buffer.
 * A value is {@code id:rowCount}, padded with spaces. A register spans several leaves, and some values span many pages.
 *
 * <p>An asynchronous write is recorded as complete when its call returns, because every later read of the store must see it. That promise does not
 * cover other clients, so odd rounds write asynchronously, and even rounds also read through the allocation-free client.
 */
public final class ThreadedRegisters {
    static final String VIRTUAL_PROPERTY = "registers.virtual";

    private static final int THREADS = 4;
    private static final int GROUPS = 3;
    private static final String SINGLE_ROW = GROUPS + "/";
    private static final int ROWS_MAX = 40;
    private static final int OPERATIONS = 500;
    private static final int VALUE_LENGTH = 32;
    private static final int LARGE_LENGTH_MAX = 40_000;
    private static final long CHECKER_BUDGET = 10_000_000;

    private final StorageEngine engine;
    private final KeyValueStore store;
    private final boolean changesShape;
    private final AtomicLong ids = new AtomicLong();
    private final Queue<CompletableFuture<?>> asyncWrites = new ConcurrentLinkedQueue<>();
    /** Changes only between rounds. */
    private boolean hasAsyncWrites;

    private ThreadedRegisters(final StorageEngine engine, final KeyValueStore store, final boolean changesShape) {
        this.engine = engine;
        this.store = store;
        this.changesShape = changesShape;
    }

    /**
     * Runs rounds of operations and checks the history of each.
     *
     * @param directory    of a new node.
     * @param mode         of threading.
     * @param changesShape whether pages split, merge and are copied for snapshots. Without that, even an unvalidated read stays within its page.
     * @param rounds       at most.
     * @return the first verdict that is not "linearizable", or null.
     */
    public static String run(final Path directory, final String mode, final boolean changesShape, final int rounds) throws Exception {
        return run(directory, mode, changesShape, rounds, Map.of());
    }

    /** The same with settings that override those of the test. */
    public static String run(
        final Path directory, final String mode, final boolean changesShape, final int rounds, final Map<String, String> settings) throws Exception {
        final EngineContext context = new EngineContext().dataDirectory(directory).profile("small").set("threading.mode", mode)
            .set("durability", "os").set("snapshot.trigger.entries", changesShape ? "200" : "0").set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0");
        settings.forEach(context::set);
        final ExecutorService threads = Executors.newFixedThreadPool(THREADS, threadFactory());
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            final ThreadedRegisters registers = new ThreadedRegisters(engine, store, changesShape);
            for (int round = 0; round < rounds; round++) {
                registers.hasAsyncWrites = round % 2 == 1;
                final Verdict verdict = new LinearizabilityChecker(CHECKER_BUDGET).check(registers.round(threads, new SplittableRandom(round)));
                if (verdict.answer() != Verdict.Answer.LINEARIZABLE) {
                    return verdict.answer() + " in round " + round + ": " + verdict.violation();
                }
            }
            return null;
        } finally {
            threads.shutdownNow();
        }
    }

    /** With the property {@value #VIRTUAL_PROPERTY}, all threads but one are virtual. */
    private static ThreadFactory threadFactory() throws ReflectiveOperationException {
        final ThreadFactory platform = Executors.defaultThreadFactory();
        if (!Boolean.getBoolean(VIRTUAL_PROPERTY)) {
            return platform;
        }
        final ThreadFactory virtual =
            (ThreadFactory)Class.forName("java.lang.Thread$Builder").getMethod("factory").invoke(Thread.class.getMethod("ofVirtual").invoke(null));
        final AtomicLong count = new AtomicLong();
        return task -> (count.getAndIncrement() == 0 ? platform : virtual).newThread(task);
    }

    private List<Operation> round(final ExecutorService threads, final SplittableRandom random) throws Exception {
        final List<Operation> history = new ArrayList<>();
        for (int group = 0; group <= GROUPS; group++) {
            history.add(put(0, group + "/", random));
        }
        final List<Future<List<Operation>>> parts = IntStream.range(0, THREADS).mapToObj(thread -> {
            final SplittableRandom own = random.split();
            return threads.submit(() -> {
                try (AsyncKeyValue client = engine.newClient()) {
                    return Stream.generate(() -> next(thread, client, own)).limit(OPERATIONS).toList();
                }
            });
        }).toList();
        if (changesShape) {
            engine.takeSnapshot().get(1, TimeUnit.MINUTES);
        }
        for (final Future<List<Operation>> part : parts) {
            history.addAll(part.get(1, TimeUnit.MINUTES));
        }
        while (!asyncWrites.isEmpty()) {
            asyncWrites.remove().get(1, TimeUnit.MINUTES);
        }
        return history;
    }

    private Operation next(final int thread, final AsyncKeyValue client, final SplittableRandom random) {
        final String group = random.nextInt(GROUPS + 1) + "/";
        final KeyRange range = KeyRange.prefix(Rows.bytes(group));
        return switch (random.nextInt(changesShape ? 8 : 6)) {
            case 0 -> put(thread, group, random);
            case 1 -> get(thread, group, () ->
                text(hasAsyncWrites || random.nextBoolean() ? store.get(key(group, 0)) : getAndPoll(client, key(group, 0))));
            case 2, 3 -> get(thread, group, () -> valueOf(
                store.multiGet(IntStream.range(0, ROWS_MAX).mapToObj(row -> key(group, row)).toList()).stream().filter(Objects::nonNull)));
            case 4, 5 -> get(thread, group, () -> valueOf(store.scan(range).stream().map(KeyValueTable.Row::value)));
            case 6 -> get(thread, group, () -> iterate(range));
            default -> SINGLE_ROW.equals(group) ? put(thread, group, random) : swap(thread, group, range, random);
        };
    }

    private Operation put(final int thread, final String group, final SplittableRandom random) {
        final boolean isAsync = hasAsyncWrites && random.nextBoolean();
        if (SINGLE_ROW.equals(group)) {
            final long startNs = System.nanoTime();
            final String value = writeRows(group, random, isAsync ? (key, row) -> asyncWrites.add(store.putAsync(key, row)) : store::put);
            return new Operation(thread, Operation.Kind.PUT, group, null, value, 0, startNs, System.nanoTime(), Operation.Outcome.OK, null, null);
        }

        final WriteBatch batch = new WriteBatch();
        if (changesShape) {
            batch.deleteRange(Rows.bytes(group), Rows.bytes(group + "~"));
        }
        final String value = writeRows(group, random, batch::put);
        final long startNs = System.nanoTime();
        if (isAsync) {
            asyncWrites.add(store.writeAsync(batch));
        } else {
            store.write(batch);
        }
        return new Operation(thread, Operation.Kind.PUT, group, null, value, 0, startNs, System.nanoTime(), Operation.Outcome.OK, null, null);
    }

    /** A transaction that commits is a compare-and-set from what it read. */
    private Operation swap(final int thread, final String group, final KeyRange range, final SplittableRandom random) {
        final long startNs = System.nanoTime();
        try {
            final List<String> values = store.transaction(transaction -> {
                final List<Transaction.Entry> rows = transaction.scan(range);
                rows.forEach(row -> transaction.delete(row.key()));
                return List.of(valueOf(rows.stream().map(Transaction.Entry::value)), writeRows(group, random, transaction::put));
            });
            return new Operation(
                thread, Operation.Kind.CAS, group, values.get(0), values.get(1), 0, startNs, System.nanoTime(), Operation.Outcome.OK, null, true);
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.NOT_MATCHED) {
                throw ex;
            }
            return new Operation(thread, Operation.Kind.PUT, group, null, "conflict", 0, startNs, startNs, Operation.Outcome.REFUSED, null, null);
        }
    }

    private String writeRows(final String group, final SplittableRandom random, final BiConsumer<byte[], byte[]> target) {
        final int count = SINGLE_ROW.equals(group) ? 1 : changesShape ? 1 + random.nextInt(ROWS_MAX) : ROWS_MAX;
        final String value = ids.incrementAndGet() + ":" + count;
        for (int row = 0; row < count; row++) {
            final int longLengthMax = random.nextInt(10) == 0 ? LARGE_LENGTH_MAX : 6_000;
            final int length = VALUE_LENGTH + (changesShape ? random.nextInt(random.nextInt(20) == 0 ? longLengthMax : 500) : 0);
            target.accept(key(group, row), Rows.bytes(value + " ".repeat(length - value.length())));
        }
        return value;
    }

    private static byte[] getAndPoll(final AsyncKeyValue client, final byte[] key) {
        final byte[][] value = new byte[1][];
        client.get(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length);
        client.poll((id, status, index, body, offset, length) -> {
            if (status == ApplyStatus.OK) {
                final KeyValueReplies reply = new KeyValueReplies().wrap(body, offset, length);
                value[0] = new byte[reply.valueLength()];
                body.getBytes(reply.valueOffset(), value[0]);
            }
        }, 1, TimeUnit.MINUTES.toNanos(1));
        return value[0];
    }

    private String iterate(final KeyRange range) {
        final List<byte[]> values = new ArrayList<>();
        try (RowIterator rows = store.iterate(range)) {
            rows.forEachRemaining(row -> values.add(row.value()));
        }
        return valueOf(values.stream());
    }

    private static Operation get(final int thread, final String group, final Supplier<String> read) {
        final long startNs = System.nanoTime();
        final String value = read.get();
        return new Operation(thread, Operation.Kind.GET, group, null, null, 0, startNs, System.nanoTime(), Operation.Outcome.OK, value, null);
    }

    /** Rows that disagree, or too few or too many, give a value that nobody wrote. */
    private static String valueOf(final Stream<byte[]> rows) {
        final List<String> values = rows.map(ThreadedRegisters::text).toList();
        final String joined = String.join("+", new TreeSet<>(values));
        return joined.endsWith(":" + values.size()) ? joined : joined + " in " + values.size() + " rows";
    }

    private static String text(final byte[] value) {
        return value == null ? null : Rows.text(value).stripTrailing();
    }

    private static byte[] key(final String group, final int row) {
        return Rows.bytes(group + row);
    }
}

package io.cairn.engine.embedded;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ReadView;
import org.agrona.collections.LongArrayList;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Takes versions from many threads beside writers, snapshots, eviction and a close. Each writer overwrites its own rows in a fixed order and records
 * the log index of each write. So the index of a version determines all its rows, and what a reader saw is checked once all indexes are known.
 */
@Tag("full")
@Tag("c2")
@Timeout(300)
final class VersionModelTest {
    private static final int WRITERS = 2;
    private static final int READERS = 4;
    private static final int SLOTS = 6_000;
    private static final int STRIDE = 7_919;
    private static final int VALUE_BYTES = 300;
    private static final int ROWS_READ = 40;
    private static final int VERSIONS_MIN = 3_000;
    private static final int WRITES_MIN = 2_000;

    /** The log index of each writer's n-th write, from 1 on. Only that writer adds to its list, which is checked after it has ended. */
    private final List<LongArrayList> indexes = Stream.generate(LongArrayList::new).limit(WRITERS).toList();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicInteger writeCount = new AtomicInteger();
    private final AtomicInteger versionCount = new AtomicInteger();
    private final Queue<Sighting> sightings = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosing;
    private StorageEngine engine;
    private KeyValueStore store;
    private KeyValueTable rows;

    @TempDir
    private Path dir;

    /** The numbers of the writes that some rows of a writer had in a version. */
    private record Sighting(long index, int writer, int firstSlot, int[] numbers) {
    }

    @ParameterizedTest
    @CsvSource({"callers,os,2m", "callers,os,64m", "callers,group,2m", "shared,os,2m", "single,group,2m", "dedicated,interval,2m", "invoker,os,2m"})
    void shouldGiveEachVersionOneStateWithEveryAcknowledgedWrite(final String mode, final String durability, final String cache) throws Exception {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode)
            .set("durability", durability).set("state.cache.size", cache).set("snapshot.trigger.entries", "500"));
        final ExecutorService threads = Executors.newCachedThreadPool();
        try {
            load();
            final RowIterator held = rows.iterate(KeyRange.all());
            final List<Runnable> steps = new ArrayList<>();
            IntStream.range(0, WRITERS).forEach(writer -> steps.add(() -> write(writer)));
            IntStream.range(0, READERS).mapToObj(SplittableRandom::new).forEach(random -> steps.add(() -> read(random)));
            final boolean isInvoker = "invoker".equals(mode);
            final List<Future<?>> running = new ArrayList<>();
            (isInvoker ? List.<Runnable>of() : steps).forEach(step -> running.add(threads.submit(() -> repeat(step))));
            while ((versionCount.get() < VERSIONS_MIN || writeCount.get() < WRITES_MIN) && running.stream().noneMatch(Future::isDone)) {
                if (isInvoker) {
                    steps.forEach(Runnable::run);
                } else {
                    engine.takeSnapshot().get();
                }
            }
            assertEquals("2m".equals(cache), EngineAccess.evictionCount(engine) > 0);
            assertEquals(0, engine.errorCount());
            isClosing = true;
            engine.close();
            for (final Future<?> task : running) {
                task.get();
            }
            IntStream.range(0, WRITERS).forEach(writer -> sight(held.index(), writer, 0, SLOTS, () -> held.next().value()));
            assertFalse(held.hasNext());
        } finally {
            isClosing = true;
            engine.close();
            threads.shutdownNow();
        }
        check();
    }

    private void load() {
        store = engine.keyValueStore();
        rows = store.createTable("rows");
        rows.putAll(() -> IntStream.range(0, WRITERS * SLOTS).mapToObj(row -> new Row(key(row / SLOTS, row % SLOTS), value(0))).iterator());
    }

    private void repeat(final Runnable step) {
        try {
            while (true) {
                step.run();
            }
        } catch (final KeyValueException | EngineException ex) {
            if (!isClosing) {
                throw ex;
            }
        }
    }

    /** Most writes are puts, which may be buffered. Some are batches so long that readers get the state before them. */
    private void write(final int writer) {
        final int number = indexes.get(writer).size() + 1;
        final byte[] key = key(writer, slotOf(number));
        final long index;
        if (number % 50 == 0) {
            final WriteBatch batch = new WriteBatch().put(rows.id(), key, value(number));
            IntStream.range(0, number % 500 == 0 ? 5_000 : 300).forEach(row -> batch.put(key(writer, row), new byte[1]));
            index = store.write(batch).index();
        } else {
            index = rows.put(key, value(number));
        }
        indexes.get(writer).addLong(index);
        acknowledged.accumulateAndGet(index, Math::max);
        writeCount.incrementAndGet();
    }

    private void read(final SplittableRandom random) {
        final int writer = random.nextInt(WRITERS);
        // Reads around the writer's latest row show a version that is off by one write.
        final int first = Math.min(SLOTS - ROWS_READ, Math.max(0, slotOf(indexes.get(writer).size()) - random.nextInt(ROWS_READ)));
        final KeyRange range = KeyRange.between(key(writer, first), key(writer, first + ROWS_READ));
        final PrimitiveIterator.OfInt slots = IntStream.range(first, SLOTS).iterator();
        final long least = acknowledged.get();
        final long index;
        switch (random.nextInt(3)) {
            case 0 -> {
                try (RowIterator iterator = rows.iterate(range)) {
                    index = iterator.index();
                    sight(index, writer, first, ROWS_READ, () -> iterator.next().value());
                    assertFalse(iterator.hasNext());
                }
            }
            case 1 -> {
                try (KeyValueStore pinned = store.pin()) {
                    final KeyValueTable table = pinned.table("rows");
                    index = pinned.sync();
                    sight(index, writer, first, ROWS_READ, () -> table.get(key(writer, slots.nextInt())));
                }
            }
            default -> {
                try (ReadView view = engine.readView()) {
                    index = view.index();
                    sight(index, writer, first, ROWS_READ, () -> get(view, key(writer, slots.nextInt())));
                }
            }
        }
        assertTrue(index >= least, "a version of entry " + index + " was taken after entry " + least + " was acknowledged");
        versionCount.incrementAndGet();
    }

    private byte[] get(final ReadView view, final byte[] key) {
        final UnsafeBuffer value = new UnsafeBuffer(new byte[VALUE_BYTES]);
        assertEquals(VALUE_BYTES, view.get(rows.id(), new UnsafeBuffer(key), 0, key.length, value, 0, VALUE_BYTES));
        return value.byteArray();
    }

    private void sight(final long index, final int writer, final int firstSlot, final int count, final Supplier<byte[]> values) {
        final int[] numbers = new int[count];
        for (int i = 0; i < count; i++) {
            final byte[] value = values.get();
            numbers[i] = ByteBuffer.wrap(value).getInt();
            assertArrayEquals(value(numbers[i]), value);
        }
        sightings.add(new Sighting(index, writer, firstSlot, numbers));
    }

    private void check() {
        final int[] firstNumbers = new int[SLOTS];
        IntStream.rangeClosed(1, SLOTS).forEach(number -> firstNumbers[slotOf(number)] = number);
        final List<long[]> known = indexes.stream().map(LongArrayList::toLongArray).toList();
        for (final Sighting seen : sightings) {
            final int found = Arrays.binarySearch(known.get(seen.writer), seen.index);
            final int written = found >= 0 ? found + 1 : ~found;
            final int[] expected = IntStream.range(seen.firstSlot, seen.firstSlot + seen.numbers.length)
                .map(slot -> written < firstNumbers[slot] ? 0 : written - (written - firstNumbers[slot]) % SLOTS).toArray();
            assertArrayEquals(expected, seen.numbers, "the version of entry " + seen.index);
        }
    }

    /** Several writes in a row hit one leaf, and then the writer moves to a distant one. */
    private static int slotOf(final int number) {
        return (int)((long)(number / 8) * STRIDE % (SLOTS / 8)) * 8 + number % 8;
    }

    private static byte[] key(final int writer, final int slot) {
        return ByteBuffer.allocate(8).putInt(writer).putInt(slot).array();
    }

    private static byte[] value(final int number) {
        return ByteBuffer.allocate(VALUE_BYTES).putInt(number).putInt(VALUE_BYTES - Integer.BYTES, number).array();
    }
}

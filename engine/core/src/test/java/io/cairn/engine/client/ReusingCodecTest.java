package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.typed.BatchSize;
import io.cairn.engine.fixture.UncheckedRows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Runs the calls of typed tables against a model, with codecs that reuse their objects and arrays. */
@Timeout(120)
final class ReusingCodecTest {
    private static final int KEYS = 24;
    private static final int GROUPS = 4;
    private static final Index<Cell, Integer> GROUP = Index.of("group", KeyCodec.INT, cell -> cell.get() % GROUPS);
    private static final Index<Cell, Integer> NUMBER = Index.unique("number", KeyCodec.INT, Cell::get);

    private final Cairn cairn = Cairn.temporary();
    private final TreeMap<Integer, Integer> model = new TreeMap<>();
    private final Random random = new Random(1);
    private final Cell reusedKey = new Cell();
    private final Cell reusedValue = new Cell();
    private final KeyCodec<Cell> keys = KeyCodec.INT.map(Cell::get, reusedKey::set).named("cell");
    private TypedTable<Cell, Cell> table;
    private ConcurrentNavigableMap<Cell, Cell> map;
    private int lastNumber;

    enum Reuse {
        NOTHING, OBJECT, ARRAY, OBJECT_WITH_ITS_ARRAY, WRAPPER
    }

    /** A mutable number. */
    private static final class Cell {
        private byte[] bytes = new byte[Integer.BYTES];

        int get() {
            return ByteBuffer.wrap(bytes).getInt();
        }

        Cell set(final int number) {
            ByteBuffer.wrap(bytes).putInt(number);
            return this;
        }

        Cell wrap(final byte[] stored) {
            bytes = stored;
            return this;
        }

        @Override
        public boolean equals(final Object other) {
            return other instanceof Cell that && get() == that.get();
        }

        @Override
        public int hashCode() {
            return get();
        }
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    private static Cell cell(final int number) {
        return new Cell().set(number);
    }

    private static Integer numberOf(final Cell cell) {
        return cell == null ? null : cell.get();
    }

    private Codec<Cell> codec(final Reuse reuse) {
        final Cell scratch = new Cell();
        return switch (reuse) {
            case NOTHING -> Codec.of(cell -> cell.bytes.clone(), bytes -> new Cell().wrap(bytes.clone()));
            case OBJECT -> Codec.of(cell -> cell.bytes.clone(), bytes -> reusedValue.set(ByteBuffer.wrap(bytes).getInt()));
            case ARRAY -> Codec.of(cell -> scratch.set(cell.get()).bytes, bytes -> cell(scratch.set(ByteBuffer.wrap(bytes).getInt()).get()));
            case OBJECT_WITH_ITS_ARRAY -> Codec.of(cell -> cell.bytes, bytes -> reusedValue.set(ByteBuffer.wrap(bytes).getInt()));
            case WRAPPER -> Codec.of(cell -> cell.bytes, reusedValue::wrap);
        };
    }

    private void open(final Reuse reuse, final boolean isIndexed) {
        table = cairn.table("cells", keys, codec(reuse).named("cell"), isIndexed ? List.of(GROUP, NUMBER) : List.of());
        map = table.asMap();
    }

    @ParameterizedTest
    @Tag("full")
    @CsvSource({"NOTHING,true", "OBJECT,true", "ARRAY,true", "OBJECT_WITH_ITS_ARRAY,true", "WRAPPER,true", "OBJECT,false", "ARRAY,false",
        "OBJECT_WITH_ITS_ARRAY,false", "WRAPPER,false"})
    void shouldMatchAModel(final Reuse reuse, final boolean isIndexed) {
        open(reuse, isIndexed);
        for (int step = 0; step < 300; step++) {
            final int key = random.nextInt(KEYS);
            lastNumber += 1 + random.nextInt(GROUPS);
            if (!model.containsKey(key)) {
                insert(key, lastNumber);
            } else if (random.nextInt(4) > 0) {
                update(key, model.get(key), lastNumber);
                model.put(key, lastNumber);
            } else {
                remove(key, isIndexed);
            }
            checkReads();
            if (isIndexed && step % 3 == 0) {
                checkLookups(random.nextInt(GROUPS));
            }
        }
    }

    private void insert(final int key, final int number) {
        final Cell value = reusedValue.set(number);
        switch (random.nextInt(4)) {
            case 0 -> table.put(cell(key), value);
            case 1 -> table.putIfAbsent(cell(key), value);
            case 2 -> map.merge(cell(key), value, (old, given) -> old);
            default -> putRaw(cell(key), number);
        }
        model.put(key, number);
    }

    private void update(final int id, final int old, final int number) {
        final Cell key = cell(id);
        switch (random.nextInt(10)) {
            case 0 -> {
                final Cell value = table.get(key).set(number);
                table.put(key, value);
                assertEquals(number, value.get());
            }
            case 1 -> cairn.runTransaction(tx -> table.in(tx).putKeepingExpiry(key, table.in(tx).get(key).set(number)));
            case 2 -> assertEquals(List.of(false, true),
                List.of(table.compareAndSet(key, cell(number), cell(old)), table.compareAndSet(key, table.get(key), cell(number))));
            case 3 -> assertEquals(List.of(false, true),
                List.of(map.replace(key, table.get(key).set(-1), cell(-2)), map.replace(key, cell(old), table.get(key).set(number))));
            case 4 -> assertEquals(number, map.compute(key, (same, value) -> value.set(number)).get());
            case 5 -> assertEquals(number, map.merge(key, cell(number - old), (value, delta) -> value.set(value.get() + delta.get())).get());
            case 6 -> assertEquals(old, map.put(key, table.get(key).set(number)).get());
            case 7 -> table.putAll(Map.of(key, table.get(key).set(number)));
            case 8 -> {
                final Iterator<Map.Entry<Cell, Cell>> entries = map.tailMap(key).entrySet().iterator();
                final Map.Entry<Cell, Cell> entry = entries.next();
                entries.forEachRemaining(Objects::requireNonNull);
                entry.setValue(cell(number));
            }
            default -> putRaw(key, number);
        }
    }

    private void putRaw(final Cell key, final int number) {
        if (table.indexNames().isEmpty()) {
            table.raw().put(keys.encode(key), cell(number).bytes);
        } else {
            UncheckedRows.put(table.raw(), Map.of(keys.encode(key), cell(number).bytes));
        }
    }

    private void remove(final int key, final boolean isIndexed) {
        final int old = model.remove(key);
        switch (random.nextInt(isIndexed ? 6 : 5)) {
            case 0 -> table.raw().delete(keys.encode(cell(key)));
            case 1 -> assertEquals(List.of(false, true),
                List.of(map.remove(cell(key), table.get(cell(key)).set(-1)), map.remove(cell(key), table.get(cell(key)))));
            case 2 -> assertEquals(old, map.tailMap(cell(key)).pollFirstEntry().getValue().get());
            case 3 -> map.values().removeIf(value -> value.get() == old);
            case 4 -> {
                final Iterator<Cell> rest = map.tailMap(cell(key)).keySet().iterator();
                rest.next();
                assertEquals(model.higherKey(key) != null, rest.hasNext());
                rest.remove();
            }
            default -> {
                final int before = model.size() + 1;
                model.values().removeIf(number -> number % GROUPS == old % GROUPS);
                final long deleted = table.by(GROUP).deleteRange(GROUP.equalTo(old % GROUPS));
                assertEquals(before - model.size(), deleted);
            }
        }
    }

    private static List<Map.Entry<Integer, Integer>> copy(final Stream<Map.Entry<Cell, Cell>> rows) {
        return rows.map(row -> Map.entry(row.getKey().get(), row.getValue().get())).toList();
    }

    private List<Map.Entry<Integer, Integer>> modelRows(final Predicate<Integer> isWanted) {
        return model.entrySet().stream().filter(row -> isWanted.test(row.getValue())).toList();
    }

    private void checkReads() {
        final List<Map.Entry<Integer, Integer>> all = modelRows(number -> true);
        assertEquals(all, copy(table.stream(KeyRange.all())));
        assertEquals(all, copy(table.scan(KeyRange.all()).stream()));
        assertEquals(all, copy(map.entrySet().stream()));
        assertEquals(all, cairn.transaction(tx -> copy(table.in(tx).scan(KeyRange.all()).stream())));
        assertEquals(List.copyOf(model.keySet()), table.scanKeys(KeyRange.all()).stream().map(Cell::get).toList());
        assertEquals(IntStream.range(0, KEYS).mapToObj(model::get).toList(),
            table.multiGet(IntStream.range(0, KEYS).mapToObj(ReusingCodecTest::cell).toList()).stream().map(ReusingCodecTest::numberOf).toList());
        assertEquals(model.containsValue(lastNumber - 1), map.containsValue(reusedValue.set(lastNumber - 1)));
    }

    private void checkLookups(final int group) {
        final TableIndex<Cell, Cell, Integer> byGroup = table.by(GROUP);
        final List<Map.Entry<Integer, Integer>> wanted = modelRows(number -> number % GROUPS == group);
        assertEquals(wanted, cairn.transaction(tx -> copy(byGroup.in(tx).findAll(group).stream())));
        assertEquals(wanted, copy(byGroup.findAll(group).stream()));
        assertEquals(wanted, copy(byGroup.stream(GROUP.equalTo(group))));
        assertEquals(wanted, copy(byGroup.page(GROUP.equalTo(group), null).rows().stream()));
        assertEquals(wanted.size(), byGroup.count(GROUP.equalTo(group)));
        assertEquals(model.values().stream().map(number -> number % GROUPS).distinct().sorted().toList(),
            byGroup.distinctKeys(KeyRange.all()).toList());
        wanted.forEach(row -> assertEquals(List.of(row), copy(Stream.of(table.by(NUMBER).get(row.getValue())))));
        assertEquals(0, byGroup.check().missing() + table.by(NUMBER).check().missing());
    }

    @Test
    void shouldBuildAndEnforceAUniqueIndexAndLeaveNoEntryBehind() {
        open(Reuse.OBJECT, false);
        IntStream.range(0, KEYS).forEach(key -> table.put(cell(key), cell(key)));
        open(Reuse.OBJECT, true);

        assertThrows(DuplicateKeyException.class, () -> table.put(cell(1), table.get(cell(1)).set(2)));
        table.put(cell(1), table.get(cell(1)).set(102));
        assertEquals(KEYS / GROUPS + 1, table.by(GROUP).deleteRange(GROUP.equalTo(2)));
        assertEquals(new TableIndex.Check(0, 0), table.by(GROUP).check());
        assertEquals(new TableIndex.Check(0, 0), table.by(NUMBER).check());
    }

    @Test
    void shouldLeaveTheWrittenValueInTheObjectAfterAUniqueCheckHasReadAnotherRow() {
        open(Reuse.OBJECT, true);
        table.put(cell(1), cell(1));
        putRaw(cell(2), 2);

        table.put(cell(3), reusedValue.set(3));
        assertEquals(3, reusedValue.get());
    }

    @Test
    void shouldReturnASingleMatchThatALaterRowHasOverwritten() {
        open(Reuse.OBJECT, true);
        table.putAll(Map.of(cell(1), cell(4), cell(2), cell(8)));
        table.dropIndex(NUMBER.name());
        cairn.runTransaction(tx -> {
            tx.table(table.raw()).put(keys.encode(cell(2)), cell(9).bytes);
            assertEquals(List.of(Map.entry(1, 4)), copy(table.by(GROUP).in(tx).findAll(0).stream()));
        });
    }

    @Test
    void shouldRefuseToMergeAnObjectThatTheStoredValueOverwrites() {
        open(Reuse.OBJECT, false);
        table.put(cell(1), cell(1));

        assertThrows(IllegalArgumentException.class, () -> map.merge(cell(1), reusedValue.set(5), (old, given) -> given));
        assertEquals(1, table.get(cell(1)).get());
    }

    @Test
    void shouldMergeAndListValuesThatAreSharedButNeverOverwritten() {
        final List<Cell> constants = List.of(cell(0), cell(1));
        final TypedTable<Integer, Cell> flags = cairn.table("flags", KeyCodec.INT, KeyCodec.INT.map(Cell::get, constants::get).named("flag"));
        flags.putAll(Map.of(1, cell(1), 2, cell(1)));

        assertNotNull(flags.asMap().merge(1, constants.get(1), (old, given) -> given));
        final List<Cell> found = flags.multiGet(List.of(1, 2, 3));
        assertEquals(Arrays.asList(cell(1), cell(1), null), found);
        found.removeIf(Objects::isNull);
        found.set(0, cell(0));
        found.add(cell(2));
        assertEquals(List.of(cell(0), cell(1), cell(2)), found);
    }

    @Test
    void shouldCopyARowFromItsSourceBeforeABatchIsWritten() {
        final Cell scratch = new Cell();
        final Iterator<KeyValueTable.Row> source =
            IntStream.range(0, 20).mapToObj(number -> new KeyValueTable.Row(new byte[1], scratch.set(number).bytes)).iterator();
        final List<Integer> written = new ArrayList<>();
        new BatchSize(8).writeAll(source, batch -> {
            scratch.set(-1);
            if (batch.size() > 2) {
                throw new KeyValueException(ReplyStatus.TOO_LARGE);
            }
            batch.forEach(row -> written.add(new Cell().wrap(row.value()).get()));
        });
        assertEquals(IntStream.range(0, 20).boxed().toList(), written);
    }

    @Test
    void shouldLoadRowsFromOneArray() {
        open(Reuse.OBJECT_WITH_ITS_ARRAY, false);
        try (BulkLoader loader = cairn.bulkLoader()) {
            for (int key = 0; key < KEYS; key++) {
                loader.put(table, reusedKey.set(key), reusedValue.set(2 * key));
                model.put(key, 2 * key);
            }
            loader.finish();
        }
        checkReads();
    }

    @Test
    void shouldPutTheGivenValueAgainAfterAConflictingAttemptHasOverwrittenItsArray() {
        final AtomicBoolean isArmed = new AtomicBoolean();
        final Index<Cell, Integer> disturbed = Index.of("disturbed", KeyCodec.INT, cell -> {
            final int number = cell.get();
            if (number == 5 && isArmed.getAndSet(false)) {
                CompletableFuture.runAsync(() -> table.raw().put(KeyCodec.INT.encode(1), cell(7).bytes)).join();
                table.get(cell(1));
            }
            return number;
        });
        table = cairn.table("cells", keys, codec(Reuse.OBJECT_WITH_ITS_ARRAY).named("cell"), List.of(disturbed));
        table.put(cell(1), cell(1));
        isArmed.set(true);

        table.put(cell(1), reusedValue.set(5));
        assertEquals(List.of(false, 5), List.of(isArmed.get(), table.get(cell(1)).get()));
    }
}

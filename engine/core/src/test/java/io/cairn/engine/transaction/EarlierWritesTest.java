package io.cairn.engine.transaction;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static io.cairn.engine.client.KeyCodec.INT;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** No call does more work because of earlier writes to other keys. Whatever visits or copies those writes allocates, so the bytes count the work. */
@Tag("full")
final class EarlierWritesTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean)ManagementFactory.getThreadMXBean();
    private static final Index<Integer, Integer> BY_VALUE = Index.unique("value", INT, value -> value);
    private static final int FEW_WRITES = 400;
    private static final int CALLS = 4;
    private static final int KEYS_PER_CALL = 4;
    private static final int ROWS = 1_000;
    /** The earlier writes lie on both sides of the rows. */
    private static final int FAR = 1_000_000;
    private static StorageEngine engine;
    private static KeyValueStore store;
    private static TypedTable<Integer, Integer> table;

    private enum Earlier { RAW_PUTS, RAW_DELETES, RANGE_DELETES, TYPED_PUTS, TYPED_DELETES }

    @BeforeAll
    static void launch(@TempDir final Path dir) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
        store = engine.keyValueStore();
        table = store.table("rows", INT, INT, List.of(BY_VALUE));
        table.putAll(IntStream.range(0, ROWS).boxed().collect(Collectors.toMap(key -> key, key -> key)));
    }

    @AfterAll
    static void close() {
        store.close();
        engine.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldAllocateNoMoreAfterTenTimesAsManyWrites(final Earlier earlier) {
        bytesOfCalls(earlier, 1);
        final Map<String, Long> few = bytesOfCalls(earlier, FEW_WRITES);
        final Map<String, Long> many = bytesOfCalls(earlier, 10 * FEW_WRITES);

        // A byte for each further write is less than any visit of them takes, and more than the compiler's choices change.
        assertEquals(List.of(), few.keySet().stream().filter(call -> many.get(call) > 1.5 * few.get(call) + 9 * FEW_WRITES)
            .map(call -> call + ": " + few.get(call) + " bytes, and then " + many.get(call)).toList());
    }

    private static Map<String, Long> bytesOfCalls(final Earlier earlier, final int writeCount) {
        try (OpenTransaction tx = store.begin()) {
            final Transaction raw = tx.table(table.raw());
            IntStream.range(0, writeCount).forEach(i -> write(earlier, tx, (i % 2 == 0 ? FAR : -FAR) + 2 * i));
            if (earlier == Earlier.RAW_PUTS) {
                // The first lookup and the first check for a duplicate must decode these rows.
                table.by(BY_VALUE).in(tx).get(FAR / 2);
                table.in(tx).put(FAR / 2, FAR / 2);
            }
            final Map<String, Long> bytes = new LinkedHashMap<>();
            calls(tx, raw).forEach((name, call) -> {
                final int firstKey = bytes.size() * CALLS * KEYS_PER_CALL;
                final long beforeBytes = THREADS.getCurrentThreadAllocatedBytes();
                for (int i = 0; i < CALLS; i++) {
                    call.accept(firstKey + i * KEYS_PER_CALL);
                }
                bytes.put(name, THREADS.getCurrentThreadAllocatedBytes() - beforeBytes);
            });
            return bytes;
        }
    }

    private static void write(final Earlier earlier, final Transaction tx, final int key) {
        switch (earlier) {
            case RAW_PUTS -> tx.table(table.raw()).put(INT.encode(key), INT.encode(key));
            case RAW_DELETES -> tx.table(table.raw()).delete(INT.encode(key));
            case RANGE_DELETES -> tx.table(table.raw()).deleteRange(range(key));
            case TYPED_PUTS -> table.in(tx).put(key, key);
            default -> table.in(tx).delete(key);
        }
    }

    private static Map<String, IntConsumer> calls(final Transaction tx, final Transaction raw) {
        final Map<String, IntConsumer> calls = new LinkedHashMap<>();
        for (final Transaction view : List.of(tx, tx.unchecked())) {
            final String prefix = view == tx ? "" : "unchecked ";
            final Transaction rows = view.table(table.raw());
            calls.put(prefix + "get", key -> rows.get(INT.encode(key)));
            calls.put(prefix + "getRow", key -> rows.getRow(INT.encode(key)));
            calls.put(prefix + "multiGet", key -> rows.multiGet(List.of(INT.encode(key), INT.encode(key + 1))));
            calls.put(prefix + "scan", key -> rows.scan(range(key)));
            calls.put(prefix + "count", key -> rows.count(range(key)));
            calls.put(prefix + "iterate and seek", key -> {
                try (RowIterator iterator = rows.iterate(KeyRange.all().from(INT.encode(key)))) {
                    iterator.next();
                    iterator.seek(INT.encode(key + 2));
                    iterator.next();
                }
            });
            calls.put(prefix + "index get", key -> table.by(BY_VALUE).in(view).get(key));
            calls.put(prefix + "index scan", key -> table.by(BY_VALUE).in(view).scan(range(key).reversed()));
            calls.put(prefix + "index count", key -> table.by(BY_VALUE).in(view).count(range(key)));
        }
        calls.put("indexed put", key -> table.in(tx).put(key, key + ROWS));
        calls.put("indexed delete", key -> table.in(tx).delete(key));
        calls.put("indexed deleteRange", key -> table.in(tx).deleteRange(range(key)));
        calls.put("index deleteRange", key -> table.by(BY_VALUE).in(tx).deleteRange(range(key)));
        calls.put("put", key -> raw.put(INT.encode(key), INT.encode(key)));
        calls.put("putKeepingExpiry", key -> raw.putKeepingExpiry(INT.encode(key), INT.encode(key)));
        calls.put("increment", key -> raw.increment(INT.encode(key + ROWS), 1));
        calls.put("delete", key -> raw.delete(INT.encode(key)));
        calls.put("deleteRange", key -> raw.deleteRange(range(key)));
        return calls;
    }

    private static KeyRange range(final int key) {
        return INT.between(key, key + 2);
    }
}

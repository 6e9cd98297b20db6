package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Compares each call of a map that takes a value with a {@link HashMap}, for every combination of what a codec may do. */
final class MapArgumentTest {
    private static final Cairn CAIRN = Cairn.temporary();
    private static final Map<Integer, Integer> ROWS = Map.of(1, 10, 2, 20, 3, 0);
    private static final int ABSENT_KEY = 4;

    private enum Call {
        CONTAINS_VALUE, REMOVE_VALUE, CONTAINS_ENTRY, REMOVE, REPLACE, MERGE, MERGE_TWICE
    }

    /** Has no {@code equals}. Draining it sets its number to 0, which is a value too. */
    private static class Box {
        int number;
    }

    private static final class EqualBox extends Box {
        @Override
        public boolean equals(final Object other) {
            return other instanceof Box box && box.number == number;
        }

        @Override
        public int hashCode() {
            return number;
        }
    }

    record Habits(boolean hasEquals, boolean reuses, boolean drains, boolean salts, boolean changesInput) {
        private Box box(final int number) {
            final Box box = hasEquals ? new EqualBox() : new Box();
            box.number = number;
            return box;
        }

        private Codec<Box> codec() {
            final AtomicInteger salt = new AtomicInteger();
            final ThreadLocal<Box> reused = ThreadLocal.withInitial(() -> box(0));
            return Codec.of("box", box -> {
                final byte[] bytes = ByteBuffer.allocate(2 * Integer.BYTES).putInt(box.number).putInt(salts ? salt.incrementAndGet() : 0).array();
                box.number = drains ? 0 : box.number;
                return bytes;
            }, bytes -> {
                final Box box = reuses ? reused.get() : box(0);
                box.number = ByteBuffer.wrap(bytes).getInt();
                bytes[0] ^= (byte)(changesInput ? 1 : 0);
                return box;
            });
        }

        private boolean mayRefuse(final Call call, final boolean isOwnObject) {
            return call == Call.MERGE || call == Call.MERGE_TWICE ? reuses && (isOwnObject || drains || salts) : salts && !hasEquals;
        }
    }

    @AfterAll
    static void close() {
        CAIRN.close();
    }

    static Stream<Habits> habits() {
        return IntStream.range(0, 32)
            .mapToObj(bits -> new Habits((bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0, (bits & 16) != 0));
    }

    @ParameterizedTest
    @MethodSource("habits")
    void shouldAnswerAsAHashMapDoesOrRefuse(final Habits habits) {
        final TypedTable<Integer, Box> table = CAIRN.table("boxes", KeyCodec.INT, habits.codec());
        for (final Call call : Call.values()) {
            for (final int key : List.of(2, 3, ABSENT_KEY)) {
                for (final int number : List.of(10, 20, 0)) {
                    check(habits, table, call, key, number, false);
                    check(habits, table, call, key, number, true);
                }
                check(habits, table, call, key, 5, false);
            }
        }
    }

    private static void check(
        final Habits habits, final TypedTable<Integer, Box> table, final Call call, final int key, final int number, final boolean isOwnObject) {
        final String what = call + " of " + number + " at " + key + (isOwnObject ? ", with the object that get returned" : "");
        table.delete(ABSENT_KEY);
        ROWS.forEach((each, value) -> table.put(each, habits.box(value)));
        final Map<Integer, Integer> model = new HashMap<>(ROWS);
        final Box given = isOwnObject ? table.get(number == 0 ? 3 : number / 10) : habits.box(number);
        final Runnable disturbance = () -> {
            CompletableFuture.runAsync(() -> table.put(key, habits.box(7)), task -> new Thread(task).start()).join();
            model.put(key, 7);
        };
        try {
            final boolean answer = run(call, table.asMap(), key, given, habits::box, box -> box.number, disturbance);
            assertEquals(run(call, model, key, number, Integer::valueOf, Integer::intValue, () -> { }), answer, what);
        } catch (final IllegalArgumentException refusal) {
            assertTrue(habits.mayRefuse(call, isOwnObject), what + ": " + refusal);
        }
        final Map<Integer, Integer> stored = new HashMap<>();
        table.stream(KeyRange.all()).forEach(row -> stored.put(row.getKey(), row.getValue().number));
        assertEquals(model, stored, what);
    }

    /** @param disturbance another writer's put, during the first run of the function of {@link Call#MERGE_TWICE}. */
    private static <V> boolean run(final Call call, final Map<Integer, V> map, final int key, final V given, final IntFunction<V> valueOf,
        final ToIntFunction<V> numberOf, final Runnable disturbance) {
        final AtomicInteger runs = new AtomicInteger();
        final Supplier<V> merge = () -> map.merge(key, given, (old, added) -> {
            if (call == Call.MERGE_TWICE && runs.getAndIncrement() == 0) {
                disturbance.run();
            }
            return valueOf.apply(100 * numberOf.applyAsInt(old) + numberOf.applyAsInt(added));
        });
        return switch (call) {
            case CONTAINS_VALUE -> map.containsValue(given);
            case REMOVE_VALUE -> map.values().remove(given);
            case CONTAINS_ENTRY -> map.entrySet().contains(Map.entry(key, given));
            case REMOVE -> map.remove(key, given);
            case REPLACE -> map.replace(key, given, valueOf.apply(99));
            case MERGE, MERGE_TWICE -> merge.get() != null;
        };
    }
}

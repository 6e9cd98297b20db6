package io.cairn.engine.divergence;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.store.PageCache;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class EffectHashTest {
    private static UnsafeBuffer of(final int value) {
        return new UnsafeBuffer(new byte[] {(byte)value});
    }

    private static void put(final Tables tables, final String table, final int key, final int value) {
        tables.table(table).put(of(key), 0, 1, of(value), 0, 1);
    }

    /** The hash of one entry over the tables, of which {@code a} has the keys 1 to 3. */
    private static long hash(final List<String> names, final Consumer<Tables> entry) {
        try (PageArena arena = new PageCache(1 << 20, 4096).newArena(256)) {
            final Tables tables = new Tables(arena);
            final OwnHashes results = new OwnHashes();
            final EffectHash effects = new EffectHash(results);
            tables.listen(effects);
            names.forEach(tables::create);
            List.of(1, 2, 3).forEach(key -> put(tables, "a", key, 0));
            effects.beginEntry(1);
            entry.accept(tables);
            effects.endEntry(null);
            effects.mark(2, 1);
            final RangeHashes hashes = new RangeHashes(1);
            results.copyTo(hashes);
            return hashes.get(0).value;
        }
    }

    private static long hash(final Consumer<Tables> entry) {
        return hash(List.of("a", "b"), entry);
    }

    @Test
    void shouldTellEveryKindOfWriteApart() {
        final List<Consumer<Tables>> entries = List.of(
            tables -> { },
            tables -> put(tables, "a", 1, 1),
            tables -> put(tables, "a", 1, 2),
            tables -> put(tables, "a", 2, 1),
            tables -> put(tables, "b", 1, 1),
            tables -> tables.table("a").append(of(9), 0, 1, of(1), 0, 1),
            tables -> tables.table("a").remove(of(1), 0, 1),
            tables -> tables.table("a").remove(of(2), 0, 1),
            tables -> tables.table("a").removeRange(of(1), 0, 1, null, 0, 0, 2),
            tables -> tables.drop("a"));
        assertEquals(entries.size(), entries.stream().map(EffectHashTest::hash).distinct().count());
    }

    @Test
    void shouldIgnoreTableIdsTheOrderWithinAnEntryAndCallsThatChangeNothing() {
        final long expected = hash(tables -> Stream.of("a", "b").forEach(name -> put(tables, name, 5, 5)));
        assertEquals(expected, hash(List.of("c", "b", "a"), tables -> {
            Stream.of("b", "a").forEach(name -> put(tables, name, 5, 5));
            final BTree empty = tables.table("c");
            empty.remove(of(1), 0, 1);
            empty.clear();
            tables.table("a").removeRange(of(7), 0, 1, null, 0, 0, 9);
        }));
    }
}

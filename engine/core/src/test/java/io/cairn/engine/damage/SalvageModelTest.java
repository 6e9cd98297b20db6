package io.cairn.engine.damage;

import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.damage.ChainDamage.Target;
import io.cairn.engine.export.ExportReader;
import io.cairn.engine.export.Exporter;
import io.cairn.engine.export.TableSelection;
import io.cairn.engine.readonly.ReadOnlyNode;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.salvage.KeySpan;
import io.cairn.fsm.salvage.Losses;
import io.cairn.wal.io.MappedStorageIo;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemEpochClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Salvages stores after seeded damage beyond the parity. {@code -Dsalvage.stores} and {@code -Dsalvage.first} choose other seeds.
 *
 * <p>Each store has up to 10,000 rows in three tables, and half of the stores have a log to replay. Every exported row must equal the model's at the
 * reported entry, and every missing one must lie in a named range. The test prints the share of rows saved for each kind of damage.
 */
@Tag("full")
final class SalvageModelTest {
    @TempDir
    private Path root;

    record Salvaged(Map<String, NavigableMap<byte[], byte[]>> tables, long index, Losses losses, boolean isMarked) {
    }

    @Test
    void shouldExportTheModelsRowsAndNameTheRest() throws IOException {
        final Map<Target, List<Double>> shares = new EnumMap<>(Target.class);
        final long first = Long.getLong("salvage.first", 1);
        for (long seed = first; seed < first + Integer.getInteger("salvage.stores", 3); seed++) {
            final ModelledStore store = new ModelledStore(root.resolve("store" + seed), seed);
            for (final Target target : Target.values()) {
                try (ChainDamage damage = new ChainDamage(store.dir, seed * 100 + target.ordinal())) {
                    damage.hit(target);
                    final double share = assertDoesNotThrow(() -> check(store, salvage(store.dir)), "seed " + seed + ", " + target);
                    shares.computeIfAbsent(target, any -> new ArrayList<>()).add(share);
                }
            }
            IoUtil.delete(store.dir.toFile(), false);
        }
        shares.forEach((target, saved) -> {
            Collections.sort(saved);
            final double median = saved.get(saved.size() / 2);
            System.out.printf("%s: %d damages, rows saved: median %.1f %%, least %.1f %%%n", target, saved.size(), 100 * median, 100 * saved.get(0));
            assertTrue(target == Target.INDEX_AND_PAGES || saved.get(saved.size() - 1) > 0.7, target + ": " + saved);
        });
        assertEquals(1.0, shares.get(Target.PAGE_INDEX).get(0));
    }

    @Test
    void shouldLoseOnlyWhatDependsOnALostRoot() throws IOException {
        final ModelledStore store = new ModelledStore(root.resolve("store"), 5);
        for (final String table : List.of("orders", "$expiries", "$sessions")) {
            try (ChainDamage damage = new ChainDamage(store.dir, 0)) {
                damage.hitRoot(store.dir, table);
                assertEquals(1.0, check(store, salvage(store.dir)), table);
            }
        }
        try (ChainDamage damage = new ChainDamage(store.dir, 0)) {
            damage.hitRoot(store.dir, "orders");
            damage.hitRoot(store.dir, "default");
            assertTrue(check(store, salvage(store.dir)) < 0.1, "rows that fit two tables must go to neither");
        }
    }

    @Test
    void shouldSalvageWithoutTheSmallFiles() throws IOException {
        final ModelledStore store = new ModelledStore(root.resolve("store"), 1);
        for (final String name : List.of("wal/identity", "wal/stable", "machine", "log")) {
            final Path file = store.dir.resolve(name);
            final byte[] original = Files.readAllBytes(file);
            final byte[] flipped = original.clone();
            IntStream.iterate(17, at -> at < flipped.length, at -> at + 512).forEach(at -> flipped[at] ^= 1);
            Files.write(file, flipped);
            assertEquals(1.0, check(store, salvage(store.dir)), name);
            Files.delete(file);
            assertEquals(1.0, check(store, salvage(store.dir)), name);
            assertEquals("wal/stable".equals(name), salvage(store.dir).isMarked, name);
            Files.write(file, original);
        }

        IoUtil.delete(store.dir.resolve("wal").toFile(), false);
        Files.createDirectory(store.dir.resolve("wal"));
        for (final Target target : List.of(Target.PAGE_INDEX, Target.LEAF)) {
            try (ChainDamage damage = new ChainDamage(store.dir, 3)) {
                damage.hit(target);
                assertTrue(check(store, salvage(store.dir)) > 0.7);
            }
        }
    }

    static Salvaged salvage(final Path dir) throws IOException {
        final EffectiveConfiguration configuration = EffectiveConfiguration.builder().conclude();
        try (ReadOnlyNode node = ReadOnlyNode.open(dir, configuration, new MappedStorageIo(), SystemEpochClock.INSTANCE, true);
            Version version = node.open(0)) {
            final ByteArrayOutputStream out = new ByteArrayOutputStream();
            final long index = Exporter.write(version, TableSelection.ALL, out, () -> { }).index();
            final Map<String, NavigableMap<byte[], byte[]>> tables = new TreeMap<>();
            ExportReader.open("the export", new ByteArrayInputStream(out.toByteArray())).read(new ExportReader.Visitor() {
                private NavigableMap<byte[], byte[]> rows;

                @Override
                public void onTable(final String name) {
                    rows = tables.computeIfAbsent(name, any -> ModelledStore.newRows());
                }

                @Override
                public void onRow(final KeyValueTable.Row row) {
                    assertNull(rows.put(row.key(), row.value()));
                }
            });
            return new Salvaged(tables, index, version.losses(), version.isSalvaged());
        }
    }

    /** Compares an export with the model at its index, and returns the share of the final rows that it has. */
    private static double check(final ModelledStore store, final Salvaged salvaged) {
        final Map<String, NavigableMap<byte[], byte[]>> model = store.history.floorEntry(salvaged.index).getValue();
        salvaged.tables.forEach((name, rows) -> rows.forEach((key, value) -> assertTrue(
            model.keySet().stream().anyMatch(table -> mayStandFor(name, table) && Arrays.equals(value, model.get(table).get(key))),
            () -> "a wrong row in " + name + ": " + KeySpan.of(key))));
        model.forEach((name, rows) -> rows.forEach((key, value) -> {
            final boolean isNamed = salvaged.losses.keys().getOrDefault(name, List.of()).stream().anyMatch(lost -> lost.contains(key));
            final boolean isTableLost = !salvaged.tables.containsKey(name) && salvaged.losses.intactRanges("default").isEmpty();
            assertTrue(isNamed || isTableLost || salvaged.tables.get(name).containsKey(key), () -> "missing in " + name + ": " + KeySpan.of(key));
        }));

        final double share = store.history.lastEntry().getValue().entrySet().stream()
            .flatMapToInt(table -> table.getValue().entrySet().stream().mapToInt(row -> has(salvaged, table.getKey(), row) ? 1 : 0))
            .average().orElseThrow();
        assertTrue(share == 1 || salvaged.isMarked);
        return share;
    }

    private static boolean has(final Salvaged salvaged, final String table, final Map.Entry<byte[], byte[]> row) {
        return salvaged.tables.entrySet().stream()
            .anyMatch(each -> mayStandFor(each.getKey(), table) && Arrays.equals(row.getValue(), each.getValue().get(row.getKey())));
    }

    private static boolean mayStandFor(final String exported, final String table) {
        return exported.equals(table) || exported.startsWith("unnamed-");
    }
}

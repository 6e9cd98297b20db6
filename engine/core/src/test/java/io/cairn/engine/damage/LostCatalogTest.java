package io.cairn.engine.damage;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.damage.ChainDamage.Target;
import io.cairn.engine.damage.SalvageModelTest.Salvaged;
import io.cairn.fsm.Limits;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.salvage.KeySpan;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Without the list of tables, a salvage keeps tables apart whose keys do not overlap, and names what each of them may lack. */
@Tag("full")
final class LostCatalogTest {
    /** The number of rows by table name, which is also the first byte of its keys. */
    private static final Map<String, Integer> SIZES = Map.of("a", 2_100, "b", 100, "c", 1);

    @TempDir
    private Path dir;

    private static byte[] key(final String table, final int row) {
        return (table + (100_000 + row)).getBytes(US_ASCII);
    }

    @BeforeEach
    void create() {
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            new TreeMap<>(SIZES).forEach((name, size) -> {
                final KeyValueTable table = store.createTable(name);
                IntStream.range(0, size).forEach(row -> table.put(key(name, row), new byte[1_800]));
            });
            store.engine().compact().join();
        }
    }

    /** Checks that each salvaged table has the rows of one original, or names them as lost, and returns those that are whole. */
    private static Set<String> wholeTables(final Salvaged salvaged) {
        final Set<String> whole = new HashSet<>();
        salvaged.tables().forEach((name, rows) -> {
            if (name.startsWith("unnamed-")) {
                final String original = new String(rows.firstKey(), 0, 1, US_ASCII);
                assertEquals(rows.firstKey()[0], rows.lastKey()[0], name);
                final List<KeySpan> lost = salvaged.losses().keys().getOrDefault(name, List.of());
                IntStream.range(0, SIZES.get(original)).mapToObj(row -> key(original, row))
                    .forEach(key -> assertTrue(rows.containsKey(key) != lost.stream().anyMatch(span -> span.contains(key)), name));
                if (lost.isEmpty()) {
                    whole.add(original);
                }
            }
        });
        return whole;
    }

    private static void assertEveryRow(final Salvaged salvaged) {
        assertEquals(SIZES.values().stream().mapToInt(size -> size).sum(), salvaged.tables().values().stream().mapToInt(Map::size).sum());
    }

    @Test
    void shouldKeepWholeTablesApartAndNameOnlyTheirLostLeaves() throws IOException {
        try (ChainDamage damage = new ChainDamage(dir, 1)) {
            damage.hit(Target.CATALOG);
            assertEquals(SIZES.keySet(), wholeTables(SalvageModelTest.salvage(dir)));
            damage.hitOneLeaf();
            assertEquals(2, wholeTables(SalvageModelTest.salvage(dir)).size());
        }
    }

    @Test
    void shouldNameTheKeysAroundEachPartOfATableWithoutARoot() throws IOException {
        try (ChainDamage damage = new ChainDamage(dir, 1)) {
            damage.hitRoot(dir, "a");
            damage.hit(Target.CATALOG);
            final Salvaged salvaged = SalvageModelTest.salvage(dir);
            assertEquals(Set.of("c"), wholeTables(salvaged));
            assertFalse(salvaged.tables().containsKey("mixed-1"));
            assertEveryRow(salvaged);
        }
    }

    @Test
    void shouldMixPartsRatherThanExportMoreTablesThanAStoreHolds() throws IOException {
        try (ChainDamage damage = new ChainDamage(dir, 1)) {
            damage.hitAll(PageDescriptor.TYPE_BRANCH);
            damage.hit(Target.CATALOG);
            final Salvaged salvaged = SalvageModelTest.salvage(dir);
            assertTrue(salvaged.tables().size() <= Limits.TABLES_MAX && salvaged.losses().keys().containsKey("mixed-1"));
            assertEveryRow(salvaged);
        }
    }
}

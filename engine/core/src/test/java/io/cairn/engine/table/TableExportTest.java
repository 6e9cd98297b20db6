package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Exports and imports of selected tables, with their expiry times, codecs and indexes. */
final class TableExportTest {
    private static final List<String> SELECTED = List.of("users");

    private final Cairn source = Cairn.temporary();
    private final Cairn target = Cairn.temporary();
    private final TreeMap<Long, User> model = IndexTest.users(20);

    @BeforeEach
    void fill() {
        source.put(new byte[1], new byte[1]);
        source.table("other", KeyCodec.INT, Codec.STRING).put(1, "of the source");
        IndexModel.open(source).putAll(model);
        IndexModel.open(source).put(3L, model.get(3L), Duration.ofHours(1));
        target.createTable("shifts-the-ids");
        target.table("other", KeyCodec.STRING, Codec.STRING).put("a", "of the target");
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private InputStream wholeExport() throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        source.exportTo(out);
        return new ByteArrayInputStream(out.toByteArray());
    }

    private void assertOthersUntouched() {
        assertEquals(0, target.count());
        assertEquals(List.of(Map.entry("a", "of the target")), target.table("other", KeyCodec.STRING, Codec.STRING).scan(KeyRange.all()));
    }

    private void assertCopied(final ExportSummary summary) {
        assertEquals(2, summary.tables(), "the users and the codecs");
        assertEquals(model.size() + 1, summary.rows());
        assertEquals(source.table("users").scan(KeyRange.all()), target.table("users").scan(KeyRange.all()));
        assertThrows(IllegalArgumentException.class, () -> target.table("users", KeyCodec.DOUBLE, USERS));
        IndexModel.assertMatches(model, IndexModel.open(target));
        assertOthersUntouched();
    }

    private static void assertStatus(final int status, final Executable call) {
        assertEquals(status, assertThrows(KeyValueException.class, call).status());
    }

    @Test
    void shouldExportOneTable() throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (KeyValueStore pinned = source.pin()) {
            assertEquals(model.size() + 1, pinned.exportTablesTo(out, SELECTED).rows());
        }
        assertCopied(target.importFrom(new ByteArrayInputStream(out.toByteArray()), false));
    }

    @Test
    void shouldImportOneTable() throws IOException {
        assertCopied(target.importTablesFrom(wholeExport(), SELECTED, false));
    }

    @Test
    void shouldBringBackATableThatWasDroppedWithItsIndexes() throws IOException {
        IndexModel.open(target).put(99L, new User("dropped", 1));
        target.dropTable("users");
        assertCopied(target.importTablesFrom(wholeExport(), SELECTED, false));
    }

    @Test
    void shouldKeepTheIndexOfAnOpenTableRightThroughAMerge() throws IOException {
        final TypedTable<Long, User> live = target.table("users", KeyCodec.LONG, USERS, List.of(AGE));
        live.put(3L, new User("replaced", 77));
        live.put(99L, new User("kept", 77));
        assertThrows(IllegalStateException.class, () -> target.importTablesFrom(wholeExport(), SELECTED, false));
        target.importTablesFrom(wholeExport(), SELECTED, true);

        model.put(99L, new User("kept", 77));
        assertEquals(List.of(Map.entry(99L, model.get(99L))), live.by(AGE).findAll(77));
        assertEquals(model.size(), live.by(AGE).count(KeyRange.all()));
        IndexModel.assertMatches(model, IndexModel.open(target));
        assertOthersUntouched();
    }

    @Test
    void shouldRefuseATableWithAUniqueIndexUntilThatIsDropped() throws IOException {
        final TypedTable<Long, User> live = IndexModel.open(target);
        assertStatus(ApplyStatus.UNIQUE_INDEX, () -> target.importTablesFrom(wholeExport(), SELECTED, false));
        IndexModel.assertMatches(new TreeMap<>(), live);
        live.dropIndex("email");
        assertCopied(target.importTablesFrom(wholeExport(), SELECTED, false));
    }

    @Test
    void shouldRefuseNamesThatSelectNothing() {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertStatus(ApplyStatus.UNKNOWN_TABLE, () -> source.exportTablesTo(out, List.of("users", "user")));
        assertThrows(IllegalArgumentException.class, () -> source.exportTablesTo(out, List.of()));
        assertThrows(IllegalArgumentException.class, () -> source.exportTablesTo(out, List.of(KeyValueStore.INDEXES_TABLE)));
        assertEquals(0, out.size());

        final List<String> before = target.tableNames();
        assertStatus(ApplyStatus.UNKNOWN_TABLE, () -> target.importTablesFrom(wholeExport(), List.of("user"), true));
        assertEquals(before, target.tableNames());
    }

    /** Release 0.7.0 wrote the file, from a store with one key, the table "other" with one row, and "words" with this index. */
    @Test
    void shouldImportAnExportOfTheLastReleaseInPartAndWhole() throws IOException {
        final Index<String, Integer> length = Index.of("length", KeyCodec.INT, String::length);
        final byte[] export;
        try (InputStream in = Cairn.class.getResourceAsStream("released/0.7.0.export")) {
            export = in.readAllBytes();
        }
        target.importTablesFrom(new ByteArrayInputStream(export), List.of("words"), false);
        assertOthersUntouched();
        assertThrows(IllegalArgumentException.class, () -> target.table("words", KeyCodec.INT, Codec.STRING));
        final TypedTable<Long, String> words = target.table("words", KeyCodec.LONG, Codec.STRING, List.of(length));
        assertEquals(List.of(Map.entry(3L, "three")), words.by(length).findAll(5));
        assertEquals(Instant.parse("3026-05-13T01:29:23.374Z"), words.getRow(3L).expiry());

        target.dropTable("other");
        assertEquals(6, target.importFrom(new ByteArrayInputStream(export), true).rows());
        assertEquals("x", target.table("other", KeyCodec.INT, Codec.STRING).get(1));
    }
}

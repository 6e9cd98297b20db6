package io.cairn.engine.cli.text;

import io.cairn.engine.cli.text.PlainForm.Kind;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.typed.CodecRow;
import io.cairn.fsm.ApplyStatus;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The forms of a table's keys and values, chosen by the names of its codecs (docs/formats/codecs.md). Immutable. */
public record TableText(TextForm keys, TextForm values) {
    /** For a table without codecs. */
    public static final TableText BYTES = both(new PlainForm(Kind.BYTES, ""));
    /** For {@code --escaped}, which ignores the codecs. */
    public static final TableText ESCAPED = both(new PlainForm(Kind.ESCAPED, ""));

    private static TableText both(final TextForm form) {
        return new TableText(form, form);
    }

    /** Reads the codecs of a table. The record of a dropped table of the same name has another id, and does not count. */
    public static TableText read(final KeyValueStore store, final String name, final int tableId) {
        final byte[] stored = readRecords(store, records -> records.get(name.getBytes(UTF_8)), null);
        if (stored == null) {
            return BYTES;
        }
        final CodecRow row = CodecRow.parse(stored);
        if (row == null) {
            return both(new PlainForm(Kind.UNKNOWN, "table '" + name + "' has its record in " + KeyValueStore.CODECS_TABLE + " in another format"));
        }
        return row.tableId() == tableId ? of(name, row) : BYTES;
    }

    /** Reads the codecs of all tables that have some, by table id. Dropped tables may be among them. */
    public static Map<Integer, TableText> readAll(final KeyValueStore store) {
        final Map<Integer, TableText> tables = new HashMap<>();
        return readRecords(store, records -> {
            records.scan(KeyRange.all()).forEach(row -> addRecord(row.key(), row.value(), tables));
            return tables;
        }, tables);
    }

    /** Adds the forms that a row of the table of codecs gives, under the id of their table. */
    public static void addRecord(final byte[] key, final byte[] value, final Map<Integer, TableText> tables) {
        final CodecRow row = CodecRow.parse(value);
        if (row != null) {
            tables.put(row.tableId(), of(new String(key, UTF_8), row));
        }
    }

    private static <T> T readRecords(final KeyValueStore store, final Function<KeyValueTable, T> reader, final T none) {
        try {
            return reader.apply(store.table(KeyValueStore.CODECS_TABLE));
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.UNKNOWN_TABLE) {
                throw ex;
            }
            return none;
        }
    }

    private static TableText of(final String table, final CodecRow row) {
        final String values = "table '" + table + "' has values of " + row.values();
        return new TableText(form(row.keys(), "table '" + table + "' has keys of " + row.keys()),
            "decimal".equals(row.values()) ? new PlainForm(Kind.DECIMAL, values) : form(row.values(), values));
    }

    private static TextForm form(final String codec, final String subject) {
        return switch (codec) {
            case "bytes" -> BYTES.keys();
            case "string" -> new PlainForm(Kind.STRING, subject);
            default -> {
                final TextForm parts = PartsForm.named(codec, subject);
                yield parts != null ? parts : new PlainForm(Kind.UNKNOWN, subject);
            }
        };
    }
}

package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.typed.OwnTables;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * The names and codecs of the tables that a watch meets. Both are kept by table id, so a table that is dropped and created again is another table.
 * They are read when they are first needed, and then follow the changes that the watch sees. Not thread-safe.
 */
final class WatchedTables {
    private final KeyValueStore store;
    private final boolean isEscaped;
    private final Map<Integer, String> names = new HashMap<>();
    private final Map<Integer, TableText> texts = new HashMap<>();

    /** @param isEscaped true to ignore the codecs. */
    WatchedTables(final KeyValueStore store, final boolean isEscaped) {
        this.store = store;
        this.isEscaped = isEscaped;
    }

    static boolean isOfTable(final KeyValueChange change) {
        return change.kind() == KeyValueChange.Kind.CREATE_TABLE || change.kind() == KeyValueChange.Kind.DROP_TABLE;
    }

    void onChange(final KeyValueChange change) {
        if (isOfTable(change)) {
            names.put(change.tableId(), new String(change.key(), StandardCharsets.US_ASCII));
        } else if (change.kind() == KeyValueChange.Kind.PUT && KeyValueStore.CODECS_TABLE.equals(name(change.tableId()))) {
            TableText.addRecord(change.key(), change.value(), texts);
        }
    }

    /** Returns a table's name, or "table-ID" if the table has since been dropped. */
    String name(final int tableId) {
        if (!names.containsKey(tableId)) {
            names.put(tableId, "table-" + tableId);
            OwnTables.of(store).forEach(table -> names.put(table.id(), table.name()));
            for (final String name : store.tableNames()) {
                try {
                    names.put(store.table(name).id(), name);
                } catch (final KeyValueException ex) {
                    // The table was dropped after it was listed.
                }
            }
        }
        return names.get(tableId);
    }

    /** Call it for the change of a row only, because a table's codecs are recorded after it has been created. */
    TableText text(final int tableId) {
        if (isEscaped) {
            return TableText.ESCAPED;
        }
        if (!texts.containsKey(tableId)) {
            TableText.readAll(store).forEach(texts::putIfAbsent);
            texts.putIfAbsent(tableId, TableText.BYTES);
        }
        return texts.get(tableId);
    }
}

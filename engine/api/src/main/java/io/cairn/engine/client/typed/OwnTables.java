package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.fsm.ApplyStatus;

import java.util.ArrayList;
import java.util.List;

/**
 * The tables that Cairn keeps for itself. {@link KeyValueStore#tableNames} leaves them out, so that a program which empties, drops or copies every
 * table touches only its own.
 */
public final class OwnTables {
    public static final String LOCKS = "cairn.locks";

    private static final List<String> NAMES = List.of(KeyValueStore.CODECS_TABLE, KeyValueStore.INDEXES_TABLE, LOCKS);

    private OwnTables() {
    }

    public static boolean contains(final String name) {
        return NAMES.contains(name);
    }

    /** Opens those that exist in a store. */
    public static List<KeyValueTable> of(final KeyValueStore store) {
        final List<KeyValueTable> tables = new ArrayList<>();
        for (final String name : NAMES) {
            try {
                tables.add(store.table(name));
            } catch (final KeyValueException ex) {
                if (ex.status() != ApplyStatus.UNKNOWN_TABLE) {
                    throw ex;
                }
            }
        }
        return tables;
    }
}

package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ScanCursor;
import io.cairn.fsm.ScanRange;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A copy of the key-value state as sorted maps, including keys that have expired but are not yet removed. Single-threaded. */
final class Rows {
    /** The name of the only additional table that the workload creates. */
    static final String TABLE_NAME = "side";
    static final long NEVER = Long.MAX_VALUE;

    private static final List<String> NAMED_TABLES = List.of(TABLE_NAME, Leases.LOCKS_TABLE);

    private final TreeMap<Integer, TreeMap<String, Value>> tables = new TreeMap<>();

    /** A value with the log time at which it expires. */
    record Value(String text, long expiryMs) {
    }

    /** Copies the engine's state as of its last applied entry. */
    static Rows copyOf(final StorageEngine engine) {
        final Rows rows = new Rows();
        try (ReadView view = EngineAccess.view(engine)) {
            rows.load(view, 0);
            NAMED_TABLES.stream().mapToInt(view::tableId).filter(tableId -> tableId >= 0).forEach(tableId -> rows.load(view, tableId));
        }
        return rows;
    }

    /** Copies one table as of the engine's last applied entry. */
    static TreeMap<String, Value> copyOf(final StorageEngine engine, final int tableId) {
        final Rows rows = new Rows();
        try (ReadView view = EngineAccess.view(engine)) {
            rows.load(view, tableId);
        }
        return rows.table(tableId);
    }

    /** Copies a version, without the keys that have expired by its time. */
    static Rows copyOf(final Version version) {
        final Rows rows = new Rows();
        VersionScan.tables(version).forEach((name, tableId) -> {
            if (tableId == 0 || NAMED_TABLES.contains(name)) {
                rows.createTable(tableId);
                VersionScan.rows(version, tableId, new ScanRange(), row -> {
                    rows.table(tableId).put(text(row.key()), new Value(text(row.value()), row.expiryMs()));
                    return true;
                });
            }
        });
        return rows;
    }

    private void load(final ReadView view, final int tableId) {
        createTable(tableId);
        final ScanCursor cursor = view.scan(tableId, new ScanRange());
        while (cursor.next()) {
            final byte[] value = new byte[cursor.valueLength()];
            cursor.copyValue(new UnsafeBuffer(value), 0, value.length);
            table(tableId).put(text(Payloads.copy(cursor.key(), 0, cursor.keyLength())), new Value(text(value), cursor.expiryMs()));
        }
    }

    /** Decodes one character per byte, so that the strings sort in the same order as the keys. */
    static String text(final byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the rows of a table, or null if the table does not exist. */
    TreeMap<String, Value> table(final int tableId) {
        return tables.get(tableId);
    }

    void createTable(final int tableId) {
        tables.put(tableId, new TreeMap<>());
    }

    void dropTable(final int tableId) {
        tables.remove(tableId);
    }

    boolean hasExpiring() {
        return tables.values().stream().flatMap(table -> table.values().stream()).anyMatch(value -> value.expiryMs() != NEVER);
    }

    /** Removes all keys that have a time to live, and returns this object. */
    Rows withoutExpiring() {
        tables.values().forEach(table -> table.values().removeIf(value -> value.expiryMs() != NEVER));
        return this;
    }

    /** Describes the first difference from the expected state, or returns null if the states are equal. */
    String differenceFrom(final Rows expected) {
        if (!tables.keySet().equals(expected.tables.keySet())) {
            return "the tables are " + tables.keySet() + ", expected " + expected.tables.keySet();
        }
        for (final int tableId : tables.keySet()) {
            final Map<String, Value> own = table(tableId);
            final Map<String, Value> other = expected.table(tableId);
            if (!own.equals(other)) {
                final String key = Stream.concat(own.keySet().stream(), other.keySet().stream())
                    .filter(one -> !Objects.equals(own.get(one), other.get(one))).findFirst().orElseThrow();
                return "key " + key + " of table " + tableId + " is " + own.get(key) + ", expected " + other.get(key);
            }
        }
        return null;
    }
}

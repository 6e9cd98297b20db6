package io.cairn.engine.table;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.CodecNames;
import io.cairn.engine.client.typed.CodecRow;
import io.cairn.fsm.ApplyStatus;

import java.util.Set;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Compares the codecs that a table is opened with to those recorded for it, and records them if there are none (docs/formats/codecs.md). */
final class CodecRecord {
    /** Each further attempt means that another client changed the record meanwhile. */
    private static final int ATTEMPTS_MAX = 8;
    /** The refusals of a store that still serves reads. An existing table must stay readable there. */
    private static final Set<Integer> NO_WRITES =
        Set.of(ReplyStatus.READ_ONLY, ReplyStatus.PERMISSION_DENIED, ReplyStatus.NO_SPACE, ReplyStatus.NOT_LEADER, ApplyStatus.STATE_FULL,
            ReplyStatus.DAMAGED);

    private final KeyValueStore store;
    private final String name;
    private final String keyCodecName;
    private final String valueCodecName;

    CodecRecord(final KeyValueStore store, final String name, final KeyCodec<?> keys, final Codec<?> values) {
        this.store = store;
        this.name = name;
        keyCodecName = nameOf(keys, "keys");
        valueCodecName = nameOf(values, "values");
    }

    private String nameOf(final Codec<?> codec, final String role) {
        if (codec.name() == null) {
            throw new IllegalArgumentException("table '" + name + "': the codec of its " + role + " has no name to record; add .named(\"...\")");
        }
        return CodecNames.check(codec.name());
    }

    /** Creates or opens the table. Writes nothing if its codecs are recorded. */
    KeyValueTable openTable() {
        if (KeyValueStore.CODECS_TABLE.equals(name) || KeyValueStore.INDEXES_TABLE.equals(name)) {
            throw new IllegalArgumentException("table '" + name + "' holds the codecs or indexes of the other tables; choose another name");
        }
        final KeyValueTable existing = find(store, name);
        final KeyValueTable table = existing == null ? store.createTable(name) : existing;
        final byte[] key = name.getBytes(UTF_8);
        final byte[] wanted = new CodecRow(table.id(), keyCodecName, valueCodecName).toBytes();
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            final KeyValueTable records = find(store, KeyValueStore.CODECS_TABLE);
            final byte[] stored = records == null ? null : records.get(key);
            if (stored != null && isRecordOf(table, stored)) {
                return table;
            }
            try {
                if ((records == null ? store.createTable(KeyValueStore.CODECS_TABLE) : records).compareAndSet(key, stored, wanted)) {
                    return table;
                }
            } catch (final KeyValueException ex) {
                final boolean isReadable = existing != null && refusesWrites(ex);
                if (!isReadable && ex.status() != ApplyStatus.TABLES_FULL) {
                    throw ex;
                }
                return table;
            }
        }
        throw new KeyValueException(ApplyStatus.NOT_MATCHED, "table '" + name + "': other clients keep changing its codecs; open it again");
    }

    static boolean refusesWrites(final KeyValueException ex) {
        return NO_WRITES.contains(ex.status());
    }

    /** Makes writes that a reader can do without, and ignores it if the store takes none. */
    static void tryWrite(final Runnable writes) {
        try {
            writes.run();
        } catch (final KeyValueException ex) {
            if (!refusesWrites(ex)) {
                throw ex;
            }
        }
    }

    /** Returns null if the table does not exist. */
    static KeyValueTable find(final KeyValueStore store, final String tableName) {
        try {
            return store.table(tableName);
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.UNKNOWN_TABLE) {
                throw ex;
            }
            return null;
        }
    }

    /** Returns false for the record of a dropped table of the same name. Throws if the table has other codecs. */
    private boolean isRecordOf(final KeyValueTable table, final byte[] stored) {
        final CodecRow row = CodecRow.parse(stored);
        final String remedy = "delete the key '" + name + "' in the table " + KeyValueStore.CODECS_TABLE;
        if (row == null) {
            throw new IllegalStateException("table '" + name + "': its codecs are recorded in an unknown format; use a newer program, or " + remedy);
        }
        if (row.tableId() != table.id()) {
            return false;
        }
        if (!row.keys().equals(keyCodecName) || !row.values().equals(valueCodecName)) {
            throw new IllegalArgumentException("table '" + name + "' has keys of " + row.keys() + " and values of " + row.values() + ", not " +
                keyCodecName + " and " + valueCodecName + "; use its codecs or, if these can read its rows, " + remedy);
        }
        return true;
    }
}

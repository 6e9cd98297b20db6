package com.example.copy;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ConfigOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.OptionsUtil;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Copies a RocksDB database that nobody writes to: each column family becomes a table of the same name. It opens the database read-only, with the
 * options that are stored in it. Add your own merge operators and comparators to the descriptors. Cairn orders keys as unsigned bytes, and refuses an
 * empty key. A copy that failed can be repeated.
 */
public final class FromRocksDb {
    private static final int BATCH_ROWS = 1_000;
    private static final int BATCH_BYTES = 256 << 10;

    private FromRocksDb() {
    }

    public static void main(final String[] args) throws RocksDBException {
        try (Cairn cairn = Cairn.open(Path.of(args[1]))) {
            copy(Path.of(args[0]), cairn);
        }
    }

    static void copy(final Path from, final KeyValueStore to) throws RocksDBException {
        RocksDB.loadLibrary();
        final List<ColumnFamilyDescriptor> families = new ArrayList<>();
        final List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (ConfigOptions parsing = new ConfigOptions(); DBOptions options = new DBOptions()) {
            OptionsUtil.loadLatestOptions(parsing, from.toString(), options, families);
            try (RocksDB database = RocksDB.openReadOnly(options, from.toString(), families, handles)) {
                for (final ColumnFamilyHandle family : handles) {
                    final String name = new String(family.getName(), UTF_8);
                    final KeyValueTable table = KeyValueStore.DEFAULT_TABLE.equals(name) ? to : to.createTable(name);
                    try (RocksIterator rows = database.newIterator(family)) {
                        copy(rows, to, table.id());
                    }
                    System.out.println(name + ": " + table.count() + " keys");
                }
            }
        }
    }

    private static void copy(final RocksIterator rows, final KeyValueStore to, final int tableId) throws RocksDBException {
        WriteBatch batch = new WriteBatch();
        int bytes = 0;
        for (rows.seekToFirst(); rows.isValid(); rows.next()) {
            final byte[] key = rows.key();
            final byte[] value = rows.value();
            if (batch.operations() == BATCH_ROWS || bytes > 0 && bytes + key.length + value.length > BATCH_BYTES) {
                to.write(batch);
                batch = new WriteBatch();
                bytes = 0;
            }
            batch.put(tableId, key, value);
            bytes += key.length + value.length;
        }
        // A read error also ends the loop.
        rows.status();
        if (batch.operations() > 0) {
            to.write(batch);
        }
    }
}

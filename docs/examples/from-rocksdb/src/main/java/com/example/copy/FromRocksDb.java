package com.example.copy;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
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
                        copy(rows, to, table);
                    }
                    System.out.println(name + ": " + table.count() + " keys");
                }
            }
        }
    }

    private static void copy(final RocksIterator rows, final KeyValueStore to, final KeyValueTable table) throws RocksDBException {
        try (BulkLoader loader = to.bulkLoader()) {
            for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                loader.put(table, rows.key(), rows.value());
            }
            // A read error also ends the loop.
            rows.status();
            loader.finish();
        }
    }
}

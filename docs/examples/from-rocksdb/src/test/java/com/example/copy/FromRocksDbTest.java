package com.example.copy;

import io.cairn.engine.Cairn;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

import java.nio.file.Path;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

class FromRocksDbTest {
    @Test
    void shouldCopyEachColumnFamilyToATable(@TempDir final Path from) throws RocksDBException {
        RocksDB.loadLibrary();
        try (RocksDB database = RocksDB.open(from.toString());
            ColumnFamilyHandle orders = database.createColumnFamily(new ColumnFamilyDescriptor("orders".getBytes(UTF_8)))) {
            database.put(new byte[] {0}, new byte[] {-1});
            for (int i = 0; i < 2_500; i++) {
                database.put(orders, ("order/" + i).getBytes(UTF_8), new byte[i]);
            }
        }

        try (Cairn cairn = Cairn.temporary()) {
            FromRocksDb.copy(from, cairn);

            assertEquals(List.of("default", "orders"), cairn.tableNames());
            assertArrayEquals(new byte[] {-1}, cairn.get(new byte[] {0}));
            assertEquals(2_500, cairn.table("orders").count());
            assertArrayEquals(new byte[2_499], cairn.table("orders").get("order/2499".getBytes(UTF_8)));
        }
    }
}

package io.cairn.bench.peers.service;

import io.cairn.bench.peers.RocksDatabase;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.CloseHelper;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * RocksDB through its byte array API.
 */
final class SharedRocks implements SharedStore {
    private final long stateBytes;
    private final long cacheBytesMax;
    private final CompressionType compression;
    private RocksDatabase rocks;

    SharedRocks(final long stateBytes) {
        this(stateBytes, Long.MAX_VALUE, CompressionType.NO_COMPRESSION);
    }

    SharedRocks(final long stateBytes, final long cacheBytesMax, final CompressionType compression) {
        this.compression = compression;
        this.stateBytes = stateBytes;
        this.cacheBytesMax = cacheBytesMax;
    }

    @Override
    public String configuration() {
        return RocksDatabase.configuration(stateBytes) + "; fully compacted after the load";
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws RocksDBException {
        rocks = new RocksDatabase(directory, isSynced, stateBytes, cacheBytesMax, compression);
    }

    @Override
    public Client newClient() {
        return new RocksCalls(rocks.db(), rocks.writeOptions());
    }

    @Override
    public void finishLoad() throws RocksDBException {
        rocks.db().compactRange();
    }

    @Override
    public void compact() throws RocksDBException {
        rocks.db().compactRange();
    }

    @Override
    public void prepareWrites() throws RocksDBException, IOException {
        if (rocks.writeOptions().sync()) {
            rocks.recycleLog();
        }
        rocks.awaitCompactions();
    }

    @Override
    public void close() {
        CloseHelper.close(rocks);
        rocks = null;
    }

    private record RocksCalls(RocksDB db, WriteOptions writeOptions) implements Client {
        @Override
        public byte[] get(final byte[] key) throws RocksDBException {
            return db.get(key);
        }

        @Override
        public void put(final byte[] key, final byte[] value) throws RocksDBException {
            db.put(writeOptions, key, value);
        }

        @Override
        public void putAll(final List<Row> rows) throws RocksDBException {
            try (WriteBatch batch = new WriteBatch()) {
                for (final Row row : rows) {
                    batch.put(row.key(), row.value());
                }
                db.write(writeOptions, batch);
            }
        }

        @Override
        public void deleteAll(final List<byte[]> keys) throws RocksDBException {
            try (WriteBatch batch = new WriteBatch()) {
                for (final byte[] key : keys) {
                    batch.delete(key);
                }
                db.write(writeOptions, batch);
            }
        }

        @Override
        public List<Row> scan(final byte[] from, final int rowsMax) throws RocksDBException {
            final List<Row> rows = new ArrayList<>(rowsMax);
            try (RocksIterator iterator = db.newIterator()) {
                for (iterator.seek(from); rows.size() < rowsMax && iterator.isValid(); iterator.next()) {
                    rows.add(new Row(iterator.key(), iterator.value()));
                }
                iterator.status();
            }
            return rows;
        }
    }
}

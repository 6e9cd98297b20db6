package io.cairn.bench.peers.log;

import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.peers.RocksDatabase;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** RocksDB used as a log, as Raft libraries use it: the key is the eight-byte index and the value is the record. */
final class RocksLog implements RecordLog {
    private final ByteBuffer key = ByteBuffer.allocateDirect(Long.BYTES);
    private long index;
    private RocksDatabase rocks;
    private WriteOptions writeOptions;
    private WriteBatch batch;
    private RocksDB database;

    @Override
    public String configuration() {
        return "RocksDB " + LibraryVersion.fromJarName(RocksDB.class) + ", 8-byte index as key, groups in one WriteBatch, direct buffers, "
            + RocksDatabase.WRITE_SETTINGS;
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws RocksDBException, IOException {
        rocks = new RocksDatabase(directory, isSynced, 0, Long.MAX_VALUE, CompressionType.NO_COMPRESSION, RocksDB::open);
        writeOptions = rocks.writeOptions();
        batch = new WriteBatch();
        database = rocks.db();
        if (isSynced) {
            rocks.recycleLog();
        }
    }

    @Override
    public void append(final DirectBuffer record) throws RocksDBException {
        database.put(writeOptions, nextKey(), record.byteBuffer().clear());
    }

    @Override
    public void appendGroup(final DirectBuffer record, final int records) throws RocksDBException {
        batch.clear();
        for (int i = 0; i < records; i++) {
            batch.put(nextKey(), record.byteBuffer().clear());
        }
        database.write(writeOptions, batch);
    }

    private ByteBuffer nextKey() {
        return key.clear().putLong(0, ++index);
    }

    @Override
    public void close() {
        CloseHelper.closeAll(batch, rocks);
        database = null;
    }
}

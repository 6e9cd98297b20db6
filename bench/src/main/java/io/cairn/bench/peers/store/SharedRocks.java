package io.cairn.bench.peers.store;

import io.cairn.bench.peers.RocksDatabase;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.CloseHelper;
import org.rocksdb.CompressionType;
import org.rocksdb.OptimisticTransactionDB;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.Transaction;
import org.rocksdb.TtlDB;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** RocksDB through its byte array API. It is opened with transactions or a time to live only for a workload that needs them. */
public final class SharedRocks implements PeerStore {
    private static final int ATTEMPTS_MAX = 10_000;
    /** The operand of the merge operator {@code uint64add}, which is little-endian. */
    private static final byte[] ONE = {1, 0, 0, 0, 0, 0, 0, 0};

    private final long stateBytes;
    private final long cacheBytesMax;
    private final CompressionType compression;
    private final Duration timeToLive;
    private final boolean hasTransactions;
    private final boolean hasCounters;
    private RocksDatabase rocks;

    public SharedRocks(final Workload workload) {
        this(workload.stateBytes(), workload.cacheBytes() > 0 ? workload.cacheBytes() : Long.MAX_VALUE, CompressionType.NO_COMPRESSION,
            workload.timeToLive(), workload.mix().share(Mix.Operation.TRANSACTION) > 0, workload.uses(Mix.Operation.INCREMENT));
    }

    public SharedRocks(final long stateBytes) {
        this(stateBytes, Long.MAX_VALUE, CompressionType.NO_COMPRESSION);
    }

    public SharedRocks(final long stateBytes, final long cacheBytesMax, final CompressionType compression) {
        this(stateBytes, cacheBytesMax, compression, null, false, false);
    }

    private SharedRocks(
        final long stateBytes, final long cacheBytesMax, final CompressionType compression, final Duration timeToLive,
        final boolean hasTransactions, final boolean hasCounters) {
        this.hasCounters = hasCounters;
        this.timeToLive = timeToLive;
        this.hasTransactions = hasTransactions;
        this.compression = compression;
        this.stateBytes = stateBytes;
        this.cacheBytesMax = cacheBytesMax;
    }

    /** Returns a store with the same settings that opens its directory as a transaction database. */
    public SharedRocks withTransactions() {
        return new SharedRocks(stateBytes, cacheBytesMax, compression, timeToLive, true, hasCounters);
    }

    @Override
    public String configuration() {
        return RocksDatabase.configuration(stateBytes) + "; fully compacted before it is read"
            + (timeToLive == null ? "" : "; TtlDB, which returns expired keys until a compaction removes them")
            + (cacheBytesMax == Long.MAX_VALUE ? "" : "; cache and memtables limited to " + (cacheBytesMax >> 20) + " MiB")
            + (hasCounters ? "; increments are merges, which return no sum" : "")
            + (hasTransactions ? "; OptimisticTransactionDB" : "");
    }

    @Override
    public Optional<String> unsupported(final Workload workload) {
        return timeToLive != null && hasTransactions ? Optional.of("RocksDB's Java API has times to live or transactions, but not both at once") :
            Optional.empty();
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws RocksDBException {
        rocks = new RocksDatabase(directory, isSynced, stateBytes, cacheBytesMax, compression, (options, path) -> {
            if (hasCounters) {
                options.setMergeOperatorName("uint64add");
            }
            if (timeToLive != null) {
                return TtlDB.open(options, path, (int) timeToLive.plusMillis(999).toSeconds(), false);
            }
            return hasTransactions ? OptimisticTransactionDB.open(options, path) : RocksDB.open(options, path);
        });
    }

    public RocksDB db() {
        return rocks.db();
    }

    @Override
    public PeerClient newClient() {
        return new RocksCalls(rocks.db(), rocks.writeOptions());
    }

    @Override
    public Map<String, Long> backgroundWork() {
        return rocks.backgroundWork();
    }

    @Override
    public void finishLoad() throws RocksDBException {
        compact();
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

    /** The time to live of a write is ignored, because the database has one for all keys. */
    private static final class RocksCalls implements PeerClient {
        private final RocksDB db;
        private final WriteOptions writeOptions;
        private final ReadOptions readOptions = new ReadOptions();
        private final WriteBatch batch = new WriteBatch();
        private ByteBuffer readKey = ByteBuffer.allocateDirect(0);
        private ByteBuffer readValue = ByteBuffer.allocateDirect(0);
        private Snapshot pinned;
        /** Reused by each transaction, which saves its allocation; null before the first. */
        private Transaction transaction;

        RocksCalls(final RocksDB db, final WriteOptions writeOptions) {
            this.db = db;
            this.writeOptions = writeOptions;
        }

        @Override
        public byte[] get(final byte[] key) throws RocksDBException {
            return db.get(key);
        }

        @Override
        public void put(final byte[] key, final byte[] value) throws RocksDBException {
            db.put(writeOptions, key, value);
        }

        @Override
        public void put(final byte[] key, final byte[] value, final Duration ignored) throws RocksDBException {
            put(key, value);
        }

        @Override
        public void putAll(final List<Row> rows) throws RocksDBException {
            batch.clear();
            for (final Row row : rows) {
                batch.put(row.key(), row.value());
            }
            db.write(writeOptions, batch);
        }

        @Override
        public void putAll(final List<Row> rows, final Duration ignored) throws RocksDBException {
            putAll(rows);
        }

        @Override
        public List<byte[]> replace(final List<Row> rows, final Duration ignored) throws RocksDBException {
            final OptimisticTransactionDB transactions = (OptimisticTransactionDB) db;
            for (int attempt = 1; true; attempt++) {
                transaction =
                    transaction == null ? transactions.beginTransaction(writeOptions) : transactions.beginTransaction(writeOptions, transaction);
                try {
                    return readAndOverwrite(rows);
                } catch (final RocksDBException ex) {
                    final Status.Code code = ex.getStatus() == null ? null : ex.getStatus().getCode();
                    if (attempt == ATTEMPTS_MAX || code != Status.Code.Busy && code != Status.Code.TryAgain) {
                        throw ex;
                    }
                }
            }
        }

        private List<byte[]> readAndOverwrite(final List<Row> rows) throws RocksDBException {
            final List<byte[]> old = new ArrayList<>(rows.size());
            for (final Row row : rows) {
                old.add(transaction.getForUpdate(readOptions, row.key(), true));
            }
            for (int i = 0; i < rows.size(); i++) {
                if (old.get(i) != null) {
                    transaction.put(rows.get(i).key(), rows.get(i).value());
                }
            }
            if (transaction.getNumPuts() > 0) {
                transaction.commit();
            }
            return old;
        }

        /** RocksDB only estimates counts, so this iterates. With an upper bound, no key or value is copied to Java. */
        @Override
        public long count(final byte[] from, final byte[] to) throws RocksDBException {
            long count = 0;
            try (Slice end = new Slice(to); ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator rows = db.newIterator(bounded)) {
                for (rows.seek(from); rows.isValid(); rows.next()) {
                    count++;
                }
                rows.status();
            }
            return count;
        }

        @Override
        public List<byte[]> multiGet(final List<byte[]> keys) throws RocksDBException {
            return db.multiGetAsList(keys);
        }

        @Override
        public void increment(final byte[] key) throws RocksDBException {
            db.merge(writeOptions, key, ONE);
        }

        @Override
        public void delete(final byte[] key) throws RocksDBException {
            db.delete(writeOptions, key);
        }

        @Override
        public void deleteAll(final List<byte[]> keys) throws RocksDBException {
            batch.clear();
            for (final byte[] key : keys) {
                batch.delete(key);
            }
            db.write(writeOptions, batch);
        }

        @Override
        public void deleteRanges(final List<KeyRange> ranges) throws RocksDBException {
            batch.clear();
            for (final KeyRange range : ranges) {
                batch.deleteRange(range.from(), range.to());
            }
            db.write(writeOptions, batch);
        }

        @Override
        public long firstLong(final byte[] key, final int valueBytes) throws RocksDBException {
            prepareRead(key, valueBytes);
            return db.get(readOptions, readKey, readValue) == valueBytes ? readValue.getLong(0) : ABSENT;
        }

        @Override
        public long sum(final byte[] from, final int rowsMax, final int valueBytes) throws RocksDBException {
            prepareRead(from, valueBytes);
            long sum = ABSENT;
            try (RocksIterator rows = db.newIterator(readOptions)) {
                rows.seek(readKey);
                for (int row = 0; row < rowsMax && rows.isValid(); row++, rows.next()) {
                    sum = Math.abs(sum + rows.key(readKey.clear()) + rows.value(readValue.clear()) + readValue.getLong(0));
                }
                rows.status();
            }
            return sum;
        }

        private void prepareRead(final byte[] key, final int valueBytes) {
            if (readKey.capacity() < key.length || readValue.capacity() < valueBytes) {
                readKey = ByteBuffer.allocateDirect(key.length);
                readValue = ByteBuffer.allocateDirect(valueBytes).order(ByteOrder.LITTLE_ENDIAN);
            }
            readKey.clear().put(key).flip();
            readValue.clear();
        }

        @Override
        public void pin() {
            pinned = db.getSnapshot();
            readOptions.setSnapshot(pinned);
        }

        @Override
        public void close() {
            CloseHelper.closeAll(transaction, batch, readOptions);
            if (pinned != null) {
                db.releaseSnapshot(pinned);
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

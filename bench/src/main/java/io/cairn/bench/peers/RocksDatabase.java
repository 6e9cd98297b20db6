package io.cairn.bench.peers;

import org.agrona.CloseHelper;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.FlushOptions;
import org.rocksdb.HyperClockCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * An open RocksDB database with the settings that all suites share. Opened and closed by one thread; {@link #db} serves any thread.
 */
public final class RocksDatabase implements AutoCloseable {
    /** The write settings, for reports. */
    public static final String WRITE_SETTINGS = "write-ahead log on, write buffer 64 MiB, no compression; with fsync: sync=true into a recycled log";

    private static final long WRITE_BUFFER_BYTES = 64L << 20;
    private static final long CACHE_BYTES_MIN = 512L << 20;
    private static final int BLOOM_BITS = 10;
    private static final int RECYCLED_LOGS = 4;
    /** Small writes, because large ones leave large folios in the page cache, which slow every later fsync. */
    private static final int FILLER_BYTES = 4_000;
    private static final byte[] UNUSED_KEY = {0};
    private static final long COMPACTION_TIMEOUT_MINUTES = 10;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path directory;
    private final WriteOptions writeOptions;
    private final RocksDB db;

    /**
     * Opens or creates a database.
     *
     * @param directory  of its files.
     * @param isSynced   whether a write returns only after an fsync; call {@link #recycleLog} before measuring such writes.
     * @param stateBytes of the keys and values that will be read; 0 for a log, which needs neither cache nor filters.
     * @throws RocksDBException if it cannot be opened.
     */
    public RocksDatabase(final Path directory, final boolean isSynced, final long stateBytes) throws RocksDBException {
        this(directory, isSynced, stateBytes, Long.MAX_VALUE, CompressionType.NO_COMPRESSION);
    }

    /** The same with compression and a memory budget. If the data needs more, the budget covers the memtables too, as RocksDB's manual advises. */
    public RocksDatabase(
        final Path directory, final boolean isSynced, final long stateBytes, final long cacheBytesMax, final CompressionType compression)
        throws RocksDBException {
        RocksDB.loadLibrary();
        this.directory = directory;
        final Options options = owned(new Options())
            .setCreateIfMissing(true)
            .setWriteBufferSize(WRITE_BUFFER_BYTES)
            .setMaxBackgroundJobs(Math.max(2, Runtime.getRuntime().availableProcessors()))
            .setRecycleLogFileNum(isSynced ? RECYCLED_LOGS : 0)
            .setCompressionType(compression);
        if (stateBytes > 0) {
            final HyperClockCache cache = owned(new HyperClockCache(Math.min(cacheBytesMax, cacheBytes(stateBytes)), 0, -1, false));
            if (cacheBytesMax < cacheBytes(stateBytes)) {
                options.setWriteBufferSize(Math.min(WRITE_BUFFER_BYTES, cacheBytesMax / 5))
                    .setWriteBufferManager(owned(new WriteBufferManager(cacheBytesMax / 2, cache)));
            }
            options.setBytesPerSync(1 << 20).setTableFormatConfig(new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setFilterPolicy(owned(new BloomFilter(BLOOM_BITS)))
                .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash));
            options.setMemtablePrefixBloomSizeRatio(0.02).setMemtableWholeKeyFiltering(true);
        }
        writeOptions = owned(new WriteOptions()).setSync(isSynced);
        try {
            db = owned(RocksDB.open(options, directory.toString()));
        } catch (final RocksDBException ex) {
            close();
            throw ex;
        }
    }

    /** Version and settings of a database that is read, on one line. */
    public static String configuration(final long stateBytes) {
        return "RocksDB " + LibraryVersion.of(RocksDB.class) + ", " + WRITE_SETTINGS + "; HyperClockCache of " + (cacheBytes(stateBytes) >> 20)
            + " MiB, Bloom filters in tables and memtables, hash index in blocks";
    }

    private static long cacheBytes(final long stateBytes) {
        return Math.max(CACHE_BYTES_MIN, 2 * stateBytes);
    }

    private <T extends AutoCloseable> T owned(final T resource) {
        resources.push(resource);
        return resource;
    }

    /** The database. */
    public RocksDB db() {
        return db;
    }

    /** The options of every measured write. */
    public WriteOptions writeOptions() {
        return writeOptions;
    }

    /**
     * Reaches the steady state of a long-running database, in which the log overwrites an old file and an fsync writes no metadata. The option
     * alone does not suffice: RocksDB reuses only logs that it has filled and retired since it was opened. The data does not change.
     *
     * @throws IllegalStateException if RocksDB does not reuse a log, so that it is never measured without.
     */
    public void recycleLog() throws RocksDBException, IOException {
        try (WriteOptions unsynced = new WriteOptions(); WriteBatch filler = new WriteBatch(); FlushOptions flush = new FlushOptions()) {
            filler.putLogData(new byte[FILLER_BYTES]);
            for (int attempt = 0; attempt < RECYCLED_LOGS; attempt++) {
                for (long written = 0; written < WRITE_BUFFER_BYTES; written += FILLER_BYTES) {
                    db.write(unsynced, filler);
                }
                // A flush switches logs only if the memtable holds something.
                db.delete(writeOptions, UNUSED_KEY);
                db.flush(flush.setWaitForFlush(true));
                awaitCompactions();
                if (Files.size(currentLog()) >= WRITE_BUFFER_BYTES) {
                    return;
                }
            }
        }
        throw new IllegalStateException("RocksDB did not recycle a log in " + directory + " after " + RECYCLED_LOGS + " flushes");
    }

    private Path currentLog() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".log")).max(Path::compareTo).orElseThrow();
        }
    }

    /** Waits until background work left over from loading or opening is done. */
    public void awaitCompactions() throws RocksDBException {
        final long deadlineNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(COMPACTION_TIMEOUT_MINUTES);
        while (db.getLongProperty("rocksdb.num-running-flushes") + db.getLongProperty("rocksdb.compaction-pending")
            + db.getLongProperty("rocksdb.num-running-compactions") > 0) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new IllegalStateException("RocksDB is still compacting after " + COMPACTION_TIMEOUT_MINUTES + " minutes");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(resources);
        resources.clear();
    }
}

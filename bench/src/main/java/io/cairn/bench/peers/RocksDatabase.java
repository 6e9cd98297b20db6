package io.cairn.bench.peers;

import org.agrona.CloseHelper;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompactionJobInfo;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.FlushJobInfo;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** An open RocksDB database with the settings that all suites share. One thread opens and closes it; {@link #db} is thread-safe. */
public final class RocksDatabase implements AutoCloseable {
    /** Describes the write settings in reports. */
    public static final String WRITE_SETTINGS = "write-ahead log on, write buffer 64 MiB, no compression; with fsync: sync=true into a recycled log";

    private static final long WRITE_BUFFER_BYTES = 64L << 20;
    private static final long CACHE_BYTES_MIN = 512L << 20;
    private static final int BLOOM_BITS = 10;
    private static final int RECYCLED_LOGS = 4;
    /** Size of the writes that fill a log. Larger writes would leave large folios in the page cache, which slow every later fsync. */
    private static final int FILLER_BYTES = 4_000;
    private static final byte[] UNUSED_KEY = {0};
    private static final long COMPACTION_TIMEOUT_MINUTES = 10;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path directory;
    private final WriteOptions writeOptions;
    private final RocksDB db;
    private final AtomicLong flushes = new AtomicLong();
    private final AtomicLong compactions = new AtomicLong();

    /** Opens one kind of database: plain, with transactions, or with a time to live. */
    @FunctionalInterface
    public interface Opener {
        RocksDB open(Options options, String directory) throws RocksDBException;
    }

    private final class JobCounter extends AbstractEventListener {
        JobCounter() {
            super(EnabledEventCallback.ON_FLUSH_COMPLETED, EnabledEventCallback.ON_COMPACTION_COMPLETED);
        }

        @Override
        public void onFlushCompleted(final RocksDB database, final FlushJobInfo job) {
            flushes.incrementAndGet();
        }

        @Override
        public void onCompactionCompleted(final RocksDB database, final CompactionJobInfo job) {
            compactions.incrementAndGet();
        }
    }

    /**
     * Opens or creates a database with compression and a memory budget. If the data exceeds the budget, memtables are charged to it too, as RocksDB's
     * manual advises.
     *
     * @param isSynced true if a write returns only after an fsync. Call {@link #recycleLog} before measuring such writes.
     * @param stateBytes the size of the data that will be read, or 0 for use as a log, which needs no cache or filters.
     * @throws RocksDBException if the database cannot be opened.
     */
    public RocksDatabase(
        final Path directory, final boolean isSynced, final long stateBytes, final long cacheBytesMax, final CompressionType compression,
        final Opener opener) throws RocksDBException {
        RocksDB.loadLibrary();
        this.directory = directory;
        final Options options = closeLater(new Options())
            .setCreateIfMissing(true)
            .setListeners(List.of(closeLater(new JobCounter())))
            .setWriteBufferSize(WRITE_BUFFER_BYTES)
            .setMaxBackgroundJobs(Math.max(2, Runtime.getRuntime().availableProcessors()))
            .setRecycleLogFileNum(isSynced ? RECYCLED_LOGS : 0)
            .setCompressionType(compression);
        if (stateBytes > 0) {
            final HyperClockCache cache = closeLater(new HyperClockCache(Math.min(cacheBytesMax, cacheBytes(stateBytes)), 0, -1, false));
            if (cacheBytesMax < cacheBytes(stateBytes)) {
                options.setWriteBufferSize(Math.min(WRITE_BUFFER_BYTES, cacheBytesMax / 5))
                    .setWriteBufferManager(closeLater(new WriteBufferManager(cacheBytesMax / 2, cache)));
            }
            options.setBytesPerSync(1 << 20).setTableFormatConfig(new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setFilterPolicy(closeLater(new BloomFilter(BLOOM_BITS)))
                .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash));
            options.setMemtablePrefixBloomSizeRatio(0.02).setMemtableWholeKeyFiltering(true);
        }
        writeOptions = closeLater(new WriteOptions()).setSync(isSynced);
        try {
            db = closeLater(opener.open(options, directory.toString()));
        } catch (final RocksDBException ex) {
            close();
            throw ex;
        }
    }

    /** Returns the version and settings of a database with the given data size, on one line. */
    public static String configuration(final long stateBytes) {
        return "RocksDB " + LibraryVersion.fromJarName(RocksDB.class) + ", " + WRITE_SETTINGS + "; HyperClockCache of "
            + (cacheBytes(stateBytes) >> 20) + " MiB, Bloom filters in tables and memtables, hash index in blocks";
    }

    private static long cacheBytes(final long stateBytes) {
        return Math.max(CACHE_BYTES_MIN, 2 * stateBytes);
    }

    private <T extends AutoCloseable> T closeLater(final T resource) {
        resources.push(resource);
        return resource;
    }

    public RocksDB db() {
        return db;
    }

    /** Returns the number of flushes, and then of compactions, since the database was opened. */
    public Map<String, Long> backgroundWork() {
        final Map<String, Long> counts = new LinkedHashMap<>();
        counts.put("flushes", flushes.get());
        counts.put("compactions", compactions.get());
        return counts;
    }

    /** Returns the options to use for every measured write. */
    public WriteOptions writeOptions() {
        return writeOptions;
    }

    /**
     * Brings the database to its long-running steady state, in which the log overwrites a recycled file and an fsync writes no metadata. Setting the
     * option is not enough, because RocksDB recycles only logs that it has filled and retired since it was opened. The stored data is unchanged.
     *
     * @throws IllegalStateException if no log was recycled, so that RocksDB is never measured at that disadvantage.
     */
    public void recycleLog() throws RocksDBException, IOException {
        try (WriteOptions unsynced = new WriteOptions(); WriteBatch filler = new WriteBatch(); FlushOptions flush = new FlushOptions()) {
            filler.putLogData(new byte[FILLER_BYTES]);
            for (int attempt = 0; attempt < RECYCLED_LOGS; attempt++) {
                for (long written = 0; written < WRITE_BUFFER_BYTES; written += FILLER_BYTES) {
                    db.write(unsynced, filler);
                }
                // Write a tombstone, because a flush switches logs only if the memtable is not empty.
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

    /** Waits until the flushes and compactions left over from loading or opening have finished. */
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

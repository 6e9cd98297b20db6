package io.cairn.engine.machine;

import io.cairn.engine.storage.MachineDirectory;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Measures the disk space of a RocksDB database, and frees that of deleted rows. RocksDB does so by itself only as further writes arrive, which a
 * full volume refuses. Thread-safe.
 *
 * <p>The disk budget keeps room for compactions, but another program can take it. None runs then unless its output fits. It would free nothing,
 * because a snapshot links its input, and the next snapshot would have no room.
 */
final class RocksDbSpace implements MachineDirectory {
    private static final String TABLE_BYTES = "rocksdb.live-sst-files-size";
    /** RocksDB's default for {@code max_compaction_bytes}: 25 files of 64 MiB. */
    private static final long COMPACTION_BYTES_MAX = 25L * 64 << 20;
    /** What compactions leave free, for a flush and a snapshot. */
    private static final long SPARE_BYTES = 4 << 20;
    /** A measurement is reused for this long for each file, which keeps its cost to a few percent of a core. */
    private static final long REUSE_PER_FILE_NS = TimeUnit.MICROSECONDS.toNanos(100);

    private final StorageIo io = new MappedStorageIo();
    private final Path dir;
    private final RocksDbVersions versions;
    private final AtomicLong deletedBytes = new AtomicLong();
    private volatile boolean isCompactionWanted;
    /** True if rows were replaced beside a stream. The old ones may have reached the last level, which a compaction normally skips. */
    private volatile boolean hasKeptRows;
    /** The rest is guarded by this object's monitor. The database is null unless it is open. */
    private RocksDB database;
    private Usage usage = Usage.NONE;
    private long staleNs;
    private boolean isAutoCompacting;

    RocksDbSpace(final Path dir, final RocksDbVersions versions) {
        this.versions = versions;
        this.dir = dir;
    }

    /** Takes a database that was opened without automatic compactions. Each tombstone in it is assumed to hide a row of average size. */
    synchronized void onOpened(final RocksDB opened) {
        final List<LiveFileMetaData> files = opened.getLiveFilesMetaData();
        final long tombstones = files.stream().mapToLong(LiveFileMetaData::numDeletions).sum();
        final long rows = files.stream().mapToLong(LiveFileMetaData::numEntries).sum() - tombstones;
        deletedBytes.set(tombstones * (files.stream().mapToLong(LiveFileMetaData::size).sum() / Math.max(1, rows)));
        database = opened;
        isAutoCompacting = false;
        measure();
    }

    synchronized void onClosing() {
        database = null;
    }

    void onDeleted(final long rowBytes) {
        deletedBytes.addAndGet(rowBytes);
        if (!versions.isEmpty()) {
            hasKeptRows = true;
        }
    }

    /** A stream keeps the row that a put replaces, which is assumed to be of the same size. It counts as deleted, so that writes wait for it. */
    void onPut(final long rowBytes) {
        if (!versions.isEmpty()) {
            onDeleted(rowBytes);
        }
    }

    @Override
    public Path path() {
        return dir;
    }

    @Override
    public synchronized Usage usage() {
        if (database != null && System.nanoTime() - staleNs >= 0) {
            measure();
        }
        // A put may be waiting for the effect of the last delete.
        return new Usage(usage.stateBytes(), usage.compactionBytes(), usage.unsharedBytes(), Math.min(usage.stateBytes(), deletedBytes.get()));
    }

    private void measure() {
        final File[] files = new File(database.getName()).listFiles();
        if (files == null) {
            return;
        }
        // The memtables are read first, so that a flush in between counts twice instead of not at all.
        final long memoryBytes = property(database, "rocksdb.cur-size-all-mem-tables");
        final long tableBytes = property(database, TABLE_BYTES);
        final long stateBytes = memoryBytes + tableBytes;
        final long unsharedBytes = Arrays.stream(files).filter(file -> !io.hasOtherLinks(file.toPath())).mapToLong(File::length).sum();
        usage = new Usage(stateBytes, Math.min(stateBytes, COMPACTION_BYTES_MAX), unsharedBytes, 0);
        final long unfinishedBytes = Math.max(0, Arrays.stream(files).mapToLong(File::length).sum() - tableBytes);
        setAutoCompacting(usage.compactionBytes() - unfinishedBytes <= roomBytes());
        staleNs = System.nanoTime() + files.length * REUSE_PER_FILE_NS;
    }

    private long roomBytes() {
        return dir.toFile().getUsableSpace() - SPARE_BYTES;
    }

    private void setAutoCompacting(final boolean value) {
        if (value != isAutoCompacting) {
            try {
                database.setOptions(MutableColumnFamilyOptions.builder().setDisableAutoCompactions(!value).build());
                isAutoCompacting = value;
            } catch (final RocksDBException unwritable) {
                // RocksDB could not write its options file. The next measurement tries again.
            }
        }
    }

    private long property(final RocksDB open, final String name) {
        try {
            return open.getLongProperty(name);
        } catch (final RocksDBException ex) {
            throw new RocksDbException(name + " cannot be read", dir, ex);
        }
    }

    @Override
    public void compactBeforeSnapshots(final boolean value) {
        isCompactionWanted = value;
    }

    /**
     * Compacts the database if that is wanted, one file's range of keys at a time, and as far as there is room. It must stay open meanwhile.
     *
     * @return true if any range was compacted.
     */
    boolean tryCompact(final RocksDB open, final BooleanSupplier isCancelled) throws RocksDBException {
        final long freedBytes = deletedBytes.get();
        if (!isCompactionWanted || freedBytes == 0) {
            return false;
        }
        final boolean rewritesLastLevel = hasKeptRows;
        hasKeptRows = false;
        versions.takeBefore(open.getLatestSequenceNumber());
        final boolean fitsWhole = property(open, TABLE_BYTES) - freedBytes <= roomBytes();
        final List<byte[]> ends = new ArrayList<>();
        open.getLiveFilesMetaData().stream().map(LiveFileMetaData::largestKey).sorted(Arrays::compareUnsigned).forEach(ends::add);
        ends.add(null);
        byte[] start = null;
        for (final byte[] end : ends) {
            if (isCancelled.getAsBoolean() || (!fitsWhole && roomBytes() < COMPACTION_BYTES_MAX)) {
                if (rewritesLastLevel) {
                    hasKeptRows = true;
                }
                return start != null;
            }
            try (CompactRangeOptions options = new CompactRangeOptions()) {
                if (rewritesLastLevel) {
                    options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
                }
                open.compactRange(open.getDefaultColumnFamily(), start, end, options);
            }
            start = end;
        }
        deletedBytes.addAndGet(-freedBytes);
        return true;
    }
}

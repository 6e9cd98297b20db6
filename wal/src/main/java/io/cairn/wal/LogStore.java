package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.CloseHelper;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongSupplier;

/**
 * A durable sequence of byte strings with consecutive indexes, and a few named values beside it: a log for a Raft library, an event store or an
 * outbox. It is a layer over {@link WriteAheadLog}. The guide is docs/log-store.md.
 *
 * <p>Every method is thread-safe. Only {@link #await} can be interrupted. The store has one daemon thread, which prepares and frees segments.
 *
 * <p>Failures are thrown as {@link WalException}. Misuse, which includes any call after {@link #close()}, is of kind {@code USAGE} and changes
 * nothing. After one of kind {@code IO} from a write, the call may or may not have taken effect, and the store refuses writes until it is reopened.
 */
public final class LogStore implements AutoCloseable {
    /** The maximum length of an entry. */
    public static final int ENTRY_BYTES_MAX = 256 << 20;

    /** The maximum number of named values. */
    public static final int VALUE_COUNT_MAX = 32;

    /** The maximum length of a named value. */
    public static final int VALUE_BYTES_MAX = 400;

    /** The maximum length of a value's name in UTF-8. */
    public static final int NAME_BYTES_MAX = 64;

    /** The upper half of the cluster id of every store, {@code LOGS}, which tells its directory from that of another log. */
    private static final long ID_PREFIX = 0x4C4F_4753L;
    /** Longer entries may get a segment of their own, so that segments can be as short as 1 MiB. */
    private static final int USUAL_ENTRY_BYTES = 512 << 10;
    /** Background work is requested after this many appended bytes, and after each roll. */
    private static final int UPKEEP_BYTES = 1 << 20;
    private static final int UPKEEP_CYCLES_MAX = 1024;
    private static final long AT_END = Long.MIN_VALUE;

    /** The settings of a store. They may differ from one open to the next. */
    public static final class Options {
        private boolean syncsAppends = true;
        private int segmentBytes = 64 << 20;
        private StorageIo storageIo;
        private LongSupplier epochClockMs = System::currentTimeMillis;
        private long idleNs = TimeUnit.SECONDS.toNanos(10);

        /** Creates the default settings. */
        public Options() {
        }

        /**
         * Sets whether appends are durable on return, which is the default. Otherwise they survive the end of the process at once, and a power loss
         * after {@link LogStore#sync()}. Deletions and named values are always durable on return.
         */
        public Options syncAppends(final boolean value) {
            syncsAppends = value;
            return this;
        }

        /** Sets the length to which segments grow under load: a multiple of 4,096 from 16 KiB to 1 GiB. The default is 64 MiB. */
        public Options segmentBytes(final int value) {
            segmentBytes = value;
            return this;
        }

        /** Sets the file system, for tests. On a simulated one the store starts no thread, and only one thread at a time may use it. */
        public Options storageIo(final StorageIo value) {
            storageIo = value;
            return this;
        }

        /** Sets the time without background work after which the store gives back its spare segments. */
        Options idleNs(final long value) {
            idleNs = value;
            return this;
        }

        Options epochClockMs(final LongSupplier value) {
            epochClockMs = value;
            return this;
        }
    }

    private final Path dir;
    private final boolean syncsAppends;
    private final WriteAheadLog log;
    private final SegmentAllocator allocator;
    private final StoreValues values;
    private final StoreWriter writer;
    private final StoreReader reader;
    private final StoreUpkeep upkeep;
    /** Its holder is the log's Sequencer. Locks are taken in this order: this one, the role in {@link #syncs}, {@link #readers}. */
    private final ReentrantLock sequencer = new ReentrantLock();
    private final GroupSync syncs;
    /** Reads share this lock. Whatever removes entries or unmaps segments excludes them. */
    private final ReentrantReadWriteLock readers = new ReentrantReadWriteLock();
    /** Belongs to the Sequencer. */
    private long bytesSinceUpkeep;
    /** The bounds of what readers see. The log may still hold earlier entries, and later ones whose append has not succeeded yet. */
    private volatile long firstIndex;
    private volatile long lastIndex;
    /** True if the log may have segments left below {@link #firstIndex}. Written by the Syncer. */
    private volatile boolean hasDeletedSegments;
    private volatile boolean closed;

    private LogStore(final WalContext context, final WriteAheadLog log, final StoreValues values, final long idleNs) {
        this.log = log;
        this.values = values;
        dir = context.dir();
        syncsAppends = !context.acknowledgesUnforced();
        allocator = log.allocator();
        writer = new StoreWriter(dir, log);
        reader = new StoreReader(dir, log);
        syncs = new GroupSync(log, this::onSynced);
        upkeep = new StoreUpkeep(context.storageIo().isSystem(), this::keepUp, this::shrink, idleNs);
    }

    /** Opens a store with the default settings; see {@link #open(Path, Options)}. */
    public static LogStore open(final Path dir) {
        return open(dir, new Options());
    }

    /**
     * Opens the store in a directory, and recovers it after a crash. If the directory is missing or empty, creates a store whose first index is 1.
     *
     * @throws WalException if the directory is in use, holds something else, has a newer format, is damaged or lacks a file.
     */
    public static LogStore open(final Path dir, final Options options) {
        if (options == null) {
            throw new WalException(WalException.Kind.USAGE, dir + ": the options are null; pass new LogStore.Options(), or none");
        }
        final WalContext context = context(dir, options);
        WriteAheadLog log = null;
        StoreValues values = null;
        boolean isOpen = false;
        try {
            if (WriteAheadLog.isFormatted(context.storageIo(), dir) && !isStore(context.storageIo(), dir)) {
                throw new WalException(
                    WalException.Kind.FOREIGN, dir + ": holds the log of an engine or a WriteAheadLog, not a LogStore; choose another directory");
            }
            log = new WriteAheadLog(context);
            values = new StoreValues(context.storageIo(), dir, log);
            final LogStore store = new LogStore(context, log, values, options.idleNs);
            store.recover();
            store.upkeep.start();
            isOpen = true;
            return store;
        } catch (final StorageException failure) {
            final WalException.Kind kind = failure.kind() == StorageException.Kind.NO_SPACE ? WalException.Kind.NO_SPACE : WalException.Kind.IO;
            throw new WalException(kind, failure.getMessage() + "; the store cannot be opened", failure);
        } catch (final WalException failure) {
            throw failure.withRemedyForDamage("replace the whole directory with a backup, or move it aside to start with an empty store");
        } finally {
            if (!isOpen) {
                CloseHelper.quietCloseAll(values, log);
            }
        }
    }

    /** Returns true if the log in a directory belongs to a store. Throws if its identity cannot be read. */
    static boolean isStore(final StorageIo storageIo, final Path dir) {
        return isStoreId(WriteAheadLog.clusterIdOf(storageIo, dir));
    }

    static boolean isStoreId(final long clusterId) {
        return clusterId >>> 32 == ID_PREFIX;
    }

    private static WalContext context(final Path dir, final Options options) {
        final WalContext context = options.syncsAppends ? new WalContext().forceMethod(ForceMethod.PWRITE_FDATASYNC) : new WalContext();
        return context
            .dir(dir)
            .storageIo(options.storageIo)
            .newClusterId(ID_PREFIX << 32 | ThreadLocalRandom.current().nextLong(1L << 32))
            .segmentBytes(options.segmentBytes)
            .sizingByLoad(true)
            .recordBytesMax(ENTRY_BYTES_MAX)
            .usualRecordBytes(Math.min(USUAL_ENTRY_BYTES, SegmentDescriptor.payloadMax(options.segmentBytes)))
            .forStore()
            .recycledMax(4)
            .acknowledgesUnforced(!options.syncsAppends)
            .epochClockMs(options.epochClockMs)
            .conclude();
    }

    /** Finishes the reset or the deletion of a prefix that a crash has interrupted. */
    private void recover() {
        final long stored = values.firstIndex();
        if (values.isResetting() || stored > log.lastIndex() + 1) {
            finishReset(stored);
        }
        releaseSegments(stored);
        firstIndex = Math.max(stored, log.firstIndex());
        lastIndex = log.lastIndex();
        log.recovery().recordRange(firstIndex, lastIndex);
    }

    /** Returns what the open found and did. Its warnings name any entries that a crash left incomplete. */
    public RecoveryReport recovery() {
        checkOpen();
        return log.recovery();
    }

    /** Returns the index of the first entry, or of the next one if the store is empty. */
    public long firstIndex() {
        checkOpen();
        return firstIndex;
    }

    /** Returns the index of the last entry, or {@code firstIndex() - 1} if the store is empty. If appends are synced, only durable entries count. */
    public long lastIndex() {
        checkOpen();
        return lastIndex;
    }

    /** Appends one entry and returns its index; see {@link #append(List)}. */
    public long append(final byte[] entry) {
        return write(AT_END, Collections.singletonList(entry));
    }

    /** Appends the remaining bytes of each buffer as an entry, without changing its position; see {@link #append(List)}. */
    public long append(final ByteBuffer... entries) {
        return write(AT_END, entries == null ? null : Arrays.asList(entries));
    }

    /**
     * Appends a batch at consecutive indexes. Readers see all of it or nothing. A crash before it is durable can cut it short at its end. Concurrent
     * callers share an fsync.
     *
     * @return the index of the last entry of the log, which is the batch's last unless the batch is empty.
     * @throws WalException of kind {@code NO_SPACE} if the disk is full. Nothing was appended then, and the call can be repeated.
     */
    public long append(final List<byte[]> entries) {
        return write(AT_END, entries);
    }

    /** Appends one entry at the given index; see {@link #appendAt(long, List)}. */
    public long appendAt(final long index, final byte[] entry) {
        return write(checkIndex(index), Collections.singletonList(entry));
    }

    /** Like {@link #append(ByteBuffer...)}, from the given index on; see {@link #appendAt(long, List)}. */
    public long appendAt(final long index, final ByteBuffer... entries) {
        return write(checkIndex(index), entries == null ? null : Arrays.asList(entries));
    }

    /**
     * Like {@link #append(List)}, for a caller that chooses the indexes.
     *
     * @param index the index of the batch's first entry. It must follow the last one, but an empty store takes any from 1 to 2<sup>48</sup> - 2.
     */
    public long appendAt(final long index, final List<byte[]> entries) {
        return write(checkIndex(index), entries);
    }

    private long write(final long at, final List<?> entries) {
        final long last;
        final long batch;
        final boolean isUpkeepDue;
        sequencer.lock();
        try {
            checkWritable();
            final long bytes = writer.checkEntries(entries);
            final long from = moveTo(at, entries.size());
            final int readyBefore = allocator.readyCount();
            last = appendAll(from, entries);
            log.publish();
            batch = syncs.onPublished();
            if (!syncsAppends) {
                lastIndex = last;
                syncs.wakeFollowers();
            }
            bytesSinceUpkeep += bytes;
            isUpkeepDue = bytesSinceUpkeep >= UPKEEP_BYTES || readyBefore == 0 || allocator.readyCount() < readyBefore;
            bytesSinceUpkeep = isUpkeepDue ? 0 : bytesSinceUpkeep;
        } finally {
            sequencer.unlock();
        }
        if (syncsAppends) {
            syncs.awaitDurable(batch);
        }
        if (isUpkeepDue) {
            upkeep.request();
        }
        return last;
    }

    /** Returns the index at which a batch begins, and makes an empty log begin there. */
    private long moveTo(final long at, final int count) {
        final long next = log.lastIndex() + 1;
        final long from = at == AT_END ? next : at;
        if (from != next && firstIndex < next) {
            throw misuse("index " + at + " cannot be appended: the next one is " + next + "; append that, or call deleteFrom or reset first");
        }
        if (count == 0) {
            return next;
        }
        checkIndex(from + count - 1);
        if (from != next) {
            syncs.asSyncer(() -> restartAt(from));
        }
        return from;
    }

    /** Appends all entries or none, and returns the last index. */
    private long appendAll(final long from, final List<?> entries) {
        long index = from;
        boolean isComplete = false;
        try {
            for (final Object entry : entries) {
                writer.append(index, entry);
                index++;
            }
            isComplete = true;
            return index - 1;
        } finally {
            if (!isComplete && index > from && !log.health().isFailed()) {
                // As the Syncer, so that no fsync shows these entries to readers.
                syncs.asSyncer(() -> {
                    syncs.sync();
                    log.publish();
                    deleteSuffix(from);
                });
            }
        }
    }

    /** Makes all entries durable whose append has returned. This is needed only without {@link Options#syncAppends}. */
    public void sync() {
        checkWritable();
        syncs.awaitDurable(syncs.publishedCount());
    }

    private void onSynced() {
        if (syncsAppends) {
            lastIndex = WriteAheadLog.index(log.durablePosition());
        }
    }

    /**
     * Returns a copy of an entry, or null if the store has none at that index.
     *
     * @throws WalException of kind {@code CORRUPT} if the entry does not match its checksums. Other entries stay readable.
     */
    public byte[] get(final long index) {
        readers.readLock().lock();
        try {
            checkOpen();
            return index < firstIndex || index > lastIndex ? null : reader.copy(index);
        } finally {
            readers.readLock().unlock();
        }
    }

    /** Like {@link #read(long, int, long)}, without a limit on the bytes. */
    public List<byte[]> read(final long fromIndex, final int countMax) {
        return read(fromIndex, countMax, Long.MAX_VALUE);
    }

    /**
     * Returns copies of consecutive entries, all from before or all from after any concurrent deletion.
     *
     * @param fromIndex the first index to read. At {@code lastIndex() + 1} the result is empty.
     * @param bytesMax the most bytes to return, except that the first entry is returned however long it is.
     * @throws WalException of kind {@code USAGE} if that index has been deleted or is further beyond the end, so that no reader skips entries.
     */
    public List<byte[]> read(final long fromIndex, final int countMax, final long bytesMax) {
        readers.readLock().lock();
        try {
            checkOpen();
            final long last = lastIndex;
            if (fromIndex < firstIndex || fromIndex > last + 1) {
                throw outOfRange("read from", fromIndex);
            }
            if (countMax < 0 || bytesMax < 0) {
                throw misuse("a read cannot be limited to " + countMax + " entries and " + bytesMax + " bytes; pass limits of at least 0");
            }
            return reader.copyRange(fromIndex, Math.min(last, fromIndex + countMax - 1), bytesMax);
        } finally {
            readers.readLock().unlock();
        }
    }

    /**
     * Waits until {@link #lastIndex()} is at least the given index. Closing the store ends the wait with an exception.
     *
     * @return false if the timeout has passed first.
     */
    public boolean await(final long index, final Duration timeout) throws InterruptedException {
        if (timeout == null) {
            throw misuse("the timeout is null; pass a duration");
        }
        return syncs.await(() -> lastIndex() >= index, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /**
     * Durably deletes the entries below an index, which becomes the first index. Disk space is freed in the background, a segment at a time.
     *
     * @param index at most {@code lastIndex() + 1}. An index that is already deleted changes nothing.
     */
    public void deleteBefore(final long index) {
        syncs.asSyncer(() -> {
            checkWritable();
            if (index > lastIndex + 1) {
                throw outOfRange("delete before", index);
            }
            deletePrefix(index);
        });
        upkeep.request();
    }

    /** The entries are fsynced first, so that no crash leaves the first index beyond the end. Their segments go once that index is durable. */
    private void deletePrefix(final long index) {
        if (index > firstIndex) {
            syncs.sync();
            values.storeFirstIndex(index, false);
            withoutReaders(() -> firstIndex = index);
            releaseSegments(index);
        }
    }

    /**
     * Durably deletes the entries from an index on. The next append gets that index.
     *
     * @param index from {@code firstIndex()} to {@code lastIndex() + 1}, which changes nothing.
     */
    public void deleteFrom(final long index) {
        sequencer.lock();
        syncs.lock();
        try {
            checkWritable();
            if (index < firstIndex || index > log.lastIndex() + 1) {
                throw outOfRange("delete from", index);
            }
            syncs.sync();
            deleteSuffix(index);
        } finally {
            syncs.unlock();
            sequencer.unlock();
        }
        upkeep.request();
    }

    /** A truncation needs the entry before it. If that one is damaged but deleted, the store becomes empty anyway, and can start again instead. */
    private void deleteSuffix(final long from) {
        try {
            truncate(from);
        } catch (final WalException failure) {
            if (failure.kind() != WalException.Kind.CORRUPT || from > firstIndex) {
                throw failure.withRemedyForDamage("delete the damaged entry too, with deleteBefore or a lower index");
            }
            restartAt(from);
        }
    }

    private void truncate(final long from) {
        readers.writeLock().lock();
        try {
            reader.releaseCursors();
            log.truncateSuffix(from, firstIndex);
        } finally {
            lastIndex = Math.min(lastIndex, log.lastIndex());
            readers.writeLock().unlock();
        }
    }

    /**
     * Durably deletes all entries, and makes the given index the next one, as after the installation of a snapshot. The named values stay.
     *
     * @throws WalException of kind {@code NO_SPACE} if deleting the entries has freed no room for a segment. The next index is then unchanged.
     */
    public void reset(final long nextIndex) {
        checkIndex(nextIndex);
        exclusively(() -> {
            checkWritable();
            restartAt(nextIndex);
        });
        upkeep.request();
    }

    /** The intent is durable before any entry goes, and an open that finds it resets the log again. A segment must be ready, or the log fails. */
    private void restartAt(final long nextIndex) {
        syncs.sync();
        if (!writer.tryPrepareSegment()) {
            deletePrefix(log.lastIndex() + 1);
            if (!writer.tryPrepareSegment()) {
                throw writer.noSpace("the empty store cannot move to index " + nextIndex);
            }
        }
        withoutReaders(() -> {
            values.storeFirstIndex(nextIndex, true);
            finishReset(nextIndex);
            // In this order, so that no other thread sees a range that includes an entry.
            if (nextIndex > firstIndex) {
                firstIndex = nextIndex;
            }
            lastIndex = nextIndex - 1;
            firstIndex = nextIndex;
        });
    }

    private void finishReset(final long nextIndex) {
        log.reset(nextIndex - 1, 0, 0);
        values.storeFirstIndex(nextIndex, false);
    }

    /** Returns a copy of a named value, or null if there is none. */
    public byte[] getValue(final String name) {
        checkOpen();
        return values.get(name);
    }

    /** Returns the names of all values. */
    public Set<String> valueNames() {
        checkOpen();
        return values.names();
    }

    /**
     * Sets a named value, atomically and durably, also on a full disk. What must change together, like a term and a vote, belongs into one value. The
     * entries are not synced by this call.
     */
    public void putValue(final String name, final byte[] value) {
        checkWritable();
        values.put(name, value);
    }

    /** Durably removes a named value, if it exists. */
    public void removeValue(final String name) {
        checkWritable();
        values.remove(name);
    }

    private void keepUp() {
        runAllocator();
        while (hasDeletedSegments) {
            syncs.asSyncer(() -> releaseSegments(firstIndex));
            runAllocator();
        }
        if (!syncsAppends) {
            syncs.asSyncer(log::forceFull);
        }
    }

    /** One pass releases only as many segments as may wait for the allocator. The background work repeats it until one releases nothing. */
    private void releaseSegments(final long belowIndex) {
        final long before = log.firstIndex();
        log.releasePrefix(belowIndex);
        hasDeletedSegments = log.firstIndex() > before || allocator.retireCapacity() == 0;
    }

    private void runAllocator() {
        for (int i = 0; i < UPKEEP_CYCLES_MAX && allocator.doWork() > 0; i++) {
            // A cycle prepares or frees at most one segment.
        }
    }

    /** Gives back the space that the last burst needed: the spare segments, and the last one if all its entries are deleted. */
    void shrink() {
        allocator.shrink(true);
        try {
            runAllocator();
            exclusively(() -> {
                checkOpen();
                if (firstIndex > log.lastIndex() && log.rollIfOversized()) {
                    log.sealShortened(0);
                }
                log.releasePrefix(firstIndex);
            });
            runAllocator();
        } finally {
            allocator.shrink(false);
        }
    }

    private void exclusively(final Runnable action) {
        sequencer.lock();
        try {
            syncs.asSyncer(action);
        } finally {
            sequencer.unlock();
        }
    }

    private void withoutReaders(final Runnable action) {
        readers.writeLock().lock();
        try {
            reader.releaseCursors();
            action.run();
        } finally {
            readers.writeLock().unlock();
        }
    }

    private void checkOpen() {
        if (closed) {
            throw misuse("the store is closed; open it again");
        }
    }

    private void checkWritable() {
        checkOpen();
        final WalException failure = upkeep.failure();
        if (failure != null) {
            throw new WalException(failure.kind(), failure.getMessage(), failure);
        }
    }

    private long checkIndex(final long index) {
        if (index < 1 || index > LogPositions.INDEX_MAX) {
            throw misuse("no entry can have index " + index + "; pass one from 1 to " + LogPositions.INDEX_MAX);
        }
        return index;
    }

    private WalException outOfRange(final String action, final long index) {
        return misuse("cannot " + action + " index " + index + ": the first index is " + firstIndex + " and the last is " + lastIndex);
    }

    private WalException misuse(final String problem) {
        return new WalException(WalException.Kind.USAGE, dir + ": " + problem);
    }

    /** Waits for the calls in progress, makes all entries durable, and unlocks the directory. Closing again has no effect. */
    @Override
    public void close() {
        upkeep.close();
        exclusively(() -> withoutReaders(() -> {
            if (!closed) {
                closed = true;
                CloseHelper.closeAll(this::syncUnlessFailed, this::closeFiles);
            }
        }));
    }

    private void syncUnlessFailed() {
        if (!log.health().isFailed()) {
            syncs.sync();
        }
    }

    private void closeFiles() {
        // Under the monitor of the values, so that a write that comes later finds the log closed, and none runs once the directory is unlocked.
        synchronized (values) {
            CloseHelper.closeAll(log, values);
        }
    }
}

package io.cairn.engine.load;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.typed.SpillSource;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.sort.ExternalSort;
import io.cairn.snapshot.sort.SpillSpace;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * The {@link BulkLoader} of embedded and remote stores. Thread-safe.
 *
 * <p>Crash safety: the loader keeps no state that outlives it. The store only gets plain puts, those of one key in the order of the calls, and each
 * batch after the previous one was acknowledged. A load that is repeated therefore ends with the last put of every key, whatever was stored before.
 */
public final class StoreLoader implements BulkLoader, SpillSource {
    private static final long REPORT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final KeyValueStore store;
    private final LoadTarget target;
    private final Runnable beforeWrite;
    private final Consumer<BulkLoader> onClosed;
    /** The tables that have rows in this load, by id. */
    private final Map<Integer, KeyValueTable> tables = new ConcurrentHashMap<>();
    private final BatchWriter writer;
    private final SpillSpace space;
    private final ExternalSort sort;
    /** Orders the puts. It guards {@link #sort}, the writes of {@link #putRows}, and the fields after that. */
    private final ReentrantLock lock = new ReentrantLock();
    /** Set without the lock, so that a closing thread can stop the one that holds it. */
    private volatile boolean isClosed;
    private volatile long putRows;
    private KeyValueTable lastTable;
    /** What has ended the load, or null. */
    private Throwable failure;
    /** Null until {@link #finish}. */
    private Consumer<Progress> listener;
    private long reportedNs;
    private boolean isAborted;

    /**
     * @param isInvoker true if only the caller's thread may use the store.
     * @param beforeWrite throws if the caller's thread may not write to the store now.
     * @param onClosed told when the load has ended, at least once.
     */
    public StoreLoader(
        final KeyValueStore store, final LoadTarget target, final Options options, final boolean isInvoker, final Runnable beforeWrite,
        final Consumer<BulkLoader> onClosed) {
        this.store = store;
        this.target = target;
        this.beforeWrite = beforeWrite;
        this.onClosed = onClosed;
        writer = new BatchWriter(store, tables, this::checkAndReport);
        space = target.spillSpace(options.spillDirectory());
        sort = new ExternalSort(options.memoryBytes(), space, writer::write, !isInvoker);
    }

    @Override
    public Path spillDirectory() {
        return space.directory();
    }

    @Override
    public void reserveSpill(final Path file, final long bytes) {
        space.reserve(file, bytes);
    }

    @Override
    public void releaseSpill(final long bytes) {
        space.release(bytes);
    }

    @Override
    public void put(final KeyValueTable table, final byte[] key, final byte[] value, final Duration timeToLive) {
        add(table, key, value, TimeToLive.ms(timeToLive));
    }

    @Override
    public void putUntil(final KeyValueTable table, final byte[] key, final byte[] value, final long expiryMs) {
        if (expiryMs <= 0) {
            throw new IllegalArgumentException("an expiry is in milliseconds since the epoch, not " + expiryMs + "; Long.MAX_VALUE for never");
        }
        add(table, key, value, expiryMs == Long.MAX_VALUE ? NO_EXPIRY : -expiryMs);
    }

    private void add(final KeyValueTable table, final byte[] key, final byte[] value, final long tag) {
        checkLengths(Objects.requireNonNull(key, "key").length, Objects.requireNonNull(value, "value").length);
        lock.lock();
        try {
            checkAcceptsCalls();
            if (Objects.requireNonNull(table, "table") != lastTable) {
                register(table);
            }
            try {
                sort.add(table.id(), key, value, tag);
            } catch (final RuntimeException | Error ex) {
                throw fail(ex);
            }
            putRows++;
        } finally {
            lock.unlock();
        }
    }

    private void checkLengths(final int keyLength, final int valueLength) {
        if (keyLength == 0 || keyLength > Limits.KEY_BYTES_MAX) {
            throw new KeyValueException(keyLength == 0 ? ApplyStatus.KEY_EMPTY : ApplyStatus.KEY_TOO_LONG);
        }
        if (valueLength > target.valueBytesMax() || keyLength + valueLength > target.rowBytesMax()) {
            throw new KeyValueException(valueLength > target.valueBytesMax() ? ApplyStatus.VALUE_TOO_LONG : ReplyStatus.TOO_LARGE);
        }
    }

    /** Batches address tables by id, so the id of another store's table would select the wrong one. */
    private void register(final KeyValueTable table) {
        final KeyValueTable known = tables.get(table.id());
        if (known == null || !known.name().equals(table.name())) {
            final KeyValueTable own = store.table(table.name());
            if (own.id() != table.id()) {
                throw new IllegalArgumentException("table '" + table.name() + "' was dropped or belongs to another store; open it from this store");
            }
            tables.put(own.id(), own);
        }
        lastTable = table;
    }

    @Override
    public long finish(final Consumer<Progress> progressListener) {
        Objects.requireNonNull(progressListener, "listener");
        lock.lock();
        try {
            checkAcceptsCalls();
            listener = progressListener;
            reportedNs = System.nanoTime();
            final long index;
            try {
                sort.flush(this::checkAndReport);
                index = store.sync();
            } catch (final RuntimeException | Error ex) {
                throw fail(ex);
            }
            release();
            listener.accept(progress());
            return index;
        } finally {
            lock.unlock();
        }
    }

    private void checkAcceptsCalls() {
        beforeWrite.run();
        if (failure != null) {
            throw new IllegalStateException("the load has failed; repeat it with a new loader: " + failure.getMessage(), failure);
        }
        if (isClosed || listener != null) {
            throw new IllegalStateException("this loader is finished or closed, or its store is; use a new one");
        }
    }

    /** Runs before each batch, on the thread that writes it, and while {@link #finish} waits. */
    private void checkAndReport() {
        if (lock.isHeldByCurrentThread() && listener != null && System.nanoTime() - reportedNs >= REPORT_INTERVAL_NS) {
            reportedNs = System.nanoTime();
            listener.accept(progress());
        }
        if (isClosed) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the loader or its store was closed before all rows were written; repeat the load");
        }
    }

    /** Ends the load, and returns the exception for the caller. */
    private RuntimeException fail(final Throwable cause) {
        failure = cause;
        release();
        if (cause instanceof Error error) {
            throw error;
        }
        if (cause instanceof StorageException) {
            return new EngineException(cause.getMessage(), cause);
        }
        if (cause instanceof CancellationException && Thread.currentThread().isInterrupted()) {
            return new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted, and only some rows are stored; repeat the load");
        }
        return cause instanceof KeyValueException refusal ? new KeyValueException(refusal) : (RuntimeException)cause;
    }

    @Override
    public Progress progress() {
        final long writtenRows = writer.writtenRows();
        return new Progress(putRows, writtenRows, sort.spillBytes());
    }

    @Override
    public void abort() {
        abortIfUnfinished();
    }

    @Override
    public void close() {
        if (abortIfUnfinished()) {
            throw new IllegalStateException("a bulk loader was closed without finish(), and has written " + writer.writtenRows() + " of its " +
                putRows + " rows; call finish() to store all rows, or abort() to discard the rest");
        }
    }

    /** Ends the load. Returns true if that abandons rows of which no other call tells the application. */
    private boolean abortIfUnfinished() {
        release();
        lock.lock();
        try {
            final boolean isUnfinished = putRows > 0 && listener == null && failure == null && !isAborted;
            isAborted = true;
            return isUnfinished;
        } finally {
            lock.unlock();
        }
    }

    /** Stops the load, and frees the memory and the spill file. Later calls of the application throw, {@link #close()} included. */
    public void release() {
        isClosed = true;
        lock.lock();
        try {
            sort.close();
        } finally {
            lock.unlock();
            onClosed.accept(this);
        }
    }
}

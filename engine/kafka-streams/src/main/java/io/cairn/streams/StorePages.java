package io.cairn.streams;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.ReadTree;
import io.cairn.fsm.page.Tables;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.ProcessorStateException;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The state of one store: its tables and the changelog offsets that they reflect.
 *
 * <p>{@link #commit} only writes the offsets into a table; it does no copying and no fsync. A snapshot normally captures the state at a commit, so
 * after a crash the store opens with matching offsets. Restored records count as committed. If a snapshot contains restored records beyond its
 * offsets, Kafka Streams simply applies them again. A transactional store pins the committed state before the first write after each commit.
 *
 * <p>Methods synchronize on this object. A caller holds the same lock to make several steps atomic.
 */
final class StorePages {
    /** The overhead that is counted for each change, in addition to its key and value bytes. */
    private static final int ENTRY_BYTES = 32;

    private final String name;
    private final StreamsSettings settings;
    private final Tables tables;
    private final Map<String, Table> byName = new HashMap<>();
    private final StoreMeta meta;
    private final PinnedIterators iterators;
    private volatile boolean isClosed;
    /** True until a snapshot is loaded or a record is written. Such an empty store must not record changelog offsets. */
    private boolean isNeverWritten;
    private boolean isRestoring;
    private volatile Throwable failure;
    /** Pins the state of the last commit; null unless the store is transactional and has uncommitted writes. */
    private Pin committed;
    /** The number of changes to rows so far, and its value when {@link #committed} was pinned. */
    private long changeCount;
    private long committedChangeCount;
    /** Pins the current state so that iterators can share it. Every change resets it to null. */
    private Pin current;
    /** The state captured at a commit when a snapshot was due, held until that snapshot begins; otherwise null. */
    private Version pendingSnapshot;
    private long uncommittedBytes;
    /** Bytes that are committed but not yet in a snapshot. */
    private long unsavedBytes;
    /**
     * Bytes restored since the last commit and not yet in a snapshot. They do not trigger a snapshot, because without their offsets it would not
     * shorten the next restore.
     */
    private long restoredBytes;
    /** True if there are uncommitted writes that are not in any snapshot. */
    private boolean hasUnsavedWrites;
    private long savedNs = System.nanoTime();

    /** A pinned state to snapshot, with the number of committed bytes that changed since the previous snapshot. */
    record Version(Tables tables, Pin pin, long bytes) {
    }

    /** Selects which state to snapshot, and under which condition. */
    enum SnapshotMode {
        /** Snapshot the committed state if the time interval or the threshold of changed bytes has been reached. */
        DUE,
        /** Snapshot the committed state if it changed since the last snapshot. */
        COMMITTED,
        /** Snapshot the current state, including uncommitted writes. A transactional store snapshots its committed state instead. */
        CURRENT
    }

    StorePages(final String name, final StreamsSettings settings, final Tables tables, final boolean isNeverWritten) {
        this.name = name;
        this.settings = settings;
        this.tables = tables;
        this.isNeverWritten = isNeverWritten;
        tables.forgetNewest();
        meta = new StoreMeta(table(StoreMeta.TABLE));
        iterators = new PinnedIterators(name, () -> (long)arena().retiredPages() * arena().pageSize() > SharedCache.PAGES.assuredBytes() / 16);
    }

    String name() {
        return name;
    }

    PageArena arena() {
        return tables.arena();
    }

    StoreMeta meta() {
        return meta;
    }

    PinnedIterators iterators() {
        return iterators;
    }

    /** Returns the table with this name, creating it if necessary. */
    synchronized Table table(final String table) {
        Table found = byName.get(table);
        if (found == null) {
            final BTree tree = tables.table(table);
            found = new Table(tree == null ? tables.create(table) : tree);
            byName.put(table, found);
            releaseCurrent();
        }
        return found;
    }

    /** Returns the names of all tables except the metadata table. */
    synchronized List<String> tableNames() {
        final List<String> names = new ArrayList<>();
        tables.forEach((id, table, size) -> names.add(table));
        names.remove(StoreMeta.TABLE);
        return names;
    }

    synchronized void drop(final String table) {
        beforeChange(0);
        final Table dropped = byName.remove(table);
        if (dropped != null) {
            dropped.markDropped();
        }
        try {
            tables.drop(table);
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    /** Stores the value, or removes the key if the value is null. */
    synchronized void put(final Table table, final byte[] key, final byte[] value) {
        beforeChange((long)key.length + (value == null ? 0 : value.length));
        try {
            table.put(key, value);
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    /** Runs changes that count as already committed, such as restored or migrated records. The caller must not hold the lock. */
    void restore(final Runnable changes) {
        SharedCache.snapshotUntilNotFull(this);
        synchronized (this) {
            isRestoring = true;
            try {
                changes.run();
            } finally {
                isRestoring = false;
            }
        }
    }

    private void beforeChange(final long bytes) {
        checkReadable();
        if (isRestoring && uncommittedBytes == 0) {
            restoredBytes += bytes + ENTRY_BYTES;
        } else {
            if (settings.isTransactional() && committed == null) {
                committed = freeze();
                committedChangeCount = changeCount;
            }
            uncommittedBytes += bytes + ENTRY_BYTES;
            hasUnsavedWrites = true;
        }
        releaseCurrent();
        changeCount++;
        isNeverWritten = false;
    }

    private void releaseCurrent() {
        if (current != null) {
            current.release();
            current = null;
        }
    }

    /** Freezes and pins the current state. The pin is the only reference to that version, so its pages can be reused as soon as it is released. */
    private Pin freeze() {
        tables.freeze();
        final Pin pin = tables.pinNewest();
        tables.forgetNewest();
        return pin;
    }

    /** Returns the version to read, or null to read the current state. The result is valid only while the caller holds the lock. */
    synchronized Pin version(final boolean isCommitted) {
        return isCommitted ? committed : null;
    }

    /** Returns the number of changes in the committed or current state. States with the same number have the same rows. */
    synchronized long changeCount(final boolean isCommitted) {
        return isCommitted && committed != null ? committedChangeCount : changeCount;
    }

    /** Pins the committed or current state so that it stays readable after the lock is released. The caller must release the pin. */
    synchronized Pin pin(final boolean isCommitted) {
        if (isCommitted && committed != null) {
            return committed.again();
        }
        current = current == null ? freeze() : current;
        return current.again();
    }

    /** Returns a cursor on the table in the given version (null means the current state). Returns null if the table does not exist there. */
    synchronized BTreeCursor cursor(final Table table, final Pin version) {
        if (version == null) {
            return table.cursor();
        }
        final ReadTree tree = tables.view(version).table(table.id());
        return tree == null ? null : tree.cursor();
    }

    synchronized byte[] get(final Table table, final byte[] key, final Pin version) {
        checkReadable();
        try {
            if (version == null) {
                return table.get(key);
            }
            final BTreeCursor cursor = cursor(table, version);
            final TreeScan scan = cursor == null ? null : new TreeScan(cursor, key, key, true);
            return scan != null && scan.next() ? scan.value() : null;
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    synchronized byte[] get(final Table table, final byte[] key, final boolean isCommitted) {
        return get(table, key, version(isCommitted));
    }

    synchronized long size(final Table table, final boolean isCommitted) {
        checkReadable();
        final Pin version = version(isCommitted);
        return version == null ? table.size() : tables.view(version).table(table.id()).size();
    }

    /** May be called without holding the lock. */
    boolean isOpen() {
        return !isClosed;
    }

    /** Waits while the cache is short of frames, then throws if the store is closed or has failed. Called before every operation; needs no lock. */
    void checkReadable() {
        arena().memory().awaitFrames();
        if (isClosed) {
            throw new InvalidStateStoreException("Store " + name + " is currently closed");
        }
        if (failure != null) {
            throw failureException();
        }
    }

    /** Marks the store as failed and returns the exception to throw. The state may be partly updated, so it is never read or saved again. */
    synchronized ProcessorStateException fail(final Throwable cause) {
        failure = failure == null ? cause : failure;
        SharedCache.setFailing(this, !isClosed);
        return failureException();
    }

    private ProcessorStateException failureException() {
        return new ProcessorStateException("Store " + name + " has failed and must be reopened: " + failure, failure);
    }

    /** Commits all writes and records the changelog offsets that they reflect; see {@link StoreMeta#commit}. */
    synchronized void commit(final Map<TopicPartition, Long> offsets, final byte[] position) {
        checkReadable();
        if (isNeverWritten) {
            return;
        }
        try {
            if (meta.commit(offsets, position)) {
                unsavedBytes += ENTRY_BYTES;
                releaseCurrent();
            }
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
        unsavedBytes += restoredBytes + uncommittedBytes;
        restoredBytes = 0;
        uncommittedBytes = 0;
        hasUnsavedWrites = false;
        if (committed != null) {
            committed.release();
            committed = null;
        }
        if (!settings.isTransactional() && pendingSnapshot == null && isSnapshotDue()) {
            // Pin the committed state now, because the next write would modify it before the snapshot begins.
            pendingSnapshot = capture(freeze());
        }
    }

    synchronized boolean isNeverWritten() {
        return isNeverWritten;
    }

    synchronized Map<TopicPartition, Long> offsets() {
        return meta.offsets();
    }

    synchronized long uncommittedBytes() {
        return uncommittedBytes;
    }

    private boolean isSnapshotDue() {
        return unsavedBytes >= settings.snapshotChangedBytes() ||
            unsavedBytes > 0 && System.nanoTime() - savedNs >= TimeUnit.MILLISECONDS.toNanos(settings.snapshotIntervalMs());
    }

    /** Returns the state to snapshot, or null if no snapshot is needed or possible. The caller must release the state's pin. */
    synchronized Version versionToSnapshot(final SnapshotMode need) {
        final Version earlier = pendingSnapshot;
        pendingSnapshot = null;
        final Pin pin = failure != null || earlier != null && need == SnapshotMode.DUE ? null : pinFor(need);
        if (pin == null) {
            return earlier;
        }
        if (earlier != null) {
            earlier.pin.release();
            unsavedBytes += earlier.bytes;
        }
        return capture(pin);
    }

    private Pin pinFor(final SnapshotMode need) {
        if (need == SnapshotMode.CURRENT && hasUnsavedWrites && !settings.isTransactional()) {
            if (settings.isExactlyOnce()) {
                meta.markOpenTransaction();
            }
            hasUnsavedWrites = false;
            return freeze();
        }
        if (need == SnapshotMode.DUE ? !isSnapshotDue() : unsavedBytes + restoredBytes == 0) {
            return null;
        }
        if (uncommittedBytes == 0) {
            return freeze();
        }
        return committed == null ? null : committed.again();
    }

    private Version capture(final Pin pin) {
        final Version version = new Version(tables, pin, unsavedBytes + restoredBytes);
        unsavedBytes = 0;
        restoredBytes = 0;
        savedNs = System.nanoTime();
        return version;
    }

    /** Marks a version's changes as unsaved again after its snapshot failed. */
    synchronized void onSnapshotFailed(final Version version) {
        SharedCache.setFailing(this, true);
        unsavedBytes += version.bytes;
        hasUnsavedWrites = uncommittedBytes > 0;
    }

    /** Frees a few pages of dropped tables and old versions. Returns false if there was nothing to free. */
    synchronized boolean reclaimPages() {
        try {
            return !isClosed && failure == null && arena().reclaim() > 0;
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    /** Rejects all further reads and writes. A final snapshot can still be taken. */
    synchronized void close() {
        isClosed = true;
        iterators.releaseAll();
        releaseCurrent();
    }

    /** Frees the store's pages. Call it after the final snapshot. */
    synchronized void free() {
        if (pendingSnapshot != null) {
            pendingSnapshot.pin.release();
            pendingSnapshot = null;
        }
        if (committed != null) {
            committed.release();
            committed = null;
        }
        SharedCache.setFailing(this, false);
        arena().close();
    }
}

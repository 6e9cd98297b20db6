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
 * The state of one store: its tables, and the changelog offsets that they include.
 *
 * <p>{@link #commit} writes the offsets into a table: nothing is copied, and nothing synced. A snapshot normally holds the state of a commit, so
 * after a crash the store opens with the offsets that belong to it. Restored records are committed from the start; a snapshot that has some beyond
 * its offsets only makes Kafka Streams apply them again. A transactional store pins the committed state before its first write after a commit.
 *
 * <p>Every method takes the lock of this object; a caller with several steps holds it around them.
 */
final class StorePages {
    /** Counted for each change besides its key and value. */
    private static final int ENTRY_BYTES = 32;

    private final String name;
    private final StreamsSettings settings;
    private final Tables tables;
    private final Map<String, Table> byName = new HashMap<>();
    private final StoreMeta meta;
    private final PinnedIterators iterators;
    private volatile boolean isClosed;
    /** Neither a snapshot nor a record has been seen: no offset can belong to this. */
    private boolean isBlank;
    private boolean isRestoring;
    private volatile Throwable failure;
    /** The state of the last commit; null unless the store is transactional and was written since. */
    private Pin committed;
    /** The state as it is now, for iterators; null since a change. */
    private Pin current;
    /** The state of a commit at which a snapshot was due, until the snapshot begins. */
    private Version waiting;
    private long uncommittedBytes;
    /** Committed, and in no snapshot. */
    private long unsavedBytes;
    /** Restored since the last commit, and in no snapshot. They make none due: without their offsets it would not shorten the next restore. */
    private long restoredBytes;
    /** Whether there are uncommitted writes that no snapshot has. */
    private boolean hasUnsavedWrites;
    private long savedNs = System.nanoTime();

    /** A state for a snapshot, and how many committed bytes it has that the snapshot before lacks. */
    record Version(Tables tables, Pin pin, long bytes) {
    }

    /** Which state a snapshot is wanted of. */
    enum Need {
        /** The committed one, if interval or size say so. */
        DUE,
        /** The committed one, if no snapshot has it. */
        COMMITTED,
        /** The current one, even with uncommitted writes; the committed one of a transactional store. */
        CURRENT
    }

    StorePages(final String name, final StreamsSettings settings, final Tables tables, final boolean isBlank) {
        this.name = name;
        this.settings = settings;
        this.tables = tables;
        this.isBlank = isBlank;
        tables.forgetNewest();
        meta = new StoreMeta(table(StoreMeta.TABLE));
        iterators = new PinnedIterators(name, () -> (long)arena().retiredPages() * arena().pageSize() > settings.memoryBytes() / 16);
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

    /** A table by name, created if there is none. */
    synchronized Table table(final String table) {
        Table found = byName.get(table);
        if (found == null) {
            final BTree tree = tables.table(table);
            found = new Table(tree == null ? tables.create(table) : tree);
            byName.put(table, found);
            forgetCurrent();
        }
        return found;
    }

    /** Of all tables with entries of the store. */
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

    /** Removes the key if the value is null. */
    synchronized void put(final Table table, final byte[] key, final byte[] value) {
        beforeChange((long)key.length + (value == null ? 0 : value.length));
        try {
            table.put(key, value);
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    /** Makes changes that need no commit, because they repeat what was committed before. Call it without the lock. */
    void restore(final Runnable changes) {
        SharedCache.makeRoom();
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
            }
            uncommittedBytes += bytes + ENTRY_BYTES;
            hasUnsavedWrites = true;
        }
        forgetCurrent();
        isBlank = false;
    }

    private void forgetCurrent() {
        if (current != null) {
            current.release();
            current = null;
        }
    }

    /** The state as it is now, held by the pin alone: pages that nobody holds are reused at once. */
    private Pin freeze() {
        tables.freeze();
        final Pin pin = tables.pinNewest();
        tables.forgetNewest();
        return pin;
    }

    /** What a reader sees while it holds the lock; null for the current state. */
    synchronized Pin version(final boolean isCommitted) {
        return isCommitted ? committed : null;
    }

    /** What a reader sees now, for longer. The caller releases it. */
    synchronized Pin pin(final boolean isCommitted) {
        if (isCommitted && committed != null) {
            return committed.again();
        }
        current = current == null ? freeze() : current;
        return current.again();
    }

    /** Null if the version lacks the table. */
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

    /** Needs no lock. */
    boolean isOpen() {
        return !isClosed;
    }

    /** Precedes every operation, and waits while the cache is short of frames. Needs no lock. */
    void checkReadable() {
        arena().memory().awaitFrames();
        if (isClosed) {
            throw new InvalidStateStoreException("Store " + name + " is currently closed");
        }
        if (failure != null) {
            throw failed();
        }
    }

    /** The state may be half changed: it is neither read nor saved from now on. */
    synchronized ProcessorStateException fail(final Throwable cause) {
        failure = failure == null ? cause : failure;
        return failed();
    }

    private ProcessorStateException failed() {
        return new ProcessorStateException("Store " + name + " has failed and must be reopened: " + failure, failure);
    }

    /** The changelog up to these offsets is in the state; see {@link StoreMeta#commit}. */
    synchronized void commit(final Map<TopicPartition, Long> offsets, final byte[] position) {
        checkReadable();
        if (isBlank) {
            return;
        }
        try {
            if (meta.commit(offsets, position)) {
                unsavedBytes += ENTRY_BYTES;
                forgetCurrent();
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
        if (!settings.isTransactional() && waiting == null && isDue()) {
            // The next write would make this state unreachable.
            waiting = capture(freeze());
        }
    }

    synchronized boolean isBlank() {
        return isBlank;
    }

    synchronized Map<TopicPartition, Long> offsets() {
        return meta.offsets();
    }

    synchronized long uncommittedBytes() {
        return uncommittedBytes;
    }

    private boolean isDue() {
        return unsavedBytes >= settings.snapshotChangedBytes() ||
            unsavedBytes > 0 && System.nanoTime() - savedNs >= TimeUnit.MILLISECONDS.toNanos(settings.snapshotIntervalMs());
    }

    /** The state to write a snapshot of; null if there is none for that need. The caller releases its pin. */
    synchronized Version takeVersion(final Need need) {
        final Version earlier = waiting;
        waiting = null;
        final Pin pin = failure != null || earlier != null && need == Need.DUE ? null : pinFor(need);
        if (pin == null) {
            return earlier;
        }
        if (earlier != null) {
            earlier.pin.release();
            unsavedBytes += earlier.bytes;
        }
        return capture(pin);
    }

    private Pin pinFor(final Need need) {
        if (need == Need.CURRENT && hasUnsavedWrites && !settings.isTransactional()) {
            if (settings.isExactlyOnce()) {
                meta.markOpenTransaction();
            }
            hasUnsavedWrites = false;
            return freeze();
        }
        if (need == Need.DUE ? !isDue() : unsavedBytes + restoredBytes == 0) {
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

    /** The snapshot of a version was not written. */
    synchronized void notSaved(final Version version) {
        unsavedBytes += version.bytes;
        hasUnsavedWrites = uncommittedBytes > 0;
    }

    /** Frees a few pages of dropped tables and old versions; false if there are none. */
    synchronized boolean tidy() {
        try {
            return !isClosed && failure == null && arena().tidy() > 0;
        } catch (final PageStateException ex) {
            throw fail(ex);
        }
    }

    /** Ends all reading and writing; a last snapshot can still be taken. */
    synchronized void close() {
        isClosed = true;
        iterators.releaseAll();
        forgetCurrent();
    }

    /** Gives the memory back, after the last snapshot. */
    synchronized void free() {
        if (waiting != null) {
            waiting.pin.release();
            waiting = null;
        }
        if (committed != null) {
            committed.release();
            committed = null;
        }
        arena().close();
    }
}

package io.cairn.streams;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import io.cairn.snapshot.LoadedSnapshot;
import io.cairn.snapshot.RestoreReport;
import io.cairn.snapshot.SnapshotContext;
import io.cairn.snapshot.SnapshotRequest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * The state of one store: trees that freeze together, among them the offsets of the changelog that they include.
 *
 * <p>{@link #commit} writes the offsets: nothing is copied, and nothing forced. What a snapshot holds is always the state of a commit, so after a
 * crash the store opens with the offsets that belong to it, whatever was written behind them. A transactional store keeps that state for its readers
 * too, and copies every page that it changes for the first time since.
 *
 * <p>Every method takes the lock of this object; a caller with several steps holds it around them. Readers of a {@link PinnedRoot} need none.
 */
final class StorePages implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StorePages.class);
    private static final int PAGE_BYTES = PageDescriptor.PAGE_SIZE_DEFAULT;
    private static final int EXTENT_PAGES = 1024;
    private static final int PAGES_MAX = 1 << 24;
    private static final int SLICE_BYTES = 128 << 10;
    private static final int ENTRY_BYTES = 32;
    private static final long CLOSE_SECONDS = 60;
    private static final String META = "meta";
    private static final String OFFSET = "offset/";
    private static final byte[] POSITION = "position".getBytes(StandardCharsets.UTF_8);

    private final String name;
    private final Tables tables;
    private final BTree meta;
    private final PageMemory memory;
    private final StoreSnapshots snapshots;
    private final UnsafeBuffer keyView = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer valueView = new UnsafeBuffer(0, 0);
    private final ValueView found = new ValueView();
    /** Neither a snapshot nor a record has been seen: no offset can belong to this. */
    private boolean isBlank;
    private boolean isClosed;
    private PageStateException failure;
    /** The state of the last commit; null where the store is not transactional. */
    private PinnedRoot committed;
    /** The state of a commit that the desk has not taken yet, and what holds it. */
    private SnapshotRequest waiting;
    private Pin waitingPin;
    /** The state as it is now, for readers; null since a change. */
    private PinnedRoot current;
    private long uncommittedBytes;
    private final boolean isTransactional;

    private StorePages(
        final String name,
        final Tables tables,
        final PageMemory memory,
        final StoreSnapshots snapshots,
        final boolean isBlank,
        final boolean isTransactional) {
        this.isTransactional = isTransactional;
        this.name = name;
        this.tables = tables;
        this.memory = memory;
        this.snapshots = snapshots;
        this.isBlank = isBlank;
        meta = table(META);
    }

    /**
     * Opens the newest snapshot, or a blank state.
     *
     * @param name      of the store.
     * @param directory of its own.
     * @param settings  of the application.
     * @return to be closed.
     */
    static StorePages open(final String name, final Path directory, final StreamsSettings settings) {
        MemoryBudget.SHARED.limit(settings.memoryBytes());
        final StorageIo storageIo = new MappedStorageIo();
        final SnapshotStore store = new SnapshotStore(new SnapshotContext()
            .dir(directory.resolve("snapshots"))
            .storageIo(storageIo)
            .anyCluster(true)
            .machineName("kafka-streams")
            .sliceBytes(SLICE_BYTES)
            .rateBytesPerSecond(settings.snapshotBytesPerSecond())
            .conclude());
        PageArena arena = null;
        try {
            final PageMemory[] memory = new PageMemory[1];
            final RestoreReport report = store.restoreNewest((pageSize, pageCount) -> {
                memory[0] = new PageMemory(storageIo, directory.resolve("scratch"), MemoryBudget.SHARED);
                return new PageArena(memory[0], pageSize, EXTENT_PAGES, PAGES_MAX);
            });
            report.findings().forEach(finding -> LOG.warn("Store {}: {}; an earlier snapshot or the changelog makes up for it", name, finding));
            final Tables tables;
            if (report.loaded().isPresent()) {
                tables = report.loaded().map(LoadedSnapshot::tables).get();
                arena = tables.arena();
            } else {
                memory[0] = new PageMemory(storageIo, directory.resolve("scratch"), MemoryBudget.SHARED);
                arena = new PageArena(memory[0], PAGE_BYTES, EXTENT_PAGES, PAGES_MAX);
                tables = new Tables(arena);
            }
            return new StorePages(
                name, tables, memory[0], new StoreSnapshots(store, settings), report.loaded().isEmpty(), settings.isTransactional());
        } catch (final RuntimeException ex) {
            store.close();
            if (arena != null) {
                arena.close();
            }
            throw ex;
        }
    }

    /** The trees of the store are there: this is its committed state. Before anything else is done with it. */
    synchronized void begin() {
        if (isTransactional) {
            committed = new PinnedRoot(tables, freeze());
        } else {
            tables.forgetNewest();
        }
        SnapshotDesk.open(this);
    }

    /** The state as it is now, held by the pin alone: pages that nobody holds are used again at once. */
    private Pin freeze() {
        tables.freeze();
        final Pin pin = tables.pinNewest();
        tables.forgetNewest();
        return pin;
    }

    String name() {
        return name;
    }

    StoreSnapshots snapshots() {
        return snapshots;
    }

    /** By the desk: the committed state, where it is time to write it; else null. */
    synchronized SnapshotRequest dueSnapshot() {
        if (waiting == null && !isClosed && snapshots.isDue()) {
            prepareSnapshot();
        }
        final SnapshotRequest due = isClosed ? null : waiting;
        if (due != null) {
            waiting = null;
            waitingPin = null;
        }
        return due;
    }

    /** Takes hold of the committed state, where it can be had. */
    private void prepareSnapshot() {
        if (isTransactional || uncommittedBytes == 0) {
            waitingPin = isTransactional ? committed.pinAgain() : freeze();
            waiting = snapshots.next(tables, waitingPin);
        }
    }

    /** By the desk. */
    synchronized void snapshotEnded(final boolean isWritten) {
        snapshots.ended(isWritten);
    }

    /** A tree by name, made where there is none. */
    synchronized BTree table(final String table) {
        final BTree tree = tables.table(table);
        return tree == null ? tables.create(table) : tree;
    }

    synchronized void forEachTable(final BiConsumer<String, BTree> consumer) {
        tables.forEach((id, table, size) -> consumer.accept(table, tables.table(id)));
    }

    synchronized void drop(final String table) {
        change(0, 0);
        tables.drop(table);
    }

    /** Puts or, where the value is null, removes. */
    synchronized void put(final BTree tree, final byte[] key, final byte[] value) {
        change(key.length, value == null ? 0 : value.length);
        keyView.wrap(key);
        try {
            if (value == null) {
                tree.remove(keyView, 0, key.length);
            } else {
                valueView.wrap(value);
                tree.put(keyView, 0, key.length, valueView, 0, value.length);
            }
        } catch (final PageStateException ex) {
            failure = ex;
            throw new ProcessorStateException("Store " + name + " is out of memory and closed for writing: " + ex.getMessage(), ex);
        }
    }

    synchronized byte[] get(final BTree tree, final byte[] key) {
        if (key.length > PageDescriptor.KEY_LENGTH_MAX) {
            return null;
        }
        checkOpen();
        keyView.wrap(key);
        return tree.find(keyView, 0, key.length, found) ? copy(found) : null;
    }

    /** A reader may have come for the lock before the store was closed, and got it afterwards. */
    private void checkOpen() {
        if (isClosed) {
            throw new InvalidStateStoreException("Store " + name + " is currently closed");
        }
    }

    static byte[] copy(final ValueView value) {
        final byte[] bytes = new byte[value.length()];
        value.copyTo(0, new UnsafeBuffer(bytes), 0, bytes.length);
        return bytes;
    }

    /** Refuses a change that could not end, before it begins. */
    private void change(final int keyBytes, final int valueBytes) {
        if (keyBytes > PageDescriptor.KEY_LENGTH_MAX) {
            throw new ProcessorStateException("Store " + name + " takes keys of at most " + PageDescriptor.KEY_LENGTH_MAX +
                " bytes, and this one has " + keyBytes +
                " (those of windows with 12 bytes of their own, those of sessions with 16): shorten it, or keep this store in RocksDB");
        }
        if (failure != null) {
            throw new ProcessorStateException("Store " + name + " is closed for writing since it ran out of memory", failure);
        }
        if (!hasRoom(tables.pagesFor(1, valueBytes))) {
            throw new ProcessorStateException("Store " + name + " has no memory for another entry: the stores of this process use " +
                (MemoryBudget.SHARED.usedBytes() >> 20) + " of " + (MemoryBudget.SHARED.limitBytes() >> 20) + " MiB (" + StreamsSettings.MEMORY +
                "), and the disk of state.dir has no room for the rest");
        }
        if (current != null) {
            current.letGo();
            current = null;
        }
        isBlank = false;
        uncommittedBytes += keyBytes + valueBytes + ENTRY_BYTES;
    }

    private boolean hasRoom(final long neededPages) {
        final PageArena arena = tables.arena();
        long missing = neededPages - freePages(arena);
        if (missing <= 0 || memory.reserve((int)((missing + EXTENT_PAGES - 1) / EXTENT_PAGES), EXTENT_PAGES * arena.pageSize())) {
            return true;
        }
        freeze().release();
        arena.reclaimAll();
        missing = neededPages - freePages(arena);
        return missing <= 0;
    }

    private long freePages(final PageArena arena) {
        return arena.freePages() + (long)memory.extents() * EXTENT_PAGES - arena.pageCount();
    }

    /** The state as it is now. The caller lets go of it. */
    synchronized PinnedRoot current() {
        checkOpen();
        if (current == null) {
            current = new PinnedRoot(tables, freeze());
        }
        return current.hold();
    }

    /** The state of the last commit, or of now where the store is not transactional. The caller lets go of it. */
    synchronized PinnedRoot committed() {
        checkOpen();
        return isTransactional ? committed.hold() : current();
    }

    /**
     * The changelog up to these offsets is in the state.
     *
     * @param offsets  by partition; null for one that is not known any more. None at all for a store without a changelog.
     * @param position of the inputs.
     */
    synchronized void commit(final Map<TopicPartition, Long> offsets, final byte[] position) {
        if (isBlank || failure != null) {
            // Kafka Streams hands on offsets that another kind of store left in the same directory: none of that is here.
            return;
        }
        boolean isChanged = uncommittedBytes > 0;
        isChanged |= putMeta(POSITION, position);
        if (offsets.isEmpty()) {
            isChanged |= forgetOffsets();
        }
        for (final Map.Entry<TopicPartition, Long> entry : offsets.entrySet()) {
            isChanged |= putMeta(offsetKey(entry.getKey()),
                entry.getValue() == null ? null : ByteBuffer.allocate(Long.BYTES).putLong(entry.getValue()).array());
        }
        if (isChanged) {
            snapshots.committed(uncommittedBytes);
            uncommittedBytes = 0;
            if (isTransactional) {
                committed.letGo();
                committed = new PinnedRoot(tables, freeze());
            } else if (waiting == null && snapshots.isDue()) {
                prepareSnapshot();
            }
        }
    }

    private boolean putMeta(final byte[] key, final byte[] value) {
        if (Arrays.equals(get(meta, key), value)) {
            return false;
        }
        put(meta, key, value);
        return true;
    }

    private boolean forgetOffsets() {
        final byte[] first = OFFSET.getBytes(StandardCharsets.UTF_8);
        final List<byte[]> keys = new ArrayList<>();
        final BTreeCursor cursor = meta.cursor();
        for (boolean on = cursor.seek(new UnsafeBuffer(first), 0, first.length); on; on = cursor.next()) {
            final byte[] key = new byte[cursor.keyLength()];
            cursor.copyKey(new UnsafeBuffer(key), 0);
            if (!new String(key, StandardCharsets.UTF_8).startsWith(OFFSET)) {
                break;
            }
            keys.add(key);
        }
        keys.forEach(key -> put(meta, key, null));
        return !keys.isEmpty();
    }

    private static byte[] offsetKey(final TopicPartition partition) {
        return (OFFSET + partition).getBytes(StandardCharsets.UTF_8);
    }

    /** Whether nothing was ever in it. */
    synchronized boolean isBlank() {
        return isBlank;
    }

    /** The offset of the last commit; null where there is none. */
    synchronized Long offset(final TopicPartition partition) {
        final byte[] offset = get(meta, offsetKey(partition));
        return offset == null ? null : ByteBuffer.wrap(offset).getLong();
    }

    /** The position of the last commit; null where there is none. */
    synchronized byte[] position() {
        return get(meta, POSITION);
    }

    synchronized long uncommittedBytes() {
        return uncommittedBytes;
    }

    /**
     * Writes the committed state where no snapshot has it, for a minute at most. What came behind the last commit is forgotten.
     */
    @Override
    public void close() {
        final SnapshotDesk.Closing closing;
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            if (current != null) {
                current.letGo();
                current = null;
            }
            if (snapshots.isNeeded() && (isTransactional || uncommittedBytes == 0)) {
                if (waiting != null) {
                    waitingPin.release();
                }
                prepareSnapshot();
            }
            closing = new SnapshotDesk.Closing(this, waiting, new CountDownLatch(1));
            if (committed != null) {
                committed.letGo();
            }
        }
        SnapshotDesk.close(closing);
        if (!awaitEnd(closing.ended())) {
            LOG.warn("Store {} was closed without a last snapshot: the disk takes longer than {} s", name, CLOSE_SECONDS);
        }
        tables.arena().close();
    }

    /** An interrupt does not shorten it: the directory may be somebody else's afterwards. */
    private static boolean awaitEnd(final CountDownLatch ended) {
        final long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_SECONDS);
        boolean isInterrupted = false;
        boolean isEnded = false;
        while (!isEnded && System.nanoTime() < deadlineNs) {
            try {
                isEnded = ended.await(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return isEnded;
    }
}

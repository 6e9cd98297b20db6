package io.cairn.bench.peers.service;

import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A baseline made of Cairn's own parts, without the engine. A put is encoded and checksummed, and then appended to the log and applied to the tree
 * under one lock. Reads take the same lock. No put waits for an fsync, and there are no snapshots and no recovery.
 *
 * <p>Two background threads keep the disk bounded: one fsyncs and releases full segments, and the other prepares and recycles them.
 */
final class BareLoop implements SharedStore {
    private static final int TERM = 1;
    private static final int PAGE_BYTES = 4096;
    private static final int PAGES_MAX = 1 << 24;
    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long RETRY_NS = TimeUnit.MICROSECONDS.toNanos(50);

    /** Guards the tree, the index and appends to the log. */
    private final ReentrantLock lock = new ReentrantLock();
    private List<BackgroundLoop> background = List.of();
    private WriteAheadLog log;
    private PageArena arena;
    private BTree tree;
    private long index;

    @Override
    public String configuration() {
        return "a baseline, not a product: one ReentrantLock, a checksum, WriteAheadLog.append and BTree.put; no snapshots, no recovery";
    }

    @Override
    public boolean isBaseline() {
        return true;
    }

    @Override
    public Optional<String> unsupported(final Workload workload) {
        if (workload.uses(Mix.Operation.INCREMENT) || workload.cacheBytes() > 0) {
            return Optional.of("the bare loop has no counters and no cache to limit");
        }
        if (workload.timeToLive() != null || workload.mix().share(Mix.Operation.TRANSACTION) > 0) {
            return Optional.of("the bare loop has no times to live and no transactions");
        }
        if (workload.uses(Mix.Operation.COUNT)) {
            return Optional.of("the bare loop does not count ranges");
        }
        return workload.isSynced() ? Optional.of("the bare loop never waits for an fsync; use --durability os") : Optional.empty();
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        arena = new PageArena(new AnonymousExtentSource(true), PAGE_BYTES, PageArena.EXTENT_PAGES_DEFAULT, PAGES_MAX);
        tree = new Tables(arena).create("bench");
        log = new WriteAheadLog(new WalContext().dir(directory).storageIo(new MappedStorageIo()).acknowledgesUnforced(true).conclude());
        index = log.lastIndex();
        background = List.of(
            new BackgroundLoop("bare-allocator", IDLE_NS, log.allocator()::doWork),
            new BackgroundLoop("bare-release", IDLE_NS, this::syncAndCompact));
        background.forEach(BackgroundLoop::start);
    }

    private int syncAndCompact() {
        final int entries = log.forceFull();
        if (entries > 0) {
            log.releasePrefix(WriteAheadLog.index(log.durablePosition()) + 1);
        }
        return entries;
    }

    @Override
    public Client newClient() {
        return new BareCalls();
    }

    @Override
    public void close() {
        // If a thread cannot be stopped, this throws and the log's memory stays mapped, because the thread may still use it.
        CloseHelper.closeAll(background.stream().<AutoCloseable>map(loop -> loop::stop).toList());
        CloseHelper.closeAll(log, arena);
        log = null;
        arena = null;
    }

    private final class BareCalls implements Client {
        private final KeyValueCommands commands = new KeyValueCommands();
        private final ExpandableArrayBuffer command = new ExpandableArrayBuffer();
        private final UnsafeBuffer keyView = new UnsafeBuffer(0, 0);
        private final UnsafeBuffer valueView = new UnsafeBuffer(0, 0);
        private final ValueView foundValue = new ValueView();

        @Override
        public byte[] get(final byte[] key) {
            keyView.wrap(key);
            lock.lock();
            try {
                return tree.find(keyView, 0, key.length, foundValue) ? copyFoundValue() : null;
            } finally {
                lock.unlock();
            }
        }

        private byte[] copyFoundValue() {
            final byte[] value = new byte[foundValue.length()];
            valueView.wrap(value);
            foundValue.copyTo(0, valueView, 0, value.length);
            return value;
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            keyView.wrap(key);
            valueView.wrap(value);
            final int length = commands.encodePut(command, 0, KeyValueCommands.DEFAULT_TABLE, keyView, 0, key.length, valueView, 0, value.length,
                NO_EXPIRY);
            final int crc = Crc32c.compute(command, 0, length);
            lock.lock();
            try {
                append(length, crc);
                tree.put(keyView, 0, key.length, valueView, 0, value.length);
            } finally {
                lock.unlock();
            }
        }

        private void append(final int length, final int crc) {
            long result;
            while ((result = log.append(RecordDescriptor.COMMAND, 0, index + 1, TERM, 1, crc, command, 0, length)) == WriteAheadLog.NOT_READY) {
                background.forEach(BackgroundLoop::checkFailure);
                LockSupport.parkNanos(RETRY_NS);
            }
            if (result < 0) {
                throw new IllegalStateException(result == WriteAheadLog.NO_SPACE ? "the disk is full" : "the record is too long for the log");
            }
            index = result;
            log.publish();
        }

        @Override
        public void putAll(final List<Row> rows) {
            lock.lock();
            try {
                rows.forEach(row -> put(row.key(), row.value()));
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void deleteAll(final List<byte[]> keys) {
            lock.lock();
            try {
                for (final byte[] key : keys) {
                    keyView.wrap(key);
                    final int length = commands.encodeDelete(command, 0, KeyValueCommands.DEFAULT_TABLE, keyView, 0, key.length);
                    append(length, Crc32c.compute(command, 0, length));
                    tree.remove(keyView, 0, key.length);
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public List<Row> scan(final byte[] from, final int rowsMax) {
            final List<Row> rows = new ArrayList<>(rowsMax);
            keyView.wrap(from);
            lock.lock();
            try {
                final BTreeCursor cursor = tree.cursor();
                for (boolean hasRow = cursor.seek(keyView, 0, from.length); hasRow; hasRow = rows.size() < rowsMax && cursor.next()) {
                    final byte[] key = new byte[cursor.keyLength()];
                    cursor.key().getBytes(0, key);
                    cursor.value(foundValue);
                    rows.add(new Row(key, copyFoundValue()));
                }
            } finally {
                lock.unlock();
            }
            return rows;
        }
    }
}

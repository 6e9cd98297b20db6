package io.cairn.bench.peers.store;

import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.DirectBufferProxy;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * LMDB with one read transaction and one cursor per thread, renewed for each operation.
 */
public final class SharedLmdb implements PeerStore {
    private static final int KEY_BYTES_MAX = 511;
    private static final long MAP_BYTES_MIN = 16L << 30;
    /**
     * Ratio of map size to data size. Pages are half full after random inserts, and a descheduled reader pins old versions. The file is sparse, so
     * the surplus uses no disk.
     */
    private static final int MAP_PER_STATE = 16;

    private final long stateBytes;
    private Env<DirectBuffer> environment;
    private Dbi<DirectBuffer> database;

    public SharedLmdb(final long stateBytes) {
        this.stateBytes = stateBytes;
    }

    @Override
    public String configuration() {
        return "LMDB with lmdbjava " + LibraryVersion.fromJarName(Env.class) + " (argument checks off, Agrona buffers), MDB_NOTLS, MDB_NORDAHEAD; "
            + "without fsync: MDB_WRITEMAP, MDB_NOSYNC; one transaction for each put or batch, one renewed read transaction per thread";
    }

    @Override
    public Optional<String> unsupported(final Workload workload) {
        if (workload.uses(Mix.Operation.INCREMENT) || workload.cacheBytes() > 0) {
            return Optional.of("LMDB has no counters and no cache to limit");
        }
        if (workload.timeToLive() != null) {
            return Optional.of("LMDB has no times to live");
        }
        return workload.keyBytesMax() > KEY_BYTES_MAX ? Optional.of("LMDB's keys have at most " + KEY_BYTES_MAX + " bytes") : Optional.empty();
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        System.setProperty(Env.DISABLE_CHECKS_PROP, "true");
        final List<EnvFlags> flags = new ArrayList<>(List.of(EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD));
        // With fsync the map is read-only, because syncing a writable map takes longer.
        if (!isSynced) {
            flags.addAll(List.of(EnvFlags.MDB_WRITEMAP, EnvFlags.MDB_NOSYNC));
        }
        environment = Env.create(DirectBufferProxy.PROXY_DB).setMapSize(Math.max(MAP_BYTES_MIN, MAP_PER_STATE * stateBytes))
            .setMaxReaders(2 * Workload.THREADS_MAX).open(directory.toFile(), flags.toArray(new EnvFlags[0]));
        // The unnamed database. A named one would be looked up again in every transaction and add a page write to each commit.
        database = environment.openDbi((byte[]) null, DbiFlags.MDB_CREATE);
    }

    @Override
    public PeerClient newClient() {
        return new LmdbCalls();
    }

    @Override
    public void close() {
        CloseHelper.close(environment);
        environment = null;
    }

    private static byte[] copy(final DirectBuffer buffer) {
        final byte[] bytes = new byte[buffer.capacity()];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    private static boolean isBelow(final DirectBuffer key, final byte[] bound) {
        final int length = Math.min(key.capacity(), bound.length);
        for (int i = 0; i < length; i++) {
            if (key.getByte(i) != bound[i]) {
                return Byte.compareUnsigned(key.getByte(i), bound[i]) < 0;
            }
        }
        return key.capacity() < bound.length;
    }

    /** Copies a key or value to native memory, which LMDB requires for its arguments. */
    private static final class NativeArgument {
        private final UnsafeBuffer memory = new UnsafeBuffer(0, 0);
        private final UnsafeBuffer view = new UnsafeBuffer(0, 0);

        DirectBuffer wrapCopy(final byte[] bytes) {
            if (memory.capacity() < bytes.length) {
                memory.wrap(BufferUtil.allocateDirectAligned(2 * bytes.length, BitUtil.CACHE_LINE_LENGTH));
            }
            memory.putBytes(0, bytes);
            view.wrap(memory.addressOffset(), bytes.length);
            return view;
        }
    }

    private final class LmdbCalls implements PeerClient {
        private final NativeArgument nativeKey = new NativeArgument();
        private final NativeArgument nativeValue = new NativeArgument();
        private final Txn<DirectBuffer> readTransaction = environment.txnRead();
        private final Cursor<DirectBuffer> cursor = database.openCursor(readTransaction);
        private boolean isPinned;

        LmdbCalls() {
            readTransaction.reset();
        }

        @Override
        public byte[] get(final byte[] key) {
            readTransaction.renew();
            try {
                final DirectBuffer value = database.get(readTransaction, nativeKey.wrapCopy(key));
                return value == null ? null : copy(value);
            } finally {
                readTransaction.reset();
            }
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            database.put(nativeKey.wrapCopy(key), nativeValue.wrapCopy(value));
        }

        @Override
        public void putAll(final List<Row> rows) {
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                rows.forEach(row -> database.put(writing, nativeKey.wrapCopy(row.key()), nativeValue.wrapCopy(row.value())));
                writing.commit();
            }
        }

        @Override
        public List<byte[]> replace(final List<Row> rows, final Duration ignored) {
            final List<byte[]> old = new ArrayList<>(rows.size());
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                for (final Row row : rows) {
                    final DirectBuffer found = database.get(writing, nativeKey.wrapCopy(row.key()));
                    old.add(found == null ? null : copy(found));
                }
                for (int i = 0; i < rows.size(); i++) {
                    if (old.get(i) != null) {
                        database.put(writing, nativeKey.wrapCopy(rows.get(i).key()), nativeValue.wrapCopy(rows.get(i).value()));
                    }
                }
                writing.commit();
            }
            return old;
        }

        /** LMDB has a count only for a whole database, so this moves a cursor, and compares each key in place. */
        @Override
        public long count(final byte[] from, final byte[] to) {
            long count = 0;
            readTransaction.renew();
            try {
                cursor.renew(readTransaction);
                boolean hasRow = cursor.get(nativeKey.wrapCopy(from), GetOp.MDB_SET_RANGE);
                for (; hasRow && isBelow(cursor.key(), to); hasRow = cursor.next()) {
                    count++;
                }
            } finally {
                readTransaction.reset();
            }
            return count;
        }

        @Override
        public void deleteAll(final List<byte[]> keys) {
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                keys.forEach(key -> database.delete(writing, nativeKey.wrapCopy(key)));
                writing.commit();
            }
        }

        @Override
        public void deleteRanges(final List<KeyRange> ranges) {
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                try (Cursor<DirectBuffer> deleting = database.openCursor(writing)) {
                    for (final KeyRange range : ranges) {
                        final byte[] end = range.to();
                        boolean hasRow = deleting.get(nativeKey.wrapCopy(range.from()), GetOp.MDB_SET_RANGE);
                        while (hasRow && isBelow(deleting.key(), end)) {
                            deleting.delete();
                            hasRow = deleting.next();
                        }
                    }
                }
                writing.commit();
            }
        }

        @Override
        public List<Row> scan(final byte[] from, final int rowsMax) {
            final List<Row> rows = new ArrayList<>(rowsMax);
            readTransaction.renew();
            try {
                cursor.renew(readTransaction);
                boolean hasRow = cursor.get(nativeKey.wrapCopy(from), GetOp.MDB_SET_RANGE);
                while (hasRow) {
                    rows.add(new Row(copy(cursor.key()), copy(cursor.val())));
                    hasRow = rows.size() < rowsMax && cursor.next();
                }
            } finally {
                readTransaction.reset();
            }
            return rows;
        }

        @Override
        public long firstLong(final byte[] key, final int valueBytes) {
            beginRead();
            try {
                final DirectBuffer found = database.get(readTransaction, nativeKey.wrapCopy(key));
                return found != null && found.capacity() == valueBytes ? found.getLong(0, ByteOrder.LITTLE_ENDIAN) : ABSENT;
            } finally {
                endRead();
            }
        }

        @Override
        public long sum(final byte[] from, final int rowsMax, final int valueBytes) {
            long sum = ABSENT;
            beginRead();
            try {
                cursor.renew(readTransaction);
                boolean hasRow = cursor.get(nativeKey.wrapCopy(from), GetOp.MDB_SET_RANGE);
                for (int row = 0; row < rowsMax && hasRow; row++, hasRow = cursor.next()) {
                    sum = Math.abs(sum + cursor.key().capacity() + cursor.val().getLong(0, ByteOrder.LITTLE_ENDIAN));
                }
            } finally {
                endRead();
            }
            return sum;
        }

        @Override
        public void pin() {
            readTransaction.renew();
            isPinned = true;
        }

        private void beginRead() {
            if (!isPinned) {
                readTransaction.renew();
            }
        }

        private void endRead() {
            if (!isPinned) {
                readTransaction.reset();
            }
        }

        @Override
        public void close() {
            CloseHelper.closeAll(cursor, readTransaction);
        }
    }
}

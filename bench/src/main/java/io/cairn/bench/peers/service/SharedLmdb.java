package io.cairn.bench.peers.service;

import io.cairn.bench.peers.LmdbEnvironment;
import io.cairn.bench.workload.ServiceData;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.ValueSizes;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * LMDB with one read transaction and one cursor per thread, renewed for each operation.
 */
final class SharedLmdb implements SharedStore {
    private final long stateBytes;
    private final int valueBytesMax;
    private Env<DirectBuffer> environment;
    private Dbi<DirectBuffer> database;

    SharedLmdb(final long stateBytes, final ValueSizes sizes) {
        valueBytesMax = sizes.boundBytes();
        this.stateBytes = stateBytes;
    }

    @Override
    public String configuration() {
        return LmdbEnvironment.configuration();
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        environment = LmdbEnvironment.open(directory, isSynced, stateBytes, 2 * Workload.THREADS_MAX);
        database = LmdbEnvironment.database(environment);
    }

    @Override
    public Client newClient() {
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

    /** Copies a key or value to native memory, which LMDB requires for its arguments. */
    private static final class NativeArgument {
        private final UnsafeBuffer memory;
        private final UnsafeBuffer view = new UnsafeBuffer(0, 0);

        NativeArgument(final int capacity) {
            memory = new UnsafeBuffer(BufferUtil.allocateDirectAligned(capacity + BitUtil.CACHE_LINE_LENGTH, BitUtil.CACHE_LINE_LENGTH));
        }

        DirectBuffer of(final byte[] bytes) {
            memory.putBytes(0, bytes);
            view.wrap(memory.addressOffset(), bytes.length);
            return view;
        }
    }

    private final class LmdbCalls implements Client {
        private final NativeArgument nativeKey = new NativeArgument(ServiceData.KEY_BYTES_MAX);
        private final NativeArgument nativeValue = new NativeArgument(valueBytesMax);
        private final Txn<DirectBuffer> reading = environment.txnRead();
        private final Cursor<DirectBuffer> cursor = database.openCursor(reading);

        LmdbCalls() {
            reading.reset();
        }

        @Override
        public byte[] get(final byte[] key) {
            reading.renew();
            try {
                final DirectBuffer value = database.get(reading, nativeKey.of(key));
                return value == null ? null : copy(value);
            } finally {
                reading.reset();
            }
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            database.put(nativeKey.of(key), nativeValue.of(value));
        }

        @Override
        public void putAll(final List<Row> rows) {
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                rows.forEach(row -> database.put(writing, nativeKey.of(row.key()), nativeValue.of(row.value())));
                writing.commit();
            }
        }

        @Override
        public void deleteAll(final List<byte[]> keys) {
            try (Txn<DirectBuffer> writing = environment.txnWrite()) {
                keys.forEach(key -> database.delete(writing, nativeKey.of(key)));
                writing.commit();
            }
        }

        @Override
        public List<Row> scan(final byte[] from, final int rowsMax) {
            final List<Row> rows = new ArrayList<>(rowsMax);
            reading.renew();
            try {
                cursor.renew(reading);
                boolean hasRow = cursor.get(nativeKey.of(from), GetOp.MDB_SET_RANGE);
                while (hasRow) {
                    rows.add(new Row(copy(cursor.key()), copy(cursor.val())));
                    hasRow = rows.size() < rowsMax && cursor.next();
                }
            } finally {
                reading.reset();
            }
            return rows;
        }

        @Override
        public void close() {
            CloseHelper.closeAll(cursor, reading);
        }
    }
}

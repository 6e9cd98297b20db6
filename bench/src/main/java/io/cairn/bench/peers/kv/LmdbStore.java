package io.cairn.bench.peers.kv;

import io.cairn.bench.peers.LmdbEnvironment;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/** LMDB through lmdbjava with Agrona buffers. Reads renew a single transaction instead of creating one each time. */
final class LmdbStore implements Store {
    private final int valueBytes;
    private final long stateBytes;
    private final UnsafeBuffer key = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer value = new UnsafeBuffer(0, 0);
    private Env<DirectBuffer> environment;
    private Dbi<DirectBuffer> database;
    private Txn<DirectBuffer> reading;
    private Txn<DirectBuffer> writing;
    private boolean isPinned;

    LmdbStore(final int valueBytes, final long stateBytes) {
        this.valueBytes = valueBytes;
        this.stateBytes = stateBytes;
    }

    @Override
    public String configuration() {
        return LmdbEnvironment.configuration();
    }

    @Override
    public void open(final Path directory, final boolean isForced) {
        environment = LmdbEnvironment.open(directory, isForced, stateBytes, 2);
        database = LmdbEnvironment.database(environment);
        reading = environment.txnRead();
        reading.reset();
    }

    @Override
    public void put(final ByteBuffer keyBytes, final ByteBuffer bytes) {
        begin();
        add(keyBytes, bytes);
        commit();
    }

    @Override
    public void begin() {
        writing = environment.txnWrite();
    }

    @Override
    public void add(final ByteBuffer keyBytes, final ByteBuffer bytes) {
        key.wrap(keyBytes);
        value.wrap(bytes);
        database.put(writing, key, value);
    }

    @Override
    public void commit() {
        writing.commit();
        writing.close();
        writing = null;
    }

    @Override
    public long get(final ByteBuffer keyBytes) {
        key.wrap(keyBytes);
        beginRead();
        try {
            final DirectBuffer found = database.get(reading, key);
            return found != null && found.capacity() == valueBytes ? found.getLong(0, ByteOrder.LITTLE_ENDIAN) : MISSING;
        } finally {
            endRead();
        }
    }

    @Override
    public long scan(final ByteBuffer from, final int rowsMax) {
        long mixed = MISSING;
        key.wrap(from);
        beginRead();
        try (Cursor<DirectBuffer> rows = database.openCursor(reading)) {
            boolean isThere = rows.get(key, GetOp.MDB_SET_RANGE);
            for (int row = 0; row < rowsMax && isThere; row++) {
                mixed = Math.abs(mixed + rows.key().capacity() + rows.val().getLong(0, ByteOrder.LITTLE_ENDIAN));
                isThere = rows.next();
            }
        } finally {
            endRead();
        }
        return mixed;
    }

    private void beginRead() {
        if (!isPinned) {
            reading.renew();
        }
    }

    private void endRead() {
        if (!isPinned) {
            reading.reset();
        }
    }

    @Override
    public void pin() {
        reading.renew();
        isPinned = true;
    }

    @Override
    public void release() {
        isPinned = false;
        reading.reset();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(writing, reading, environment);
        isPinned = false;
        writing = null;
        reading = null;
        environment = null;
    }
}

package io.cairn.bench.peers.store;

import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.ycsb.YcsbRunner;
import org.rocksdb.RocksDBException;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

import static io.cairn.bench.ycsb.Records.bytes;
import static io.cairn.bench.ycsb.Records.decode;
import static io.cairn.bench.ycsb.Records.drain;
import static io.cairn.bench.ycsb.Records.encode;
import static io.cairn.bench.ycsb.Records.select;

/**
 * The YCSB binding for RocksDB, with the settings of the other suites and without fsync. YCSB creates one instance per thread, and all share one
 * database, which holds the one table of the core workloads.
 */
public final class RocksBinding extends DB {
    /** About the size of a default record with its key. It only sizes the cache. */
    private static final int RECORD_BYTES = 1_200;
    /** An update locks its key, so that concurrent updates of different fields are not lost, as in Cairn's binding. */
    private static final Object[] LOCKS = Stream.generate(Object::new).limit(1_024).toArray();

    // Guarded by the class's monitor.
    private static SharedRocks store;
    private static int users;

    private SharedStore.Client client;

    /** Called by YCSB through reflection. */
    public RocksBinding() {
    }

    @Override
    public void init() throws DBException {
        final String directory = getProperties().getProperty(YcsbRunner.ROCKSDB_DIRECTORY);
        if (directory == null) {
            throw new DBException("no data directory: add -p " + YcsbRunner.ROCKSDB_DIRECTORY + "=DIR");
        }
        synchronized (RocksBinding.class) {
            if (users == 0) {
                store = new SharedRocks(RECORD_BYTES * Long.parseLong(getProperties().getProperty("recordcount", "1")));
                try {
                    store.open(Path.of(directory), false);
                } catch (final RocksDBException ex) {
                    throw new DBException(ex.getMessage(), ex);
                }
            }
            client = store.newClient();
            users++;
        }
    }

    @Override
    public void cleanup() {
        client.close();
        synchronized (RocksBinding.class) {
            if (--users == 0) {
                store.close();
            }
        }
    }

    @Override
    public Status read(final String table, final String key, final Set<String> fields, final Map<String, ByteIterator> result) {
        return call(() -> {
            final byte[] value = client.get(bytes(key));
            if (value == null) {
                return Status.NOT_FOUND;
            }
            result.putAll(select(value, fields));
            return Status.OK;
        });
    }

    @Override
    public Status scan(
        final String table, final String from, final int count, final Set<String> fields, final Vector<HashMap<String, ByteIterator>> result) {
        return call(() -> {
            client.scan(bytes(from), count).forEach(row -> result.add(select(row.value(), fields)));
            return Status.OK;
        });
    }

    @Override
    public Status update(final String table, final String key, final Map<String, ByteIterator> values) {
        final Map<String, byte[]> changes = drain(values);
        return call(() -> {
            synchronized (LOCKS[Math.floorMod(key.hashCode(), LOCKS.length)]) {
                final byte[] before = client.get(bytes(key));
                if (before == null) {
                    return Status.NOT_FOUND;
                }
                final Map<String, byte[]> fields = decode(before);
                fields.putAll(changes);
                client.put(bytes(key), encode(fields));
                return Status.OK;
            }
        });
    }

    @Override
    public Status insert(final String table, final String key, final Map<String, ByteIterator> values) {
        return call(() -> {
            client.put(bytes(key), encode(drain(values)));
            return Status.OK;
        });
    }

    @Override
    public Status delete(final String table, final String key) {
        return call(() -> {
            client.delete(bytes(key));
            return Status.OK;
        });
    }

    /** Converts exceptions to an error status, which YCSB counts. */
    private static Status call(final Callable<Status> operation) {
        try {
            return operation.call();
        } catch (final Exception ex) {
            System.err.println(ex);
            return Status.ERROR;
        }
    }
}

package io.cairn.bench.ycsb;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import org.agrona.CloseHelper;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.Vector;
import java.util.function.Function;

import static io.cairn.bench.ycsb.Records.bytes;
import static io.cairn.bench.ycsb.Records.decode;
import static io.cairn.bench.ycsb.Records.drain;
import static io.cairn.bench.ycsb.Records.encode;
import static io.cairn.bench.ycsb.Records.select;

/**
 * The YCSB binding for Cairn: {@code site.ycsb.Client -db io.cairn.bench.ycsb.CairnBinding -p cairn.dir=DIR}. YCSB creates one instance per thread,
 * and all instances share one embedded engine and one {@link KeyValueStore}. A YCSB table maps to a Cairn table, and a record to one value. The
 * properties {@code cairn.profile}, {@code cairn.config} (a file) and {@code cairn.set.KEY} configure the engine.
 */
public final class CairnBinding extends DB {
    static final String DIRECTORY = "cairn.dir";
    static final String PROFILE = "cairn.profile";
    static final String CONFIG = "cairn.config";
    static final String SETTING = "cairn.set.";

    private static final int UPDATE_ATTEMPTS_MAX = 10_000;

    // The engine shared by all instances. Guarded by the class's monitor.
    private static StorageEngine engine;
    private static KeyValueStore store;
    private static int users;

    private final Map<String, KeyValueTable> tables = new HashMap<>();

    /** Called by YCSB through reflection. */
    public CairnBinding() {
    }

    @Override
    public void init() throws DBException {
        synchronized (CairnBinding.class) {
            if (users == 0) {
                engine = launch(getProperties());
                store = engine.keyValueStore();
            }
            users++;
        }
    }

    private static StorageEngine launch(final Properties properties) throws DBException {
        if (properties.getProperty(DIRECTORY) == null) {
            throw new DBException("no data directory: add -p " + DIRECTORY + "=DIR");
        }
        try {
            final EngineContext context = new EngineContext().dataDirectory(Path.of(properties.getProperty(DIRECTORY)));
            Optional.ofNullable(properties.getProperty(CONFIG)).map(Path::of).ifPresent(context::configurationFile);
            Optional.ofNullable(properties.getProperty(PROFILE)).ifPresent(context::profile);
            properties.stringPropertyNames().stream().filter(name -> name.startsWith(SETTING))
                .forEach(name -> context.set(name.substring(SETTING.length()), properties.getProperty(name)));
            return StorageEngine.launch(context);
        } catch (final RuntimeException ex) {
            throw new DBException(ex.getMessage(), ex);
        }
    }

    @Override
    public void cleanup() {
        synchronized (CairnBinding.class) {
            if (--users == 0) {
                CloseHelper.closeAll(store, engine);
            }
        }
    }

    @Override
    public Status read(final String table, final String key, final Set<String> fields, final Map<String, ByteIterator> result) {
        return call(table, rows -> {
            final byte[] value = rows.get(bytes(key));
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
        return call(table, rows -> {
            // Skip the scan for a count of 0, because Cairn treats a limit of 0 as unlimited.
            if (count > 0) {
                rows.scan(KeyRange.all().from(bytes(from)).atMost(count)).forEach(row -> result.add(select(row.value(), fields)));
            }
            return Status.OK;
        });
    }

    /** Updates a record with compare-and-set, so that concurrent updates of different fields are not lost. */
    @Override
    public Status update(final String table, final String key, final Map<String, ByteIterator> values) {
        final Map<String, byte[]> changes = drain(values);
        return call(table, rows -> {
            for (int attempt = 0; attempt < UPDATE_ATTEMPTS_MAX; attempt++) {
                final byte[] before = rows.get(bytes(key));
                if (before == null) {
                    return Status.NOT_FOUND;
                }
                final Map<String, byte[]> fields = decode(before);
                fields.putAll(changes);
                if (rows.compareAndSet(bytes(key), before, encode(fields))) {
                    return Status.OK;
                }
            }
            return Status.SERVICE_UNAVAILABLE;
        });
    }

    @Override
    public Status insert(final String table, final String key, final Map<String, ByteIterator> values) {
        return call(table, rows -> {
            rows.put(bytes(key), encode(drain(values)));
            return Status.OK;
        });
    }

    @Override
    public Status delete(final String table, final String key) {
        return call(table, rows -> rows.delete(bytes(key)) ? Status.OK : Status.NOT_FOUND);
    }

    /** Converts exceptions to an error status. YCSB counts error statuses, whereas an exception would make it exit with code 0. */
    private Status call(final String table, final Function<KeyValueTable, Status> operation) {
        try {
            return operation.apply(tables.computeIfAbsent(table, CairnBinding::openTable));
        } catch (final RuntimeException ex) {
            System.err.println("table " + table + ": " + ex);
            return Status.ERROR;
        }
    }

    private static synchronized KeyValueTable openTable(final String name) {
        return store.tableNames().contains(name) ? store.table(name) : store.createTable(name);
    }
}

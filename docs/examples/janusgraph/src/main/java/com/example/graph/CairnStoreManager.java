package com.example.graph;

import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueStore;
import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.BaseTransactionConfig;
import org.janusgraph.diskstorage.StaticBuffer;
import org.janusgraph.diskstorage.common.LocalStoreManager;
import org.janusgraph.diskstorage.configuration.Configuration;
import org.janusgraph.diskstorage.keycolumnvalue.KeyRange;
import org.janusgraph.diskstorage.keycolumnvalue.StandardStoreFeatures;
import org.janusgraph.diskstorage.keycolumnvalue.StoreFeatures;
import org.janusgraph.diskstorage.keycolumnvalue.StoreTransaction;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KVMutation;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.KeyValueEntry;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStore;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStoreManager;
import org.janusgraph.graphdb.configuration.GraphDatabaseConfiguration;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** A JanusGraph storage backend on an embedded Cairn. Set {@code storage.backend} to the name of this class. Thread-safe. */
public final class CairnStoreManager extends LocalStoreManager implements OrderedKeyValueStoreManager {
    private final StoreFeatures features = new StandardStoreFeatures.Builder()
        .persists(true).keyOrdered(true).orderedScan(true).cellTTL(true).supportsInterruption(true)
        .transactional(true).batchMutation(true).locking(true).optimisticLocking(true)
        .keyConsistent(GraphDatabaseConfiguration.buildGraphConfiguration())
        .build();
    private final Map<String, CairnTable> tables = new ConcurrentHashMap<>();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final SharedStore shared;
    private final KeyValueStore store;

    /** Opens {@code storage.directory}, with the settings of Cairn in {@code storage.conf-file} if that is set. */
    public CairnStoreManager(final Configuration configuration) throws BackendException {
        super(configuration);
        final EngineContext context = new EngineContext();
        if (configuration.has(GraphDatabaseConfiguration.STORAGE_CONF_FILE)) {
            context.configurationFile(Path.of(configuration.get(GraphDatabaseConfiguration.STORAGE_CONF_FILE)));
        }
        shared = SharedStore.of(directory.toPath());
        store = Failures.call(() -> shared.acquire(context));
    }

    @Override
    public OrderedKeyValueStore openDatabase(final String name) throws BackendException {
        return Failures.call(() -> tables.computeIfAbsent(name, absent -> new CairnTable(store.createTable(name))));
    }

    @Override
    public StoreTransaction beginTransaction(final BaseTransactionConfig config) {
        return new CairnTransaction(config, store);
    }

    /** Deletions come first, so that a key in both lists is replaced. */
    @Override
    public void mutateMany(final Map<String, KVMutation> mutations, final StoreTransaction tx) throws BackendException {
        for (final Map.Entry<String, KVMutation> mutation : mutations.entrySet()) {
            final OrderedKeyValueStore table = openDatabase(mutation.getKey());
            for (final StaticBuffer key : mutation.getValue().getDeletions()) {
                table.delete(key, tx);
            }
            for (final KeyValueEntry row : mutation.getValue().getAdditions()) {
                table.insert(row.getKey(), row.getValue(), tx, row.getTtl());
            }
        }
    }

    @Override
    public boolean exists() throws BackendException {
        return !Failures.call(this::tableNames).isEmpty();
    }

    @Override
    public void clearStorage() throws BackendException {
        tables.clear();
        Failures.run(() -> tableNames().forEach(store::dropTable));
    }

    private List<String> tableNames() {
        return store.tableNames().stream().filter(name -> !KeyValueStore.DEFAULT_TABLE.equals(name)).toList();
    }

    @Override
    public StoreFeatures getFeatures() {
        return features;
    }

    @Override
    public String getName() {
        return "cairn:" + directory;
    }

    @Override
    public List<KeyRange> getLocalKeyPartition() {
        throw new UnsupportedOperationException("the store is not partitioned");
    }

    @Override
    public void close() throws BackendException {
        if (!isClosed.getAndSet(true)) {
            Failures.run(shared::release);
        }
    }
}

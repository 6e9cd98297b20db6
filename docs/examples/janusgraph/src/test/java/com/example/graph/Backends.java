package com.example.graph;

import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.berkeleyje.BerkeleyJEStoreManager;
import org.janusgraph.diskstorage.configuration.ModifiableConfiguration;
import org.janusgraph.diskstorage.keycolumnvalue.KeyColumnValueStoreManager;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStoreManager;
import org.janusgraph.diskstorage.keycolumnvalue.keyvalue.OrderedKeyValueStoreManagerAdapter;
import org.janusgraph.graphdb.configuration.GraphDatabaseConfiguration;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Opens the backend that the suites test: Cairn or, with {@code -Dberkeleyje}, BerkeleyJE. */
final class Backends {
    static final String CAIRN = CairnStoreManager.class.getName();
    static final String BERKELEY = "berkeleyje";

    private static final boolean IS_BERKELEY = Boolean.getBoolean(BERKELEY);

    private Backends() {
    }

    static ModifiableConfiguration settings(final Path directory) {
        return GraphDatabaseConfiguration.buildGraphConfiguration()
            .set(GraphDatabaseConfiguration.STORAGE_BACKEND, IS_BERKELEY ? BERKELEY : CAIRN)
            .set(GraphDatabaseConfiguration.STORAGE_CONF_FILE, "src/test/resources/cairn.properties")
            .set(GraphDatabaseConfiguration.STORAGE_DIRECTORY, directory.toString())
            .set(GraphDatabaseConfiguration.IDAUTHORITY_WAIT, Duration.ofMillis(50))
            .set(GraphDatabaseConfiguration.DROP_ON_CLEAR, false);
    }

    static OrderedKeyValueStoreManager rows(final Path directory) throws BackendException {
        return IS_BERKELEY ? new BerkeleyJEStoreManager(settings(directory)) : new CairnStoreManager(settings(directory));
    }

    static KeyColumnValueStoreManager columns(final Path directory, final Map<String, Integer> keyLengths) throws BackendException {
        return new OrderedKeyValueStoreManagerAdapter(rows(directory), keyLengths);
    }
}

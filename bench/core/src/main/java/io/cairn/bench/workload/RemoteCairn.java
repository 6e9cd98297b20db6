package io.cairn.bench.workload;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Runs a workload against an existing cluster, which may hold real data. All calls go to a new table with a random name, which is dropped on close or
 * at JVM shutdown. Table ids are never reused, so a call that arrives after the drop cannot reach another table.
 */
public final class RemoteCairn implements SharedStore {
    private final Supplier<CairnClientContext> context;
    private final Thread onExit = new Thread(this::dropOnExit, "drop-table");
    private CairnClient client;
    private KeyValueStore store;
    private KeyValueTable table;
    /** Name of the temporary table while it may exist, and otherwise null. Guarded by {@code this}. */
    private String tableName;

    /** Creates a store that gets the settings for each connection from {@code context}. */
    public RemoteCairn(final Supplier<CairnClientContext> context) {
        this.context = context;
    }

    @Override
    public String configuration() {
        return "a running cluster with its own settings; one shared CairnClient.keyValueStore(), a temporary table";
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    /** Connects and creates the table. Both arguments are ignored, because the cluster has its own directories and durability. */
    @Override
    public synchronized void open(final Path directory, final boolean isSynced) {
        Runtime.getRuntime().addShutdownHook(onExit);
        client = CairnClient.connect(context.get());
        store = client.keyValueStore();
        // Record the name first, because a request that times out may still create the table.
        tableName = "cairn-bench-" + UUID.randomUUID();
        table = store.createTable(tableName);
    }

    @Override
    public Client newClient() {
        return new CairnCalls(store, table);
    }

    private synchronized void drop() {
        final String name = tableName;
        tableName = null;
        try {
            if (name != null) {
                store.dropTable(name);
            }
        } catch (final RuntimeException ex) {
            throw new IllegalStateException(
                "the table " + name + " may be left in the cluster (" + ex.getMessage() + "): remove it with KeyValueStore.dropTable", ex);
        }
    }

    private void dropOnExit() {
        try {
            drop();
        } catch (final IllegalStateException ex) {
            System.err.println("cairn-bench: " + ex.getMessage());
        }
    }

    @Override
    public void close() {
        try {
            drop();
        } finally {
            CloseHelper.quietCloseAll(store, client);
            try {
                Runtime.getRuntime().removeShutdownHook(onExit);
            } catch (final IllegalStateException ex) {
                // The JVM is already shutting down, and the hook will find no table to drop.
            }
        }
    }
}

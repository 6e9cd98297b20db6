package io.cairn.bench.workload;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.ConfigKeys;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.Map;

/**
 * An embedded Cairn, through one {@link KeyValueStore} that all threads share.
 */
public final class SharedCairn implements SharedStore {
    private final EngineSettings settings;
    private StorageEngine engine;
    private KeyValueStore store;

    /** With default settings except the given keys. */
    public SharedCairn(final Map<String, String> overrides) {
        this(new EngineSettings(null, null, null, overrides));
    }

    /** If the settings have a durability, it applies whatever {@link #open} is told. */
    public SharedCairn(final EngineSettings settings) {
        this.settings = settings;
    }

    @Override
    public String configuration() {
        return "one shared KeyValueStore, " + (settings.profile() == null ? "default settings" : "profile " + settings.profile())
            + (settings.file() == null ? "" : " with " + settings.file()) + (settings.overrides().isEmpty() ? "" : " except " + settings.overrides())
            + (settings.durability() == null ? "; with fsync: durability=group (the default), without: os" : "");
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        final EngineContext context = settings.context(directory);
        engine = StorageEngine.launch(settings.durability() != null ? context : context.set(ConfigKeys.DURABILITY, isSynced ? "group" : "os"));
        store = engine.keyValueStore();
    }

    @Override
    public Client newClient() {
        return new CairnCalls(store, store);
    }

    /** Null unless it is open. */
    public StorageEngine engine() {
        return engine;
    }

    @Override
    public void compact() {
        engine.compact().join();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(store, engine);
        store = null;
        engine = null;
    }
}

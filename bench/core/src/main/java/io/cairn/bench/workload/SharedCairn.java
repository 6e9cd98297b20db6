package io.cairn.bench.workload;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.Map;

/** An embedded Cairn engine that all workload threads access through one shared {@link KeyValueStore}. */
public final class SharedCairn implements SharedStore {
    private final EngineSettings settings;
    private StorageEngine engine;
    private KeyValueStore store;

    /** Creates a store with default settings, except for the given overrides. */
    public SharedCairn(final Map<String, String> overrides) {
        this(new EngineSettings(null, null, null, overrides));
    }

    /** Creates a store with the given settings. If they specify a durability, it overrides the {@code isSynced} argument of {@link #open}. */
    public SharedCairn(final EngineSettings settings) {
        this.settings = settings;
    }

    @Override
    public String configuration() {
        return "one shared KeyValueStore, " + describe(settings);
    }

    static String describe(final EngineSettings settings) {
        return (settings.profile() == null ? "default settings" : "profile " + settings.profile())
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

    /** Returns the engine, or null if the store is not open. */
    public StorageEngine engine() {
        return engine;
    }

    @Override
    public Map<String, Long> backgroundWork() {
        return backgroundWork(engine);
    }

    static Map<String, Long> backgroundWork(final StorageEngine engine) {
        return Map.of("snapshots",
            engine.status().counters().stream().filter(sample -> sample.counter() == EngineCounter.SNAPSHOTS).mapToLong(CounterSample::value).sum());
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

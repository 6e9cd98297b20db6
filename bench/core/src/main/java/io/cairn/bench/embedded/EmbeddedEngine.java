package io.cairn.bench.embedded;

import io.cairn.bench.load.KeyBytes;
import io.cairn.engine.Backup;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.snapshot.SnapshotManifest;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** An engine opened on a real directory for a benchmark. Owned by the generator thread. */
public record EmbeddedEngine(StorageEngine engine, long openNs) implements AutoCloseable {
    /** Opens an engine, waits until it has replayed its log, and records how long that took. */
    public static EmbeddedEngine open(final Path directory, final EngineSettings settings) {
        final EngineContext context = settings.context(directory);
        final long startNs = System.nanoTime();
        final StorageEngine engine = StorageEngine.launch(context);
        return new EmbeddedEngine(engine, System.nanoTime() - startNs);
    }

    /**
     * Restores a backup, opens it and returns the digest of its state.
     *
     * @param directory a new directory for the restored store, including its log and snapshots.
     */
    public static long digestOfBackup(final Path backup, final Path directory, final EngineSettings settings) {
        final Supplier<EngineContext> apart = () -> settings.context(directory).set(ConfigKeys.WAL_DIR, "").set(ConfigKeys.SNAPSHOT_DIR, "");
        new Backup(backup).restore(apart.get(), null);
        try (StorageEngine restored = StorageEngine.launch(apart.get())) {
            return restored.digest(false).value();
        }
    }

    /**
     * Creates a load target with its own client. Close the target before the engine.
     *
     * @param keys the number of keys that are or will be loaded.
     * @param batchSize the number of puts per command.
     */
    public EmbeddedTarget newTarget(final KeyBytes bytes, final int keys, final int batchSize) {
        return new EmbeddedTarget(engine.newClient(), bytes, keys, inFlightMax(), batchSize);
    }

    /** Returns the maximum number of commands that one client may have in flight. */
    public int inFlightMax() {
        return (int) configuration().integer(ConfigKeys.CLIENT_INFLIGHT_MAX);
    }

    /**
     * Starts a backup in the background, throttled to {@code snapshot.rate}. The future completes when the copy is finished.
     *
     * @param directory the backup directory, in which the two newest backups are retained.
     */
    public CompletableFuture<SnapshotManifest> backup(final Path directory) {
        return engine.backup(new Backup(directory).retain(2).rateBytesPerSecond(configuration().sizeBytes(ConfigKeys.SNAPSHOT_RATE)));
    }

    public String profile() {
        return configuration().profileName();
    }

    public Durability durability() {
        return configuration().choice(ConfigKeys.DURABILITY, Durability.class);
    }

    public ThreadingMode threading() {
        return engine.threadingMode();
    }

    /** Returns the settings to list in a report: the threading mode, and every other key that overrides the profile except durability. */
    public Map<String, Object> describe() {
        final Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("threading", threading().name());
        for (final var key : ConfigKeys.all()) {
            final EffectiveConfiguration.Setting setting = configuration().setting(key);
            if (setting.layer().compareTo(EffectiveConfiguration.Layer.PROFILE) > 0
                && key != ConfigKeys.DURABILITY && key != ConfigKeys.THREADING_MODE) {
                facts.put(key.name(), setting.value());
            }
        }
        return facts;
    }

    public EffectiveConfiguration configuration() {
        return engine.configuration();
    }

    @Override
    public void close() {
        engine.close();
    }
}

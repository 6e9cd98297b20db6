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

/** An engine on a real directory, opened for a benchmark. Owned by the thread that drives the load. */
public record EmbeddedEngine(StorageEngine engine, long openNs) implements AutoCloseable {
    /**
     * Opens an engine, and waits until it has applied its log.
     *
     * @param settings what differs from the profile.
     */
    public static EmbeddedEngine open(final Path directory, final EngineSettings settings) {
        final EngineContext context = settings.context(directory);
        final long startNs = System.nanoTime();
        final StorageEngine engine = StorageEngine.launch(context);
        return new EmbeddedEngine(engine, System.nanoTime() - startNs);
    }

    /**
     * Restores a backup and opens it.
     *
     * @param directory new, for log and snapshots too.
     * @param settings  what differs from the profile.
     * @return as {@link #digest}.
     */
    public static long digestOfBackup(final Path backup, final Path directory, final EngineSettings settings) {
        final Supplier<EngineContext> apart = () -> settings.context(directory).set(ConfigKeys.WAL_DIR, "").set(ConfigKeys.SNAPSHOT_DIR, "");
        new Backup(backup).restore(apart.get(), null);
        try (StorageEngine restored = StorageEngine.launch(apart.get())) {
            return restored.digest(false).value();
        }
    }

    /**
     * A target of its own client.
     *
     * @param keys      number of keys loaded or to be loaded.
     * @param batchSize puts in one command.
     * @return the target; close it before the engine.
     */
    public EmbeddedTarget newTarget(final KeyBytes bytes, final int keys, final int batchSize) {
        return new EmbeddedTarget(engine.newClient(), bytes, keys, inFlightMax(), batchSize);
    }

    /** Commands of one client that may be in flight. */
    public int inFlightMax() {
        return (int) configuration().integer(ConfigKeys.CLIENT_INFLIGHT_MAX);
    }

    /**
     * Starts a snapshot in the background, and copies it at the pace of snapshots.
     *
     * @param directory of the copies; the newest two are kept.
     * @return completes with the copy.
     */
    public CompletableFuture<SnapshotManifest> backup(final Path directory) {
        return engine.backup(new Backup(directory).retain(2).rateBytesPerSecond(configuration().sizeBytes(ConfigKeys.SNAPSHOT_RATE)));
    }

    /**
     * The digest of the state.
     *
     * @return equal for equal keys and values.
     */
    public long digest() {
        return engine.digest(false).value();
    }

    /** Name of the profile. */
    public String profile() {
        return configuration().profileName();
    }

    /** What an acknowledgement promises. */
    public Durability durability() {
        return configuration().choice(ConfigKeys.DURABILITY, Durability.class);
    }

    /**
     * The durability in words, for every report.
     *
     * @return a sentence without a full stop.
     */
    public String durabilityMeaning() {
        return switch (durability()) {
            case OS -> "handed to the operating system: survives a process crash, not a power loss";
            case GROUP -> "fsynced before acknowledged, by group commit: survives power loss";
            case INTERVAL -> "fsynced every " + configuration().text(ConfigKeys.DURABILITY_INTERVAL) + ": a power loss may take that window";
        };
    }

    /** Which threads run the agents. */
    public ThreadingMode threading() {
        return engine.threadingMode();
    }

    /** Settings that do not come from the registry or the profile, and what a reader of a report wants to know in any case. */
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

    private EffectiveConfiguration configuration() {
        return engine.configuration();
    }

    /** Closes the engine in order. */
    @Override
    public void close() {
        engine.close();
    }
}

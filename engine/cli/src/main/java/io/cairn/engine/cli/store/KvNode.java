package io.cairn.engine.cli.store;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.MachineOptions;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.ConfigException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.system.Fallbacks;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/** A local data directory that this process has opened, for the {@code cairn kv}, snapshot and compact commands. Not thread-safe. */
public record KvNode(StorageEngine engine, long timeoutNs, Console console) implements KvTarget {
    private static final String CODE_ORIGIN_PREFIX = "code: ";
    private static final List<String> CAIRN_FILE_NAMES = List.of(
        NodeStorage.WAL_DIRECTORY, NodeStorage.SNAPSHOT_DIRECTORY, ConfigKeys.COUNTERS_FILE.defaultValue());

    /** What a command does to the store. */
    public enum Purpose {
        /** It changes nothing. */
        READ,
        /** It changes or removes what exists, so a missing store is a mistake. */
        CHANGE,
        /** It can add a row, and therefore creates a missing store. */
        WRITE
    }

    public KvNode {
        console.interruption().deferExit(true);
    }

    /**
     * Opens a data directory of the key-value machine.
     *
     * @param timeoutNs how long to wait for each reply.
     */
    static KvNode open(final Path dir, final ConfigurationOptions configuration, final long timeoutNs, final Purpose purpose, final Console console) {
        return open(dir, configuration, () -> configuration.context(dir), timeoutNs, purpose, console);
    }

    /** Opens an existing directory of any state machine, to snapshot or compact it. */
    public static KvNode open(final Path dir, final ConfigurationOptions configuration, final MachineOptions machine, final Console console) {
        return open(dir, configuration, () -> machine.context(dir, configuration), 0, Purpose.CHANGE, console);
    }

    private static KvNode open(
        final Path dir,
        final ConfigurationOptions configuration,
        final Supplier<EngineContext> context,
        final long timeoutNs,
        final Purpose purpose,
        final Console console) {
        checkDirectory(dir, conclude(configuration::conclude), purpose);
        if (Files.exists(dir) && !Files.isWritable(dir)) {
            throw new CliFailure(dir + ": cannot be written to, which this command needs; change its permissions, or work on a copy of it");
        }
        final StorageEngine engine = conclude(() -> StorageEngine.launch(EngineAccess.shortLived(context.get())));
        warn(engine.warnings(), console);
        return new KvNode(engine, timeoutNs, console);
    }

    public static void warn(final List<String> warnings, final Console console) {
        warnings.forEach(console::warn);
        // Warn only about missing native code. The other platform fallbacks merely cost speed, which does not justify a warning on every command.
        Fallbacks.taken().stream().filter(fallback -> Fallbacks.NATIVE_CODE.equals(fallback.name()))
            .forEach(fallback -> console.err().println("cairn: warning: " + fallback.message()));
    }

    /** Rejects a missing, unrelated or inaccessible directory with a clear message, before any file is created in it. */
    static void checkDirectory(final Path dir, final EffectiveConfiguration configuration, final Purpose purpose) {
        final Path wal = configuration.directory(ConfigKeys.WAL_DIR, dir.resolve(NodeStorage.WAL_DIRECTORY));
        if (!Files.exists(dir)) {
            if (purpose != Purpose.WRITE) {
                throw new CliFailure(dir + ": no such directory; name an existing data directory (kv put and kv load make one)");
            }
            checkParent(dir);
            return;
        }
        if (!Files.isDirectory(dir)) {
            throw new CliFailure(dir + ": not a directory; name a data directory");
        }
        final String[] names = dir.toFile().list();
        if (names == null) {
            throw new CliFailure(dir + ": cannot be read" + (Files.isReadable(dir) ? "" : "; check its permissions"));
        }
        RestoreMarker.check(new MappedStorageIo(), dir);
        if (BackupDirectory.isBackup(new MappedStorageIo(), dir)) {
            throw BackupDirectory.writeError(dir);
        }
        final List<String> present = List.of(names);
        // If a previously used directory has lost its log, let the engine open it, because the engine's error names the log's former location.
        final boolean isUsed = present.contains(MachineIdentity.FILE_NAME);
        final String foreign = present.stream().filter(name -> !isCairnFile(name)).sorted().findFirst().orElse(null);
        if (!isUsed && foreign != null && !Files.exists(wal) && !present.contains(NodeStorage.SNAPSHOT_DIRECTORY)) {
            throw new CliFailure(dir + ": not a data directory: it holds " + foreign + " and no log; name another directory");
        }
        final String[] log = wal.toFile().list();
        final boolean hasLog = log != null && log.length > 0;
        if (!isUsed && purpose != Purpose.WRITE && !hasLog) {
            throw new CliFailure(dir + ": no log in this directory; name an existing data directory (kv put and kv load make one)");
        }
    }

    private static void checkParent(final Path dir) {
        Path parent = dir.toAbsolutePath().normalize().getParent();
        while (parent != null && !Files.exists(parent)) {
            parent = parent.getParent();
        }
        if (parent != null && !Files.isDirectory(parent)) {
            throw new CliFailure(dir + ": cannot be created: " + parent + " is not a directory; name another directory");
        }
        if (parent != null && !Files.isWritable(parent)) {
            throw new CliFailure(dir + ": cannot be created: " + parent + " cannot be written to; change its permissions, or name another directory");
        }
    }

    /** Runs a configuration step, and rewrites errors that blame "code" to blame the command line, where those values came from. */
    public static <T> T conclude(final Supplier<T> conclusion) {
        try {
            return conclusion.get();
        } catch (final ConfigException ex) {
            final String message = ex.getMessage();
            throw message.startsWith(CODE_ORIGIN_PREFIX) ? new CliFailure("command line: " + message.substring(CODE_ORIGIN_PREFIX.length())) : ex;
        }
    }

    private static boolean isCairnFile(final String name) {
        return CAIRN_FILE_NAMES.contains(name) || name.contains("lock") || name.startsWith("lost+found");
    }

    @Override
    public AsyncKeyValue newClient() {
        return engine.newClient();
    }

    @Override
    public KeyValueStore keyValueStore() {
        return engine.keyValueStore();
    }

    @Override
    public Version version() {
        return new ViewVersion(engine.readView());
    }

    @Override
    public EmbeddedClient newSessionClient(final String name) {
        return engine.newSessionClient(name);
    }

    @Override
    public StorageEngine.Digest digest(final boolean all) {
        return engine.digest(all);
    }

    @Override
    public int valueBytesMax() {
        return EngineAccess.storage(engine).settings().valueBytesMax();
    }

    @Override
    public boolean isServing() {
        return engine.isServing();
    }

    @Override
    public String stopReason() {
        final Throwable failure = engine.failure();
        return failure == null ? "the engine is closed" : "the engine stopped: " + ErrorMessages.describe(failure);
    }

    @Override
    public void close() {
        try {
            engine.close();
            // These commands do not show the node's events.
            final long repairs = engine.status().counters().stream().filter(sample -> sample.counter() == EngineCounter.SNAPSHOT_REPAIRS)
                .mapToLong(CounterSample::value).sum();
            if (repairs > 0) {
                console.warn("damaged snapshot files were read with the help of their parity (" + repairs +
                    "); check the disk, and run cairn snapshot verify");
            }
        } finally {
            console.interruption().deferExit(false);
        }
    }
}

package io.cairn.engine.cli.store;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Interruption;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.node.backup.restore.ReadPoint;
import io.cairn.engine.readonly.StoppedNode;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.versions.Version;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.concurrent.SystemEpochClock;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** A data directory that this process has opened read-only. Not thread-safe. */
record KvReadOnly(StoppedNode node, Interruption interruption) implements KvSource {
    private static final Set<WalException.Kind> DAMAGE = Set.of(WalException.Kind.CORRUPT, WalException.Kind.LOST);

    KvReadOnly {
        interruption.deferExit(true);
    }

    /** Returns null if the directory should be opened for writing instead, which can replay a longer log, and explains every other problem. */
    static KvReadOnly tryOpen(
        final Path dir, final ConfigurationOptions options, final boolean isSalvaging, final ReadPoint until, final Console console) {
        final EffectiveConfiguration configuration = KvNode.conclude(options::conclude);
        if (!Files.isDirectory(dir) || !Files.isReadable(dir)) {
            return null;
        }
        final StoppedNode node;
        try {
            node = StoppedNode.open(dir, configuration, new MappedStorageIo(), SystemEpochClock.INSTANCE, isSalvaging, until);
        } catch (final EngineException | WalException | SnapshotException | StorageException ex) {
            if (!isSalvaging && ex instanceof WalException refusal && DAMAGE.contains(refusal.kind())) {
                throw new CliFailure(ex.getMessage() + "; or use --salvage to read what is intact", ex);
            }
            if (!isSalvaging && until == null && Files.isWritable(dir) && !BackupDirectory.isBackup(new MappedStorageIo(), dir)) {
                return null;
            }
            throw ex;
        } catch (final LinkageError ex) {
            // A JVM flag or a library is missing, which the engine's start names.
            return null;
        }
        node.onWarning(console::warn);
        KvNode.warn(configuration.inputWarnings(), console);
        return new KvReadOnly(node, console.interruption());
    }

    @Override
    public KeyValueStore keyValueStore() {
        return EmbeddedKeyValueStore.readOnly(node, null);
    }

    @Override
    public Version version() {
        return node.open(0);
    }

    @Override
    public void close() {
        try {
            node.close();
        } finally {
            interruption.deferExit(false);
        }
    }
}

package io.cairn.engine.cli.store;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.Interruption;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.node.backup.restore.ReadPoint;
import io.cairn.engine.readonly.ReadOnlyNode;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.StateDigest;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.concurrent.SystemEpochClock;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** A data directory that this process has opened read-only. Not thread-safe. */
record KvReadOnly(ReadOnlyNode node, Interruption interruption) implements KvSource {
    private static final Set<WalException.Kind> DAMAGE = Set.of(WalException.Kind.CORRUPT, WalException.Kind.LOST);

    KvReadOnly {
        interruption.deferExit(true);
    }

    /**
     * Returns null if no engine can start on this path or in this JVM, which the attempt to start one explains. Any other failure is thrown, because
     * a reader that opened the directory for writing would keep its own program from starting.
     */
    static KvReadOnly tryOpen(
        final Path dir, final ConfigurationOptions options, final boolean isSalvaging, final ReadPoint until, final Console console) {
        final EffectiveConfiguration configuration = KvNode.conclude(options::conclude);
        if (!Files.isDirectory(dir) || !Files.isReadable(dir)) {
            return null;
        }
        final ReadOnlyNode node;
        try {
            node = ReadOnlyNode.open(dir, configuration, new MappedStorageIo(), SystemEpochClock.INSTANCE, isSalvaging, until);
        } catch (final EngineException | WalException | SnapshotException | StorageException ex) {
            if (!isSalvaging && ex instanceof WalException refusal && DAMAGE.contains(refusal.kind())) {
                throw new CliFailure(ex.getMessage() + "; or use --salvage to read what is intact", ex);
            }
            if (!isSalvaging && until == null && !BackupDirectory.isBackup(new MappedStorageIo(), dir)) {
                KvNode.checkDirectory(dir, configuration, KvNode.Purpose.READ);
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
    public StorageEngine.Digest digest(final boolean all) {
        try (Version version = version()) {
            return new StorageEngine.Digest(version.index(), StateDigest.of(version.view(), all));
        }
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

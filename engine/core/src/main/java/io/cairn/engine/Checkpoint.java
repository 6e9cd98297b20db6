package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.Retention;
import io.cairn.engine.node.backup.source.BackupSource;
import io.cairn.engine.node.backup.source.DirectorySource;
import io.cairn.engine.node.backup.source.FixedState;
import io.cairn.engine.node.backup.source.LogGrowth;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.node.backup.write.CheckpointWriter;
import io.cairn.engine.node.backup.write.DirectoryCheckpoint;
import io.cairn.engine.node.backup.write.NodeCheckpoint;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.CopyThrottle;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.pace.ClientActivity;
import io.cairn.wal.io.IoBudget;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Makes an independent store from a running or stopped one, for a test, a report or a rollback. {@link Cairn#open} opens the result as a single
 * node in a new history. Use {@link StorageEngine#checkpoint} for a node in this process.
 *
 * <p>A checkpoint consists of the source's newest snapshot and the log after it, which its first open replays. On the source's file system the files
 * are hard links, so a checkpoint is no protection against a bad disk, and they free no space until both stores have deleted them. On another file
 * system they are copied. Either way they are verified: at the source's {@code snapshot.rate} while it has writers, and otherwise at full speed. If
 * a checkpoint is interrupted, no node opens the directory until it has been repeated. Not thread-safe.
 */
public final class Checkpoint {
    private final Path directory;
    private SnapshotCopy.Progress progress = (name, copiedBytes, allBytes) -> { };
    private boolean isStaleAllowed;
    private boolean verifiesLinks = true;
    private boolean syncs = true;
    private boolean takesSnapshot;

    /** @param directory a new or empty directory. It gets all files, whatever the source's {@code wal.dir} and {@code snapshot.dir}. */
    public Checkpoint(final Path directory) {
        this.directory = directory;
    }

    /** Sets a listener that is called after each chunk is copied. */
    public Checkpoint progress(final SnapshotCopy.Progress value) {
        progress = value;
        return this;
    }

    /**
     * Sets whether to accept a source that may lack acknowledged writes: a cluster member's directory, or one whose log cannot be read. The default
     * is false.
     */
    public Checkpoint allowStale(final boolean value) {
        isStaleAllowed = value;
        return this;
    }

    /**
     * Sets whether linked files are read and verified. The default is true. An engine skips a file that it has verified for an earlier
     * checkpoint and that is unchanged, but reads its log again after an hour. Without that, their size costs nothing, but they may be damaged.
     */
    public Checkpoint verify(final boolean value) {
        verifiesLinks = value;
        return this;
    }

    /**
     * Sets whether the checkpoint is fsynced. The default is true. Without that it survives a kill, but may not open after a power cut, which suits a
     * caller who ships the files at once. {@link #take} still fsyncs the log that it writes.
     */
    public Checkpoint fsync(final boolean value) {
        syncs = value;
        return this;
    }

    /**
     * Sets whether {@link StorageEngine#checkpoint} takes a snapshot for the checkpoint, so that its first open replays nothing. The default is
     * false. The call then waits like {@link StorageEngine#backup(Path)}. {@link #take} has no engine, and ignores this.
     */
    public Checkpoint takeSnapshot(final boolean value) {
        takesSnapshot = value;
        return this;
    }

    /** Like {@link #take(EngineContext)}, for a store with the default settings. */
    public Report take(final Path dataDirectory) {
        return take(new EngineContext().dataDirectory(dataDirectory));
    }

    /**
     * Makes a checkpoint of a data directory, which another process may have open. It has every write acknowledged before this call.
     *
     * @param source the directory and the settings that its node runs with; the state machine may be omitted. Cannot be reused.
     * @throws EngineException if the target is not empty, or the source's log cannot be read.
     * @throws io.cairn.snapshot.SnapshotException if a snapshot file is missing, or is found damaged.
     */
    public Report take(final EngineContext source) {
        JvmFlags.check();
        final NodeSettings settings = source.conclude();
        final Path dir = settings.dataDirectory();
        if (!BackupDirectory.isDataDirectory(settings.storageIo(), dir)) {
            throw new EngineException(dir + ": there is no store here; name a data directory (to make one from a backup, restore it)");
        }
        try (DirectorySource files = new DirectorySource(settings.storageIo(), dir, settings.configuration().directory(ConfigKeys.WAL_DIR, null))) {
            final BackupSource opened = files.open(NodeStorage.snapshotDirectory(settings), isStaleAllowed, settings.epochClock().time());
            return write(settings, opened, null, new LogGrowth(files.log()), writer -> new DirectoryCheckpoint(writer).run());
        }
    }

    /** Fixes the index of a checkpoint of a node in this process. */
    FixedState fix(final NodeSource node, final Runnable pause) {
        return takesSnapshot ? FixedState.atNewSnapshot(node, isStaleAllowed, node.settings().epochClock(), pause) :
            FixedState.atLogEnd(node, isStaleAllowed, pause);
    }

    /** Writes that checkpoint, on the caller's thread. {@code budget} is the I/O budget of the node's log, or null. */
    Report write(final FixedState state, final IoBudget budget, final Runnable pause) {
        state.await(pause);
        final NodeSource node = state.node();
        final BackupSource source = node.source(LogSource.NONE, state.index(), state.currentAtMs(), node.settings().epochClock());
        return write(node.settings(), source, budget, node.clientWork(), writer -> new NodeCheckpoint(writer, state).run());
    }

    private Report write(
        final NodeSettings settings, final BackupSource source, final IoBudget budget, final LongSupplier clientWork,
        final Function<CheckpointWriter, CheckpointWriter.Outcome> route) {
        final long bytesPerSecond = settings.configuration().sizeBytes(ConfigKeys.SNAPSHOT_RATE);
        final CopyThrottle throttle = new CopyThrottle(bytesPerSecond, budget, new ClientActivity(clientWork), directory);
        final List<String> warnings = new ArrayList<>();
        final BackupOptions options = new BackupOptions(
            settings.storageIo(), directory, throttle, Retention.ALL, false, isStaleAllowed, progress, settings.epochClock(), warnings::add);
        final CheckpointWriter.Outcome outcome = route.apply(new CheckpointWriter(options, settings, source, verifiesLinks, syncs));
        warnings.addAll(outcome.warnings());
        final List<File> files = outcome.files().stream().map(file -> new File(file.name(), file.path(), file.sizeBytes())).toList();
        return new Report(outcome.index(), Instant.ofEpochMilli(outcome.timestampMs()), outcome.linkedBytes(), outcome.isCurrent(), warnings, files);
    }

    /**
     * The outcome of a checkpoint.
     *
     * @param index the index of the source's last entry that it includes.
     * @param time the log time of that entry.
     * @param linkedBytes the size of the files that it shares with the source; 0 if everything was copied.
     * @param isCurrent true if it is known to include every write acknowledged before it began.
     * @param warnings one line for each piece of damage found in the source, and one if the volume is too full to keep the checkpoint for long.
     * @param files all that is needed to open it elsewhere. They never change, unless the checkpoint itself is opened for writing.
     */
    public record Report(long index, Instant time, long linkedBytes, boolean isCurrent, List<String> warnings, List<File> files) {
        /** Creates a report without files. */
        public Report(final long index, final Instant time, final long linkedBytes, final boolean isCurrent, final List<String> warnings) {
            this(index, time, linkedBytes, isCurrent, warnings, List.of());
        }
    }

    /**
     * One file of a checkpoint.
     *
     * @param name the key to ship it under. Among the checkpoints of one {@linkplain StorageEngine#historyId() history} the same name always means
     *     the same bytes. It begins with the path.
     * @param path its place within the checkpoint's directory, with {@code /} as the separator.
     */
    public record File(String name, String path, long sizeBytes) {
        /** Returns true if other checkpoints may have a file of this name. */
        public boolean isShared() {
            return !name.startsWith(path + ".");
        }
    }
}

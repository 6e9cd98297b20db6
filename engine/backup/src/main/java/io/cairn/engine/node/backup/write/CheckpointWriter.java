package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.restore.NewDataDirectory;
import io.cairn.engine.node.backup.restore.RepairWarnings;
import io.cairn.engine.node.backup.source.BackupSource;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.DeferredSyncIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Creates the directory of a checkpoint, which a {@link NodeCheckpoint} or a {@link DirectoryCheckpoint} fills with snapshots and a log. Not
 * thread-safe.
 *
 * <p>Crash safety:
 * <ol>
 * <li>The directory and its restore marker are made durable. A crash before that leaves no store, and from here on nothing opens it.</li>
 * <li>The snapshot's files are linked. They were fsynced when it was published, so only their new names are not durable yet.</li>
 * <li>The log is written and fsynced, whether or not the source has fsynced those entries. It records its own last index.</li>
 * <li>The small files are written and fsynced, and then each directory once. A crash up to here leaves the marker, and a repeated run starts
 * over.</li>
 * <li>The marker is removed, and that is made durable. Only then does the caller get its report.</li>
 * </ol>
 * No step changes a file of the source, and no store writes to a file that has another name. So a crash of one store never harms another, and a
 * source that loses unsynced entries only ends up behind its checkpoint, which is another history.
 *
 * <p>Without fsyncs that order still holds after a kill. A power cut may lose any file and the marker too. The log is then refused because it does
 * not reach its recorded end, or the snapshot because it lacks a file or the log does not continue it. If nothing is left, there is no store.
 */
public final class CheckpointWriter {
    final BackupOptions options;
    /** Those of the source. */
    final NodeSettings settings;
    final BackupSource source;
    final NewDataDirectory target;
    final long historyId;
    final boolean verifies;
    final boolean syncs;
    private final DeferredSyncIo deferredIo;
    /** True if the copy has cut the snapshot into other files, to suit the free space of its volume. */
    private boolean isSnapshotDivided;

    /** @param settings those of the source. */
    public CheckpointWriter(
        final BackupOptions options, final NodeSettings settings, final BackupSource source, final boolean verifies, final boolean syncs) {
        this.options = options;
        this.settings = settings;
        this.source = source;
        this.verifies = verifies;
        this.syncs = syncs;
        deferredIo = new DeferredSyncIo(options.io(), syncs);
        final Path dir = options.directory();
        target = new NewDataDirectory(
            deferredIo, dir, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY), dir.resolve(NodeStorage.WAL_DIRECTORY), "checkpoint");
        historyId = options.io().randomId();
    }

    /**
     * Creates the checkpoint.
     *
     * @param isOfEngine true if its log consists of pieces, whose names tell their contents. Its first start then writes the owner files, which would
     *     cost three fsyncs here.
     */
    Outcome run(final Supplier<Content> filler, final boolean isOfEngine) {
        final Path absolute = target.dir().toAbsolutePath().normalize();
        for (final Path own : List.of(source.snapshots(), NodeStorage.walDirectory(settings))) {
            if (absolute.startsWith(own.toAbsolutePath().normalize())) {
                throw new EngineException(target.dir() + ": a node keeps its own files in " + own + "; name a directory outside of it");
            }
        }
        final Content content = target.create(historyId, () -> withMachineName(filler.get()), () -> source.clockOffsetMsOr(0), !isOfEngine);
        final List<String> warnings = new ArrayList<>(content.warnings());
        if (content.linkedBytes() > options.io().usableSpaceBytes(target.dir())) {
            warnings.add(target.dir() + ": the checkpoint keeps " + content.linkedBytes() + " bytes in use as the source changes, more than the " +
                "volume has free; delete it before the source runs out of space");
        }
        final List<File> files = new ArrayList<>();
        list(target.dir(), "", isOfEngine, files);
        final boolean isCurrent = source.currentAtMs() != 0 && content.isComplete();
        return new Outcome(content.index(), content.timestampMs(), content.linkedBytes(), isCurrent, warnings, files);
    }

    private Content withMachineName(final Content content) {
        if (content.machineName() != null) {
            MachineIdentity.share(deferredIo, settings.dataDirectory(), target.dir(), content.machineName());
        }
        return content;
    }

    /** Returns a copy for links, which leaves the fsyncs of directories to the end. */
    SnapshotCopy links() {
        return snapshotCopy(deferredIo);
    }

    /** Copies a snapshot that cannot be linked. It fsyncs as it goes, so that the source's log never waits behind all of its bytes. */
    void copy(final SnapshotManifest snapshot) {
        snapshotCopy(syncs ? options.io() : deferredIo).restore(snapshot.name());
        isSnapshotDivided = !new SnapshotCopy(options.io(), target.snapshots(), target.snapshots()).find(null).files().equals(snapshot.files());
    }

    private SnapshotCopy snapshotCopy(final StorageIo io) {
        return new SnapshotCopy(io, source.snapshots(), target.snapshots()).throttle(options.throttle()).progress(options.progress())
            .holds(source.holds()).onSuspect(source.onSuspect()).target(new RepairWarnings(options.onWarning()));
    }

    private void list(final Path dir, final String prefix, final boolean hasPieces, final List<File> files) {
        final StorageIo io = options.io();
        for (final String name : io.list(dir).stream().sorted().toList()) {
            final Path path = dir.resolve(name);
            if (prefix.isEmpty() && (name.equals(MappedStorageIo.LOCK_FILE_NAME) || name.equals("lost+found"))) {
                continue;
            }
            if (!io.isRegularFile(path)) {
                list(path, prefix + name + "/", hasPieces, files);
                continue;
            }
            final boolean isOfSnapshot = dir.startsWith(target.snapshots()) && !dir.equals(target.snapshots());
            final boolean isShared = isOfSnapshot && !isSnapshotDivided || hasPieces && name.endsWith(".wal");
            try (StorageFile file = io.open(path, OpenMode.READ)) {
                files.add(new File(prefix + name + (isShared ? sharedSuffix(path) : ownSuffix()), prefix + name, file.size()));
            }
        }
    }

    private String ownSuffix() {
        return "." + History.name(historyId);
    }

    private String sharedSuffix(final Path file) {
        final Path dir = file.getParent();
        final boolean isOfSnapshot = target.snapshots().equals(dir.getParent());
        final String variant = isOfSnapshot ? new SnapshotVerifier(options.io()).variantOf(dir, file.getFileName().toString()) : "";
        return variant == null ? ownSuffix() : variant;
    }

    /**
     * What a source has put into the checkpoint.
     *
     * @param machineName null if it is unknown.
     * @param isComplete false if acknowledged entries may have followed.
     */
    record Content(long index, long timestampMs, long linkedBytes, String machineName, boolean isComplete, List<String> warnings) {
    }

    /** One file of a checkpoint; {@code Checkpoint.File} documents the fields. */
    public record File(String name, String path, long sizeBytes) {
    }

    /** The result of a checkpoint; {@code Checkpoint.Report} documents the fields. */
    public record Outcome(long index, long timestampMs, long linkedBytes, boolean isCurrent, List<String> warnings, List<File> files) {
    }
}

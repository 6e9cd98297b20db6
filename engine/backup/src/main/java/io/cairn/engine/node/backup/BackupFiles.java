package io.cairn.engine.node.backup;

import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * A backup directory as its writer sees it. The two threads of a following backup share one instance. Its monitor guards the log directory,
 * {@code backup.info}, the catalogue, and everything that its methods return.
 */
public final class BackupFiles {
    private final StorageIo io;
    private final Path dir;
    private final LogArchive log;
    private final FileWatch watch;
    /** The catalogue that was written last, or null. */
    private CatalogFile recorded;

    public BackupFiles(final StorageIo io, final Path dir, final ReadPace pace) {
        this.io = io;
        this.dir = dir;
        log = new LogArchive(io, dir, pace);
        watch = new FileWatch(io, dir);
    }

    /** Reads the directory again. A catalogue that has been lost since this object wrote it is put back first. */
    public BackupCatalog catalog() {
        if (recorded != null && BackupCatalog.isBackup(io, dir) && CatalogFile.read(io, dir) == null) {
            record(recorded);
        }
        return new BackupCatalog(io, dir, log);
    }

    public void record(final CatalogFile catalog) {
        catalog.write(io, dir);
        recorded = catalog;
        watch.onReplaced(dir.resolve(CatalogFile.FILE_NAME));
    }

    /** Records a fork and returns its refusal. The same source would otherwise be accepted later, once it has compacted the evidence. */
    public RuntimeException onFork(final long sourceId, final RuntimeException refusal) {
        try {
            final CatalogFile promised = catalog().promised();
            final boolean isClone = sourceId != SourceId.UNKNOWN && sourceId != promised.sourceId();
            record(promised.withFork(true, isClone ? promised.sourceId() : SourceId.UNKNOWN));
        } catch (final StorageException unrecorded) {
            refusal.addSuppressed(unrecorded);
        }
        return refusal;
    }

    public LogArchive log() {
        return log;
    }

    public FileWatch watch() {
        return watch;
    }
}

package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.ForeignFiles;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The locks of a backup directory. Its one writer locks the directory itself. Readers share a lock on the subdirectory {@code .readers}, which
 * pruning takes exclusively while it deletes. Both end with their process, so a killed reader holds nothing back. Not thread-safe.
 */
public final class BackupLock implements AutoCloseable {
    private static final String READERS = ".readers";
    private static final long PRUNING_WAIT_NS = TimeUnit.MINUTES.toNanos(1);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final StorageIo io;
    private final Path dir;
    private DirectoryLock lock;

    private BackupLock(final StorageIo io, final Path dir) {
        this.io = io;
        this.dir = dir;
        lock = io.lock(dir);
    }

    /** Creates the backup directory if it is missing, and locks it. */
    public static BackupLock forWriter(final BackupOptions options) {
        final StorageIo io = options.io();
        final Path dir = options.directory();
        BackupDirectory.checkOutsideOfNode(io, dir);
        if (io.isSystem() && new SnapshotVerifier(io).names(dir).isEmpty()) {
            ForeignFiles.checkNewLine(dir.resolve(BackupInfo.FILE_NAME));
        }
        io.createDirectories(dir);
        return new BackupLock(io, dir);
    }

    /** Creates the lock files again if a job that removes old files has deleted them. Throws if another writer has begun since. */
    public void renew() {
        if (io.isSystem() && BackupCatalog.isBackup(io, dir)) {
            if (!io.exists(dir.resolve(MappedStorageIo.LOCK_FILE_NAME))) {
                close();
            }
            if (lock == null) {
                lock = io.lock(dir);
            }
            admitReaders(io, dir);
        }
    }

    /** Creates the readers' lock file, which they cannot do themselves because they write nothing. */
    public static void admitReaders(final StorageIo io, final Path dir) {
        if (!io.exists(dir.resolve(READERS).resolve(MappedStorageIo.LOCK_FILE_NAME))) {
            io.createDirectories(dir.resolve(READERS));
            CloseHelper.close(tryExcludeReaders(io, dir));
        }
    }

    /** Keeps readers out until the result is closed. Returns null if there are some. */
    public static DirectoryLock tryExcludeReaders(final StorageIo io, final Path dir) {
        try {
            return io.exists(dir.resolve(READERS)) ? io.lock(dir.resolve(READERS)) : () -> { };
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.LOCKED) {
                throw failure;
            }
            return null;
        }
    }

    /**
     * Keeps pruning from deleting anything until the result is closed. A backup that cannot be locked, such as one of an earlier release, is read
     * all the same: a file that vanishes is then an error.
     */
    public static DirectoryLock forReader(final StorageIo io, final Path dir) {
        final long startNs = System.nanoTime();
        while (true) {
            try {
                return io.lockShared(dir.resolve(READERS));
            } catch (final StorageException failure) {
                if (failure.kind() != StorageException.Kind.LOCKED) {
                    return () -> { };
                }
                if (Thread.currentThread().isInterrupted()) {
                    throw new EngineException(dir + ": the thread was interrupted while it waited for old backups to be deleted", failure);
                }
                if (System.nanoTime() - startNs >= PRUNING_WAIT_NS) {
                    throw new EngineException(dir + ": old backups are still being deleted; run this again", failure);
                }
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    @Override
    public void close() {
        CloseHelper.close(lock);
        lock = null;
    }
}

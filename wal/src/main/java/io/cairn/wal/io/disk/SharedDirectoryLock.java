package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.lock.LockFile;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/**
 * A reader's lock on a real directory. It writes nothing. All readers in this process share one open lock file, because without native code closing
 * any descriptor of the file would release the lock of the others. Thread-safe.
 */
public final class SharedDirectoryLock implements DirectoryLock {
    /** The locks of this process, by the key of their file. It guards itself and all mutable fields. */
    private static final Map<Object, Held> HELD = new HashMap<>();

    private final Object key;
    private boolean isClosed;

    private static final class Held {
        private final LockFile file;
        private int readers;

        Held(final LockFile file) {
            this.file = file;
        }
    }

    private SharedDirectoryLock(final Object key) {
        this.key = key;
    }

    /** Implements {@link io.cairn.wal.io.StorageIo#lockShared} for a real directory. */
    public static DirectoryLock acquire(final Path dir) {
        final Path path = dir.resolve(ProcessDirectoryLock.FILE_NAME);
        if (!Files.exists(path)) {
            if (Files.isWritable(dir)) {
                throw new StorageException(
                    StorageException.Kind.NOT_FOUND, path, "the file is missing, so writers cannot be kept out; create it as an empty file");
            }
            return () -> { };
        }
        synchronized (HELD) {
            final Object key = ProcessDirectoryLock.key(path);
            HELD.computeIfAbsent(key, unused -> new Held(lock(dir, path))).readers++;
            return new SharedDirectoryLock(key);
        }
    }

    private static LockFile lock(final Path dir, final Path path) {
        // Ask first: if this process is the writer, opening and closing the file here could release its lock.
        final String writer = ProcessDirectoryLock.holderOf(dir);
        if (writer != null) {
            throw lockedException(dir, writer);
        }
        LockFile file = null;
        try {
            file = new LockFile(InterruptedChannels.makeUninterruptible(FileChannel.open(path, StandardOpenOption.READ)));
            if (file.tryLockShared(path)) {
                return file;
            }
            file.close();
            throw lockedException(dir, "unknown");
        } catch (final IOException failure) {
            CloseHelper.quietClose(file);
            throw FileRefusal.of(path, "the directory cannot be locked for reading", failure);
        }
    }

    private static StorageException lockedException(final Path dir, final String writer) {
        return new StorageException(StorageException.Kind.LOCKED, dir, "the directory is " + ProcessDirectoryLock.describeUse(dir, writer) +
            ", or read a checkpoint, which 'cairn checkpoint' or the class Checkpoint takes while it runs");
    }

    /** Returns true if a reader in this process holds the lock file, in which case there is no writer. */
    static boolean isHeldByThisProcess(final Path path) {
        synchronized (HELD) {
            return !HELD.isEmpty() && HELD.containsKey(ProcessDirectoryLock.key(path));
        }
    }

    @Override
    public void close() {
        synchronized (HELD) {
            if (!isClosed && --HELD.get(key).readers == 0) {
                CloseHelper.quietClose(HELD.remove(key).file);
            }
            isClosed = true;
        }
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.lock.LockFile;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Locks a real directory with a {@link LockFile} in it, which starts with the holder's process id. Thread-safe. */
public final class ProcessDirectoryLock implements DirectoryLock {
    public static final String FILE_NAME = "lock";

    private static final int PID_LENGTH = 32;
    /** Keeps held locks reachable, because the garbage collector would otherwise close their files and release them. */
    private static final Set<ProcessDirectoryLock> HELD = ConcurrentHashMap.newKeySet();
    /**
     * Lock files on which this process was found to hold a POSIX lock, as it does without native code, possibly in another class loader.
     * Closing such a file would release that lock, so it stays open and is reused for the next attempt.
     */
    private static final Queue<ProcessDirectoryLock> KEPT_OPEN = new ConcurrentLinkedQueue<>();

    private final Path path;
    private final Object key;
    private final boolean isWritable;
    private final LockFile file;
    /**
     * The locked directory, kept open for {@link #syncIfLocked}. Null if the platform does not fsync directories. Published through {@link #HELD}.
     */
    private FileChannel directory;
    private Object directoryKey;

    private ProcessDirectoryLock(final Path path, final Object key, final boolean isWritable, final LockFile file) {
        this.path = path;
        this.key = key;
        this.isWritable = isWritable;
        this.file = file;
    }

    /** Implements {@link io.cairn.wal.io.StorageIo#lock} for a real directory. */
    static DirectoryLock acquire(final Path dir) {
        final Path path = dir.resolve(FILE_NAME);
        if (SharedDirectoryLock.isHeldByThisProcess(path)) {
            throw lockedByReadersException(dir);
        }
        try {
            final ProcessDirectoryLock lock = open(path, true);
            try {
                if (OperatingSystem.CURRENT.syncsDirectories()) {
                    lock.directory = InterruptedChannels.makeUninterruptible(FileChannel.open(dir, StandardOpenOption.READ));
                    lock.directoryKey = key(dir);
                }
                if (!lock.file.tryLock(path, String.format("%-" + PID_LENGTH + "s", ProcessHandle.current().pid()))) {
                    throw lock.file.hasReaders() ? lockedByReadersException(dir) : new StorageException(
                        StorageException.Kind.LOCKED,
                        dir,
                        "the directory is " + describeUse(dir, lock.holder()) + ", or choose another directory");
                }
                HELD.add(lock);
                return lock;
            } finally {
                if (!HELD.contains(lock)) {
                    CloseHelper.quietClose(lock.directory);
                    lock.discard();
                }
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the directory cannot be locked", failure);
        }
    }

    /**
     * Returns the part of a message that names the holder of a directory's lock, and how to end it. An equal process id does not prove that the
     * holder is this process, because containers repeat their ids. And {@link #HELD} lacks the locks of other class loaders.
     *
     * @param holder the result of {@link io.cairn.wal.io.StorageIo#lockHolder}.
     */
    public static String describeUse(final Path dir, final String holder) {
        final String ownPid = Long.toString(ProcessHandle.current().pid());
        final Object key = key(dir.resolve(FILE_NAME));
        if (HELD.stream().anyMatch(lock -> lock.key.equals(key))) {
            return "in use by process " + ownPid + ", which is this one; close whatever opened it here";
        }
        return "in use by process " + holder + (holder.equals(ownPid) ?
            ", which is this one or one in another container; close whatever opened it" : "; stop that process");
    }

    private static StorageException lockedByReadersException(final Path dir) {
        return new StorageException(
            StorageException.Kind.LOCKED, dir, "the directory is in use by read-only stores or commands; close them, or write to a copy");
    }

    /** Fsyncs a directory that this process has locked, which needs no new file descriptor. Returns false if it holds no lock on the directory. */
    static boolean syncIfLocked(final Path dir) throws IOException {
        final Object wanted = key(dir);
        for (final ProcessDirectoryLock lock : HELD) {
            if (wanted.equals(lock.directoryKey)) {
                lock.directory.force(true);
                return true;
            }
        }
        return false;
    }

    /** Implements {@link io.cairn.wal.io.StorageIo#lockHolder} for a real directory. */
    static String holderOf(final Path dir) {
        final Path path = dir.resolve(FILE_NAME);
        if (!Files.exists(path) || SharedDirectoryLock.isHeldByThisProcess(path)) {
            return null;
        }
        try {
            final ProcessDirectoryLock probe = open(path, false);
            try {
                return probe.file.isLocked(path) ? probe.holder() : null;
            } finally {
                probe.discard();
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the lock cannot be looked at", failure);
        }
    }

    private static ProcessDirectoryLock open(final Path path, final boolean isWritable) throws IOException {
        final Object existing = key(path);
        for (final ProcessDirectoryLock kept : KEPT_OPEN) {
            if (kept.key.equals(existing) && kept.isWritable == isWritable && KEPT_OPEN.remove(kept)) {
                return new ProcessDirectoryLock(path, existing, isWritable, kept.file);
            }
        }
        final FileChannel channel = isWritable ?
            DirectoryOwner.open(path, Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) :
            FileChannel.open(path, StandardOpenOption.READ);
        return new ProcessDirectoryLock(path, key(path), isWritable, new LockFile(InterruptedChannels.makeUninterruptible(channel)));
    }

    /** Identifies a file by device and inode, which do not depend on the path used. Falls back to the path if they cannot be read. */
    static Object key(final Path path) {
        try {
            final Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return key == null ? path : key;
        } catch (final IOException missing) {
            return path;
        }
    }

    private String holder() throws IOException {
        if (file.isLockedByThisProcess()) {
            return Long.toString(ProcessHandle.current().pid());
        }
        final String pid = file.text().lines().findFirst().orElse("").trim();
        return pid.matches("\\d+") ? pid : "unknown";
    }

    private void discard() throws IOException {
        if (file.isLockedByThisProcess()) {
            KEPT_OPEN.add(this);
        } else {
            file.close();
        }
    }

    @Override
    public void close() {
        if (!HELD.remove(this)) {
            return;
        }
        CloseHelper.quietClose(directory);
        try (file) {
            for (final ProcessDirectoryLock kept : KEPT_OPEN) {
                if (kept.key.equals(key) && KEPT_OPEN.remove(kept)) {
                    kept.file.close();
                }
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the directory lock cannot be given back", failure);
        }
    }
}

package io.cairn.engine.net.driver;

import io.cairn.wal.io.disk.FileTrees;
import io.cairn.wal.io.disk.InterruptedChannels;
import io.cairn.wal.lock.LockFile;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Marks an embedded media driver's directory as in use, by an OS lock on a file next to it. The kernel releases the lock when the process ends, even
 * by a crash, and each starting driver deletes the directories whose file is unlocked. Process ids would not work, because containers can share a
 * file system without sharing process ids.
 *
 * <p>Three rules prevent races:
 * <ol>
 * <li>The file is locked under a temporary name and then renamed, so no process can find it unlocked while its owner starts.
 * <li>Names are random, so two processes never choose the same one and a deleted name is never reused.
 * <li>Closing any descriptor of a file releases all of the process's locks on it. So each name identifies the process that created it, and a process
 * never opens its own files during a sweep, even from another class loader.
 * </ol>
 *
 * <p>Any thread may use this class.
 */
public final class DriverLock implements AutoCloseable {
    /** Every class loader of this process that has Cairn reads this system property. */
    private static final String PROCESS_PROPERTY = "io.cairn.engine.net.driver.DriverLease";
    private static final String PREFIX = "cairn-driver-";
    private static final String SUFFIX = ".lock";
    /** The owner of this path is the user that runs this process. */
    private static final Path SELF = Path.of("/proc/self");
    /** A random id of this process. It is stored as a system property, so that all class loaders share it. */
    private static final String PROCESS = (String)System.getProperties()
        .computeIfAbsent(PROCESS_PROPERTY, name -> UUID.randomUUID().toString().substring(0, 8));

    private final Path directory;
    private final Path file;
    private final LockFile lock;

    private DriverLock(final Path directory, final Path file, final LockFile lock) {
        this.directory = directory;
        this.file = file;
        this.lock = lock;
    }

    /** Returns a unique path for a new driver directory, without creating it. */
    static Path newDirectory(final Path parent) {
        return parent.resolve(PREFIX + PROCESS + "-" + UUID.randomUUID().toString().substring(0, 13));
    }

    /**
     * Locks a directory from {@link DriverDirectory#get}; call this before the driver starts. The lock does nothing if the directory does not have a
     * generated name or its file system does not support locks.
     *
     * @param purpose a description that is written into the lock file for operators.
     */
    static DriverLock acquire(final Path directory, final String purpose) {
        if (!directory.getFileName().toString().startsWith(PREFIX)) {
            return new DriverLock(directory, null, null);
        }
        final Path file = directory.resolveSibling(directory.getFileName() + SUFFIX);
        final Path unnamed = directory.resolveSibling(directory.getFileName() + ".new");
        LockFile lock = null;
        try {
            lock = new LockFile(
                InterruptedChannels.open(unnamed, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE));
            if (lock.tryLock(unnamed, purpose + ", process " + ProcessHandle.current().pid() + "\n")) {
                Files.move(unnamed, file, StandardCopyOption.ATOMIC_MOVE);
                return new DriverLock(directory, file, lock);
            }
        } catch (final IOException ignore) {
            // Continue without a lock. The directory is then not cleaned up if this process is killed.
        }
        release(unnamed, lock);
        return new DriverLock(directory, null, null);
    }

    private static void release(final Path file, final LockFile lock) {
        try {
            Files.deleteIfExists(file);
            CloseHelper.close(lock);
        } catch (final IOException ignore) {
            // The lock is released when the process exits.
        }
    }

    /** Deletes the abandoned driver directories under {@code parent}, and leaves all other files alone. */
    static List<Path> deleteAbandoned(final Path parent) {
        final List<Path> gone = new ArrayList<>();
        try (DirectoryStream<Path> locks = Files.newDirectoryStream(parent, PREFIX + "*" + SUFFIX)) {
            for (final Path file : locks) {
                final String name = file.getFileName().toString();
                if (!name.startsWith(PREFIX + PROCESS)) {
                    final Path candidate = file.resolveSibling(name.substring(0, name.length() - SUFFIX.length()));
                    if (isAbandoned(file, candidate)) {
                        gone.add(candidate);
                    }
                }
            }
        } catch (final IOException ignore) {
            // The parent directory does not exist or cannot be read.
        }
        return gone;
    }

    private static UserPrincipal currentUser() throws IOException {
        if (OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            return Files.getOwner(SELF);
        }
        final Path own = Files.createTempFile("cairn-owner-", null);
        try {
            return Files.getOwner(own);
        } finally {
            Files.delete(own);
        }
    }

    /**
     * Deletes the directory and returns true if its lock is free. Holds the lock while deleting. Skips other users' files, even if permissions would
     * allow the deletion.
     */
    private static boolean isAbandoned(final Path file, final Path candidate) {
        try {
            final UserPrincipal self = currentUser();
            if (!self.equals(Files.getOwner(file, LinkOption.NOFOLLOW_LINKS)) ||
                Files.exists(candidate, LinkOption.NOFOLLOW_LINKS) && !self.equals(Files.getOwner(candidate, LinkOption.NOFOLLOW_LINKS))) {
                return false;
            }
            try (LockFile lock = new LockFile(
                InterruptedChannels.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS))) {
                final boolean isFree = lock.tryLock(file, null);
                if (isFree) {
                    FileTrees.delete(candidate);
                    Files.deleteIfExists(file);
                }
                return isFree;
            }
        } catch (final IOException | OverlappingFileLockException ex) {
            // Another process deleted it first, or it cannot be deleted.
            return false;
        }
    }

    /** Deletes what remains of the directory and releases the lock. Call this after the driver has stopped. */
    @Override
    public void close() {
        if (lock != null) {
            try {
                FileTrees.delete(directory);
            } catch (final IOException ignore) {
                // Keep the lock file, so that a later sweep retries the deletion.
                return;
            }
            release(file, lock);
        }
    }
}

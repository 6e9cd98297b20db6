package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The file system abstraction that the log, the hard state, snapshots and scratch files all use. A test can substitute a simulated disk and inject
 * every fault of the fault model.
 *
 * <p>A create, rename, link or delete is guaranteed to survive a power loss only after {@link #forceDirectory(Path)} on the directory that it
 * changed. Failures are thrown as the unchecked {@link StorageException}. Thread safety depends on the implementation; {@link MappedStorageIo} is
 * thread-safe.
 */
public interface StorageIo {
    /** Durably creates a directory and any missing parents. Does nothing if the directory exists. */
    void createDirectories(Path dir);

    /**
     * Creates a directory in an existing one, which need not be fsynced. Does nothing if the directory exists.
     *
     * @hidden
     */
    default void createDirectory(final Path dir) {
        createDirectories(dir);
    }

    /** Disables copy-on-write for an empty file, or for the files created in a directory from now on, so that overwriting needs no new disk space. */
    default void overwriteInPlace(final Path dir) {
        // Most file systems already overwrite in place.
    }

    /**
     * Undoes {@link #overwriteInPlace} for those of the directories that exist, so that the file system keeps checksums of their new files.
     *
     * @hidden
     */
    default void copyOnWrite(final List<Path> dirs) {
        // Most file systems offer no choice.
    }

    /**
     * Keeps other users from reading an existing file that is about to get new data. The caller holds the directory's lock, has not opened the
     * file, and fsyncs the directory before it writes, because the file may be replaced by a copy. This never fails.
     *
     * @hidden
     */
    default void makePrivate(final Path file) {
        // A simulated disk has no other users.
    }

    /**
     * Returns true if a file's mode is known to keep its owner from writing to it. This never fails.
     *
     * @hidden
     */
    default boolean isWriteProtected(final Path file) {
        return false;
    }

    /** Returns true if a file or directory exists at the path. */
    boolean exists(Path path);

    /** Returns the file names in a directory in ascending order, or an empty list if the directory does not exist. */
    List<String> list(Path dir);

    /** Opens or creates a file, as {@code mode} specifies. */
    StorageFile open(Path path, OpenMode mode);

    /** Atomically renames a file or directory, replacing any file at {@code to}. Both paths must be on the same file system. */
    void rename(Path from, Path to);

    /** Deletes a file or an empty directory. */
    void delete(Path path);

    /**
     * Creates a hard link to an existing file.
     *
     * @throws StorageException of kind {@link StorageException.Kind#UNSUPPORTED} if the file system has no hard links.
     */
    void link(Path existing, Path link);

    /** Fsyncs a directory, which makes changes to its entries durable. */
    void forceDirectory(Path dir);

    /**
     * Takes an exclusive lock on an existing directory, without waiting.
     *
     * @throws StorageException of kind {@link StorageException.Kind#LOCKED} if a running process holds the lock. The message gives its process id.
     */
    DirectoryLock lock(Path dir);

    /**
     * Takes a shared lock on an existing directory, without waiting and without changing a file. Shared and exclusive locks refuse each other.
     * The default only checks that there is no exclusive lock.
     *
     * @throws StorageException of kind {@link StorageException.Kind#LOCKED} if a running process holds the exclusive lock.
     */
    default DirectoryLock lockShared(final Path dir) {
        final String holder = lockHolder(dir);
        if (holder != null) {
            throw new StorageException(StorageException.Kind.LOCKED, dir, "the directory is in use by process " + holder + "; stop that process");
        }
        return () -> { };
    }

    /** Returns the id of the running process that holds a directory's exclusive lock, or null. This modifies nothing and keeps no lock. */
    String lockHolder(Path dir);

    /** Returns an opaque, non-empty id of the machine's current boot. If two calls return the same id, there was no power loss between them. */
    String bootId();

    /** Returns the number of bytes that can still be written to the file system that holds an existing directory. */
    long usableSpaceBytes(Path dir);

    /**
     * Asks the system to drop the clean, unmapped pages of a file range from the page cache. This is only a hint and never fails. A length of 0 or
     * less selects nothing.
     */
    default void evict(final Path file, final long position, final long length) {
    }

    /**
     * Returns how many bytes of a file can be overwritten without allocating blocks. That is the file's length, or 0 if the file system is or may be
     * copy-on-write.
     */
    default long reusableBytes(final Path file) {
        return 0;
    }

    /**
     * Returns true if a file has only one hard link and no process, including this one, has it open or mapped, so that no reader would see it change.
     * Returns false if that cannot be determined.
     */
    default boolean isUnshared(final Path file) {
        return false;
    }

    /** Returns true if a file is known to have further hard links, so that deleting it frees no space. This never fails. */
    default boolean hasOtherLinks(final Path file) {
        return false;
    }

    /**
     * Returns the length of the longest run of damage in a file that the parity of snapshots must repair. A small simulated disk lowers it.
     *
     * @hidden
     */
    default int damageRunBytes() {
        return 64 << 10;
    }

    /** Returns a positive random id for a log or a history. A simulated disk may make these ids deterministic. */
    default long randomId() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    /**
     * Returns true if paths name files of the operating system, which other programs can change and the JDK can reach.
     *
     * @hidden
     */
    default boolean isSystem() {
        return false;
    }

    /**
     * Returns true for the disk of a simulated machine, whose stores share nothing with the others in this process.
     *
     * @hidden
     */
    default boolean isSimulated() {
        return false;
    }

    /**
     * Returns the absolute path, with its symbolic links resolved if it exists.
     *
     * @hidden
     */
    default Path realPath(final Path path) {
        return path.toAbsolutePath().normalize();
    }

    /**
     * Returns true if both paths are known to name one file or directory, also through links or mounts.
     *
     * @hidden
     */
    default boolean isSameFile(final Path one, final Path other) {
        return realPath(one).equals(realPath(other));
    }

    /**
     * Returns true if a regular file exists at the path. The default does not tell it from a directory.
     *
     * @hidden
     */
    default boolean isRegularFile(final Path path) {
        return exists(path);
    }

    /**
     * Returns when a file was last changed, or 0 if that is unknown.
     *
     * @hidden
     */
    default long modifiedMs(final Path file) {
        return 0;
    }

    /**
     * Returns true if the paths are known to be on different devices.
     *
     * @hidden
     */
    default boolean areOnDifferentDevices(final Path one, final Path other) {
        return false;
    }

    /**
     * Returns true if the paths are known not to share their free space, as the devices of one pool do.
     *
     * @hidden
     */
    default boolean haveSeparateSpace(final Path one, final Path other) {
        return false;
    }
}

package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The only way to the file system: log, stable store, snapshots and scratch files all go through it, so that a test can put a simulated disk in its
 * place and inject every fault of the fault model.
 * <p>
 * Directory operations (create, rename, link, delete) survive a power loss only after {@link #forceDirectory(Path)} of the directory they changed.
 * Every failure is an unchecked {@link StorageException}. Each implementation says whether threads may share it; {@link MappedStorageIo} may.
 */
public interface StorageIo {
    /**
     * Creates a directory and its missing parents, and makes their entries durable.
     *
     * @param dir to create; nothing happens if it is there.
     */
    void createDirectories(Path dir);

    /**
     * Has files that are made in a directory from now on overwritten in place, where the file system would write elsewhere and need room for that.
     *
     * @param dir an existing directory.
     */
    default void overwriteInPlace(final Path dir) {
        // Most file systems do.
    }

    /**
     * Is there a file or directory?
     *
     * @param path to look for.
     * @return true if there is one.
     */
    boolean exists(Path path);

    /**
     * The names in a directory.
     *
     * @param dir to list.
     * @return plain names in ascending order; empty when the directory is missing.
     */
    List<String> list(Path dir);

    /**
     * Opens a file.
     *
     * @param path of the file.
     * @param mode how.
     * @return the open file.
     */
    StorageFile open(Path path, OpenMode mode);

    /**
     * Renames atomically and replaces what was at {@code to}.
     *
     * @param from the present path.
     * @param to   the path afterwards, on the same file system.
     */
    void rename(Path from, Path to);

    /**
     * Deletes a file or an empty directory.
     *
     * @param path to delete.
     */
    void delete(Path path);

    /**
     * Gives an existing file a second name.
     *
     * @param existing the file.
     * @param link     its new, additional name.
     * @throws StorageException of kind {@link StorageException.Kind#UNSUPPORTED} where the file system has no hard links.
     */
    void link(Path existing, Path link);

    /**
     * Makes the entries of a directory durable.
     *
     * @param dir whose entries changed.
     */
    void forceDirectory(Path dir);

    /**
     * Claims a directory for this process.
     *
     * @param dir an existing directory.
     * @return the claim.
     * @throws StorageException of kind {@link StorageException.Kind#LOCKED}, with the process id of the holder, when a live process has it.
     */
    DirectoryLock lock(Path dir);

    /**
     * Has a live process claimed a directory? Changes nothing, and is in nobody's way.
     *
     * @param dir an existing directory.
     * @return its process id, or null.
     */
    String lockHolder(Path dir);

    /**
     * Identifies the boot of the machine: equal values mean that no power loss came between.
     *
     * @return an opaque name, never empty.
     */
    String bootId();

    /**
     * What can still be written to the file system of a directory.
     *
     * @param dir an existing directory.
     * @return in bytes.
     */
    long usableSpaceBytes(Path dir);

    /**
     * Asks the system to drop the clean, unmapped pages of a range from its cache. A hint, which never fails.
     *
     * @param file     a file.
     * @param position of the range.
     * @param length   of the range; 0 or less for none.
     */
    default void evict(final Path file, final long position, final long length) {
    }

    /**
     * How much of a file could be overwritten without allocating blocks.
     *
     * @param file a file.
     * @return its length; 0 where the file system writes elsewhere, or that is unknown.
     */
    default long reusableBytes(final Path file) {
        return 0;
    }

    /**
     * Whether nobody would see a file change.
     *
     * @param file a file.
     * @return true if it has one name, and no process has it open or mapped, this one included; false if that is unknown.
     */
    default boolean isUnshared(final Path file) {
        return false;
    }

    /**
     * Draws an id for a log or a history. A simulated disk may seed it.
     *
     * @return a positive random number.
     */
    default long randomId() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }
}

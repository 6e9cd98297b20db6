package io.cairn.wal.platform;

import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The attributes with which a new file or directory is its owner's alone. They are passed to the call that creates it, because a descriptor that
 * another user opened before a later {@code chmod} would stay valid.
 *
 * <p>There are none on Windows, where a new file inherits the access list of its directory. A Unix file system without modes ignores them.
 */
public final class PrivateFiles {
    private static final FileAttribute<?> FILE = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    private static final FileAttribute<?> DIRECTORY = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private PrivateFiles() {
    }

    /** Returns the attributes for creating a file at this path. */
    public static FileAttribute<?>[] fileAttributes(final Path path) {
        return ifSupported(path, FILE);
    }

    /** Returns the attributes for creating a directory at this path. */
    public static FileAttribute<?>[] directoryAttributes(final Path path) {
        return ifSupported(path, DIRECTORY);
    }

    private static FileAttribute<?>[] ifSupported(final Path path, final FileAttribute<?> mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix") ? new FileAttribute<?>[] {mode} : new FileAttribute<?>[0];
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.PosixMemory;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Translates an {@link IOException} into a {@link StorageException} with a kind that callers can act on and a message for operators.
 *
 * <p>The JDK reports the system's localised error text, not the errno. This class therefore compares that text with the result of {@code strerror} in
 * the same locale. If the text is inconclusive, it checks the file system's free space to detect a full disk.
 */
public final class FileRefusal {
    private static final long FREE_BYTES_MIN = 64 << 10;
    private static final long UNKNOWN_FREE_BYTES = 1L << 56;
    private static final String NO_INODES = ", although blocks are free: the file system has no inodes left (see 'df -i'); delete files";

    private FileRefusal() {
    }

    /**
     * Returns the exception to throw for a failed file operation.
     *
     * @param what the start of the message, which says what operation failed.
     */
    public static StorageException of(final Path path, final String what, final IOException cause) {
        return of(path, what, cause, 0);
    }

    static StorageException of(final Path path, final String what, final IOException cause, final long neededBytes) {
        // Java cannot count free inodes. But nothing else makes the creation of a name fail with ENOSPC while there are free blocks.
        final boolean lacksInodes = cause instanceof FileSystemException && isError(cause, PosixMemory.ENOSPC) && usableBytes(path) >= FREE_BYTES_MIN;
        return new StorageException(kind(path, cause, neededBytes), path, what + ": " + reason(path, cause) +
            (lacksInodes ? NO_INODES : ""), cause);
    }

    private static StorageException.Kind kind(final Path path, final IOException cause, final long neededBytes) {
        if (cause instanceof NoSuchFileException) {
            return StorageException.Kind.NOT_FOUND;
        }
        if (cause instanceof FileAlreadyExistsException || cause instanceof DirectoryNotEmptyException) {
            return StorageException.Kind.EXISTS;
        }
        if (cause instanceof AtomicMoveNotSupportedException) {
            return StorageException.Kind.UNSUPPORTED;
        }
        return isNoSpace(path, cause, neededBytes) ? StorageException.Kind.NO_SPACE : StorageException.Kind.IO;
    }

    private static boolean isNoSpace(final Path path, final IOException cause, final long neededBytes) {
        final String text = systemText(cause);
        if (cause instanceof AccessDeniedException || text == null || text.startsWith(PosixMemory.errorText(PosixMemory.EIO))) {
            return false;
        }
        return text.startsWith(PosixMemory.errorText(PosixMemory.ENOSPC)) || text.startsWith(PosixMemory.errorText(PosixMemory.EDQUOT)) ||
            usableBytes(path) < Math.max(FREE_BYTES_MIN, neededBytes);
    }

    /** Returns true if {@code cause}, which may be null, reports that the process or the system had no file descriptor left to open a file. */
    public static boolean isOutOfDescriptors(final Throwable cause) {
        return isError(cause, PosixMemory.EMFILE) || isError(cause, PosixMemory.ENFILE);
    }

    /** Returns true if {@code failure}, which may be null, or one of its causes reports that a disk quota is exceeded. */
    public static boolean isOverQuota(final Throwable failure) {
        return failure != null && (isError(failure, PosixMemory.EDQUOT) || isOverQuota(failure.getCause()));
    }

    /** Returns true if a message, such as one from another process in the same locale, contains the system's text for a full disk. */
    public static boolean mentionsFullDisk(final String message) {
        return message.contains(PosixMemory.errorText(PosixMemory.ENOSPC));
    }

    /** Returns the message of a failure, which may be null, if its cause is a lack of inodes. Otherwise returns null. */
    public static String describeLackOfInodes(final StorageException failure) {
        return failure != null && failure.getMessage().endsWith(NO_INODES) ? failure.getMessage() : null;
    }

    private static boolean isError(final Throwable cause, final int errno) {
        final String text = cause instanceof IOException failure ? systemText(failure) : null;
        return text != null && text.startsWith(PosixMemory.errorText(errno));
    }

    private static String systemText(final IOException cause) {
        return cause instanceof FileSystemException ? ((FileSystemException)cause).getReason() : cause.getMessage();
    }

    static long usableBytes(final Path path) {
        try {
            return usableBytes(Files.getFileStore(nearestExistingPath(path)));
        } catch (final IOException unknown) {
            return Long.MAX_VALUE;
        }
    }

    /** A file system that reports no size, such as a tmpfs without one, also reports no free space. It counts as unlimited. */
    static long usableBytes(final FileStore store) throws IOException {
        return store.getTotalSpace() == 0 ? UNKNOWN_FREE_BYTES : store.getUsableSpace();
    }

    private static Path nearestExistingPath(final Path path) {
        Path at = path.toAbsolutePath();
        while (at.getParent() != null && !Files.exists(at)) {
            at = at.getParent();
        }
        return at;
    }

    /**
     * Describes the cause of a failed file operation for an operator. This is normally the system's error text without the path. If access was
     * denied, it names the missing permission and the file's owner.
     */
    public static String reason(final Path path, final IOException cause) {
        if (cause instanceof NoSuchFileException) {
            return "there is no such file";
        }
        if (cause instanceof FileAlreadyExistsException) {
            return "there is one already";
        }
        if (cause instanceof DirectoryNotEmptyException) {
            return "the directory is not empty";
        }
        if (cause instanceof NotDirectoryException) {
            return "it is not a directory";
        }
        if (cause instanceof AccessDeniedException) {
            return missingPermission(path.toAbsolutePath());
        }
        final String text = systemText(cause);
        return text == null ? cause.getClass().getSimpleName() : text;
    }

    /** Describes the first permission that this process lacks along the path to a file. */
    private static String missingPermission(final Path path) {
        for (int i = 0; i < path.getNameCount(); i++) {
            final Path directory = i == 0 ? path.getRoot() : path.getRoot().resolve(path.subpath(0, i));
            if (!Files.exists(directory)) {
                return "permission denied";
            }
            if (!Files.isExecutable(directory)) {
                return permissionDeniedText("enter the directory", directory);
            }
        }
        if (!Files.exists(path)) {
            return permissionDeniedText("make files in", path.getParent());
        }
        if (!Files.isReadable(path)) {
            return permissionDeniedText("read", path);
        }
        if (!Files.isWritable(path)) {
            return permissionDeniedText("write to", path);
        }
        return !Files.isWritable(path.getParent()) ? permissionDeniedText("make, rename or delete files in", path.getParent()) :
            "permission denied, although " + owner(path) + ": something else than its permissions forbids it (a sticky directory, SELinux, AppArmor)";
    }

    private static String permissionDeniedText(final String right, final Path path) {
        return "permission denied: user " + System.getProperty("user.name") + " may not " + right + " " + path + " (" + owner(path) +
            "); change its permissions, or run as its owner";
    }

    private static String owner(final Path path) {
        try {
            final PosixFileAttributes attributes = Files.readAttributes(path, PosixFileAttributes.class);
            return "it belongs to " + attributes.owner().getName() + ":" + attributes.group().getName() + ", " +
                PosixFilePermissions.toString(attributes.permissions());
        } catch (final IOException | UnsupportedOperationException hidden) {
            return "its owner cannot be seen";
        }
    }
}

package io.cairn.wal.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Examines the directory into which libraries unpack their native code, so that a message blames it only for a fault that it has.
 *
 * @hidden
 */
public final class UnpackDirectory {
    /** More than any of the core's native libraries takes. */
    private static final long FREE_BYTES_MIN = 1 << 20;

    private UnpackDirectory() {
    }

    /** Returns what keeps native code from being unpacked and run in the directory, or null if nothing does. */
    public static String fault(final Path directory) {
        if (!Files.isDirectory(directory)) {
            return directory + " is not a directory";
        }
        if (FileRefusal.usableBytes(directory) < FREE_BYTES_MIN) {
            return directory + " has less than 1 MiB free";
        }
        try {
            final Path file = Files.createTempFile(directory, "cairn-", ".probe");
            try {
                // The permission has no effect on a file system that is mounted noexec.
                return file.toFile().setExecutable(true) && !Files.isExecutable(file) ? directory + " is mounted noexec" : null;
            } finally {
                Files.delete(file);
            }
        } catch (final IOException ex) {
            return "no file can be made in " + directory + " (" + FileRefusal.reason(directory.resolve("cairn-probe"), ex) + ")";
        }
    }

    /** Returns the end of a message: the fault of the directory that a system property names, with the remedy. It is empty if there is none. */
    public static String advice(final String property) {
        String fault;
        try {
            fault = fault(Path.of(System.getProperty(property)));
        } catch (final InvalidPathException ex) {
            fault = ex.getMessage();
        }
        return fault == null ? "" : "; " + fault + ", so set -D" + property + " to another directory";
    }
}

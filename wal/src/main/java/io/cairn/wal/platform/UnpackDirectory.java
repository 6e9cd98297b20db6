package io.cairn.wal.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Examines the directory into which libraries unpack their native code, so that a message blames it only for a fault that it has. */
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
        // A file system without a size reports no free space either.
        if (directory.toFile().getTotalSpace() > 0 && directory.toFile().getUsableSpace() < FREE_BYTES_MIN) {
            return directory + " has less than 1 MiB free";
        }
        if (!Files.isWritable(directory)) {
            return directory + " is not writable";
        }
        try {
            return isNoExec(directory) ? directory + " is mounted noexec" : null;
        } catch (final IOException ex) {
            return "no file can be made in " + directory + " (" + ex.getMessage() + ")";
        }
    }

    /** Returns true if no code can be run from the directory. Throws if no file can be made there. */
    public static boolean isNoExec(final Path directory) throws IOException {
        final Path file = Files.createTempFile(directory, "cairn-", ".probe");
        try {
            // The permission has no effect on a file system that is mounted noexec.
            return file.toFile().setExecutable(true) && !Files.isExecutable(file);
        } finally {
            Files.delete(file);
        }
    }
}

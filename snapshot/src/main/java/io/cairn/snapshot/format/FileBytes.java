package io.cairn.snapshot.format;

import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ReadRetry;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Helpers for reading and writing snapshot files, and for telling damage from transient I/O errors. */
public final class FileBytes {
    private FileBytes() {
    }

    /** Reads exactly {@code length} bytes or throws. */
    public static void readFully(final StorageFile file, final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        int done = 0;
        while (done < length) {
            final int read = read(file, position + done, dst, offset + done, length - done);
            if (read <= 0) {
                throw new StorageException(StorageException.Kind.DAMAGED, file.path(), "ends at " + (position + done) + " while " + length +
                    " bytes at " + position + " were read: the file is truncated");
            }
            done += read;
        }
    }

    /** Calls {@link StorageFile#read}, and retries it if it fails. */
    static int read(final StorageFile file, final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        try {
            return file.read(position, dst, offset, length);
        } catch (final StorageException e) {
            final StorageFile stored = file instanceof RepairingFile repairing ? repairing.stored() : file;
            // Assume here that the device works. requireDamage checks that later, because it knows the other files.
            return ReadRetry.repeat(stored, e, () -> file.read(position, dst, offset, length), () -> true);
        }
    }

    /**
     * Classifies an I/O failure. It counts as damage if the file is missing or truncated, or if it cannot be opened or read while other files on the
     * device can.
     *
     * @param dir the snapshot's directory.
     * @return the message for a finding.
     * @throws StorageException if the failure may be transient.
     */
    public static String requireDamage(final StorageIo io, final Path dir, final StorageException failure) {
        final boolean isUnopenable = failure.kind() == StorageException.Kind.IO && ReadRetry.isLastingAtOpen(io, failure);
        if (!isUnopenable && failure.kind() != StorageException.Kind.NOT_FOUND && failure.kind() != StorageException.Kind.DAMAGED) {
            throw failure;
        }
        final StorageException mediaError = isUnopenable ? failure : failure.getCause() instanceof StorageException cause ? cause : null;
        if (mediaError != null && !isDeviceUsable(io, dir, failure.path())) {
            throw mediaError;
        }
        return failure.getMessage();
    }

    /** Returns true if another file of this snapshot, or the manifest of another snapshot, can be read. */
    private static boolean isDeviceUsable(final StorageIo io, final Path dir, final Path failed) {
        return Stream.of(SnapshotLayout.MANIFEST_NAME, PageIndex.FILE_NAME, PageFile.FILE_NAME).map(dir::resolve)
            .anyMatch(file -> !file.equals(failed) && ReadRetry.isReadable(io, file)) ||
            io.list(dir.getParent()).stream().map(dir::resolveSibling).filter(other -> !other.equals(dir))
                .anyMatch(other -> ReadRetry.isReadable(io, other.resolve(SnapshotLayout.MANIFEST_NAME)));
    }

    /**
     * Opens a file of a snapshot for a reader that verifies it. If that finds damage, it runs again on the file as the parity repairs it. So an
     * intact file never depends on its parity.
     *
     * @param reader adds damage to the findings that it is given, or throws it. It must then keep no resources.
     */
    public static <T> T readVerified(
        final StorageIo io, final Path dir, final String name, final Findings findings, final BiFunction<StorageFile, Findings, T> reader) {
        final RepairingFile.Origin origin = findings.origin(io, dir, name);
        try (StorageFile file = io.open(dir.resolve(name), OpenMode.READ)) {
            if (origin == null) {
                return reader.apply(file, findings);
            }
            try {
                final Findings asStored = new Findings(findings.snapshot());
                final T result = reader.apply(file, asStored);
                if (asStored.isEmpty()) {
                    return result;
                }
            } catch (final StorageException e) {
                if (e.kind() != StorageException.Kind.DAMAGED) {
                    throw e;
                }
            }
            try (RepairingFile repaired = origin.afterFailure(file)) {
                return reader.apply(repaired, findings);
            }
        }
    }

    /** Reads a whole file, and treats one longer than {@code lengthMax} as damaged. */
    public static byte[] readAll(final StorageIo io, final Path path, final int lengthMax) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            return readAll(file, lengthMax);
        }
    }

    public static byte[] readAll(final StorageFile file, final int lengthMax) {
        final long size = file.size();
        if (size > lengthMax) {
            throw new StorageException(StorageException.Kind.DAMAGED, file.path(), size + " bytes, more than the " + lengthMax + " expected");
        }
        final byte[] bytes = new byte[(int)size];
        readFully(file, 0, new UnsafeBuffer(bytes), 0, bytes.length);
        return bytes;
    }

    /** Creates a file with the given content and fsyncs it. */
    public static void writeAll(final StorageIo io, final Path path, final byte[] bytes) {
        try (StorageFile file = io.open(path, OpenMode.CREATE_NEW)) {
            file.write(0, new UnsafeBuffer(bytes), 0, bytes.length);
            file.force();
        }
    }
}

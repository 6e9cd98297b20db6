package io.cairn.snapshot.format;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.ReadRetry;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.stream.Stream;

/** Whole reads and whole small files over the port. */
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

    /** As {@link StorageFile#read}, with retries. */
    static int read(final StorageFile file, final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        try {
            return file.read(position, dst, offset, length);
        } catch (final StorageException e) {
            // The device is checked by requireDamage, which knows the other files.
            return ReadRetry.repeat(file, e, () -> file.read(position, dst, offset, length), () -> true);
        }
    }

    /**
     * Decides whether a failure shows that a snapshot is damaged: a file is missing or too short, or cannot be opened or read while another one can.
     *
     * @param dir of the snapshot.
     * @return the message for a finding.
     * @throws StorageException if the failure may pass.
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

    /** Whether another file of this snapshot, or the manifest of another snapshot, can be read. */
    private static boolean isDeviceUsable(final StorageIo io, final Path dir, final Path failed) {
        return Stream.of(SnapshotLayout.MANIFEST_NAME, PageIndex.FILE_NAME, PageFile.FILE_NAME).map(dir::resolve)
            .anyMatch(file -> !file.equals(failed) && isReadable(io, file)) ||
            io.list(dir.getParent()).stream().map(dir::resolveSibling).filter(other -> !other.equals(dir))
                .anyMatch(other -> isReadable(io, other.resolve(SnapshotLayout.MANIFEST_NAME)));
    }

    private static boolean isReadable(final StorageIo io, final Path path) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            return ReadRetry.isReadable(file, 0);
        } catch (final StorageException e) {
            return false;
        }
    }

    /** The bytes of a small file. */
    public static byte[] readAll(final StorageIo io, final Path path, final int lengthMax) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            final long size = file.size();
            if (size > lengthMax) {
                throw new StorageException(StorageException.Kind.DAMAGED, path, size + " bytes, more than the " + lengthMax + " expected");
            }
            final byte[] bytes = new byte[(int)size];
            readFully(file, 0, new UnsafeBuffer(bytes), 0, bytes.length);
            return bytes;
        }
    }

    /** Writes a small new file and forces it. */
    public static void writeAll(final StorageIo io, final Path path, final byte[] bytes) {
        try (StorageFile file = io.open(path, OpenMode.CREATE_NEW)) {
            file.write(0, new UnsafeBuffer(bytes), 0, bytes.length);
            file.force();
        }
    }
}

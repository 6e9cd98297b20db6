package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ReadRetry;
import io.cairn.wal.layout.Crc32c;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A file that is read whole and replaced atomically.
 *
 * <p>Crash safety: {@code NAME.tmp} is written, fsynced and renamed, and the directory is fsynced. A crash before the rename leaves the previous file
 * unchanged.
 */
record SmallFile(StorageIo io, Path dir, String name) {
    private static final int SECTOR_LENGTH = 512;

    Path path() {
        return dir.resolve(name);
    }

    boolean exists() {
        return io.exists(path());
    }

    /**
     * Returns the first bytes of the file, at most {@code lengthMax} of them, or null if the file does not exist. A file of a data directory that
     * lies on a bad sector reads as empty, so that it is handled like any damaged one.
     */
    UnsafeBuffer read(final int lengthMax) {
        if (!exists()) {
            return null;
        }
        try (StorageFile file = io.open(path(), OpenMode.READ)) {
            final UnsafeBuffer buffer = new UnsafeBuffer(new byte[(int)Math.min(lengthMax, file.size() + 1)]);
            return new UnsafeBuffer(buffer.byteArray(), 0, Math.max(0, file.read(0, buffer, 0, buffer.capacity())));
        } catch (final StorageException failure) {
            if (ReadRetry.startsOnBadSector(io, path(), dir.resolve(MachineIdentity.FILE_NAME))) {
                return new UnsafeBuffer(new byte[0]);
            }
            throw failure;
        }
    }

    /** Replaces the file with the whole buffer. The new file is durable when this method returns. */
    void write(final UnsafeBuffer content) {
        final Path temporary = dir.resolve(name + ".tmp");
        if (io.exists(temporary)) {
            io.delete(temporary);
        }
        try (StorageFile file = io.open(temporary, OpenMode.CREATE_NEW)) {
            file.write(0, content, 0, content.capacity());
            file.force();
        }
        io.rename(temporary, path());
        io.forceDirectory(dir);
    }

    /**
     * Like {@link #write}, for a checksummed file that the node can do without. A file of the same length within one sector is
     * overwritten, which is atomic too. On a full disk any existing file is, and a crash may leave it damaged. Without room for that, it gives up.
     */
    void writeEvenIfFull(final UnsafeBuffer content) {
        final UnsafeBuffer old = read(SECTOR_LENGTH);
        if (old != null && old.capacity() == content.capacity() && old.capacity() < SECTOR_LENGTH && !io.hasOtherLinks(path())) {
            overwrite(content);
            return;
        }
        try {
            write(content);
        } catch (final StorageException failure) {
            throwUnlessFull(failure);
            if (exists()) {
                overwrite(content);
            }
        }
    }

    private void overwrite(final UnsafeBuffer content) {
        try (StorageFile file = io.open(path(), OpenMode.READ_WRITE)) {
            file.write(0, content, 0, content.capacity());
            file.force();
        } catch (final StorageException failure) {
            throwUnlessFull(failure);
        }
    }

    private static void throwUnlessFull(final StorageException failure) {
        if (failure.kind() != StorageException.Kind.NO_SPACE) {
            throw failure;
        }
    }

    /** Stores the magic in the first eight bytes of a binary record and the CRC32C of all preceding bytes in its last four, and writes it. */
    void writeChecked(final long magic, final UnsafeBuffer record) {
        final int crcOffset = record.capacity() - Integer.BYTES;
        record.putLong(0, magic, LITTLE_ENDIAN);
        record.putInt(crcOffset, Crc32c.compute(record, 0, crcOffset), LITTLE_ENDIAN);
        write(record);
    }

    /** Returns the record that {@link #writeChecked} wrote, or null if the file is missing, damaged or of another length. */
    UnsafeBuffer readChecked(final long magic, final int length) {
        final UnsafeBuffer record = read(length + 1);
        return record != null && record.capacity() == length && isIntact(magic, record) ? record : null;
    }

    /** Returns true if a record of at least twelve bytes has the magic and the checksum that {@link #writeChecked} stores. */
    static boolean isIntact(final long magic, final UnsafeBuffer record) {
        final int crcOffset = record.capacity() - Integer.BYTES;
        return record.getLong(0, LITTLE_ENDIAN) == magic && record.getInt(crcOffset, LITTLE_ENDIAN) == Crc32c.compute(record, 0, crcOffset);
    }

    /** Deletes the file, if it exists, and fsyncs the directory. */
    void delete() {
        if (exists()) {
            io.delete(path());
            io.forceDirectory(dir);
        }
    }

    EngineException newerFormatError(final int version, final int versionMax) {
        return new EngineException(
            path() + ": the file has format version " + version + ", this program knows " + versionMax + "; use a newer program");
    }
}

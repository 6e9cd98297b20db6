package io.cairn.snapshot.parity;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ReadRetry;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * Reads a snapshot's parity file, which docs/formats/snapshot.md describes: a record for each {@linkplain ParityLayout group}, then a directory of
 * the records. Damage to it is never an exception, but errors that may be transient are. Not thread-safe.
 */
public final class ParityFile implements AutoCloseable {
    private static final int DIRECTORY_LENGTH_MAX = 64 << 20;

    private final StorageFile file;
    private final Map<String, Entry> entries = new HashMap<>();
    private final List<Group> groups = new ArrayList<>();
    private ParityLayout layout;
    private int manifestChecksum;
    private int directoryChecksum;

    /** A protected file, whose groups follow each other from {@code firstGroup} on. */
    record Entry(long lengthBytes, int firstGroup) {
    }

    private record Group(int xorLength, int checksumsLength, long position, int xorChecksum, int checksumsChecksum) {
    }

    private ParityFile(final StorageFile file) {
        this.file = file;
    }

    /** Opens the parity in a snapshot's directory. Returns null if it is missing, belongs to another snapshot, or its directory is damaged. */
    public static ParityFile open(final StorageIo io, final Path dir, final String snapshot) {
        final ParityFile parity;
        try {
            parity = new ParityFile(io.open(dir.resolve(ParityLayout.FILE_NAME), OpenMode.READ));
        } catch (final StorageException failure) {
            if (failure.kind() == StorageException.Kind.NOT_FOUND || ReadRetry.isLastingAtOpen(io, failure)) {
                return null;
            }
            throw failure;
        }
        boolean isUsable = false;
        try {
            final ByteBuffer directory = parity.readDirectory();
            isUsable = directory != null && parity.parse(directory, snapshot);
            return isUsable ? parity : null;
        } catch (final BufferUnderflowException malformed) {
            return null;
        } finally {
            if (!isUsable) {
                parity.close();
            }
        }
    }

    private ByteBuffer readDirectory() {
        final long end = file.size() - ParityLayout.TRAILER_LENGTH;
        final UnsafeBuffer trailer = end < 0 ? null : Blocks.readOrNull(file, end, ParityLayout.TRAILER_LENGTH);
        if (trailer == null || trailer.getLong(2 * Integer.BYTES, LITTLE_ENDIAN) != ParityLayout.MAGIC) {
            return null;
        }
        final int length = trailer.getInt(0, LITTLE_ENDIAN);
        if (length < 0 || length > Math.min(end, DIRECTORY_LENGTH_MAX)) {
            return null;
        }
        directoryChecksum = trailer.getInt(Integer.BYTES, LITTLE_ENDIAN);
        final UnsafeBuffer bytes = readChecked(end - length, length, directoryChecksum);
        return bytes == null ? null : ByteBuffer.wrap(bytes.byteArray()).order(LITTLE_ENDIAN);
    }

    private boolean parse(final ByteBuffer directory, final String snapshot) {
        layout = new ParityLayout(directory.getInt(), directory.getInt());
        manifestChecksum = directory.getInt();
        final int fileCount = directory.getInt();
        if (!layout.isValid() || !name(directory).equals(snapshot)) {
            return false;
        }
        for (int i = 0; i < fileCount; i++) {
            final String name = name(directory);
            final long lengthBytes = directory.getLong();
            entries.put(name, new Entry(lengthBytes, groups.size()));
            for (long left = lengthBytes; left > 0; left -= layout.groupLength()) {
                final int xorLength = (int)Math.min(left, layout.rowLength());
                final int checksumsLength = (int)layout.blockCount(Math.min(left, layout.groupLength())) * Integer.BYTES;
                groups.add(new Group(xorLength, checksumsLength, directory.getLong(), directory.getInt(), directory.getInt()));
            }
        }
        return true;
    }

    private static String name(final ByteBuffer directory) {
        final byte[] name = new byte[Short.toUnsignedInt(directory.getShort())];
        directory.get(name);
        return new String(name, US_ASCII);
    }

    private UnsafeBuffer readChecked(final long position, final int length, final int checksum) {
        final UnsafeBuffer bytes = position < 0 ? null : Blocks.readOrNull(file, position, length);
        return bytes != null && Blocks.checksum(0, bytes, 0, length) == checksum ? bytes : null;
    }

    /** Returns the checksum in the last line of the manifest whose files are protected. */
    public int manifestChecksum() {
        return manifestChecksum;
    }

    /** Returns a checksum that depends on every byte of the intact file, because the directory has the position and checksums of each record. */
    public int directoryChecksum() {
        return directoryChecksum;
    }

    /** Returns the number of groups of all files. */
    public int groupCount() {
        return groups.size();
    }

    /** Reads and verifies the record of a group. */
    public boolean isIntact(final int number) {
        final Group group = groups.get(number);
        return blockChecksums(number) != null && readChecked(group.position, group.xorLength, group.xorChecksum) != null;
    }

    public ParityLayout layout() {
        return layout;
    }

    /** Returns the content of a file that is so short that its parity is a second copy, or null if there is no intact one. */
    public byte[] copyOf(final String name) {
        final Entry entry = entries.get(name);
        if (entry == null || entry.lengthBytes <= 0 || entry.lengthBytes > layout.rowLength()) {
            return null;
        }
        final Group group = groups.get(entry.firstGroup);
        final UnsafeBuffer copy = readChecked(group.position, group.xorLength, group.xorChecksum);
        return copy == null ? null : copy.byteArray();
    }

    /** Returns null if the file is not protected. */
    Entry entry(final String name) {
        return entries.get(name);
    }

    /** Returns the checksums of a group's blocks, or null if they are damaged. */
    UnsafeBuffer blockChecksums(final int number) {
        final Group group = groups.get(number);
        return readChecked(group.position + group.xorLength, group.checksumsLength, group.checksumsChecksum);
    }

    /** Returns a part of a group's XOR, or null if it cannot be read. The checksum of the block that it rebuilds shows whether it is intact. */
    UnsafeBuffer xor(final int number, final int offset, final int length) {
        return Blocks.readOrNull(file, groups.get(number).position + offset, length);
    }

    @Override
    public void close() {
        CloseHelper.quietClose(file);
    }
}

package io.cairn.snapshot.format;

import io.cairn.fsm.SnapshotSource;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Reads and verifies a state machine's own files in a snapshot, {@code machine/<name>}, and their checksum index. The index, {@code machine.idx},
 * consists of checksummed blocks with this payload:
 *
 * <pre>
 *   0 i64 magic   8 i32 version   12 i32 zero   16 i64 index   24 i64 term   32 i64 created ms
 *  40 CRC32C of each block of 64 KiB (the last one of a file shorter) of each machine file in the order of the manifest
 * </pre>
 *
 * <p>A snapshot without such files has no index.
 */
public record MachineFiles(StorageIo io, Path dir, List<StoredFile> files) implements SnapshotSource {
    public static final String DIRECTORY = "machine";
    static final String INDEX_NAME = "machine.idx";
    static final int BLOCK_LENGTH = 64 << 10;
    private static final long MAGIC = 0x31454C464E524143L; // "CARNFLE1"
    private static final int HEAD_LENGTH = 40;

    /** Returns the path of a state machine's file relative to the snapshot's directory. */
    public static String relativePath(final String name) {
        return DIRECTORY + '/' + name;
    }

    /** Returns the state machine's files among those of a snapshot. */
    public static List<StoredFile> of(final SnapshotLayout layout) {
        return layout.files().stream().filter(file -> file.name().startsWith(DIRECTORY + '/')).toList();
    }

    static void writeHead(final CheckedBlocksWriter out, final PageHeader header) {
        out.putLong(MAGIC);
        out.putInt(SnapshotLayout.FIRST_VERSION);
        out.putInt(0);
        out.putLong(header.index());
        out.putLong(header.term());
        out.putLong(header.createdMs());
    }

    /** Returns the source from which a state machine restores its files. They must have passed {@link #check}. */
    public static SnapshotSource source(final StorageIo io, final Path dir, final SnapshotLayout layout) {
        final List<StoredFile> files = of(layout);
        return files.isEmpty() ? SnapshotSource.EMPTY : new MachineFiles(io, dir, files);
    }

    /** Verifies every byte of the state machine's files and their index, and returns the bytes read. */
    public static long check(final StorageIo io, final Path dir, final SnapshotLayout layout, final Findings findings) {
        final List<StoredFile> files = of(layout);
        if (files.isEmpty()) {
            return 0;
        }
        final StoredFile indexFile = layout.file(INDEX_NAME, findings);
        if (indexFile == null) {
            return 0;
        }
        long bytes = indexFile.lengthBytes();
        try (CheckedBlocksReader index = CheckedBlocksReader.load(io, dir, indexFile, findings)) {
            if (index == null || !checkHead(index, layout.header(), files, findings)) {
                return bytes;
            }
            final ByteBuffer memory = NativeMemory.allocate(16 * BLOCK_LENGTH);
            final UnsafeBuffer buffer = new UnsafeBuffer(memory);
            int word = HEAD_LENGTH;
            for (final StoredFile file : files) {
                checkFile(io, dir, file, new Expected(index, word), buffer, findings);
                word += blockCount(file) * Integer.BYTES;
                bytes += file.lengthBytes();
            }
            NativeMemory.release(memory);
        } catch (final StorageException e) {
            findings.add(String.valueOf(e.path() == null ? "" : e.path().getFileName()), 0, -1, FileBytes.requireDamage(io, dir, e));
        }
        return bytes;
    }

    private static boolean checkHead(
        final CheckedBlocksReader index, final PageHeader header, final List<StoredFile> files, final Findings findings) {
        final long end = HEAD_LENGTH + files.stream().mapToLong(MachineFiles::blockCount).sum() * Integer.BYTES;
        final boolean isKnownFormat = index.getLong(0) == MAGIC && index.getInt(8) == SnapshotLayout.FIRST_VERSION && index.getInt(12) == 0;
        final boolean headIsRight =
            isKnownFormat && index.getLong(16) == header.index() && index.getLong(24) == header.term() && index.getLong(32) == header.createdMs();
        if (!headIsRight) {
            findings.add(INDEX_NAME, 0, -1, "its header does not agree with the manifest");
        } else if (end > index.lengthBytes() || !index.isZeroFrom((int)end)) {
            findings.add(INDEX_NAME, HEAD_LENGTH, -1, "it does not hold one checksum for each block of the " + files.size() + " machine files");
            return false;
        }
        return headIsRight;
    }

    private static void checkFile(
        final StorageIo io, final Path dir, final StoredFile file, final Expected expected, final UnsafeBuffer buffer, final Findings findings) {
        final long before = findings.total();
        int checksum = 0;
        try (StorageFile in = io.open(dir.resolve(file.name()), OpenMode.READ)) {
            if (in.size() != file.lengthBytes()) {
                findings.add(file.name(), Math.min(in.size(), file.lengthBytes()), -1,
                    "the file has " + in.size() + " bytes, the manifest says " + file.lengthBytes());
                return;
            }
            int block = 0;
            for (long position = 0; position < file.lengthBytes(); position += buffer.capacity()) {
                final int length = (int)Math.min(buffer.capacity(), file.lengthBytes() - position);
                FileBytes.readFully(in, position, buffer, 0, length);
                for (int offset = 0; offset < length; offset += BLOCK_LENGTH) {
                    final int blockLength = Math.min(BLOCK_LENGTH, length - offset);
                    final int computed = Checksums.of(buffer, offset, blockLength);
                    final int stated = expected.index().getInt(expected.offset() + block++ * Integer.BYTES);
                    if (computed != stated) {
                        findings.addChecksum(file.name(), position + offset, -1, blockLength, computed, stated);
                    }
                    checksum = Checksums.fold(checksum, stated);
                }
            }
        } catch (final StorageException e) {
            findings.add(file.name(), 0, -1, FileBytes.requireDamage(io, dir, e));
        }
        if (findings.total() == before && checksum != file.checksum()) {
            findings.add(file.name(), 0, -1, "every block is intact, but the file is not the one the manifest names");
        }
    }

    private static int blockCount(final StoredFile file) {
        return (int)((file.lengthBytes() + BLOCK_LENGTH - 1) / BLOCK_LENGTH);
    }

    @Override
    public List<String> names() {
        return files.stream().map(file -> file.name().substring(DIRECTORY.length() + 1)).sorted().collect(Collectors.toList());
    }

    @Override
    public long length(final String name) {
        return files.stream().filter(file -> file.name().equals(relativePath(name))).mapToLong(StoredFile::lengthBytes).findFirst().orElse(-1);
    }

    @Override
    public int read(final String name, final long position, final MutableDirectBuffer target, final int offset, final int length) {
        try (StorageFile file = io.open(dir.resolve(relativePath(name)), OpenMode.READ)) {
            return FileBytes.read(file, position, target, offset, length);
        }
    }

    @Override
    public String path(final String name) {
        return dir.resolve(relativePath(name)).toString();
    }

    /** The offset in the index at which one file's block checksums start. */
    private record Expected(CheckedBlocksReader index, int offset) {
    }
}

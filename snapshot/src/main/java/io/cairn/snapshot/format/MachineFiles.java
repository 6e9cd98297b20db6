package io.cairn.snapshot.format;

import io.cairn.fsm.SnapshotSource;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.FileRefusal;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads a state machine's own files in a snapshot, {@code machine/<name>}. Their checksum index, {@code machine.idx},
 * consists of checksummed blocks with this payload:
 *
 * <pre>
 *   0 i64 magic   8 i32 version   12 i32 zero   16 i64 index   24 i64 term   32 i64 created ms
 *  40 CRC32C of each block of 64 KiB (the last one of a file shorter) of each machine file in the order of the manifest
 * </pre>
 *
 * <p>A snapshot without such files has no index.
 *
 * @param repairs returns the means to repair a file, given its path within the snapshot, or null if the stored file is intact.
 */
public record MachineFiles(StorageIo io, Path dir, List<StoredFile> files, Function<String, RepairingFile.Origin> repairs)
    implements SnapshotSource {
    public static final String DIRECTORY = "machine";
    static final String INDEX_NAME = "machine.idx";
    static final int BLOCK_LENGTH = 64 << 10;
    static final long MAGIC = 0x31454C464E524143L; // "CARNFLE1"
    static final int HEAD_LENGTH = 40;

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

    /** Returns the source from which a state machine restores its files. They must have passed a {@link MachineCheck}. */
    public static SnapshotSource source(
        final StorageIo io, final Path dir, final SnapshotLayout layout, final Function<String, RepairingFile.Origin> repairs) {
        final List<StoredFile> files = of(layout);
        return files.isEmpty() ? SnapshotSource.EMPTY : new MachineFiles(io, dir, files, repairs);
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
        try (StorageFile file = open(name)) {
            return FileBytes.read(file, position, target, offset, length);
        }
    }

    private StorageFile open(final String name) {
        final RepairingFile.Origin origin = repairs.apply(relativePath(name));
        final StorageFile stored = io.open(dir.resolve(relativePath(name)), OpenMode.READ);
        return origin == null ? stored : origin.exactly(stored);
    }

    /** A damaged file that could not be replaced, as in a store that is only read, is repaired into a temporary file. */
    @Override
    public String path(final String name) {
        final Path stored = dir.resolve(relativePath(name));
        try {
            return (repairs.apply(relativePath(name)) == null ? stored : temporaryCopy(name)).toString();
        } catch (final IOException e) {
            final Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
            throw new StorageException(StorageException.Kind.IO, stored, "it is damaged, and its repaired copy cannot be written to " + temporary +
                " (" + FileRefusal.reason(temporary, e) + "); set -Djava.io.tmpdir to another directory", e);
        }
    }

    private Path temporaryCopy(final String name) throws IOException {
        final Path copy = Files.createTempDirectory("cairn-repaired-").resolve(name);
        copy.getParent().toFile().deleteOnExit();
        copy.toFile().deleteOnExit();
        final UnsafeBuffer block = new UnsafeBuffer(new byte[BLOCK_LENGTH]);
        final long lengthBytes = length(name);
        try (StorageFile in = open(name); OutputStream out = Files.newOutputStream(copy)) {
            for (long position = 0; position < lengthBytes; position += BLOCK_LENGTH) {
                final int count = (int)Math.min(BLOCK_LENGTH, lengthBytes - position);
                FileBytes.readFully(in, position, block, 0, count);
                out.write(block.byteArray(), 0, count);
            }
        }
        return copy;
    }
}

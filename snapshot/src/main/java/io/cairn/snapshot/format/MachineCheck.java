package io.cairn.snapshot.format;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;

import static io.cairn.snapshot.format.MachineFiles.BLOCK_LENGTH;
import static io.cairn.snapshot.format.MachineFiles.HEAD_LENGTH;
import static io.cairn.snapshot.format.MachineFiles.INDEX_NAME;
import static io.cairn.snapshot.format.MachineFiles.MAGIC;

/** Verifies every byte of a snapshot's {@link MachineFiles} and of their index, a slice at a time. Not thread-safe. */
public final class MachineCheck implements AutoCloseable {
    private static final int SLICE_LENGTH = 16 * BLOCK_LENGTH;

    private final StorageIo io;
    private final Path dir;
    private final Findings findings;
    private final Deque<StoredFile> pending = new ArrayDeque<>();
    private CheckedBlocksReader index;
    private ByteBuffer memory;
    /** For the first pending file: where its checksums start in the index, how far it is checked, and the number of findings before it. */
    private int firstWord = HEAD_LENGTH;
    private long position;
    private long findingsBefore;
    private long bytesRead;

    /** Loads the index. Damage found now or later is added to {@code findings}. */
    public MachineCheck(final StorageIo io, final Path dir, final SnapshotLayout layout, final Findings findings) {
        this.io = io;
        this.dir = dir;
        this.findings = findings;
        final List<StoredFile> files = MachineFiles.of(layout);
        final StoredFile indexFile = files.isEmpty() ? null : layout.file(INDEX_NAME, findings);
        try {
            index = indexFile == null ? null : CheckedBlocksReader.load(io, dir, indexFile, findings);
        } catch (final StorageException e) {
            findings.add(INDEX_NAME, 0, -1, FileBytes.requireDamage(io, dir, e));
        }
        if (index != null && checkHead(index, layout.header(), files, findings)) {
            bytesRead = indexFile.lengthBytes();
            pending.addAll(files);
            memory = NativeMemory.allocate(SLICE_LENGTH);
            findingsBefore = findings.total();
        }
    }

    /** Runs a whole check, and returns the bytes read. */
    public static long checkAll(final StorageIo io, final Path dir, final SnapshotLayout layout, final Findings findings) {
        try (MachineCheck check = new MachineCheck(io, dir, layout, findings)) {
            while (check.checkSlice()) {
                continue;
            }
            return check.bytesRead;
        }
    }

    private static boolean checkHead(
        final CheckedBlocksReader index, final PageHeader header, final List<StoredFile> files, final Findings findings) {
        final long end = HEAD_LENGTH + files.stream().mapToLong(MachineCheck::blockCount).sum() * Integer.BYTES;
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

    /** Checks up to a mebibyte. Returns false, and does nothing, once all files are checked. */
    public boolean checkSlice() {
        final StoredFile file = pending.peek();
        if (file == null) {
            return false;
        }
        boolean isReadable = false;
        try {
            isReadable = FileBytes.readVerified(io, dir, file.name(), findings, (in, found) -> checkSlice(file, in, found));
        } catch (final StorageException e) {
            findings.add(file.name(), position, -1, FileBytes.requireDamage(io, dir, e));
        }
        position += SLICE_LENGTH;
        if (!isReadable || position >= file.lengthBytes()) {
            end(pending.remove());
        }
        return true;
    }

    /** Returns false if the file has the wrong length. */
    private boolean checkSlice(final StoredFile file, final StorageFile in, final Findings found) {
        final long size = in.size();
        if (size != file.lengthBytes()) {
            found.add(file.name(), Math.min(size, file.lengthBytes()), -1,
                "the file has " + size + " bytes, the manifest says " + file.lengthBytes());
            return false;
        }
        final UnsafeBuffer buffer = new UnsafeBuffer(memory);
        final int length = (int)Math.min(SLICE_LENGTH, size - position);
        FileBytes.readFully(in, position, buffer, 0, length);
        bytesRead += length;
        for (int offset = 0; offset < length; offset += BLOCK_LENGTH) {
            final int blockLength = Math.min(BLOCK_LENGTH, length - offset);
            final int computed = Checksums.of(buffer, offset, blockLength);
            final int stated = stated((int)((position + offset) / BLOCK_LENGTH));
            if (computed != stated) {
                found.addChecksum(file.name(), position + offset, -1, blockLength, computed, stated);
            }
        }
        return true;
    }

    private void end(final StoredFile file) {
        final int checksum = IntStream.range(0, blockCount(file)).map(this::stated).reduce(0, Checksums::fold);
        if (findings.total() == findingsBefore && checksum != file.checksum()) {
            findings.add(file.name(), 0, -1, "every block is intact, but the file is not the one the manifest names");
        }
        firstWord += blockCount(file) * Integer.BYTES;
        position = 0;
        findingsBefore = findings.total();
    }

    private int stated(final int block) {
        return index.getInt(firstWord + block * Integer.BYTES);
    }

    private static int blockCount(final StoredFile file) {
        return (int)((file.lengthBytes() + BLOCK_LENGTH - 1) / BLOCK_LENGTH);
    }

    public long bytesRead() {
        return bytesRead;
    }

    @Override
    public void close() {
        CloseHelper.close(index);
        NativeMemory.release(memory);
    }
}

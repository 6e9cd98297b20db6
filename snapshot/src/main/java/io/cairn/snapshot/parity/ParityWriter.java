package io.cairn.snapshot.parity;

import io.cairn.memory.NativeBlock;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.MemoryChecksum;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.collections.LongArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * Computes the parity of a snapshot's files from the bytes that are written to them, and writes the {@link ParityFile}. Several files may be in
 * progress, each with one row of memory. Not thread-safe.
 */
public final class ParityWriter implements AutoCloseable {
    private static final int SYNC_BYTES = 1 << 20;

    private final ParityLayout layout;
    private final StorageFile out;
    private final Map<String, Input> inputs = new LinkedHashMap<>();
    private long position;
    private long syncedPosition;

    /** Creates the parity file in a directory that is not published. */
    public ParityWriter(final StorageIo io, final Path dir) {
        layout = ParityLayout.of(io);
        out = io.open(dir.resolve(ParityLayout.FILE_NAME), OpenMode.CREATE_NEW);
    }

    /** Returns the receiver of a file's bytes, given its path within the snapshot. */
    public Input of(final String name) {
        return inputs.computeIfAbsent(name, unknown -> new Input());
    }

    /** Writes the directory, and fsyncs and closes the file. Every input must have {@linkplain Input#end ended}. */
    public void finish(final String snapshot, final int manifestChecksum) {
        final int entriesLength = inputs.entrySet().stream()
            .mapToInt(each -> ParityLayout.FILE_ENTRY_LENGTH + each.getKey().length() + each.getValue().entries.size() * Long.BYTES).sum();
        final ByteBuffer bytes = ByteBuffer.allocate((int)ParityLayout.fixedBytes(snapshot) + entriesLength).order(LITTLE_ENDIAN);
        bytes.putInt(layout.blockLength()).putInt(layout.columns()).putInt(manifestChecksum).putInt(inputs.size());
        putName(bytes, snapshot);
        inputs.forEach((name, input) -> {
            putName(bytes, name);
            bytes.putLong(input.lengthBytes);
            input.entries.forEachOrderedLong(bytes::putLong);
        });
        final int length = bytes.position();
        bytes.putInt(length).putInt(MemoryChecksum.update(0, bytes.array(), 0, length)).putLong(ParityLayout.MAGIC);
        append(new UnsafeBuffer(bytes.array()), bytes.capacity());
        out.force();
        close();
    }

    private static void putName(final ByteBuffer bytes, final String name) {
        bytes.putShort((short)name.length()).put(name.getBytes(US_ASCII));
    }

    private void append(final DirectBuffer bytes, final int length) {
        out.write(position, bytes, 0, length);
        position += length;
        if (position - syncedPosition >= SYNC_BYTES) {
            out.force();
            syncedPosition = position;
        }
    }

    @Override
    public void close() {
        inputs.values().forEach(Input::release);
        out.close();
    }

    /** Receives the bytes of one file in order of position. Bytes that are skipped count as zeros, as in a sparse file. */
    public final class Input {
        /** For each finished group, the position of its record, and the checksums of the record's two parts. */
        private final LongArrayList entries = new LongArrayList();
        /** The XOR of the current group's rows, and then the checksums of its blocks so far. */
        private final UnsafeBuffer group = new UnsafeBuffer(0, 0);
        private NativeBlock memory;
        private int groupBytes;
        private long lengthBytes;

        public void add(final long filePosition, final DirectBuffer bytes, final int offset, final int length) {
            skipTo(filePosition);
            if (memory == null) {
                final int capacity = layout.rowLength() + ParityLayout.ROWS * layout.columns() * Integer.BYTES;
                memory = new NativeBlock(capacity);
                group.wrap(memory.address(), capacity);
                group.setMemory(0, capacity, (byte)0);
            }
            for (int done = 0; done < length; ) {
                final int count = Math.min(length - done, layout.blockLength() - groupBytes % layout.blockLength());
                final int slot = layout.rowLength() + groupBytes / layout.blockLength() * Integer.BYTES;
                group.putInt(slot, Blocks.checksum(group.getInt(slot, LITTLE_ENDIAN), bytes, offset + done, count), LITTLE_ENDIAN);
                Blocks.xor(group, groupBytes % layout.rowLength(), bytes, offset + done, count);
                done += count;
                groupBytes += count;
                if (groupBytes == layout.groupLength()) {
                    writeGroup();
                }
            }
            lengthBytes += length;
        }

        /** Completes the file at its final length. */
        public void end(final long fileLength) {
            skipTo(fileLength);
            if (groupBytes > 0) {
                writeGroup();
            }
            release();
        }

        private void skipTo(final long filePosition) {
            if (filePosition < lengthBytes) {
                throw new IllegalStateException("parity has reached byte " + lengthBytes + " of a file, and cannot go back to " + filePosition);
            }
            final UnsafeBuffer zeros = filePosition == lengthBytes ? null : new UnsafeBuffer(new byte[layout.blockLength()]);
            while (lengthBytes < filePosition) {
                add(lengthBytes, zeros, 0, (int)Math.min(zeros.capacity(), filePosition - lengthBytes));
            }
        }

        private void writeGroup() {
            final int xorLength = Math.min(groupBytes, layout.rowLength());
            final int checksumsLength = (int)layout.blockCount(groupBytes) * Integer.BYTES;
            group.putBytes(xorLength, group, layout.rowLength(), checksumsLength);
            final long ofXor = Integer.toUnsignedLong(Blocks.checksum(0, group, 0, xorLength));
            entries.addLong(position);
            entries.addLong((long)Blocks.checksum(0, group, xorLength, checksumsLength) << Integer.SIZE | ofXor);
            append(group, xorLength + checksumsLength);
            group.setMemory(0, group.capacity(), (byte)0);
            groupBytes = 0;
        }

        private void release() {
            group.wrap(0, 0);
            CloseHelper.close(memory);
        }
    }
}

package io.cairn.bench.peers.log;

import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * A minimal hand-written log. Each record is prefixed with its length and checksum, and each record or group takes one positional write, followed by
 * {@code fdatasync} in turns with fsync. The start of the file is prefilled with zeros, so that an fsync has no metadata to write.
 */
final class FileLog implements RecordLog {
    private static final int HEADER_BYTES = 8;
    private static final int PAGE_BYTES = 4_096;
    private static final int PREALLOCATED_BYTES = 16 << 20;

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer entries;
    private final UnsafeBuffer entriesView;
    private FileChannel channel;
    private boolean isSynced;
    private long position;

    FileLog(final int recordBytes, final int group) {
        entries = ByteBuffer.allocateDirect(group * (HEADER_BYTES + recordBytes));
        entriesView = new UnsafeBuffer(entries);
    }

    @Override
    public String configuration() {
        return "FileChannel of the JDK, length and CRC32C before each record, " + (PREALLOCATED_BYTES >> 20)
            + " MiB of zeros written ahead, one write for each record or group, forced: force(false), which is fdatasync";
    }

    @Override
    public void open(final Path directory, final boolean shouldSync) throws IOException {
        isSynced = shouldSync;
        position = 0;
        channel = FileChannel.open(directory.resolve("records.log"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        final ByteBuffer page = ByteBuffer.allocateDirect(PAGE_BYTES);
        for (int written = 0; written < PREALLOCATED_BYTES; written += PAGE_BYTES) {
            page.clear();
            write(page, written);
        }
        channel.force(true);
    }

    @Override
    public void append(final DirectBuffer record) throws IOException {
        appendGroup(record, 1);
        if (isSynced) {
            channel.force(false);
        }
    }

    @Override
    public void appendGroup(final DirectBuffer record, final int records) throws IOException {
        entries.clear();
        int length = 0;
        for (int i = 0; i < records; i++) {
            crc.reset();
            crc.update(record.byteBuffer().clear());
            entriesView.putInt(length, record.capacity());
            entriesView.putInt(length + Integer.BYTES, (int) crc.getValue());
            entriesView.putBytes(length + HEADER_BYTES, record, 0, record.capacity());
            length += HEADER_BYTES + record.capacity();
        }
        write(entries.limit(length), position);
        position += length;
    }

    private void write(final ByteBuffer bytes, final long from) throws IOException {
        long to = from;
        while (bytes.hasRemaining()) {
            to += channel.write(bytes, to);
        }
    }

    @Override
    public void close() throws IOException {
        CloseHelper.close(channel);
        channel = null;
    }
}

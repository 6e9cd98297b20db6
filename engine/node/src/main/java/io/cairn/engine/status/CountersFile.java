package io.cairn.engine.status;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.disk.DirectoryOwner;
import io.cairn.wal.io.disk.InterruptedChannels;
import org.agrona.BitUtil;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.errors.DistinctErrorLog;
import org.agrona.concurrent.status.CountersReader;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/**
 * The file in which other processes see a node's counters. The node changes a private mapping of it, which {@link #flush} copies with system calls. A
 * store into a shared mapping would wait for a stuck volume without reaching a safepoint, and so stop every thread of the JVM. Thread-safe.
 */
final class CountersFile implements AutoCloseable {
    private static final long MULTIPLIER = 0x9E37_79B9_7F4A_7C15L;
    private static final int VALUES_OFFSET = CountersDescriptor.HEADER_LENGTH + CountersDescriptor.COUNTERS_MAX * CountersReader.METADATA_LENGTH;
    private static final int ERRORS_OFFSET = VALUES_OFFSET + CountersDescriptor.COUNTERS_MAX * CountersReader.COUNTER_LENGTH;

    /** The caller unmaps it after {@link #close}. */
    final UnsafeBuffer memory;

    private final FileChannel channel;
    private final ByteBuffer source;
    private final int furtherOffset;
    private final int furtherValuesOffset;
    /** The hash of the values, and the end of the error log, as they were last written. */
    private long writtenHash;
    private volatile int writtenErrorsEnd = ERRORS_OFFSET;
    private volatile boolean hasNewErrors;

    private CountersFile(final FileChannel channel, final int length, final int furtherCount) throws IOException {
        this.channel = channel;
        memory = new UnsafeBuffer(channel.map(FileChannel.MapMode.PRIVATE, 0, length));
        source = memory.byteBuffer().duplicate();
        furtherValuesOffset = length - furtherCount * CountersReader.COUNTER_LENGTH;
        furtherOffset = furtherValuesOffset - furtherCount * CountersReader.METADATA_LENGTH;
    }

    /** Creates the file full of zeros, so that a full disk fails now and not later. Deletes the partial file on failure. */
    static CountersFile create(final Path file, final int length, final int furtherCount) throws IOException {
        FileChannel channel = null;
        CountersFile created = null;
        try {
            channel = InterruptedChannels.makeUninterruptible(
                DirectoryOwner.open(file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE)));
            new MappedStorageIo().overwriteInPlace(file);
            final ByteBuffer zeros = ByteBuffer.allocate(length);
            while (zeros.hasRemaining()) {
                channel.write(zeros);
            }
            created = new CountersFile(channel, length, furtherCount);
            return created;
        } finally {
            if (created == null) {
                CloseHelper.quietClose(channel);
                DirectoryOwner.deleteIfExists(file);
            }
        }
    }

    /** Writes the header and the labels, and the magic last. */
    synchronized void publish() throws IOException {
        write(Long.BYTES, VALUES_OFFSET);
        write(furtherOffset, furtherValuesOffset);
        write(0, Long.BYTES);
    }

    /** Writes a new kind of error at once, because the process may be about to end. A repeated one waits for the next flush. */
    void onError() {
        hasNewErrors = true;
        if (hasRecordAt(writtenErrorsEnd)) {
            flush();
        }
    }

    /** Writes what has changed. It may block on the volume. After a failure the next call tries again. */
    synchronized void flush() {
        if (!channel.isOpen()) {
            return;
        }
        try {
            if (hasNewErrors) {
                hasNewErrors = false;
                writeErrors();
            }
            final long hash = hashValues();
            if (hash != writtenHash) {
                write(0, CountersDescriptor.HEADER_LENGTH);
                write(furtherValuesOffset, memory.capacity());
                write(VALUES_OFFSET, ERRORS_OFFSET);
                writtenHash = hash;
            }
        } catch (final IOException ex) {
            // The node finds a failed volume by its log and snapshots, and its own view of the counters stays right.
            hasNewErrors = true;
        }
    }

    /** A reader stops at a length of zero, so the length of the first new record is written last. */
    private void writeErrors() throws IOException {
        int end = writtenErrorsEnd;
        while (hasRecordAt(end)) {
            end = Math.min(furtherOffset, end + BitUtil.align(memory.getInt(end), DistinctErrorLog.RECORD_ALIGNMENT));
        }
        write(writtenErrorsEnd + Integer.BYTES, end);
        write(ERRORS_OFFSET, end);
        writtenErrorsEnd = end;
    }

    private boolean hasRecordAt(final int offset) {
        return offset + Integer.BYTES <= furtherOffset && memory.getIntVolatile(offset) != 0;
    }

    private long hashValues() {
        final long header = hash(0, 0, CountersDescriptor.HEADER_LENGTH, Long.BYTES);
        final long values = hash(header, VALUES_OFFSET, ERRORS_OFFSET, CountersReader.COUNTER_LENGTH);
        return hash(values, furtherValuesOffset, memory.capacity(), CountersReader.COUNTER_LENGTH);
    }

    private long hash(final long seed, final int from, final int until, final int step) {
        long hash = seed;
        for (int at = from; at < until; at += step) {
            hash = (hash + memory.getLongVolatile(at)) * MULTIPLIER;
        }
        return hash;
    }

    private void write(final int from, final int until) throws IOException {
        for (int at = from; at < until; ) {
            at += channel.write(source.limit(until).position(at), at);
        }
    }

    @Override
    public synchronized void close() {
        try {
            flush();
        } finally {
            CloseHelper.quietClose(channel);
        }
    }
}

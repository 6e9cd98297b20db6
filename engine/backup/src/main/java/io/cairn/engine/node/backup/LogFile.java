package io.cairn.engine.node.backup;

import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * An immutable file of consecutive log entries in a backup: a header, followed by batches of {@code i32 length, i32 ~length, entries}. The header is:
 *
 * <pre>
 *   0 magic CAIRNBLG | 8 version i32 | 12 crc i32 of bytes 16 to 79 | 16 previous | 48 last
 *   previous, last: index i64 | term i64 | log time i64 | chain i32 | 0 i32
 * </pre>
 *
 * @param previous the entry that precedes the file's first entry.
 */
public record LogFile(Path path, LogPoint previous, LogPoint last) {
    static final int HEADER_LENGTH = 80;

    private static final long MAGIC = 0x474C_424E_5249_4143L;
    private static final int VERSION = 1;
    private static final int VERSION_OFFSET = 8;
    private static final int CRC_OFFSET = 12;
    private static final int PREVIOUS_OFFSET = 16;
    private static final int LAST_OFFSET = 48;

    /**
     * Reads a file's header, or returns null if it is damaged. Files of a newer format never get here, because the version of {@link BackupInfo} is
     * checked first.
     */
    static LogFile open(final StorageIo io, final Path path) {
        final UnsafeBuffer header = new UnsafeBuffer(new byte[HEADER_LENGTH]);
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            if (!read(file, 0, header)) {
                return null;
            }
        }
        final LogFile found = new LogFile(path, point(header, PREVIOUS_OFFSET), point(header, LAST_OFFSET));
        return Arrays.equals(found.header().byteArray(), header.byteArray()) ? found : null;
    }

    UnsafeBuffer header() {
        final UnsafeBuffer header = new UnsafeBuffer(new byte[HEADER_LENGTH]);
        header.putLong(0, MAGIC);
        header.putInt(VERSION_OFFSET, VERSION);
        put(header, PREVIOUS_OFFSET, previous);
        put(header, LAST_OFFSET, last);
        header.putInt(CRC_OFFSET, Crc32c.compute(header, PREVIOUS_OFFSET, HEADER_LENGTH - PREVIOUS_OFFSET));
        return header;
    }

    private static LogPoint point(final DirectBuffer header, final int at) {
        return new LogPoint(header.getLong(at), header.getLong(at + 8), header.getLong(at + 16), header.getInt(at + 24));
    }

    private static void put(final UnsafeBuffer header, final int at, final LogPoint point) {
        header.putLong(at, point.index());
        header.putLong(at + 8, point.term());
        header.putLong(at + 16, point.timestampMs());
        header.putInt(at + 24, point.chain());
    }

    /**
     * Reads and verifies the file's entries in order, up to {@code toIndex}.
     *
     * @param visitor returns false to stop the scan before the entry that it was passed.
     * @return the last entry that the visitor accepted, or null if the scan hit damage.
     */
    LogPoint scan(final StorageIo io, final long toIndex, final ReadPace pace, final Predicate<EntryCursor> visitor) {
        LogPoint accepted = previous;
        try (Reader reader = new Reader(io, this, pace)) {
            while (accepted.index() < toIndex && !reader.isAtEnd()) {
                if (!reader.next()) {
                    return null;
                }
                if (!visitor.test(reader.entry())) {
                    break;
                }
                accepted = reader.entry().point();
            }
        }
        return accepted;
    }

    /** Writes a batch with its length prefix, and returns the file position after it. */
    static long write(final StorageFile file, final long position, final DirectBuffer batch, final int length) {
        final UnsafeBuffer prefix = new UnsafeBuffer(new byte[2 * Integer.BYTES]);
        prefix.putInt(0, length);
        prefix.putInt(Integer.BYTES, ~length);
        file.write(position, prefix, 0, prefix.capacity());
        file.write(position + prefix.capacity(), batch, 0, length);
        return position + prefix.capacity() + length;
    }

    private static boolean read(final StorageFile file, final long position, final UnsafeBuffer buffer) {
        for (int done = 0; done < buffer.capacity(); ) {
            final int count = file.read(position + done, buffer, done, buffer.capacity() - done);
            if (count <= 0) {
                return false;
            }
            done += count;
        }
        return true;
    }

    /** Reads and verifies the entries of an open file in order. Not thread-safe. */
    static final class Reader implements AutoCloseable {
        private final LogFile file;
        private final StorageFile bytes;
        private final ReadPace pace;
        private final EntryCursor cursor;
        private final UnsafeBuffer prefix = new UnsafeBuffer(new byte[2 * Integer.BYTES]);
        private final ExpandableArrayBuffer memory = new ExpandableArrayBuffer();
        /** The file position of the next batch. */
        private long position = HEADER_LENGTH;

        Reader(final StorageIo io, final LogFile file, final ReadPace pace) {
            this.file = file;
            this.pace = pace;
            cursor = new EntryCursor(file.previous());
            bytes = io.open(file.path(), OpenMode.READ);
        }

        /** Moves to the next entry. Returns false if it is damaged or missing. */
        boolean next() {
            while (!cursor.next()) {
                if (!read(bytes, position, prefix) || prefix.getInt(0) <= 0 || prefix.getInt(0) != ~prefix.getInt(Integer.BYTES)) {
                    return false;
                }
                memory.checkLimit(prefix.getInt(0));
                final UnsafeBuffer batch = new UnsafeBuffer(memory.byteArray(), 0, prefix.getInt(0));
                if (!read(bytes, position + prefix.capacity(), batch)) {
                    return false;
                }
                position += prefix.capacity() + batch.capacity();
                pace.onRead(batch.capacity());
                cursor.wrap(batch);
            }
            return true;
        }

        long entryPosition() {
            return position - cursor.remainingBytes();
        }

        boolean isAtEnd() {
            return cursor.index() >= file.last().index();
        }

        EntryCursor entry() {
            return cursor;
        }

        LogFile file() {
            return file;
        }

        @Override
        public void close() {
            bytes.close();
        }
    }
}

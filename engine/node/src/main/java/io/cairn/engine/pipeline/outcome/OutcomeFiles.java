package io.cairn.engine.pipeline.outcome;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Stores outcomes on disk (docs/formats/outcomes.md). Blocks are appended to a temporary file, which is then fsynced and renamed after the range of
 * entries that it covers. If a block is missing or fails its checksum, its outcomes are unknown.
 *
 * <p>Only the Snapshotter writes. Readers hold the lock during {@link #load}, and the Snapshotter holds it while it changes the set of readable
 * files.
 */
final class OutcomeFiles implements AutoCloseable {
    private static final Pattern NAME = Pattern.compile("(\\d{1,18})-(\\d{1,18})\\.outcomes");
    private static final int VERSION = 1;
    private static final int VERSION_OFFSET = 4;
    private static final int FIRST_OFFSET = 8;
    private static final int LAST_OFFSET = 16;
    private static final int LENGTH_OFFSET = 24;
    private static final int HEADER_LENGTH = 28;

    private final StorageIo io;
    private final Path dir;
    private final Path temporaryPath;
    private final Object lock;
    /** The index ranges of the completed files, in ascending order. Adjacent ranges may overlap. */
    private final Deque<Range> finishedRanges = new ArrayDeque<>();
    /** The sizes of those files, as far as {@link #trim} has needed them. */
    private final Map<Range, Long> sizes = new HashMap<>();
    private final UnsafeBuffer writeHeader = new UnsafeBuffer(new byte[HEADER_LENGTH]);
    private final UnsafeBuffer readHeader = new UnsafeBuffer(new byte[HEADER_LENGTH]);
    /** The temporary file and its length; null and 0 if none is open. */
    private StorageFile temporaryFile;
    private long temporaryBytes;
    /** The entries that the temporary file covers; {@link #temporaryLastIndex} is 0 if there are none. Written under the {@link #lock}. */
    private long temporaryFirstIndex;
    private long temporaryLastIndex;
    /** The sum of {@link #sizes}, and the volume's free space when the last of them was added. */
    private long sizesBytes;
    private long usableBytes;
    /** False if a file has been completed since then. */
    private boolean isMeasured;

    private record Range(long first, long last) {
    }

    OutcomeFiles(final StorageIo io, final Path dir, final Object lock) {
        this.io = io;
        this.dir = dir;
        this.lock = lock;
        temporaryPath = dir.resolve("current.tmp");
    }

    /** Lists the files, and durably discards every outcome after the snapshot that the node starts from. */
    void recover(final long snapshotIndex) {
        if (!io.exists(dir)) {
            return;
        }
        final List<Range> ranges = io.list(dir).stream().map(NAME::matcher).filter(Matcher::matches)
            .map(name -> new Range(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))
            .sorted(Comparator.comparingLong(Range::last)).toList();
        for (final Range range : ranges) {
            if (range.last <= snapshotIndex) {
                finishedRanges.add(range);
            } else if (range.first > snapshotIndex || !finishedRanges.isEmpty() && finishedRanges.getLast().last == snapshotIndex) {
                io.delete(path(range));
            } else {
                finishedRanges.add(new Range(range.first, snapshotIndex));
                io.rename(path(range), path(finishedRanges.getLast()));
            }
        }
        deleteIfExists(temporaryPath);
        io.forceDirectory(dir);
    }

    /** Appends a block's outcomes up to the index {@code last}. Returns the new length of the temporary file. */
    long append(final OutcomeBlock block, final long last) {
        if (temporaryFile == null) {
            io.createDirectories(dir);
            deleteIfExists(temporaryPath);
            temporaryFile = io.open(temporaryPath, OpenMode.CREATE_NEW);
        }
        final int length = block.length;
        writeHeader.putInt(VERSION_OFFSET, VERSION, LITTLE_ENDIAN);
        writeHeader.putLong(FIRST_OFFSET, block.firstIndex, LITTLE_ENDIAN);
        writeHeader.putLong(LAST_OFFSET, last, LITTLE_ENDIAN);
        writeHeader.putInt(LENGTH_OFFSET, length, LITTLE_ENDIAN);
        writeHeader.putInt(0, checksum(writeHeader, block.records, length), LITTLE_ENDIAN);
        temporaryFile.write(temporaryBytes, writeHeader, 0, HEADER_LENGTH);
        if (length > 0) {
            temporaryFile.write(temporaryBytes + HEADER_LENGTH, block.records, 0, length);
        }
        synchronized (lock) {
            temporaryFirstIndex = temporaryBytes == 0 ? block.firstIndex : temporaryFirstIndex;
            temporaryLastIndex = last;
        }
        temporaryBytes += HEADER_LENGTH + length;
        return temporaryBytes;
    }

    /** Fsyncs and renames the temporary file. Deletes the previous file if the new one covers its range. */
    void finish() {
        if (temporaryFile == null) {
            return;
        }
        final Range range = new Range(temporaryFirstIndex, temporaryLastIndex);
        final Range superseded;
        temporaryFile.force();
        synchronized (lock) {
            close();
            io.rename(temporaryPath, path(range));
            superseded = !finishedRanges.isEmpty() && finishedRanges.getLast().first >= range.first ? finishedRanges.removeLast() : null;
            finishedRanges.add(range);
        }
        forgetSize(superseded);
        isMeasured = false;
        io.forceDirectory(dir);
        if (superseded != null && !superseded.equals(range)) {
            deleteIfExists(path(superseded));
        }
    }

    /** Deletes the oldest file if all its entries precede the index. Returns true if a file was deleted. */
    boolean deleteOneBelow(final long index) {
        if (finishedRanges.isEmpty() || finishedRanges.getFirst().last >= index) {
            return false;
        }
        final Range range;
        synchronized (lock) {
            range = finishedRanges.removeFirst();
        }
        forgetSize(range);
        deleteIfExists(path(range));
        return true;
    }

    /** Deletes the oldest file if the files take more than both {@code keptBytes} and half of the spare space. Returns true if it did. */
    boolean trim(final long spareBytes, final long keptBytes) {
        if (!isMeasured && !finishedRanges.isEmpty()) {
            // Set first, so that a failure is retried only with the next file.
            isMeasured = true;
            usableBytes = io.usableSpaceBytes(dir);
            for (final Iterator<Range> each = finishedRanges.descendingIterator(); each.hasNext() && sizes.size() < finishedRanges.size();) {
                sizes.computeIfAbsent(each.next(), this::measure);
            }
        }
        return sizesBytes > Math.max(keptBytes, Math.min(spareBytes, usableBytes) / 2) && deleteOneBelow(Long.MAX_VALUE);
    }

    private long measure(final Range range) {
        if (!io.exists(path(range))) {
            return 0;
        }
        try (StorageFile file = io.open(path(range), OpenMode.READ)) {
            final long bytes = file.size();
            sizesBytes += bytes;
            return bytes;
        }
    }

    private void forgetSize(final Range range) {
        final Long bytes = sizes.remove(range);
        sizesBytes -= bytes == null ? 0 : bytes;
    }

    /** Loads the block that covers an entry into the cursor. Returns false if there is no intact block. */
    boolean load(final long index, final OutcomeCursor cursor) {
        for (final Range range : finishedRanges) {
            if (range.first <= index && index <= range.last && search(path(range), range.last, index, cursor)) {
                return true;
            }
        }
        return temporaryFirstIndex <= index && index <= temporaryLastIndex && search(temporaryPath, temporaryLastIndex, index, cursor);
    }

    private boolean search(final Path path, final long fileLast, final long index, final OutcomeCursor cursor) {
        if (!io.exists(path)) {
            return false;
        }
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            final long size = file.size();
            long position = 0;
            while (file.read(position, readHeader, 0, HEADER_LENGTH) == HEADER_LENGTH) {
                position += HEADER_LENGTH;
                final int length = readHeader.getInt(LENGTH_OFFSET, LITTLE_ENDIAN);
                final long last = Math.min(fileLast, readHeader.getLong(LAST_OFFSET, LITTLE_ENDIAN));
                if (readHeader.getInt(VERSION_OFFSET, LITTLE_ENDIAN) != VERSION || length < 0 || length > size - position) {
                    return false;
                }
                if (readHeader.getLong(FIRST_OFFSET, LITTLE_ENDIAN) <= index && index <= last && read(file, position, length, cursor.clear())) {
                    cursor.onFilled(length, last);
                    return true;
                }
                position += length;
            }
            return false;
        }
    }

    private boolean read(final StorageFile file, final long position, final int length, final ExpandableArrayBuffer records) {
        records.checkLimit(length);
        return (length == 0 || file.read(position, records, 0, length) == length) &&
            checksum(readHeader, records, length) == readHeader.getInt(0, LITTLE_ENDIAN);
    }

    private static int checksum(final DirectBuffer header, final DirectBuffer records, final int length) {
        return Crc32c.update(Crc32c.compute(header, VERSION_OFFSET, HEADER_LENGTH - VERSION_OFFSET), records, 0, length);
    }

    private Path path(final Range range) {
        return dir.resolve(range.first + "-" + range.last + ".outcomes");
    }

    private void deleteIfExists(final Path path) {
        if (io.exists(path)) {
            io.delete(path);
        }
    }

    /** Abandons the temporary file. The next append starts a new one. */
    @Override
    public void close() {
        synchronized (lock) {
            temporaryLastIndex = 0;
        }
        CloseHelper.quietClose(temporaryFile);
        temporaryFile = null;
        temporaryBytes = 0;
    }
}

package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ReadRetry;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.function.BooleanSupplier;

/**
 * Reads a file in chunks into a private buffer, tolerating unreadable sectors. Reading such a sector through a mapping would crash the process.
 *
 * <p>If a chunk cannot be read, its pages are tried one by one. Pages that fail are recorded and filled with 0xFF, which is never a valid header,
 * record, mark or footer. A caller that finds invalid data should check {@link #describeUnreadable} first.
 *
 * <p>A page counts as unreadable only if the error persists ({@link ReadRetry}) while other data can be read. Any other error is thrown, so that a
 * transient error never causes entries to be truncated or marked faulty.
 *
 * <p>Not thread-safe, but other threads may use the file at the same time.
 */
final class ChunkedFileReader {
    /** The chunk length for callers that read an entire segment. */
    static final int CHUNK_LENGTH = 1 << 20;
    private static final int PAGE_LENGTH = SegmentDescriptor.PAGE_LENGTH;
    private static final int PROBES = 4;
    private static final byte UNREADABLE = (byte)0xFF;

    private final int chunkLength;
    private final boolean isRetrying;
    private final BooleanSupplier isOtherFileReadable;
    private final UnsafeBuffer buffer = new UnsafeBuffer(0, 0);
    /** The least number of bytes that one read asks for. */
    private int readLength;
    /** The memory that {@link #buffer} wraps, or null before the first read. It only grows. */
    private ByteBuffer memory;
    /** The pages of {@link #file} that were found unreadable since {@link #open}. They read as 0xFF. */
    private BitSet unreadablePages = new BitSet();
    /** The file being read, of which the first {@link #length} bytes may be accessed. */
    private StorageFile file;
    private int length;
    /** {@link #buffer} holds the file's bytes from this page-aligned offset to {@link #bufferedUntil}, exclusive. */
    private int bufferedFrom;
    private int bufferedUntil;
    /** The longest range known to hold only zeros runs from here to {@link #zerosUntil}, exclusive. */
    private int zerosFrom;
    private int zerosUntil;

    ChunkedFileReader(final int chunkLength) {
        this(chunkLength, true, () -> false);
    }

    private ChunkedFileReader(final int chunkLength, final boolean isRetrying, final BooleanSupplier isOtherFileReadable) {
        this.chunkLength = chunkLength;
        readLength = chunkLength;
        this.isRetrying = isRetrying;
        this.isOtherFileReadable = isOtherFileReadable;
    }

    /**
     * Creates a reader for recovery. It accepts a successful read of another log file as proof that the device works, so that even a file with no
     * readable page counts as damaged.
     */
    static ChunkedFileReader forRecovery(final int chunkLength, final StorageIo io, final Path dir) {
        return new ChunkedFileReader(chunkLength, true,
            () -> ReadRetry.isReadable(io, dir.resolve(LogIdentity.FILE_NAME)) || ReadRetry.isReadable(io, dir.resolve(StableFile.FILE_NAME)));
    }

    /**
     * Creates a reader without timed retries: a page that fails twice counts as unreadable. This suits a thread that must not pause and that modifies
     * nothing based on the result.
     */
    static ChunkedFileReader withoutRetries(final int chunkLength) {
        return new ChunkedFileReader(chunkLength, false, () -> false);
    }

    /**
     * Starts reading a file, and discards everything buffered so far.
     *
     * @param lengthBytes how much of the file may be read. Bytes beyond the end of the file read as zero.
     */
    ChunkedFileReader open(final StorageFile opened, final int lengthBytes) {
        file = opened;
        length = lengthBytes;
        bufferedFrom = 0;
        bufferedUntil = 0;
        zerosFrom = 0;
        zerosUntil = 0;
        if (!unreadablePages.isEmpty()) {
            unreadablePages = new BitSet();
        }
        return this;
    }

    /** Sets how much each further read asks for, at most the chunk length. */
    ChunkedFileReader readAhead(final int lengthBytes) {
        readLength = Math.min(chunkLength, lengthBytes + PAGE_LENGTH - 1 & -PAGE_LENGTH);
        return this;
    }

    /** Returns the address of a range of the file, reading it first unless it is buffered. The address is valid until the next call. */
    long addressOf(final int offset, final int count) {
        if (offset < bufferedFrom || offset + count > bufferedUntil) {
            read(offset, count);
        }
        return buffer.addressOffset() + (offset - bufferedFrom);
    }

    /** Reads a range and returns false if any part of it is unreadable. Only the last chunk stays buffered. */
    boolean isReadable(final int offset, final int count) {
        for (int at = offset; at < offset + count; at = bufferedUntil) {
            addressOf(at, 1);
        }
        return unreadablePages.isEmpty() || firstUnreadable(offset, count) < 0;
    }

    /** Returns the end of the readable pages that start at {@code offset}, which must lie within the buffered chunk. */
    int readableUntil(final int offset) {
        final int page = unreadablePages.isEmpty() ? -1 : unreadablePages.nextSetBit(offset / PAGE_LENGTH);
        return page < 0 ? bufferedUntil : Math.min(bufferedUntil, page * PAGE_LENGTH);
    }

    /** Describes the first unreadable pages in a range that has been read, or returns null if the entire range was readable. */
    String describeUnreadable(final int offset, final int count) {
        final int first = unreadablePages.isEmpty() ? -1 : firstUnreadable(offset, count);
        return first < 0 ? null : (unreadablePages.nextClearBit(first) - first) * PAGE_LENGTH + " bytes at offset " + first * PAGE_LENGTH +
            " cannot be read from the disk";
    }

    private int firstUnreadable(final int offset, final int count) {
        final int page = unreadablePages.nextSetBit(offset / PAGE_LENGTH);
        return page * PAGE_LENGTH < offset + count ? page : -1;
    }

    /**
     * Returns the offset of the first non-zero byte in [start, end), or {@code end} if all bytes are zero. It remembers the longest run of zeros
     * until the next {@link #open}, so that the unused part of a segment is read only once.
     */
    int firstNonZero(final int start, final int end) {
        int at = start;
        while (at < end) {
            if (at >= zerosFrom && at < zerosUntil) {
                at = zerosUntil;
                continue;
            }
            final long address = addressOf(at, 1);
            final int count = Math.min(end, bufferedUntil) - at;
            final int zeros = SegmentDescriptor.firstNonZero(address, count);
            at += zeros;
            if (zeros < count) {
                break;
            }
        }
        if (at - start > zerosUntil - zerosFrom) {
            zerosFrom = start;
            zerosUntil = at;
        }
        return Math.min(at, end);
    }

    /** Returns the pages found unreadable so far. The returned set no longer changes after the next {@link #open}. */
    BitSet unreadablePages() {
        return unreadablePages;
    }

    /** Frees the physical memory of the buffer. The next read faults it in again. */
    void freeBuffer() {
        bufferedFrom = 0;
        bufferedUntil = 0;
        NativeMemory.release(memory);
    }

    private void read(final int offset, final int count) {
        final int start = offset & -PAGE_LENGTH;
        final int wanted = Math.min(length - start, Math.max(readLength, offset - start + count + PAGE_LENGTH - 1 & -PAGE_LENGTH));
        if (offset < 0 || count < 0 || offset - start + count > wanted) {
            throw new IndexOutOfBoundsException(file.path() + ": " + count + " bytes at " + offset + " of " + length);
        }
        if (wanted > buffer.capacity()) {
            NativeMemory.release(memory);
            memory = NativeMemory.allocate(Math.max(wanted, Math.min(length, chunkLength)));
            buffer.wrap(memory);
        }
        bufferedFrom = start;
        bufferedUntil = start;
        final boolean isKnown = !unreadablePages.isEmpty() && firstUnreadable(start, wanted) >= 0;
        if (isKnown || tryToRead(0, wanted) != null) {
            readPages(wanted);
        }
        bufferedUntil = start + wanted;
    }

    /** Reads a chunk page by page. A page that fails is tried once more, and the first page of each run of bad pages gets the full retries. */
    private void readPages(final int wanted) {
        final BitSet failed = (BitSet)unreadablePages.clone();
        for (int at = 0; at < wanted; at += PAGE_LENGTH) {
            if (!failed.get(pageAt(at)) && tryToRead(at, Math.min(PAGE_LENGTH, wanted - at)) != null) {
                failed.set(pageAt(at));
            }
        }
        final BitSet persistent = (BitSet)unreadablePages.clone();
        for (int at = 0; at < wanted; at += PAGE_LENGTH) {
            final int page = pageAt(at);
            final int count = Math.min(PAGE_LENGTH, wanted - at);
            final StorageException failure = failed.get(page) && !persistent.get(page) ? tryToRead(at, count) : null;
            if (failure != null) {
                final boolean needsRetries = isRetrying && !(page > 0 && persistent.get(page - 1) && isDeviceUsable(failed));
                persistent.set(page, !needsRetries || isErrorPersistent(at, count, failure, failed));
            }
            if (persistent.get(page)) {
                buffer.setMemory(at, count, UNREADABLE);
            }
        }
        unreadablePages.or(persistent);
    }

    private int pageAt(final int at) {
        return (bufferedFrom + at) / PAGE_LENGTH;
    }

    /** Returns true if some other page or file can be read. Bad sectors occur in runs, so the probes are spread over the entire file. */
    private boolean isDeviceUsable(final BitSet failed) {
        final long pages = (file.size() + PAGE_LENGTH - 1) / PAGE_LENGTH;
        for (int probe = 0; probe < PROBES; probe++) {
            final int page = failed.nextClearBit((int)(Math.max(0, pages - 1) * probe / (PROBES - 1)));
            if (page < pages && ReadRetry.isReadable(file, (long)page * PAGE_LENGTH)) {
                return true;
            }
        }
        return isOtherFileReadable.getAsBoolean();
    }

    /** Retries a failed read. Returns true if the media error persists, and false if a retry has read the page. */
    private boolean isErrorPersistent(final int at, final int count, final StorageException failure, final BitSet failed) {
        try {
            ReadRetry.repeat(file, failure, () -> readRange(at, count), () -> isDeviceUsable(failed));
            return false;
        } catch (final StorageException last) {
            if (last.kind() != StorageException.Kind.DAMAGED) {
                throw last;
            }
            return true;
        }
    }

    private int readRange(final int at, final int count) {
        memory.limit(at + count).position(at);
        final int done = Math.max(0, file.read(bufferedFrom + at, memory));
        buffer.setMemory(at + done, count - done, (byte)0);
        return done;
    }

    private StorageException tryToRead(final int at, final int count) {
        try {
            readRange(at, count);
            return null;
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.IO) {
                throw failure;
            }
            return failure;
        }
    }
}

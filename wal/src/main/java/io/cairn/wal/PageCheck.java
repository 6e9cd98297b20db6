package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;

/**
 * Checks the pages of a segment before a cursor accesses them through the mapping, where an unreadable sector would crash the process. It checks
 * little after a seek, and twice as much each time while the cursor reads on. Used by the cursor's thread.
 *
 * <p>{@link LogStore} takes an entry of a sealed segment from the copy that checked it, and so does not fault its page into the mapping.
 */
final class PageCheck {
    private static final int WINDOW_LENGTH_MIN = 8 << 10;
    private static final int WINDOW_LENGTH_MAX = 128 << 10;

    private final ChunkedFileReader bytes;
    private Segment segment;
    private int windowLength;
    /** True if {@link #segment} was sealed when it was entered. */
    private boolean isSealed;
    /** True if pages of {@link #segment} may have to be read from disk, so that each is checked with {@code pread}. */
    private boolean isFromDisk;
    /** Describes the unreadable pages that were found in {@link #segment}, or null. */
    private String unreadableReason;
    /** The last read error that may be transient, and therefore does not prove that the segment is damaged. */
    private StorageException readFailure;

    PageCheck(final boolean isOfMember) {
        // On a cluster member the Sequencer uses cursors too, and must not pause for retries. It only reports a suspect entry, which the Syncer then
        // examines with retries.
        bytes = isOfMember ? ChunkedFileReader.withoutRetries(WINDOW_LENGTH_MAX) : new ChunkedFileReader(WINDOW_LENGTH_MAX);
    }

    /** @param isSequential true if the cursor comes from the end of the previous segment. */
    void enter(final Segment entered, final boolean isSequential) {
        segment = entered;
        windowLength = isSequential ? WINDOW_LENGTH_MAX : WINDOW_LENGTH_MIN;
        unreadableReason = null;
        readFailure = null;
        isFromDisk = false;
        isSealed = entered.isSealed();
        if (entered.isLoadedFromFooter() || isSealed || entered.isAnyUnreadable()) {
            readFromDisk();
        }
    }

    private void readFromDisk() {
        isFromDisk = true;
        bytes.open(segment.file(), segment.length()).readAhead(windowLength);
    }

    /** Returns the offset up to which the mapping is safe to access from {@code from} on, or -1 if the range itself is not. */
    int check(final int from, final int length) {
        final int window = Math.min(WINDOW_LENGTH_MAX, Math.max(length, windowLength));
        if (windowLength == WINDOW_LENGTH_MAX && segment.isLoadedFromFooter()) {
            segment.prefetchWithNext();
        }
        windowLength = Math.min(WINDOW_LENGTH_MAX, 2 * windowLength);
        if (!isFromDisk) {
            // This is much cheaper than reading. Records that are published later need no check, because writing them loads their pages.
            final int until = from + Math.max(length, window);
            final int writtenEnd = segment.next() == null ? segment.publishedEnd() : segment.limit();
            if (segment.region().tryLoad(from, Math.max(length, Math.min(until, writtenEnd) - from))) {
                return until;
            }
            readFromDisk();
        }
        try {
            if (bytes.readAhead(window).isReadable(from, length)) {
                return bytes.readableUntil(from);
            }
            unreadableReason = bytes.describeUnreadable(from, length);
        } catch (final StorageException failure) {
            readFailure = failure;
        }
        return -1;
    }

    /**
     * Reads a range before its {@link #check}, and returns the address that, added to an offset, locates the copy. Returns the address of the mapping
     * instead if the range is long, or if the segment may still change.
     */
    long addressOfCopy(final int from, final int length) {
        if (!isSealed || length > WINDOW_LENGTH_MAX / 2) {
            return segment.address();
        }
        try {
            return bytes.readAhead(windowLength).addressOf(from, length) - from;
        } catch (final StorageException failure) {
            // The check reads the range again, and reports the error if it lasts.
            return segment.address();
        }
    }

    /** Returns the offset of an entry's record, or -1 if damage or a read error hides it. */
    int offsetOf(final long index, final FaultyRanges faultyRanges) {
        try {
            final int inMemory = isFromDisk ? -1 : segment.offsetOf(index, faultyRanges);
            if (inMemory >= 0) {
                return inMemory;
            }
            readFromDisk();
            final int offset = segment.offsetOf(index, faultyRanges, bytes);
            if (offset < 0) {
                unreadableReason = bytes.describeUnreadable(SegmentDescriptor.RECORDS_OFFSET, segment.limit() - SegmentDescriptor.RECORDS_OFFSET);
            }
            return offset;
        } catch (final StorageException failure) {
            readFailure = failure;
            return -1;
        }
    }

    String unreadableReason() {
        return unreadableReason;
    }

    /** Returns the last read error that may be transient, once, or else null. */
    StorageException takeReadFailure() {
        final StorageException failure = readFailure;
        readFailure = null;
        return failure;
    }

    void freeBuffer() {
        bytes.freeBuffer();
    }
}

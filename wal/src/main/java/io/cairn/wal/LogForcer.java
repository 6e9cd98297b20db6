package io.cairn.wal;

import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The Syncer's side of the log: makes groups durable, seals full segments, activates the next ones.
 * <p>
 * Order, and why a crash between any two steps is harmless. (1) The records of a full segment are forced; (2) its footer is written and forced: a
 * valid footer proves that all of its records were; (3) the next segment's header is forced, (4) it gets its final name, (5) the directory is
 * forced, (6) the metadata record names it and the floor. Nothing in the next segment counts as durable before (6), and a final name proves
 * everything before its base forced. A crash before (5) leaves a begun spare, which recovery adopts where it continues the log and drops where it
 * does not.
 */
final class LogForcer {
    /** Each record that is walked is a cache miss. A longer group is entered through the sparse index. */
    private static final int WALKED_RECORDS_MAX = 256;
    private static final int MAPPED_TAIL_BYTES = 128 << 10;
    private static final int WRITE_BEHIND_BYTES = 1 << 20;

    private final StorageIo storageIo;
    private final Path dir;
    private final ForceMethod method;
    /** Null where marks are stored through the mapping. */
    private final ByteBuffer markSector;
    private final boolean writesBehind;
    private final LogMetadata metadata;
    private final LogPositions positions;
    private final Span span = new Span(Operation.FSYNC);
    private Segment segment;
    private int offset;
    private long index;
    private long lastTerm;
    private int lastChain;
    private long generation;
    private boolean usesEndMarks;
    /** The segment whose marks have announced end marks since the log was opened or truncated. */
    private Segment announced;
    private final LogHealth health;
    private final FaultyRanges faulty;

    LogForcer(
        final WalContext context, final LogMetadata metadata, final LogPositions positions, final LogHealth health, final FaultyRanges faulty) {
        this.faulty = faulty;
        this.health = health;
        this.metadata = metadata;
        this.positions = positions;
        storageIo = context.storageIo();
        dir = context.dir();
        method = context.forceMethod();
        writesBehind = context.isPreparingGently();
        markSector = method == ForceMethod.PWRITE_FDATASYNC ? ByteBuffer.allocateDirect(SegmentDescriptor.SECTOR_LENGTH) : null;
    }

    /**
     * Stands behind the last durable record.
     */
    void standAt(
        final Segment newSegment, final int newOffset, final long newIndex, final long newTerm, final int newChain, final long newGeneration) {
        lastTerm = newTerm;
        lastChain = newChain;
        segment = newSegment;
        offset = newOffset;
        index = newIndex;
        generation = newGeneration;
        announced = null;
    }

    /** Called when recovery is over: the records that it syncs again may have been written without an {@link EndMark}. */
    void usesEndMarks(final boolean isUsing) {
        usesEndMarks = isUsing;
    }

    void checkUsable() {
        if (health.isFailed()) {
            throw new WalException(
                WalException.Kind.IO, dir + ": an earlier operation failed; nothing more can be made durable until the log is opened again");
        }
    }

    /**
     * Forces what is published and not yet durable.
     *
     * @param onlyFull true to stop at the last full segment.
     * @return how many entries became durable.
     */
    int force(final boolean onlyFull) {
        return force(onlyFull && !isWriteBehindDue(), false);
    }

    /** Writing a whole segment at once stalls the other threads for many milliseconds, in the kernel or on the host. */
    private boolean isWriteBehindDue() {
        return writesBehind && segment.publishedEnd() - offset >= WRITE_BEHIND_BYTES;
    }

    /** Seals every segment that has ended and names the one after them, even if no entry is in it. The steps are those of any roll. */
    void sealEnded() {
        force(true, true);
    }

    private int force(final boolean onlyFull, final boolean includesEmpty) {
        checkUsable();
        final long target = LogPositions.index(positions.appended());
        final long before = index;
        if (target == before && !includesEmpty) {
            return 0;
        }
        try {
            while (index < target || includesEmpty && segment.next() != null && segment.lastIndex() <= target) {
                // In this order. (1) The Sequencer, about to roll, says which index is the last. (2) This thread sees that, and that all of it is
                // published. (3) The Sequencer links the next segment. To seal and go on between (2) and (3) would lead to no segment at all.
                final Segment next = segment.next();
                final boolean isSealing = next != null && segment.lastIndex() <= target;
                if (onlyFull && !isSealing) {
                    break;
                }
                final long firstIndex = index + 1;
                span.begin();
                if (isSealing) {
                    final long last = segment.lastIndex();
                    activate(segment);
                    if (segment.isSealed()) {
                        // Its footer proves that it is durable. Recovery has not read its records, so their pages may be unreadable.
                        index = last;
                        lastTerm = next.prevTerm();
                        lastChain = next.prevChain();
                    } else {
                        advanceTo(last);
                        letGo(segment);
                        forceRecords(segment, offset);
                        seal(segment);
                    }
                    segment = next;
                    offset = SegmentDescriptor.RECORDS_OFFSET;
                } else {
                    activate(segment);
                    final int from = offset;
                    advanceTo(target);
                    letGo(from, offset);
                    mark(segment);
                    forceRecords(segment, offset);
                }
                positions.durable(LogPositions.position(generation, index));
                if (span.end()) {
                    span.commit(index < firstIndex ? "end of a segment" :
                        "entries " + firstIndex + " to " + index + (isSealing ? ", end of a segment" : ""));
                }
            }
            if (includesEmpty) {
                activate(segment);
            }
        } catch (final StorageException failure) {
            health.fail();
            throw new WalException(
                WalException.Kind.IO,
                failure.getMessage() + "; entries above " + LogPositions.index(positions.durable()) +
                    " may not be durable and the log is closed for writing: open it again",
                failure);
        } catch (final RuntimeException failure) {
            health.fail();
            throw failure;
        }
        return (int)Math.min(Integer.MAX_VALUE, index - before);
    }

    /**
     * Walks the group to its last record: where it ends, and its term and chain for the mark.
     */
    private void advanceTo(final long last) {
        final long address = segment.address();
        int at = offset;
        if (last - index > WALKED_RECORDS_MAX && !faulty.isAnyIn(segment)) {
            final int indexedAt = segment.index().offsetBefore(last);
            final long indexed = indexedAt > at ? UnsafeApi.getLong(address + indexedAt + RecordDescriptor.INDEX_OFFSET) : 0;
            if (indexed > index && indexed <= last) {
                at = indexedAt;
                index = indexed - 1;
            }
        }
        int lastAt = -1;
        while (index < last) {
            final int length = UnsafeApi.getInt(address + at);
            if (!RecordDescriptor.isLengthPossible(length, segment.limit() - at) ||
                UnsafeApi.getLong(address + at + RecordDescriptor.INDEX_OFFSET) != index + 1) {
                throw new WalException(
                    WalException.Kind.CORRUPT,
                    segment.path() + ": offset " + at + ": index " + (index + 1) + " was appended and is not there: memory was overwritten;" +
                        " stop, and open the log again");
            }
            lastAt = at;
            at += length + RecordDescriptor.ALIGNMENT - 1 & -RecordDescriptor.ALIGNMENT;
            index++;
        }
        if (lastAt < 0 && index >= segment.firstRecordIndex()) {
            // An earlier group ended with the segment's last record: the footer still needs its term and chain.
            lastAt = segment.offsetOf(index, faulty);
        }
        if (lastAt >= 0) {
            lastTerm = UnsafeApi.getLong(address + lastAt + RecordDescriptor.TERM_OFFSET);
            lastChain = RecordDescriptor.chainAt(address + lastAt, segment.crcState());
        }
        offset = at;
    }

    private void mark(final Segment marked) {
        if (!usesEndMarks || !marked.allowsEndMarks()) {
            putMark(marked, false);
        } else if (announced != marked) {
            // Twice, so that the announcement survives the loss of a sector.
            putMark(marked, true);
            putMark(marked, true);
            announced = marked;
        }
    }

    /**
     * Where records are written with {@code pwrite}, the mark is as well: a store through the mapping would cost a page fault each time, since a
     * force takes the right to write away from the page.
     */
    private void putMark(final Segment marked, final boolean announcesEndMarks) {
        final long sequence = marked.nextMarkSequence();
        final long at = SegmentDescriptor.MARKS_OFFSET +
            (sequence & SegmentDescriptor.MARK_COUNT - 1) * SegmentDescriptor.SECTOR_LENGTH;
        final long address = markSector == null ? marked.address() + at : BufferUtil.address(markSector);
        UnsafeApi.putInt(address + SegmentDescriptor.MARK_END_MARKS_OFFSET, announcesEndMarks ? 1 : 0);
        SegmentDescriptor.putMark(address, marked.id(), sequence, generation, index, lastTerm, lastChain, offset);
        if (markSector != null) {
            marked.file().write(at, markSector.clear());
        }
    }

    /**
     * Forces mark and records. The range runs from the mark page to the end of the group: the pages between are clean and cost nothing.
     */
    private void forceRecords(final Segment forced, final int end) {
        if (method == ForceMethod.MSYNC_RANGE) {
            forced.region().force(SegmentDescriptor.MARKS_OFFSET, end - SegmentDescriptor.MARKS_OFFSET);
        } else {
            forced.file().force();
        }
    }

    /**
     * Forcing a dirty page that is mapped interrupts every core that runs a thread of this process, one page at a time: thousands for a segment whose
     * records nobody forced before. Letting go of all of them first is one interruption, and loses nothing of a file. Readers fault them in again.
     */
    private void letGo(final Segment full) {
        if (method != ForceMethod.PWRITE_FDATASYNC) {
            full.region().advise(Advice.DONT_NEED);
        }
    }

    /** The same for a long group, without the pages at its end, which the appender and the readers are using. */
    private void letGo(final int from, final int until) {
        if (method != ForceMethod.PWRITE_FDATASYNC && until - from > 2 * MAPPED_TAIL_BYTES) {
            segment.region().dropPageTable(from, until - MAPPED_TAIL_BYTES - from);
        }
    }

    private void seal(final Segment full) {
        if (faulty.isAnyIn(full)) {
            // A footer says that every record was forced: it is written when the damaged ones are back.
            return;
        }
        if (full.isIndexIncomplete()) {
            final SegmentScan scan = SegmentScan.of(full, generation, index);
            full.index(scan.index());
            full.indexIncomplete(false);
        }
        putFooter(full, index, lastTerm, lastChain, offset);
    }

    /** Seals a segment that was damaged and is whole again; its records are forced. */
    void seal(final Segment repaired, final SegmentScan scan) {
        repaired.index(scan.index());
        repaired.indexIncomplete(false);
        putFooter(repaired, scan.end().index(), scan.end().term(), (int)scan.end().chain(), scan.end().offset());
    }

    /** Where the last durable record ends. */
    int offset() {
        return offset;
    }

    long lastTerm() {
        return lastTerm;
    }

    int lastChain() {
        return lastChain;
    }

    private void putFooter(final Segment full, final long index, final long lastTerm, final int lastChain, final int offset) {
        final long footer = full.address() + full.limit();
        full.zero(storageIo, full.limit(), full.length());
        UnsafeApi.putLong(footer, SegmentDescriptor.FOOTER_MAGIC);
        UnsafeApi.putInt(footer + SegmentDescriptor.VERSION_OFFSET, SegmentDescriptor.VERSION_WITHOUT_END_MARKS);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_OWN_LENGTH_OFFSET, full.footerLength());
        UnsafeApi.putLong(footer + SegmentDescriptor.SEGMENT_ID_OFFSET, full.id());
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_BASE_INDEX_OFFSET, full.baseIndex());
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET, index);
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_LAST_TERM_OFFSET, lastTerm);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_CHAIN_OFFSET, lastChain);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_RECORDS_END_OFFSET, offset);
        full.index().writeTo(footer);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_CRC_OFFSET, SegmentDescriptor.footerCrc(footer, full.footerLength()));
        // From the last record on: zeros behind it that were only stored become durable too.
        full.region().force(offset, full.length() - offset);
        full.sealed(true);
        full.index().sealed(footer);
    }

    /**
     * Gives a begun segment its final name, durably.
     */
    void activate(final Segment begun) {
        if (begun.isActivated()) {
            return;
        }
        begun.region().force(0, SegmentDescriptor.PAGE_LENGTH);
        final Path named = dir.resolve(SegmentNames.active(begun.baseIndex(), begun.id()));
        storageIo.rename(begun.path(), named);
        begun.path(named);
        storageIo.forceDirectory(dir);
        metadata.activated(begun.baseIndex() - 1, begun.baseIndex(), begun.id());
        begun.activated(true);
    }
}

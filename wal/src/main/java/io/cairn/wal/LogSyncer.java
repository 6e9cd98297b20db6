package io.cairn.wal;

import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The Syncer's side of the log. It fsyncs groups of entries, seals full segments and names (activates) their successors.
 *
 * <p>A roll becomes durable in this order, which makes a crash between any two steps harmless:
 * <ol>
 * <li>Fsync the records of the full segment.</li>
 * <li>Write and fsync its footer. A valid footer therefore proves that all records of the segment are durable.</li>
 * <li>Fsync the header of the next segment.</li>
 * <li>Rename that segment to its final name. A final name therefore proves that all entries before its base index are durable.</li>
 * <li>Fsync the directory.</li>
 * <li>Store the new segment and the durable index in the metadata.</li>
 * </ol>
 * No entry in the next segment counts as durable before step (6). A crash before step (5) leaves a spare segment that is already in use. Recovery
 * adopts that spare if it continues the log, and discards it otherwise. {@link SegmentActivation} takes steps (3) to (6), and postpones the rename on
 * a full disk.
 */
final class LogSyncer {
    /** Stepping over a record costs a cache miss, so the end of a group with more records than this is found through the sparse index. */
    private static final int WALKED_RECORDS_MAX = 256;
    private static final int MAPPED_TAIL_BYTES = 128 << 10;
    private static final int WRITE_BEHIND_BYTES = 1 << 20;

    private final StorageIo storageIo;
    private final Path dir;
    private final ForceMethod method;
    private final OpenVolumes volumes;
    /** The buffer from which marks are written with {@code pwrite}. */
    private final ByteBuffer markSector = ByteBuffer.allocateDirect(SegmentDescriptor.SECTOR_LENGTH);
    private final boolean writesBehind;
    private final LogMetadata metadata;
    private final SegmentActivation activation;
    private final LogPositions positions;
    private final Span span = new Span(Operation.FSYNC);
    /** The segment that holds {@link #offset}. All records of earlier segments are durable. */
    private Segment segment;
    /** The offset in {@link #segment} at which the entry after {@link #index} starts. */
    private int offset;
    /**
     * The last entry that has been fsynced, or that the fsync in progress covers. It is published as the durable index only after that fsync.
     * {@link #lastTerm} and {@link #lastChain} belong to it.
     */
    private long index;
    private long lastTerm;
    private int lastChain;
    /** The log's truncation generation. Only {@link #positionAt} changes it. */
    private long generation;
    /** False during recovery, and constant afterwards. */
    private boolean usesEndMarks;
    /** The segment in which end marks have been announced since the log was last opened or truncated, or null. */
    private Segment endMarksAnnouncedIn;
    private final LogHealth health;
    private final FaultyRanges faultyRanges;

    LogSyncer(
        final WalContext context, final LogMetadata metadata, final LogPositions positions, final LogHealth health, final FaultyRanges faultyRanges) {
        this.faultyRanges = faultyRanges;
        this.health = health;
        this.metadata = metadata;
        this.positions = positions;
        activation = new SegmentActivation(context, metadata, this::sealIfEnded);
        storageIo = context.storageIo();
        dir = context.dir();
        method = context.forceMethod();
        writesBehind = context.isPreparationThrottled();
        volumes = context.watchedVolumes();
    }

    /** Sets the fsync position to the end of the last durable record. */
    void positionAt(
        final Segment newSegment, final int newOffset, final long newIndex, final long newTerm, final int newChain, final long newGeneration) {
        lastTerm = newTerm;
        lastChain = newChain;
        segment = newSegment;
        offset = newOffset;
        index = newIndex;
        generation = newGeneration;
        endMarksAnnouncedIn = null;
    }

    /**
     * Enables end marks. Called only after recovery, because the records that recovery fsyncs again may have been written without an {@link EndMark}.
     */
    void usesEndMarks(final boolean isUsing) {
        usesEndMarks = isUsing;
    }

    void checkUsable() {
        if (health.isFailed()) {
            health.checkOpen(dir);
            throw new WalException(
                WalException.Kind.IO, dir + ": an earlier operation failed; nothing more can be made durable until the log is opened again");
        }
    }

    /**
     * Fsyncs the entries that are published but not yet durable.
     *
     * @param onlyFull true to fsync only full segments, unless a write-behind of the current segment is due.
     * @return the number of entries that became durable.
     */
    int sync(final boolean onlyFull) {
        return sync(onlyFull && !isWriteBehindDue(), false);
    }

    /**
     * Returns true if enough unsynced bytes have accumulated to fsync them early. Writing back an entire segment at once stalls the other threads for
     * many milliseconds, in the kernel or on the host.
     */
    private boolean isWriteBehindDue() {
        return writesBehind && segment.publishedEnd() - offset >= WRITE_BEHIND_BYTES;
    }

    /** Seals every segment that has ended and names the following segment, even if that one is empty. The steps are the same as for any roll. */
    void sealEnded() {
        sync(true, true);
    }

    private int sync(final boolean onlyFull, final boolean includesEmpty) {
        checkUsable();
        final long target = LogPositions.index(positions.appended());
        final long before = index;
        if (target == before && !includesEmpty) {
            return 0;
        }
        try {
            activation.retry();
            while (index < target || includesEmpty && hasSegmentEndedBy(target)) {
                // Read the link before the last index. A roll can interleave like this: (1) the Sequencer sets the segment's last index; (2) this
                // thread sees that index, and that it is published; (3) the Sequencer links the next segment. Sealing and advancing between (2) and
                // (3) would advance to a null segment.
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
                        // The footer proves that the segment is durable. Skip its records: recovery has not read them, so their pages may be
                        // unreadable.
                        index = last;
                        lastTerm = next.prevTerm();
                        lastChain = next.prevChain();
                    } else {
                        advanceTo(last);
                        dropPageTable(segment);
                        syncRecords(segment, offset);
                        seal(segment);
                    }
                    health.check(next.isActivated() || index >= next.baseIndex() - 1,
                        "a segment would be named before all earlier entries are durable");
                    segment = next;
                    offset = SegmentDescriptor.RECORDS_OFFSET;
                } else {
                    activate(segment);
                    final int from = offset;
                    advanceTo(target);
                    dropPageTable(from, offset);
                    markSync(segment);
                    syncRecords(segment, offset);
                }
                recordDurable();
                publishDurable();
                if (span.end()) {
                    span.commit(index < firstIndex ? "end of a segment" :
                        "entries " + firstIndex + " to " + index + (isSealing ? ", end of a segment" : ""));
                }
            }
            if (includesEmpty) {
                activate(segment);
            }
        } catch (final StorageException failure) {
            throw health.fail(failure,
                "entries above " + LogPositions.index(positions.durable()) + " may not be durable and the log is closed for writing: open it again");
        } catch (final RuntimeException | Error failure) {
            // The index may have advanced past entries whose fsync did not happen, and a later call would not repeat it.
            health.fail();
            throw failure;
        }
        return (int)Math.min(Integer.MAX_VALUE, index - before);
    }

    /**
     * Fsyncs the unused rest of the last segment before a clean close. Range syncs never cover the zeros of a recycled file, so a later power loss
     * would bring its old bytes back, and in a cleanly closed log those count as damage.
     */
    void syncUnused() {
        if (method != ForceMethod.MSYNC_RANGE || !hasActivated(segment) || segment.isSealed()) {
            return;
        }
        try {
            dropPageTable(segment);
            segment.region().force(offset, segment.length() - offset);
        } catch (final StorageException failure) {
            throw health.fail(failure, "all entries are durable, and the next open recovers");
        }
    }

    private boolean hasSegmentEndedBy(final long target) {
        return segment.next() != null && segment.lastIndex() <= target;
    }

    /** Records that the last fsync has returned, which the segments cannot show. Damage to its entries is then never taken for a torn write. */
    private void recordDurable() {
        if (!segment.isActivated() && index >= segment.baseIndex() && metadata.durableIndex() < segment.baseIndex()) {
            metadata.raiseDurableIndex(index);
        } else {
            metadata.noteDurableIndex(index);
        }
    }

    /** Publishes {@link #index} as the durable index, after which entries up to it may be acknowledged. */
    private void publishDurable() {
        final long durable = LogPositions.position(generation, index);
        final long appended = positions.appended();
        health.check(LogPositions.generation(durable) == LogPositions.generation(appended), "an fsync covers entries of another generation");
        health.check(index <= LogPositions.index(appended), "the durable index is above the last appended index");
        positions.durable(durable);
    }

    /** Advances to the entry {@code last}, to find the end offset, term and chain checksum that the mark needs. */
    private void advanceTo(final long last) {
        final long address = segment.address();
        int at = offset;
        if (last - index > WALKED_RECORDS_MAX && !faultyRanges.isAnyIn(segment)) {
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
            // An earlier fsync already covered the segment's last record, but the footer still needs that record's term and chain checksum.
            lastAt = segment.offsetOf(index, faultyRanges);
        }
        if (lastAt >= 0) {
            lastTerm = UnsafeApi.getLong(address + lastAt + RecordDescriptor.TERM_OFFSET);
            lastChain = RecordDescriptor.chainAt(address + lastAt, segment.crcState());
        }
        offset = at;
    }

    private void markSync(final Segment marked) {
        if (!usesEndMarks || !marked.allowsEndMarks()) {
            putMark(marked, false);
        } else if (endMarksAnnouncedIn != marked) {
            // Write two marks, so that the announcement of end marks survives the loss of one sector.
            putMark(marked, true);
            putMark(marked, true);
            endMarksAnnouncedIn = marked;
        }
    }

    /**
     * Writes the next mark. If records are written with {@code pwrite}, so is the mark: each fsync write-protects the page, so every store through
     * the mapping would cause a page fault.
     */
    private void putMark(final Segment marked, final boolean announcesEndMarks) {
        final long sequence = marked.nextMarkSequence();
        final long at = SegmentDescriptor.MARKS_OFFSET +
            (sequence & SegmentDescriptor.MARK_COUNT - 1) * SegmentDescriptor.SECTOR_LENGTH;
        final boolean isMapped = method != ForceMethod.PWRITE_FDATASYNC && !volumes.areSeveral();
        final long address = isMapped ? marked.address() + at : BufferUtil.address(markSector);
        UnsafeApi.putInt(address + SegmentDescriptor.MARK_END_MARKS_OFFSET, announcesEndMarks ? 1 : 0);
        SegmentDescriptor.putMark(address, marked.id(), sequence, generation, index, lastTerm, lastChain, offset);
        if (!isMapped) {
            marked.file().write(at, markSector.clear());
        }
    }

    /** Fsyncs the mark and the records. The msync range runs from the mark page to the last record; the clean pages in between cost nothing. */
    private void syncRecords(final Segment synced, final int end) {
        if (method == ForceMethod.MSYNC_RANGE) {
            synced.region().force(SegmentDescriptor.MARKS_OFFSET, end - SegmentDescriptor.MARKS_OFFSET);
        } else {
            synced.file().force();
        }
    }

    /**
     * Drops a segment's page table entries before its fsync. Writing back a mapped dirty page causes a TLB shootdown on every core that runs this
     * process, which adds up to thousands for a segment that was never fsynced. Dropping all entries first causes only one. No file data is lost, and
     * readers fault the pages in again.
     */
    private void dropPageTable(final Segment full) {
        if (method != ForceMethod.PWRITE_FDATASYNC) {
            full.region().advise(Advice.DONT_NEED);
        }
    }

    /** Drops the page table entries of a long group before its fsync, except for the last pages, which the appender and readers are using. */
    private void dropPageTable(final int from, final int until) {
        if (method != ForceMethod.PWRITE_FDATASYNC && until - from > 2 * MAPPED_TAIL_BYTES) {
            segment.region().dropPageTable(from, until - MAPPED_TAIL_BYTES - from);
        }
    }

    private void seal(final Segment full) {
        if (faultyRanges.isAnyIn(full) || !full.isActivated()) {
            // A footer asserts that every record is durable, so it waits for the repair of damaged records. It also waits for the segment's name.
            return;
        }
        if (full.isIndexIncomplete()) {
            final SegmentScan scan = SegmentScan.scanOpenSegment(full, generation, index);
            full.index(scan.index());
            full.indexIncomplete(false);
        }
        putFooter(full, index, lastTerm, lastChain, offset);
    }

    /** Seals a segment that has got its name late, unless the fsync position has not left it yet or it is damaged. */
    private void sealIfEnded(final Segment named) {
        if (named != segment) {
            final SegmentScan scan = SegmentScan.scanOpenSegment(named, generation, named.lastIndex());
            if (scan.ranges().isEmpty() && scan.end().index() == named.lastIndex()) {
                seal(named, scan);
            }
        }
    }

    /** Seals a segment after its last damaged record has been repaired. Its records must already be fsynced. */
    void seal(final Segment repaired, final SegmentScan scan) {
        repaired.index(scan.index());
        repaired.indexIncomplete(false);
        putFooter(repaired, scan.end().index(), scan.end().term(), (int)scan.end().chain(), scan.end().offset());
    }

    /** Returns the offset at which the last durable record ends. */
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
        full.zero(storageIo, full.limit(), full.length());
        final long footer = full.editor().beginEdit(full.limit(), full.footerLength());
        full.index().putFooter(footer, full.footerLength(), full.id(), index, lastTerm, lastChain, offset);
        full.editor().endEdit();
        // Sync from the end of the last record, so that zeros stored between it and the footer become durable too.
        full.region().force(offset, full.length() - offset);
        full.sealed(true);
        full.index().onSealed(full.address() + full.limit(), offset);
    }

    /** Makes a spare that has come into use a durable part of the log. */
    void activate(final Segment begun) {
        activation.activate(begun);
    }

    /** Clears the intent of a truncation that is complete, and has left {@code tail} as the last segment. */
    void endTruncation(final Segment tail) {
        activation.endTruncation(tail);
    }

    /** Returns true if a segment is a durable part of the log, with or without its name. All entries before it are then durable. */
    boolean hasActivated(final Segment candidate) {
        return candidate.isActivated() || activation.isUnnamed(candidate);
    }
}

package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

/**
 * The Sequencer's side of the log. It encodes records one after another into the current segment and rolls to the next prepared segment. With
 * background preparation it does not wait for a segment, allocate in steady state or read a clock.
 *
 * <p>A record is stored in this order: the payload, the header without the length, and then the length with release semantics. A dump of a running
 * log relies on this order. Cursors do not, because they stop at the published position. Recovery relies only on the checksums, because write-back
 * may persist any subset of the sectors in any order.
 *
 * <p><b>Reserve.</b> Commands may not use the last part of a segment until the next segment is prepared. On a full disk, that space remains for the
 * no-op and configuration entries that a leader needs. A full log can therefore still be opened, read, and compacted by a snapshot.
 */
final class LogAppender {
    private static final int STAGE_LENGTH_MAX = 1 << 20;
    /** A shorter record is never written in pieces. It fits any staging buffer, because no segment is shorter than this. */
    private static final int SHORT_RECORD_BYTES = SegmentDescriptor.SEGMENT_BYTES_MIN;
    private static final int RESERVE_MAX = 64 << 10;
    private static final int RESERVE_SHARE = 16;

    private final SegmentAllocator allocator;
    private final LogPositions positions;
    private final LogHealth health;
    private final int payloadMax;
    private final InlinePreparation inline;
    private final Path dir;
    private final boolean verifiesPayloads;
    private final boolean endsEmptySegments;
    private final boolean usesEndMarks;
    private final boolean suitsLargeFolios;
    /** True if records are stored through the mapping while the process has its stores on one of the {@link #volumes}. */
    private final boolean prefersMapping;
    private final OpenVolumes volumes;
    private final int stagingLength;
    private final AppendAlarm syncerAlarm = new AppendAlarm();

    /**
     * Off-heap scratch space for a record header. The chain checksum covers the length, and must be computed before the length becomes visible in the
     * log.
     */
    private final UnsafeBuffer header = new UnsafeBuffer(BufferUtil.allocateDirectAligned(64, 64));
    private final long headerAddress = header.addressOffset();
    /**
     * The records from {@link #stagedFrom} to {@link #offset}, which are not written to the file yet. Null if records are stored through the mapping.
     */
    private UnsafeBuffer stagingBuffer;
    /** Shares the staging buffer. Without one, it is null until a record needs it. */
    private LongRecordWriter longRecords;

    /** The log's truncation generation. Only {@link #positionAt} changes it. */
    private long generation;
    /** The last segment of the log. The next six fields are derived from it, and change only with it. */
    private Segment tail;
    private long tailAddress;
    private int tailLimit;
    /** Commands may pass this offset, up to {@link #tailLimit}, only while a prepared segment is ready. */
    private int commandLimit;
    private boolean lacksEndMarks;
    private int crcState;
    private LogIndex logIndex;
    /** Where the next record starts in {@link #tail}. A multiple of eight, at most {@link #tailLimit}. */
    private int offset;
    /** The offset in {@link #tail} of the first record in {@link #stagingBuffer}, if there is such a buffer. Never above {@link #offset}. */
    private int stagedFrom;
    /** The index of the next entry. {@link #lastTerm} and {@link #chain} belong to the entry before it, whether or not that is published. */
    private long nextIndex;
    private long lastTerm;
    private int chain;
    /** A recent value of the durable index, and never above it. Each record stores its distance from this index as evidence for recovery. */
    private long knownDurableIndex;
    /** A copy of {@link #tail} for other threads. */
    private volatile Segment sharedTail;
    /** Set by the Sequencer before an early roll, and cleared by the Syncer once it has sealed the segment. */
    private volatile boolean isSealDue;
    /** Set by the Sequencer once the early roll has succeeded, and cleared by the Syncer just before {@link #isSealDue}. */
    private volatile boolean hasRolledEarly;

    LogAppender(
        final WalContext context, final SegmentAllocator allocator, final InlinePreparation inline, final LogPositions positions,
        final LogHealth health) {
        this.inline = inline;
        this.health = health;
        this.allocator = allocator;
        this.positions = positions;
        payloadMax = context.recordBytesMax();
        dir = context.dir();
        verifiesPayloads = !context.isManaged();
        endsEmptySegments = context.isStore();
        usesEndMarks = context.usesEndMarks();
        suitsLargeFolios = context.suitsLargeFolios();
        prefersMapping = context.forceMethod() != ForceMethod.PWRITE_FDATASYNC;
        volumes = context.watchedVolumes();
        stagingLength = Math.min(STAGE_LENGTH_MAX, context.segmentBytes()) + EndMark.LENGTH;
        stage(!prefersMapping);
    }

    /** Chooses between the staging buffer and the mapping. No record may be staged. Changes nothing if it runs out of memory. */
    private void stage(final boolean isStaging) {
        final UnsafeBuffer buffer = isStaging ? new UnsafeBuffer(NativeMemory.allocate(stagingLength)) : null;
        final LongRecordWriter writer = isStaging ? new LongRecordWriter(buffer, usesEndMarks) : null;
        close();
        stagingBuffer = buffer;
        longRecords = writer;
        stagedFrom = offset;
    }

    /** Leaves the mapping or returns to it, between two records. {@link SegmentEditor} has the crash argument. */
    private void switchStaging() {
        writeStaged();
        try {
            stage(stagingBuffer == null);
        } catch (final OutOfMemoryError ignore) {
            // The record is written as the last one was, and the next append tries again.
        }
    }

    /** Positions the appender after the last record. Called during open, truncation and reset, while the Sequencer is not appending. */
    void positionAt(
        final Segment segment, final int newOffset, final long newNextIndex, final long newLastTerm, final int newChain, final long newGeneration) {
        tail(segment, newOffset);
        nextIndex = newNextIndex;
        lastTerm = newLastTerm;
        chain = newChain;
        generation = newGeneration;
        knownDurableIndex = LogPositions.index(positions.durable());
    }

    private void tail(final Segment segment, final int newOffset) {
        segment.bytesBefore((tail == null ? 0 : tail.bytesBefore() + offset) - newOffset);
        tail = segment;
        tailAddress = segment.address();
        tailLimit = segment.limit();
        commandLimit = tailLimit - Math.min(RESERVE_MAX, (tailLimit - SegmentDescriptor.RECORDS_OFFSET) / RESERVE_SHARE);
        lacksEndMarks = usesEndMarks && !segment.allowsEndMarks();
        crcState = segment.crcState();
        logIndex = segment.index();
        offset = newOffset;
        stagedFrom = newOffset;
        segment.publishedEnd(newOffset);
        sharedTail = segment;
    }

    long append(
        final int type,
        final int flags,
        final long index,
        final long term,
        final long timestampMs,
        final int payloadCrc,
        final DirectBuffer payload,
        final int payloadOffset,
        final int payloadLength) {
        if (index != nextIndex || term < lastTerm || type <= 0 || type > Short.MAX_VALUE || index > LogPositions.INDEX_MAX || health.isFailed()) {
            throw invalidAppend(type, index, term);
        }
        if (payloadLength > payloadMax) {
            return WriteAheadLog.TOO_LARGE;
        }
        if (payload == null || (payloadOffset | payloadLength) < 0 || payloadLength > payload.capacity() - payloadOffset) {
            throw invalidPayload(index, payloadLength + " bytes at offset " + payloadOffset + " are not within its buffer; pass a range that is");
        }
        if (verifiesPayloads && Crc32c.compute(payload, payloadOffset, payloadLength) != payloadCrc) {
            throw invalidPayload(index, "payloadCrc does not match; pass the CRC32C of the payload, as java.util.zip.CRC32C computes it");
        }
        final int recordLength = RecordDescriptor.HEADER_LENGTH + payloadLength;
        final int alignedLength = recordLength + RecordDescriptor.ALIGNMENT - 1 & -RecordDescriptor.ALIGNMENT;
        if (alignedLength > commandLimit - offset || mustRollEarly(type, term)) {
            final long status = ensureSpace(type, term, alignedLength);
            if (status < 0) {
                return status;
            }
            health.check(alignedLength <= tailLimit - offset, "a record would overwrite the footer of its segment");
        }
        if (prefersMapping && volumes.areSeveral() == (stagingBuffer == null)) {
            switchStaging();
        }
        final int at = offset;
        if (usesEndMarks && at == stagedFrom) {
            // This record overwrites the previous group's end mark, so its floorLag must carry the evidence that the group was fsynced.
            knownDurableIndex = LogPositions.index(positions.durable());
        }
        if (logIndex.needsEntry(type, term, at)) {
            logIndex.add(type, index, term, at);
        }
        final long lengthTypeFlags = recordLength | (long)(type & 0xFFFF) << 32 | (long)flags << 48;
        if (alignedLength >= SHORT_RECORD_BYTES && isWrittenInPieces(alignedLength)) {
            writeStaged();
            putHeader(longRecords.headerAddress(), lengthTypeFlags, index, term, timestampMs, payloadCrc);
            writeInPieces(payload, payloadOffset, payloadLength);
        } else {
            final long target = stagingBuffer == null ? tailAddress + at : stageAddress(at, alignedLength);
            if (stagingBuffer != null) {
                UnsafeApi.putLong(target + alignedLength - 8, 0L);
            }
            UnsafeApi.copyMemory(
                payload.byteArray(), payload.addressOffset() + payloadOffset, null, target + RecordDescriptor.HEADER_LENGTH, payloadLength);
            putHeader(target, lengthTypeFlags, index, term, timestampMs, payloadCrc);
        }
        offset = at + alignedLength;
        nextIndex = index + 1;
        lastTerm = term;
        return index;
    }

    private void putHeader(
        final long target, final long lengthTypeFlags, final long index, final long term, final long timestampMs, final int payloadCrc) {
        final long scratch = headerAddress;
        UnsafeApi.putLong(scratch, lengthTypeFlags);
        UnsafeApi.putLong(scratch + RecordDescriptor.INDEX_OFFSET, index);
        UnsafeApi.putLong(scratch + RecordDescriptor.TERM_OFFSET, term);
        UnsafeApi.putLong(scratch + RecordDescriptor.TIMESTAMP_OFFSET, timestampMs);
        UnsafeApi.putInt(scratch + RecordDescriptor.PAYLOAD_CRC_OFFSET, payloadCrc);
        final int prevChain = chain;
        final int newChain = RecordDescriptor.chain(prevChain, scratch);
        final long lag = index - knownDurableIndex;
        final int floorLag = lag < RecordDescriptor.DURABLE_LAG_UNKNOWN ? (int)lag : RecordDescriptor.DURABLE_LAG_UNKNOWN;
        final int masked = newChain ^ Crc32c.finish(crcState, floorLag);
        UnsafeApi.putLong(target + RecordDescriptor.INDEX_OFFSET, index);
        UnsafeApi.putLong(target + RecordDescriptor.TERM_OFFSET, term);
        UnsafeApi.putLong(target + RecordDescriptor.TIMESTAMP_OFFSET, timestampMs);
        UnsafeApi.putLong(target + RecordDescriptor.PAYLOAD_CRC_OFFSET, payloadCrc & 0xFFFF_FFFFL | (long)masked << 32);
        UnsafeApi.putLong(target + RecordDescriptor.PREV_CHAIN_OFFSET, prevChain & 0xFFFF_FFFFL | (long)floorLag << 32);
        UnsafeApi.putLongRelease(null, target, lengthTypeFlags);
        chain = newChain;
    }

    /** Returns the address for a record in the staging buffer. If the record does not fit, the buffer is first written to the file. */
    private long stageAddress(final int at, final int alignedLength) {
        if (at - stagedFrom + alignedLength + EndMark.LENGTH > stagingBuffer.capacity()) {
            writeStaged();
        }
        return stagingBuffer.addressOffset() + at - stagedFrom;
    }

    /** Returns true if a record must go to {@link #longRecords}, because it exceeds the staging buffer or its pages are not prepared. */
    private boolean isWrittenInPieces(final int alignedLength) {
        if (stagingBuffer != null) {
            return alignedLength + EndMark.LENGTH > stagingBuffer.capacity();
        }
        if (!suitsLargeFolios || !allocator.recordLengths.areLong() && !allocator.longSegments.isLong(alignedLength)) {
            return false;
        }
        try {
            if (longRecords == null) {
                longRecords = new LongRecordWriter(new UnsafeBuffer(NativeMemory.allocate(LongRecordWriter.BUFFER_LENGTH)), false);
            }
            return true;
        } catch (final OutOfMemoryError ignore) {
            // The mapping is slower, but needs no buffer.
            return false;
        }
    }

    private void writeInPieces(final DirectBuffer payload, final int payloadOffset, final int payloadLength) {
        try {
            longRecords.write(tail, offset, payload, payloadOffset, payloadLength);
        } catch (final StorageException failure) {
            throw onWriteFailed(failure);
        }
        stagedFrom = offset + RecordDescriptor.alignedLength(payloadLength);
    }

    private void writeStaged() {
        if (stagingBuffer != null && offset > stagedFrom) {
            int length = offset - stagedFrom;
            final boolean hasEndMarks = usesEndMarks && tail.allowsEndMarks();
            if (hasEndMarks && EndMark.isNeeded(offset, tailLimit)) {
                stagingBuffer.putLong(length, EndMark.encode(crcState, offset));
                length += EndMark.LENGTH;
            }
            try {
                if (hasEndMarks) {
                    EndMark.write(tail, stagedFrom, stagingBuffer, length);
                } else {
                    tail.file().write(stagedFrom, stagingBuffer, 0, length);
                }
            } catch (final StorageException failure) {
                throw onWriteFailed(failure);
            }
            stagedFrom = offset;
        }
    }

    /** Readers see the file, not the buffer. So this fails the log, and the group is never published, even by a retry. */
    private WalException onWriteFailed(final StorageException failure) {
        health.fail();
        return new WalException(
            failure.kind() == StorageException.Kind.NO_SPACE ? WalException.Kind.NO_SPACE : WalException.Kind.IO,
            failure.getMessage() + "; entries above " + LogPositions.index(positions.appended()) +
                " are not in the log and it is closed for writing: open it again",
            failure);
    }

    void publish() {
        if (health.isFailed()) {
            throw closedForWriting();
        }
        final long last = nextIndex - 1;
        writeStaged();
        tail.publishedEnd(offset);
        positions.appended(LogPositions.position(generation, last));
        syncerAlarm.onPublished(last);
        allocator.alarm().onPublished(last);
        knownDurableIndex = LogPositions.index(positions.durable());
    }

    /**
     * Returns true if the segment must end before it is full. That happens if its footer has no room for another term or configuration, or if its
     * format version lacks end marks, which costs a second write per commit, and a new segment is ready.
     */
    private boolean mustRollEarly(final int type, final long term) {
        final boolean isFooterFull = logIndex.needsEntry(type, term, offset) && !logIndex.hasRoom(type, term);
        if (isFooterFull) {
            return true;
        }
        return lacksEndMarks && offset > SegmentDescriptor.RECORDS_OFFSET && allocator.readyCount() > 0;
    }

    private long ensureSpace(final int type, final long term, final int alignedLength) {
        inline.prepareForRoll();
        if (alignedLength > tailLimit - offset || mustRollEarly(type, term)) {
            return allocator.longSegments.isLong(alignedLength) ? rollForLongRecord(alignedLength) : roll();
        }
        return type == RecordDescriptor.NO_OP || type == RecordDescriptor.CONFIGURATION || allocator.readyCount() > 0 ? 0 : noSegmentStatus();
    }

    private long noSegmentStatus() {
        return allocator.isOutOfSpace() ? WriteAheadLog.NO_SPACE : WriteAheadLog.NOT_READY;
    }

    /** The engine ends no empty segment, because the next one would have the same base index, which earlier releases misread. */
    private long rollForLongRecord(final int alignedLength) {
        final boolean isEmpty = offset == SegmentDescriptor.RECORDS_OFFSET && !endsEmptySegments;
        final Segment next = isEmpty ? null : allocator.longSegments.take(alignedLength);
        if (next != null) {
            return rollTo(next);
        }
        if (!allocator.longSegments.request(alignedLength)) {
            return WriteAheadLog.NO_SPACE_FOR_RECORD;
        }
        return isEmpty ? WriteAheadLog.SEGMENT_EMPTY : WriteAheadLog.NOT_READY;
    }

    private long roll() {
        final Segment next = allocator.take();
        return next == null ? noSegmentStatus() : rollTo(next);
    }

    private long rollTo(final Segment next) {
        if (!next.canBegin()) {
            health.fail();
            next.close();
            throw new WalException(WalException.Kind.IO, next.path() + ": its header cannot be read; check the disk, and open the log again");
        }
        writeStaged();
        try {
            next.begin(nextIndex, lastTerm, chain, generation);
        } catch (final StorageException failure) {
            CloseHelper.quietClose(next::close);
            throw onWriteFailed(failure);
        }
        tail.publishedEnd(offset);
        tail.lastIndex(nextIndex - 1);
        tail.next(next);
        tail(next, SegmentDescriptor.RECORDS_OFFSET);
        return 0;
    }

    /**
     * Rolls to the next segment before the current one is full, if the allocator wants to reclaim an oversized segment. Returns true if it rolled.
     */
    boolean rollEarly() {
        if (allocator.oversizedTail() != tail || isSealDue || health.isFailed() || offset == SegmentDescriptor.RECORDS_OFFSET ||
            nextIndex - 1 != publishedIndex()) {
            return false;
        }
        isSealDue = true;
        final boolean hasRolled = roll() == 0;
        if (hasRolled) {
            hasRolledEarly = true;
        } else {
            isSealDue = false;
        }
        return hasRolled;
    }

    /** True from just before an early roll until {@link #onSealed}. Any thread may call this. */
    boolean isSealDue() {
        return isSealDue;
    }

    /** True from just after an early roll until {@link #onSealed}. Any thread may call this. */
    boolean hasRolledEarly() {
        return hasRolledEarly;
    }

    /** Called by the Syncer after it has sealed the segment that an early roll ended. */
    void onSealed() {
        hasRolledEarly = false;
        isSealDue = false;
    }

    private WalException invalidPayload(final long index, final String problem) {
        return new WalException(WalException.Kind.USAGE, dir + ": the payload of index " + index + " cannot be appended: " + problem);
    }

    private WalException closedForWriting() {
        health.checkOpen(dir);
        return new WalException(
            WalException.Kind.IO, tail.path() + ": an earlier operation failed; nothing more can be appended until the log is opened again");
    }

    private WalException invalidAppend(final int type, final long index, final long term) {
        if (health.isFailed()) {
            return closedForWriting();
        }
        if (type <= 0 || type > Short.MAX_VALUE) {
            return new WalException(WalException.Kind.USAGE, "a record of type " + type + " cannot be appended: types start at 1 and end at 32767");
        }
        if (index > LogPositions.INDEX_MAX) {
            return new WalException(WalException.Kind.USAGE, dir + ": index " + index + " is above the highest one, " + LogPositions.INDEX_MAX);
        }
        return index != nextIndex ?
            new WalException(
                WalException.Kind.USAGE,
                tail.path() + ": offset " + offset + ": index " + index + " skips: the next one must be " + nextIndex +
                    "; append it, or truncate the suffix first") :
            new WalException(
                WalException.Kind.USAGE,
                tail.path() + ": offset " + offset + ": index " + index + " has term " + term + " after term " + lastTerm +
                    "; terms never go back");
    }

    /** Returns the segment being appended to, whose upcoming pages should be pre-touched. Any thread may call this. */
    Segment sharedTail() {
        return sharedTail;
    }

    AppendAlarm syncerAlarm() {
        return syncerAlarm;
    }

    /** Returns the index of the last published entry. Any thread may call this. */
    long publishedIndex() {
        return LogPositions.index(positions.appended());
    }

    /** Returns the number of bytes published since the log was opened. Any thread may call this. */
    long publishedBytes() {
        final Segment segment = sharedTail;
        return segment.bytesBefore() + segment.publishedEnd();
    }

    /** Returns the offset in the last segment from which nothing has been written. */
    int untouchedFrom() {
        return Math.min(tailLimit, offset + EndMark.LENGTH);
    }

    long lastTerm() {
        return lastTerm;
    }

    int chain() {
        return chain;
    }

    void close() {
        if (longRecords != null) {
            longRecords.releaseBuffer();
        }
    }
}

package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * Restores damaged records from copies that peers supply, and checks suspect entries while the log is in use. Runs on the Syncer.
 *
 * <p>Only the first entry of a faulty range can be repaired, because its position is known and the entry before it is intact. The replacement must
 * continue that entry's chain checksum. The last replacement in a range must also produce the chain checksum that the entry after the range expects.
 *
 * <p>Crash argument. (1) The record is written over damaged bytes of the range, which no reader accesses. (2) It is fsynced. (3) Only then does the
 * range shrink. A crash before (2) completes may persist any subset of the sectors. Either the entire record verifies, or the bytes are still damaged
 * and the next open finds the same range. Nothing outside the range is written, so no intact record can be lost.
 *
 * <p>If the segment that held a record is lost, the record goes into a new segment. That segment is fsynced and named while it is still empty, so
 * after a crash the next open sees a segment whose records are missing. The record is then written as above. A segment's footer is written only after
 * all its damage is repaired and all its records are fsynced.
 *
 * @hidden
 */
public final class LogRepair {
    /** Result of {@link #repair}: the record has been restored and fsynced. */
    public static final int REPAIRED = 1;

    /** Result of {@link #repair}: the entry is not damaged, or an earlier entry of its range must be repaired first. */
    public static final int NOT_DUE = 0;

    /** Result of {@link #repair}: the supplied record is intact but from a different history, as it does not match the neighbouring entries. */
    public static final int MISMATCH = -1;

    /** Result of {@link #repair}: the supplied bytes are not an intact record with that index. */
    public static final int DAMAGED = -2;

    /** Result of {@link #repair}: the record needs a new segment, and none can be created now. */
    public static final int NO_SPACE = -3;

    private static final long NO_SUSPECT = -1;

    private final WalContext context;
    private final AtomicLong lastDamagedIndex = new AtomicLong();
    private final LongFunction<Segment> segmentOf;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final LogSyncer syncer;
    private final LogPositions positions;
    private final LogHealth health;
    private final FaultyRanges faultyRanges;
    /** The entry that waits to be checked, or {@link #NO_SUSPECT}. Any thread may overwrite it, and only the Syncer clears it. */
    private volatile long suspect = NO_SUSPECT;
    /** The first new range of the last check that found one, or null. Syncer only. */
    private FaultyRange newlyFound;

    LogRepair(
        final WalContext context,
        final LongFunction<Segment> segmentOf,
        final LogMetadata metadata,
        final SegmentAllocator allocator,
        final LogSyncer syncer,
        final LogPositions positions,
        final LogHealth health,
        final FaultyRanges faultyRanges) {
        this.context = context;
        this.segmentOf = segmentOf;
        this.positions = positions;
        this.metadata = metadata;
        this.allocator = allocator;
        this.syncer = syncer;
        this.health = health;
        this.faultyRanges = faultyRanges;
    }

    /** Reports an entry that could not be read or failed its checksum, for {@link #examineSuspect()} to check. Any thread may call this. */
    public void suspect(final long index) {
        suspect = index;
    }

    /** Records that a cursor has met a damaged entry. A member examines it. Any thread may call this. */
    void onDamagedRead(final long index) {
        if (context.singleMember()) {
            lastDamagedIndex.accumulateAndGet(index, Math::max);
        } else {
            suspect(index);
        }
    }

    /**
     * Returns the highest entry of a single node's log that a cursor has found damaged, or 0. The log opens again only if a snapshot covers it. Any
     * thread may call this.
     *
     * @hidden
     */
    public long lastDamagedIndex() {
        return lastDamagedIndex.get();
    }

    /** Returns true if the entry has been reported as suspect and {@link #examineSuspect()} has not checked it yet. Any thread may call this. */
    public boolean isSuspect(final long index) {
        return suspect == index;
    }

    /** Returns the index of the suspect entry that awaits checking, or a negative value if there is none. Any thread may call this. */
    public long suspect() {
        return suspect;
    }

    /** Returns true if a suspect entry is waiting for {@link #examineSuspect()}. Any thread may call this. */
    public boolean isAnySuspect() {
        return suspect != NO_SUSPECT;
    }

    /**
     * Scans the segment that holds the suspect entry and records any damage as faulty ranges. Syncer only.
     *
     * @return true if the scan found damage that was not known before.
     */
    public boolean examineSuspect() {
        final long index = suspect;
        final long durable = LogPositions.index(positions.durable());
        final Segment segment = index == NO_SUSPECT || index > durable ? null : segmentOf.apply(index);
        final boolean isNew = segment != null && rescan(segment, durable);
        suspect = NO_SUSPECT;
        return isNew;
    }

    /**
     * Returns the first new faulty range from the last {@link #examineSuspect()} that found one, or null if no call has. The range need not contain
     * the suspect entry. Syncer only.
     */
    public FaultyRange newlyFound() {
        return newlyFound;
    }

    /** Returns the first faulty range that ends at or after {@code index}, or null if there is none. Any thread may call this. */
    public FaultyRange from(final long index) {
        return faultyRanges.firstAtOrAfter(index);
    }

    /** Returns the number of faulty ranges. Any thread may call this. */
    public int count() {
        return faultyRanges.count();
    }

    /**
     * Returns true if acknowledged entries may be missing after the end of the log. Recovery sets this flag and {@link #endFound()} clears it. Any
     * thread may call this.
     */
    public boolean isEndLost() {
        return metadata.isEndLost();
    }

    /**
     * Clears the flag of {@link #isEndLost()}. Call this once the log durably holds an entry of the current leader's term, which shows that it again
     * has every acknowledged entry that is still needed. Syncer only.
     */
    public void endFound() {
        metadata.recordEndLost(false);
    }

    /**
     * Returns true if the log stopped uncleanly while it acknowledged entries before their fsync. Such entries may be missing even without a reboot,
     * for example if the volume was detached. Recovery sets this flag and {@link #verified()} clears it. Any thread may call this.
     */
    public boolean isUnverified() {
        return metadata.isUnverified();
    }

    /** Records that the log again holds every entry that it may have acknowledged. Syncer only. */
    public void verified() {
        metadata.recordVerified();
    }

    /**
     * Restores the first entry of a faulty range. The record is verified by its payload checksum and by the chain checksums of both neighbours, and
     * is fsynced before it counts as repaired. Syncer only.
     *
     * @param index the index of the entry to repair.
     * @param record an off-heap buffer that holds the record, including its header, as stored in any member's log.
     * @param offset the offset of the record in the buffer, a multiple of eight.
     * @param length the number of bytes that may be read from {@code offset} on.
     * @return {@link #REPAIRED}, {@link #NOT_DUE}, {@link #MISMATCH}, {@link #DAMAGED} or {@link #NO_SPACE}.
     * @throws WalException of kind {@link WalException.Kind#IO} if a write or fsync fails. The log must then be reopened.
     */
    public int repair(final long index, final DirectBuffer record, final int offset, final int length) {
        syncer.checkUsable();
        final FaultyRange range = faultyRanges.find(index);
        if (range == null || range.first() != index) {
            return NOT_DUE;
        }
        record.boundsCheck(offset, length);
        final long from = record.addressOffset() + offset;
        if (record.byteArray() != null || !isIntactRecord(from, length, index)) {
            return DAMAGED;
        }
        final int recordLength = UnsafeApi.getInt(from);
        final int alignedLength = RecordDescriptor.alignedLength(recordLength - RecordDescriptor.HEADER_LENGTH);
        final long term = UnsafeApi.getLong(from + RecordDescriptor.TERM_OFFSET);
        final int prevChain = UnsafeApi.getInt(from + RecordDescriptor.PREV_CHAIN_OFFSET);
        final long chain = RecordDescriptor.chain(prevChain, from) & 0xFFFF_FFFFL;
        final boolean breaksChainBefore = range.prevChain() != FaultyRange.UNKNOWN && prevChain != (int)range.prevChain();
        final boolean breaksChainAfter = index == range.last() && range.lastChain() != FaultyRange.UNKNOWN && chain != range.lastChain();
        final boolean hasOtherTerm = range.term() != FaultyRange.UNKNOWN && term != range.term();
        if (breaksChainBefore || breaksChainAfter || term < range.prevTerm() || hasOtherTerm) {
            return MISMATCH;
        }
        try {
            return placeRecord(range, from, recordLength, alignedLength, term, chain);
        } catch (final StorageException failure) {
            throw health.fail(failure, "entry " + index + " could not be repaired and the log is closed for writing: open it again");
        }
    }

    /** Returns true if the {@code length} bytes at an address start with an entire record that has the given index and an intact payload. */
    private static boolean isIntactRecord(final long address, final int length, final long index) {
        if (length < RecordDescriptor.HEADER_LENGTH) {
            return false;
        }
        final int recordLength = UnsafeApi.getInt(address);
        if (recordLength > length || recordLength < RecordDescriptor.HEADER_LENGTH) {
            return false;
        }
        return UnsafeApi.getLong(address + RecordDescriptor.INDEX_OFFSET) == index && RecordDescriptor.isPayloadValid(address);
    }

    private int placeRecord(
        final FaultyRange range, final long from, final int recordLength, final int alignedLength, final long term, final long chain) {
        final long index = range.first();
        final long behind = range.last() - index;
        final int room = range.endOffset() - range.offset();
        Segment segment = range.segment();
        int at = range.offset();
        if (range.isEndExact()) {
            if (alignedLength + behind * RecordDescriptor.HEADER_LENGTH > room || behind == 0 && alignedLength != room) {
                return MISMATCH;
            }
        } else if (alignedLength > room) {
            segment = replaceLostSegment(range, recordLength - RecordDescriptor.HEADER_LENGTH);
            if (segment == null) {
                return NO_SPACE;
            }
            at = segment.firstRecordOffset();
        }
        store(segment, at, from, recordLength, alignedLength);
        if (behind == 0 && !range.isEndExact()) {
            zero(segment, at + alignedLength);
        }
        final int type = UnsafeApi.getShort(from + RecordDescriptor.TYPE_OFFSET);
        if (type == RecordDescriptor.CONFIGURATION && segment.isIndexIncomplete()) {
            faultyRanges.onConfigurationRepaired(index);
        }
        faultyRanges.replace(range, behind == 0 ? null : range.withoutFirst(segment, at + alignedLength, term, chain));
        if (behind == 0) {
            onRangeRepaired(segment, at + alignedLength, index, term, (int)chain);
        }
        return REPAIRED;
    }

    private void store(final Segment segment, final int at, final long from, final int recordLength, final int alignedLength) {
        segment.replaceUnreadable(context.storageIo(), at, at + alignedLength);
        segment.allocate();
        final long target = segment.editor().beginEdit(at, alignedLength);
        UnsafeApi.putLong(target + alignedLength - 8, 0L);
        UnsafeApi.copyMemory(from, target, recordLength);
        final int chain = RecordDescriptor.chain(UnsafeApi.getInt(from + RecordDescriptor.PREV_CHAIN_OFFSET), from);
        UnsafeApi.putInt(target + RecordDescriptor.DURABLE_LAG_OFFSET, RecordDescriptor.DURABLE_LAG_UNKNOWN);
        UnsafeApi.putInt(
            target + RecordDescriptor.CHAIN_OFFSET, chain ^ Crc32c.finish(segment.crcState(), RecordDescriptor.DURABLE_LAG_UNKNOWN));
        segment.editor().endEdit();
        segment.region().force(at, alignedLength);
    }

    /** Zeroes and fsyncs the space between a segment's last record and its footer, as the format requires. */
    private void zero(final Segment segment, final int from) {
        if (from < segment.limit()) {
            segment.zero(context.storageIo(), from, segment.limit());
            segment.region().force(from, segment.limit() - from);
        }
    }

    /** Creates a segment to replace the lost one that held the range, and links it into the log. Returns null if that is not possible now. */
    private Segment replaceLostSegment(final FaultyRange range, final int payloadLength) {
        if (range.prevChain() == FaultyRange.UNKNOWN || range.prevTerm() == FaultyRange.UNKNOWN) {
            return null;
        }
        final Segment before = range.segment();
        final Segment fresh = allocator.createReplacement(payloadLength);
        if (fresh == null) {
            return null;
        }
        fresh.begin(range.first(), range.prevTerm(), (int)range.prevChain(), metadata.generation());
        fresh.region().force(0, fresh.length());
        final Path named = context.dir().resolve(SegmentNames.active(range.first(), fresh.id()));
        context.storageIo().rename(fresh.path(), named);
        fresh.path(named);
        context.storageIo().forceDirectory(context.dir());
        fresh.activated(true);
        fresh.indexIncomplete(true);
        fresh.publishedEnd(fresh.limit());
        fresh.lastIndex(range.last());
        fresh.next(before.next());
        before.lastIndex(range.first() - 1);
        before.next(fresh);
        if (!before.isSealed() && faultyRanges.inSegment(before).stream().allMatch(other -> other == range)) {
            syncer.seal(before, scan(before, range.first() - 1));
        }
        return fresh;
    }

    private SegmentScan scan(final Segment segment, final long last) {
        return SegmentScan.scanOpenSegment(segment, metadata.generation(), last);
    }

    private void onRangeRepaired(final Segment segment, final int end, final long last, final long term, final int chain) {
        final Segment next = segment.next();
        if (next != null && last == next.baseIndex() - 1 && !next.isPrevKnown()) {
            next.setPredecessor(term, chain);
            next.replaceUnreadable(context.storageIo(), 0, SegmentDescriptor.PAGE_LENGTH);
            next.rebuildHeader(allocator.clusterId(), metadata.generation(), context.epochClockMs().getAsLong());
            final FaultyRange behind = faultyRanges.find(next.baseIndex());
            if (behind != null) {
                faultyRanges.replace(behind, behind.withPredecessor(term, chain & 0xFFFF_FFFFL));
            }
        }
        if (next != null) {
            resealIfIntact(segment);
        }
        if (Arrays.stream(faultyRanges.all()).noneMatch(FaultyRange::isUndecided)) {
            metadata.clearUndecided(0, Long.MAX_VALUE);
        }
    }

    /** Writes the footer of a full segment if all its records are intact and fsynced. */
    void resealIfIntact(final Segment segment) {
        final Segment next = segment.next();
        if (segment.isSealed() || faultyRanges.isAnyIn(segment) || next == null || !next.isActivated()) {
            return;
        }
        final SegmentScan scan = scan(segment, next.baseIndex() - 1);
        if (scan.end().index() == next.baseIndex() - 1 && scan.ranges().isEmpty()) {
            syncer.seal(segment, scan);
        }
    }

    /** Scans the durable records of a segment and updates its faulty ranges. Returns true if it finds damage that was not known before. */
    private boolean rescan(final Segment segment, final long durable) {
        final long lastOfSegment = segment.lastIndex();
        final long bound = Math.min(durable, lastOfSegment);
        final SegmentScan scan = scan(segment, bound);
        final List<FaultyRange> found = new ArrayList<>();
        for (final FaultyRange range : scan.ranges()) {
            found.add(withKnownDetails(segment, range));
        }
        if (scan.end().index() < bound) {
            final Segment next = segment.next();
            final FaultyRange rest = bound == lastOfSegment && next != null ?
                scan.trailingRange(bound, segment.limit(), false, next.prevTerm(), next.prevChainIfKnown()) :
                scan.trailingRange(bound, syncer.offset(), true, syncer.lastTerm(), syncer.lastChain() & 0xFFFF_FFFFL);
            found.add(withKnownDetails(segment, rest));
        }
        final FaultyRange unknown = found.stream().filter(this::hasNewDamage).findFirst().orElse(null);
        newlyFound = unknown == null ? newlyFound : unknown;
        faultyRanges.replaceIn(segment, found);
        if (segment.isSealed()) {
            replaceUnreadable(segment, found);
        }
        return unknown != null;
    }

    private void replaceUnreadable(final Segment segment, final List<FaultyRange> within) {
        try {
            segment.replaceUnreadable(context.storageIo(), within);
        } catch (final StorageException failure) {
            throw health.fail(failure, "sectors that cannot be read could not be written anew: open the log again");
        }
    }

    /** Returns true if any entry of the range is not yet known to be faulty. Compares by index, because a rescan may split or merge ranges. */
    private boolean hasNewDamage(final FaultyRange range) {
        long index = range.first();
        while (index <= range.last()) {
            final FaultyRange known = faultyRanges.find(index);
            if (known == null) {
                return true;
            }
            index = known.last() + 1;
        }
        return false;
    }

    /**
     * Adds to a range whether it is undecided, and its term if known. The segment's index still has the terms, because it was built while the records
     * were intact or was loaded from the footer.
     */
    private FaultyRange withKnownDetails(final Segment segment, final FaultyRange range) {
        final FaultyRange kind = range.withUndecided(metadata.isUndecided(range.first()));
        final boolean isOneTerm = segment.index().termStart(range.last()) <= range.first();
        return !segment.isIndexIncomplete() && isOneTerm ? kind.withTerm(segment.index().termAt(range.last())) : kind;
    }
}

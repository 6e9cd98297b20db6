package io.cairn.wal;

import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Recovers a damaged log that a single node would have to refuse, because a cluster member can repair it from its peers (Alagappan et al.,
 * Protocol-Aware Recovery, FAST'18). Damaged entries become {@link FaultyRange}s and remain part of the log, and new entries are appended after them.
 *
 * <p>Finding the end. A mark gives the index, term, chain checksum and end offset of the last record of an fsync. Entries that a mark covers
 * therefore stay in the log, as faulty entries, even if none of their records survives. If the durable index is higher than anything that can be
 * found, the log ends earlier and "end lost" is stored durably: the member no longer knows the last entry that it acknowledged.
 *
 * <p>Crash argument. Existing segments are changed in only three ways, and after a crash the next open finds each change complete or repeats it:
 * <ul>
 * <li>Bytes after the end of the log are zeroed.</li>
 * <li>A footer is rewritten if all records of its segment are intact.</li>
 * <li>A header is rewritten if the neighbouring segments, or the preceding snapshot, determine all its fields.</li>
 * </ul>
 * "End lost" and the undecided ranges are fsynced to the metadata before the bytes that prove them are changed.
 */
final class MemberRecovery {
    private final WalContext context;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final SegmentDirectory directory;
    private final RecoveryReport report;
    private final FaultyRanges faultyRanges;
    private final RecoveredLog log;
    private final SyncEvidence evidence;
    /** The faulty ranges that will stay in the log, in index order. */
    private final List<FaultyRange> damagedRanges = new ArrayList<>();
    /** True if the header or file length of the last segment is damaged. */
    private boolean isTailHeaderDamaged;

    MemberRecovery(
        final WalContext context,
        final LogMetadata metadata,
        final SegmentAllocator allocator,
        final SegmentDirectory directory,
        final RecoveryReport report,
        final FaultyRanges faultyRanges,
        final RecoveredLog log) {
        this.log = log;
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.directory = directory;
        this.report = report;
        this.faultyRanges = faultyRanges;
        evidence = log.evidence;
    }

    /**
     * Links the named segments again, this time continuing past damage. Reuses the scans that the {@link LogJudgement} has made.
     *
     * @param refusal the exception that a single node would throw. It is thrown here if a member cannot repair the damage either.
     * @return false if this call recorded a truncation or reset, which must be carried out before recovery continues.
     */
    boolean run(final WalException refusal) {
        log.linkedSegments.clear();
        log.end = new LogEnd(0, 0, 0, 0);
        log.dropCompacted();
        evidence.markedIndex(-1);
        if (log.namedFiles.isEmpty()) {
            throw refusal;
        }
        if (SegmentNames.baseIndex(log.namedFiles.get(0)) > log.firstIndex) {
            replaceLostFirstSegment();
        }
        evidence.onNamedSegment(SegmentNames.baseIndex(log.namedFiles.get(log.namedFiles.size() - 1)));
        final List<SegmentScan> scans = openAll(refusal);
        for (int i = 0; i < scans.size(); i++) {
            append(scans.get(i), i + 1 < scans.size() ? scans.get(i + 1).segment() : null, refusal);
        }
        final long activeBase = metadata.activeBase();
        if (activeBase != LogMetadata.NONE && metadata.truncateFromIndex() == LogMetadata.NONE && log.tail().baseIndex() < activeBase) {
            recordEndLost(activeBase - 1, "the segment that begins at index " + activeBase + " is missing");
        }
        skipCoveredRanges();
        if (log.end.chain() == FaultyRange.UNKNOWN && truncateBeforeUnknown()) {
            return false;
        }
        classifyRanges();
        applyToSegments();
        return true;
    }

    /** Sets "end lost" if durable entries follow a sealed last segment, which shows that an unnamed one is lost. Call it after adopting spares. */
    void checkUnnamedEnd() {
        if (log.tail().isSealed() && log.end.index() < metadata.durableIndex() && !metadata.isEndLost()) {
            recordEndLost(log.end.index(), "the segment that begins at index " + (log.end.index() + 1) + " is missing");
        }
    }

    private List<SegmentScan> openAll(final WalException refusal) {
        final List<SegmentScan> scans = new ArrayList<>();
        int length = context.segmentBytes();
        for (final String name : log.namedFiles) {
            SegmentScan scan = log.open(name);
            if (scan == null) {
                if (directory.isHeaderForeign(name)) {
                    throw refusal;
                }
                scan = log.openDamaged(name, length);
                isTailHeaderDamaged = scans.size() == log.namedFiles.size() - 1;
                report.addFinding(
                    new WalFinding(scan.segment().path(), 0, scan.segment().baseIndex(), log.problem() + "; it is rebuilt from its neighbours"));
            }
            length = Math.max(length, scan.segment().length());
            scans.add(scan);
        }
        return scans;
    }

    private void append(final SegmentScan scan, final Segment next, final WalException refusal) {
        final Segment segment = scan.segment();
        final LogEnd before = log.end;
        if (!segment.isPrevKnown()) {
            if (segment.baseIndex() > log.firstIndex && before.chain() != FaultyRange.UNKNOWN && before.term() != FaultyRange.UNKNOWN) {
                segment.setPredecessor(before.term(), (int)before.chain());
            } else if (segment.baseIndex() == 1) {
                segment.setPredecessor(0, 0);
            } else if (continuesSnapshot(segment)) {
                segment.setPredecessor(context.coveredTerm(), (int)context.coveredChain());
            }
        }
        if (segment.isPrevKnown() && !log.linkedSegments.isEmpty() && before.chain() != FaultyRange.UNKNOWN && (
            int)before.chain() != segment.prevChain()) {
            throw refusal;
        }
        final long last = next == null ? evidence.truncationLimit() : next.baseIndex() - 1;
        log.append(scan, last);
        log.end = scan.end();
        final int foundBefore = damagedRanges.size();
        if (next != null) {
            damagedRanges.addAll(scan.ranges());
            if (log.end.index() < last) {
                damagedRanges.add(missingRangeBefore(scan, next));
                log.end = new LogEnd(last, next.prevTerm(), next.prevChainIfKnown(), log.end.offset());
            }
        } else if (!segment.isSealed()) {
            findLogEnd(scan);
        }
        if (!segment.isSealed()) {
            segment.markSequence(scan.marks().sequence());
            segment.indexIncomplete(damagedRanges.size() > foundBefore);
        }
    }

    /**
     * Returns the faulty range between a segment's last intact record and the base index of {@code next}. Those entries were either at the end of the
     * segment or in a segment file that is lost.
     */
    private static FaultyRange missingRangeBefore(final SegmentScan scan, final Segment next) {
        final Segment segment = scan.segment();
        final LogEnd end = scan.end();
        final long last = next.baseIndex() - 1;
        if (!segment.isSealed()) {
            return scan.trailingRange(last, segment.limit(), false, next.prevTerm(), next.prevChainIfKnown());
        }
        final boolean isTermKnown = next.prevTerm() == end.term() || last == end.index() + 1;
        return new FaultyRange(segment, end.index() + 1, last, segment.limit(), segment.limit(), false, end.term(), end.chain(),
            isTermKnown ? next.prevTerm() : FaultyRange.UNKNOWN, next.prevChainIfKnown(), false, "the segment that held them is missing");
    }

    /**
     * Handles a log whose last chain checksum is unknown, so that nothing can be appended: the last segment is empty, its header is damaged, and so
     * are the records before it. The log is truncated before that damage, or reset to a snapshot that covers part of it, and "end lost" is set. If no
     * records precede the segment, only installing another snapshot helps, and this method returns false.
     *
     * <p>Crash argument. (1) "End lost" is stored durably. (2) The intent to truncate or reset is stored durably. (3) Recovery starts over and
     * carries out the intent, either now or at the next open.
     */
    private boolean truncateBeforeUnknown() {
        final String why = "the predecessor of entry " + (log.end.index() + 1) + " is unknown";
        if (damagedRanges.isEmpty()) {
            recordEndLost(log.end.index(), why);
            return false;
        }
        final long first = damagedRanges.get(damagedRanges.size() - 1).first();
        final boolean resetsToSnapshot = first <= context.coveredIndex() && context.coveredTerm() != FaultyRange.UNKNOWN;
        recordEndLost(log.end.index(), why + ", so the log ends at index " + (resetsToSnapshot ? context.coveredIndex() : first - 1));
        if (resetsToSnapshot) {
            metadata.beginReset(context.coveredIndex(), context.coveredTerm(), (int)context.coveredChain());
        } else {
            metadata.beginTruncation(first);
        }
        return true;
    }

    /**
     * Handles the loss of one or more segments at the start of the log. Entries that a valid snapshot covers are not needed. For the rest, an empty
     * segment is created, as for any other lost segment, and its entries become faulty.
     *
     * <p>Crash argument. (1) The first index is durably moved past the entries that the snapshot covers. (2) The empty segment is fsynced. (3) It is
     * renamed and the directory is fsynced. A crash before (3) leaves a spare, and the next open repeats these steps. A crash after (3) leaves a
     * segment whose records are missing.
     */
    private void replaceLostFirstSegment() {
        final List<String> active = log.namedFiles;
        final long next = SegmentNames.baseIndex(active.get(0));
        final Path behind = directory.resolve(active.get(0));
        final long covered = Math.min(context.coveredIndex(), next - 1);
        if (covered >= log.firstIndex) {
            report.addFinding(new WalFinding(behind, 0, log.firstIndex, "the segment that held the entries before it is missing; a valid snapshot" +
                " covers those up to " + covered + ", so the log begins at index " + (covered + 1)));
            raiseFirstIndex(covered + 1);
        }
        if (log.firstIndex == next) {
            return;
        }
        report.addFinding(new WalFinding(behind, 0, log.firstIndex, "the segment that held entries " + log.firstIndex + " to " + (next - 1) +
            " is missing; an empty one takes its place"));
        final Segment empty = allocator.createReplacement(0);
        if (empty == null) {
            throw new WalException(
                WalException.Kind.NO_SPACE,
                behind + ": offset 0: index " + log.firstIndex + ": the segment before this one is missing, and the disk has no room for" +
                    " another; free some space and start again");
        }
        if (log.firstIndex == 1) {
            empty.begin(1, 0, 0, metadata.generation());
        } else if (log.firstIndex == context.coveredIndex() + 1 && context.coveredTerm() != FaultyRange.UNKNOWN) {
            empty.begin(log.firstIndex, context.coveredTerm(), (int)context.coveredChain(), metadata.generation());
        } else {
            // The previous entry's term and chain checksum are unknown, so zero the header. It is then treated like a damaged header.
            empty.editor().zero(0, SegmentDescriptor.PAGE_LENGTH);
        }
        empty.region().force(0, empty.length());
        final String name = SegmentNames.active(log.firstIndex, empty.id());
        final Path path = empty.path();
        empty.close();
        context.storageIo().rename(path, directory.resolve(name));
        directory.syncDirectory();
        active.add(0, name);
    }

    private void raiseFirstIndex(final long newFirst) {
        log.firstIndex = newFirst;
        metadata.recordFirstIndex(newFirst);
    }

    /** Moves the first index past the faulty ranges that a valid snapshot covers, because those need no repair. */
    private void skipCoveredRanges() {
        long newFirst = log.firstIndex;
        for (final FaultyRange range : List.copyOf(damagedRanges)) {
            if (evidence.verdict(range.first(), range.last()).action(false) == Verdict.RecoveryAction.PASSED) {
                newFirst = range.last() + 1;
                damagedRanges.remove(range);
                report.addFinding(new WalFinding(range.segment().path(), range.offset(), range.first(),
                    range + "; a valid snapshot covers it, so the log begins at index " + newFirst));
                if (range.isEndExact()) {
                    range.segment().setFirstRecord(newFirst, range.endOffset());
                }
            }
        }
        if (newFirst > log.firstIndex) {
            raiseFirstIndex(newFirst);
        }
    }

    /** Returns true if the segment directly follows the snapshot. If its first record header is valid, the chain checksum must match as well. */
    private boolean continuesSnapshot(final Segment segment) {
        final long first = log.bytes.open(segment.file(), segment.length())
            .addressOf(SegmentDescriptor.RECORDS_OFFSET, RecordDescriptor.HEADER_LENGTH);
        if (segment.baseIndex() != context.coveredIndex() + 1 || context.coveredTerm() == FaultyRange.UNKNOWN) {
            return false;
        }
        return !RecordDescriptor.isHeaderValid(first, segment.crcState()) ||
            UnsafeApi.getInt(first + RecordDescriptor.PREV_CHAIN_OFFSET) == (int)context.coveredChain();
    }

    /**
     * Determines where the log ends within the last segment:
     * <ol>
     * <li>Nothing was acknowledged from the first bad record above both the durable index and the mark, so the log ends before it.</li>
     * <li>Everything up to the mark or the durable index may have been acknowledged, and stays. Entries above both are dropped unless they follow
     * without a gap.</li>
     * <li>If neither the records nor a mark reach the durable index, "end lost" is set.</li>
     * </ol>
     */
    private void findLogEnd(final SegmentScan scan) {
        final Segment tail = scan.segment();
        final LogEnd marked = scan.marks().last();
        evidence.markedIndex(marked.index());
        final long mark = evidence.markedIndex();
        final long promised = Math.max(evidence.durableIndex(), mark);
        FaultyRange beyond = null;
        for (final FaultyRange range : scan.ranges()) {
            if (beyond == null && evidence.verdict(range.first(), range.last()) != Verdict.TORN) {
                damagedRanges.add(range);
            } else if (beyond == null) {
                beyond = range;
            }
        }
        final FaultyRange lastFound = damagedRanges.isEmpty() ? null : damagedRanges.get(damagedRanges.size() - 1);
        if (beyond != null) {
            log.end = LogEnd.before(beyond);
        }
        final boolean hasRangeInTail = lastFound != null && lastFound.segment() == tail;
        final boolean isMarkInsideRange = hasRangeInTail && mark >= lastFound.first() && mark < lastFound.last();
        if (isMarkInsideRange && mark == promised) {
            damagedRanges.set(damagedRanges.size() - 1, clipToMark(lastFound, mark));
            log.end = marked;
        } else if (log.end.index() < promised && mark == promised && metadata.truncateFromIndex() == LogMetadata.NONE) {
            damagedRanges.add(scan.trailingRange(mark, marked.offset(), true, marked.term(), marked.chain()));
            log.end = marked;
        } else if (log.end.index() < promised) {
            recordEndLost(promised, scan.endReason());
        } else if (mayHaveLostMarks(scan, beyond != null)) {
            recordEndLost(promised, "header and marks of the last segment are lost");
        }
        if (evidence.hasLostMarks(scan)) {
            recordEndLost(promised, "the page of marks is overwritten");
        }
        if (scan.marks().announcesEndMarks(metadata, false) &&
            !EndMark.provesEnd(log.bytes.open(tail.file(), tail.length()), tail, log.end.offset())) {
            recordEndLost(promised, "a single node wrote this log, and it does not end at an end mark");
        }
    }

    /**
     * Returns true if, after an unclean stop, the last segment has no valid mark and damage may have destroyed one. It is then unknown which of its
     * entries were acknowledged.
     */
    private boolean mayHaveLostMarks(final SegmentScan scan, final boolean hasTornRange) {
        if (scan.marks().index() >= 0 || metadata.isClean()) {
            return false;
        }
        if (isTailHeaderDamaged) {
            return true;
        }
        final boolean hasBytesAfterEnd = hasTornRange || scan.hasBytesAfterEnd();
        return scan.marks().isUnreadable() && hasBytesAfterEnd;
    }

    private FaultyRange clipToMark(final FaultyRange range, final long last) {
        final LogEnd marked = log.last().marks().last();
        return new FaultyRange(range.segment(), range.first(), last, range.offset(), marked.offset(), true, range.prevTerm(), range.prevChain(),
            marked.term() == range.prevTerm() || range.first() == last ? marked.term() : FaultyRange.UNKNOWN, marked.chain(), false, "torn");
    }

    private void recordEndLost(final long promised, final String why) {
        metadata.recordEndLost(true);
        report.addFinding(new WalFinding(log.tail().path(), log.end.offset(), log.end.index() + 1, why + ", and entries up to " + promised +
            " or further may have been acknowledged: this member does not vote or campaign until it has caught up with a leader"));
    }

    /** Classifies each faulty range as corrupt or undecided. A range recorded as undecided stays so, regardless of the floorLag of later entries. */
    private void classifyRanges() {
        damagedRanges.replaceAll(range -> {
            final boolean isKnown = metadata.isUndecided(range.first());
            final boolean isUndecided = isKnown || evidence.verdict(range.first(), range.last()) != Verdict.CORRUPT;
            if (isUndecided && !isKnown) {
                metadata.recordUndecided(range.first(), range.last());
            }
            final FaultyRange kind = range.withUndecided(isUndecided && metadata.isUndecided(range.first()));
            report.addFinding(new WalFinding(kind.segment().path(), kind.offset(), kind.first(), kind + "; to be repaired from the other members"));
            return kind;
        });
    }

    private void applyToSegments() {
        for (final SegmentScan scan : log.linkedSegments) {
            final Segment segment = scan.segment();
            final List<FaultyRange> within = damagedRanges.stream().filter(range -> range.segment() == segment).toList();
            faultyRanges.replaceIn(segment, within);
            if (!segment.isSealed()) {
                log.repairableSegments.add(segment);
            }
            segment.replaceUnreadable(context.storageIo(), within);
            if (segment.isHeaderDamaged() && segment.isPrevKnown()) {
                segment.rebuildHeader(directory.clusterId(), metadata.generation(), context.epochClockMs().getAsLong());
            }
        }
        if (!log.tail().isSealed()) {
            log.tail().zero(context.storageIo(), log.end.offset(), log.tail().length());
            if (log.last().marks().index() > log.end.index() || log.last().marks().hasStrayBytes()) {
                log.tail().zero(context.storageIo(), SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.RECORDS_OFFSET);
            }
        }
        for (final Segment segment : log.repairableSegments) {
            segment.markDirty(segment.length());
            segment.region().force(0, segment.length());
        }
    }
}

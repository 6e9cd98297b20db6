package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Truncates a suffix of the log, compacts a prefix, or resets the log. Runs on the Syncer. The Sequencer must be paused during a truncation or a
 * reset.
 *
 * <p>Truncating a suffix takes these steps:
 * <ol>
 * <li>Fsync all entries, and scan the segment that holds the truncation point up to that point, so that damage below it is found before anything
 * changes. In the last segment of a single node, only the last entry that stays is read.</li>
 * <li>Store and fsync the intent: a new generation, and the durable index set to the last entry that stays.</li>
 * <li>Unlink the later segments, newest first, and fsync the directory.</li>
 * <li>Zero the segment from the truncation point on, including its footer and marks, and fsync it.</li>
 * <li>Clear the intent.</li>
 * </ol>
 * A crash before (2) changes nothing. After a crash at any point after (2), recovery finishes the truncation. The truncation is acknowledged only
 * after (5), so a removed entry never reappears.
 *
 * <p>Compacting a prefix (1) stores and fsyncs the new first index, and then (2) recycles or deletes the segments below it. A crash in between leaves
 * files that recovery recycles regardless of their contents.
 */
final class LogTruncation {
    /** What stays of the segment that holds the truncation point. Its bytes from {@code writtenUntil} on are zero already. */
    private record Kept(LogEnd end, LogIndex index, boolean isDamaged, int writtenUntil) {
    }

    private final WalContext context;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final LogAppender appender;
    private final LogSyncer syncer;
    private final LogPositions positions;
    private final LogHealth health;
    private final FaultyRanges faultyRanges;

    LogTruncation(
        final WalContext context, final LogMetadata metadata, final SegmentAllocator allocator, final LogAppender appender, final LogSyncer syncer,
        final LogPositions positions, final LogHealth health, final FaultyRanges faultyRanges) {
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.appender = appender;
        this.syncer = syncer;
        this.positions = positions;
        this.health = health;
        this.faultyRanges = faultyRanges;
    }

    /**
     * Removes the entries from an index on.
     *
     * @param from the first index to remove, between the log's first and last index inclusive.
     * @param neededFrom damage below this index is tolerated, except in the last entry that stays.
     */
    void truncateSuffix(final Segment first, final long from, final long neededFrom) {
        syncer.sync(false);
        Segment newTail = first;
        for (Segment next = newTail.next(); next != null && next.baseIndex() <= from; next = newTail.next()) {
            newTail = next;
        }
        final LogEnd end = findInActive(newTail, from - 1);
        final Kept kept = end == null ? scanUpTo(newTail, from - 1, neededFrom) :
            new Kept(end, newTail.index().copyUpTo(from - 1, newTail.length()), false, appender.untouchedFrom());
        health.check(from - 1 <= LogPositions.index(positions.durable()), "a truncation would record entries as durable before their fsync");
        try {
            metadata.beginTruncation(from);
            positions.appendedVolatile(LogPositions.position(metadata.generation(), from - 1));
            positions.durable(LogPositions.position(metadata.generation(), from - 1));
            unlinkAfter(newTail);
            newTail.index(kept.index());
            newTail.indexIncomplete(kept.isDamaged() || newTail.isIndexIncomplete());
            faultyRanges.removeFrom(from);
            zero(newTail, kept.end().offset(), kept.writtenUntil());
            // If the part that stays is damaged, cursors must keep verifying its headers, even though the segment is appended to again.
            newTail.setLoadedFromFooter(newTail.isLoadedFromFooter() && kept.isDamaged());
            appender.positionAt(newTail, kept.end().offset(), from, kept.end().term(), (int)kept.end().chain(), metadata.generation());
            syncer.positionAt(newTail, kept.end().offset(), from - 1, kept.end().term(), (int)kept.end().chain(), metadata.generation());
            syncer.endTruncation(newTail);
        } catch (final StorageException failure) {
            throw failLog("the suffix from index " + from + " could not be removed", failure);
        } catch (final RuntimeException | Error failure) {
            // Fail the log, so that the entries being removed are never published again and nothing more is fsynced.
            health.fail();
            throw failure;
        }
    }

    private void unlinkAfter(final Segment newTail) {
        // Unlink the newest first, so that a crash never leaves a gap.
        final List<Segment> segments = new ArrayList<>();
        for (Segment segment = newTail; segment != null; segment = segment.next()) {
            segments.add(segment);
        }
        for (int i = segments.size() - 1; i > 0; i--) {
            final Segment last = segments.get(i);
            context.storageIo().delete(last.path());
            last.path(null);
            segments.get(i - 1).next(null);
            allocator.retire(last);
        }
        if (segments.size() > 1) {
            context.storageIo().forceDirectory(context.dir());
        }
        newTail.lastIndex(Long.MAX_VALUE);
    }

    private void zero(final Segment newTail, final int from, final int until) {
        newTail.zero(context.storageIo(), from, until);
        newTail.zero(context.storageIo(), SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.RECORDS_OFFSET);
        newTail.region().force(0, newTail.length());
        newTail.sealed(false);
        newTail.markSequence(0);
    }

    /**
     * Finds the last entry that stays without a scan, if it is intact and in the active segment of a single node, and otherwise returns null. Damage
     * before it makes no difference there: the segment has no footer to lose, and nobody could repair it.
     */
    private LogEnd findInActive(final Segment newTail, final long last) {
        final boolean isActive = context.singleMember() && newTail.next() == null && !newTail.isSealed() && !newTail.isAnyUnreadable();
        final int offset = isActive && last >= newTail.firstRecordIndex() ? newTail.offsetOf(last, faultyRanges) : -1;
        if (offset < 0) {
            return null;
        }
        final long record = newTail.address() + offset;
        final int length = UnsafeApi.getInt(record);
        if (!newTail.region().tryLoad(offset, length) || !RecordDescriptor.isHeaderValid(record, newTail.crcState()) ||
            !RecordDescriptor.isPayloadValid(record)) {
            return null;
        }
        return new LogEnd(
            last,
            UnsafeApi.getLong(record + RecordDescriptor.TERM_OFFSET),
            Integer.toUnsignedLong(RecordDescriptor.chainAt(record, newTail.crcState())),
            offset + RecordDescriptor.alignedLength(length - RecordDescriptor.HEADER_LENGTH));
    }

    /** Scans the segment up to the last entry that stays, which must be intact. Only a cluster member tolerates damage in needed entries. */
    private Kept scanUpTo(final Segment newTail, final long last, final long neededFrom) {
        final SegmentScan scan = SegmentScan.scanOpenSegment(newTail, metadata.generation(), last);
        final boolean isLastDamaged = scan.end().index() != last || faultyRanges.find(last) != null;
        final boolean hasUnrepairableDamage = context.singleMember() && scan.ranges().stream().anyMatch(range -> range.last() >= neededFrom);
        if (isLastDamaged || hasUnrepairableDamage) {
            throw new WalException(
                WalException.Kind.CORRUPT,
                describeKeptDamage(newTail, scan) + "; nothing was removed",
                "restore the file from a copy");
        }
        return new Kept(scan.end(), scan.index(), !scan.ranges().isEmpty(), newTail.length());
    }

    private static String describeKeptDamage(final Segment newTail, final SegmentScan scan) {
        final FaultyRange range = scan.ranges().isEmpty() ? null : scan.ranges().get(0);
        return newTail.path() + ": offset " + (range == null ? scan.end().offset() : range.offset()) + ": index " +
            (range == null ? scan.end().index() + 1 : range.first()) + ": " + (range == null ? scan.endReason() : range);
    }

    /**
     * Durably compacts the segments that lie entirely below an index.
     *
     * @param isDiskFull true if the disk is full: at most one segment is released, and no trailing bytes are kept for lagging followers.
     * @return the log's new first segment.
     */
    Segment compactPrefix(final Segment first, final long below, final boolean isDiskFull) {
        final int countMax = isDiskFull ? Math.min(1, allocator.retireCapacity()) : allocator.retireCapacity();
        final long trailingBytes = isDiskFull ? 0 : context.trailingBytes();
        Segment newFirst = first;
        int count = 0;
        long removableBytes = 0;
        final long bound = Math.min(below, LogPositions.index(positions.durable()) + 1);
        for (Segment segment = first; segment.next() != null && segment.next().baseIndex() <= bound; segment = segment.next()) {
            removableBytes += trailingBytesOf(segment);
        }
        for (Segment next = newFirst.next(); next != null && next.baseIndex() <= bound; next = newFirst.next()) {
            final boolean leavesTrailingBytes = removableBytes - trailingBytesOf(newFirst) >= trailingBytes;
            final boolean mayRemove = leavesTrailingBytes && syncer.hasActivated(next);
            if (!mayRemove || count >= countMax) {
                break;
            }
            removableBytes -= trailingBytesOf(newFirst);
            newFirst = next;
            count++;
        }
        if (newFirst != first) {
            health.check(newFirst.baseIndex() <= below, "a compaction would remove an entry that must be kept");
            health.check(newFirst.baseIndex() - 1 <= LogPositions.index(positions.durable()), "a compaction would pass the durable index");
            if (newFirst.isActivated()) {
                metadata.recordFirstIndex(newFirst.baseIndex());
            } else {
                deleteBeforeUnnamed(first, newFirst);
            }
        }
        return newFirst;
    }

    /** Deletes all files before an unnamed segment. They go oldest first, so that whatever a crash leaves still leads up to that segment. */
    private void deleteBeforeUnnamed(final Segment first, final Segment unnamed) {
        metadata.recordUnnamedFirst(unnamed.baseIndex());
        try {
            deleteCompacted();
            for (Segment segment = first; segment != unnamed; segment = segment.next()) {
                if (!segment.isActivated()) {
                    deleteDurably(segment.path());
                }
                segment.path(null);
            }
        } catch (final StorageException failure) {
            throw failLog("the entries before index " + unnamed.baseIndex() + " could not be removed", failure);
        }
    }

    private void deleteDurably(final Path file) {
        context.storageIo().delete(file);
        context.storageIo().forceDirectory(context.dir());
    }

    /** Returns what a segment counts as trailing log: its length, or only its records if it was rolled early, as at a close. */
    private long trailingBytesOf(final Segment segment) {
        final int unusedBytes = segment.limit() - SegmentDescriptor.RECORDS_OFFSET - segment.recordBytes();
        final boolean wasRolledEarly = unusedBytes > context.segmentBytesMin() && !segment.index().isFilledByTerms();
        return wasRolledEarly ? segment.recordBytes() : segment.length();
    }

    /** Passes the segments before {@code newFirst} to the allocator, which marks them as retired so that cursors no longer enter them. */
    void retireBefore(final Segment first, final Segment newFirst) {
        Segment segment = first;
        while (segment != newFirst) {
            final Segment next = segment.next();
            allocator.retire(segment);
            segment = next;
        }
    }

    /**
     * Resets the log to an installed snapshot: stores the intent durably, deletes all segments, and starts a new one at {@code index + 1}.
     *
     * @return the new segment, which is the log's only one.
     */
    Segment reset(final Segment first, final long index, final long term, final int chain) {
        syncer.checkUsable();
        if (index < 0 || index > LogPositions.INDEX_MAX || term < 0) {
            throw new WalException(
                WalException.Kind.USAGE,
                context.dir() + ": the log cannot be reset to index " + index + " and term " + term + "; pass an index from 0 to " +
                    LogPositions.INDEX_MAX + " and a term of at least 0");
        }
        try {
            final FaultyRange range = faultyRanges.find(index);
            if (range != null && range.term() == FaultyRange.UNKNOWN && index < LogPositions.index(positions.appended())) {
                // The later entries may have been acknowledged, but must be discarded because it is unknown whether they continue the snapshot.
                metadata.recordEndLost(true);
            }
            metadata.beginReset(index, term, chain);
            positions.discardedBelow(index + 1);
            final long position = LogPositions.position(metadata.generation(), index);
            positions.appendedVolatile(position);
            positions.durable(position);
            unlinkAfter(first);
            context.storageIo().delete(first.path());
            first.path(null);
            if (index + 1 < first.baseIndex()) {
                deleteCompacted();
            }
            context.storageIo().forceDirectory(context.dir());
            final Segment fresh = createFirstSegment(index + 1, term, chain);
            appender.positionAt(fresh, SegmentDescriptor.RECORDS_OFFSET, index + 1, term, chain, metadata.generation());
            syncer.positionAt(fresh, SegmentDescriptor.RECORDS_OFFSET, index, term, chain, metadata.generation());
            first.next(fresh);
            if (!fresh.isActivated()) {
                deleteCompacted();
            }
            metadata.endReset(fresh);
            allocator.retire(first);
            return fresh;
        } catch (final StorageException failure) {
            throw failLog("the log could not be reset to index " + index, failure);
        } catch (final RuntimeException | Error failure) {
            // Fail the log, so that the discarded entries are never published again and nothing more is fsynced.
            health.fail();
            throw failure;
        }
    }

    /**
     * Durably deletes all named files, oldest first. A compacted segment keeps its name until it is recycled. If the first index goes back, or no
     * named segment follows, an open would take it for a part of the log.
     */
    private void deleteCompacted() {
        allocator.forgetCompacted();
        context.storageIo().forceDirectory(context.dir());
        context.storageIo().list(context.dir()).stream().filter(SegmentNames::isActive).map(context.dir()::resolve).forEach(this::deleteDurably);
    }

    /** Prepares, initialises and durably names the first segment of a log that has none. */
    Segment createFirstSegment(final long base, final long prevTerm, final int prevChain) {
        final Segment fresh = allocator.takeOrPrepare();
        if (fresh == null) {
            throw new WalException(
                WalException.Kind.NO_SPACE,
                context.dir() + ": the disk has no room for a segment of " + context.segmentBytesMin() +
                    " bytes; free some space, or choose smaller segments");
        }
        boolean isActive = false;
        try {
            fresh.begin(base, prevTerm, prevChain, metadata.generation());
            syncer.activate(fresh);
            isActive = true;
            return fresh;
        } finally {
            if (!isActive) {
                fresh.close();
            }
        }
    }

    private WalException failLog(final String what, final StorageException failure) {
        return health.fail(failure, what + ": reopen the log to complete the operation");
    }
}

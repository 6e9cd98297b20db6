package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;

/**
 * Truncates a suffix of the log, compacts a prefix, or resets the log. Runs on the Syncer. The Sequencer must be paused during a truncation or a
 * reset.
 *
 * <p>Truncating a suffix takes these steps:
 * <ol>
 * <li>Fsync all entries, and scan the segment that holds the truncation point up to that point, so that damage below it is found before anything
 * changes.</li>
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
    private final StorageIo storageIo;
    private final WalContext context;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final LogAppender appender;
    private final LogForcer forcer;
    private final LogPositions positions;
    private final LogHealth health;
    private final FaultyRanges faulty;

    LogTruncation(
        final WalContext context,
        final LogMetadata metadata,
        final SegmentAllocator allocator,
        final LogAppender appender,
        final LogForcer forcer,
        final LogPositions positions,
        final LogHealth health,
        final FaultyRanges faulty) {
        this.faulty = faulty;
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.appender = appender;
        this.forcer = forcer;
        this.positions = positions;
        this.health = health;
        storageIo = context.storageIo();
    }

    /**
     * Removes the entries from an index on.
     *
     * @param from the first index to remove, between the log's first and last index inclusive.
     */
    void truncateSuffix(final Segment first, final long from) {
        forcer.force(false);
        Segment cut = first;
        for (Segment next = cut.next(); next != null && next.baseIndex() <= from; next = cut.next()) {
            cut = next;
        }
        final SegmentScan kept = scanUpTo(cut, from - 1);
        health.check(from - 1 <= LogPositions.index(positions.durable()), "a truncation would record entries as durable before their fsync");
        try {
            metadata.cutting(from);
            positions.appendedVolatile(LogPositions.position(metadata.generation(), from - 1));
            positions.durable(LogPositions.position(metadata.generation(), from - 1));
            unlinkBehind(cut);
            cut.index(kept.index());
            cut.indexIncomplete(!kept.ranges().isEmpty() || cut.isIndexIncomplete());
            faulty.removeFrom(from);
            zeroFrom(cut, kept.end().offset());
            // If the part that stays is damaged, cursors must keep verifying its headers, even though the segment is appended to again.
            cut.cold(cut.isCold() && !kept.ranges().isEmpty());
            appender.standAt(cut, kept.end().offset(), from, kept.end().term(), (int)kept.end().chain(), metadata.generation());
            forcer.standAt(cut, kept.end().offset(), from - 1, kept.end().term(), (int)kept.end().chain(), metadata.generation());
            metadata.cut(from - 1, cut.baseIndex(), cut.id());
        } catch (final StorageException failure) {
            throw failed("the suffix from index " + from + " could not be removed", failure);
        } catch (final RuntimeException failure) {
            // Fail the log, so that the entries being removed are never published again and nothing more is fsynced.
            health.fail();
            throw failure;
        }
    }

    private void unlinkBehind(final Segment cut) {
        // Unlink the newest first, so that a crash never leaves a gap. The quadratic search is fine: the list is short and truncation is rare.
        Segment last = lastOf(cut);
        final boolean isAny = last != cut;
        while (last != cut) {
            storageIo.delete(last.path());
            last.path(null);
            Segment before = cut;
            while (before.next() != last) {
                before = before.next();
            }
            before.next(null);
            allocator.retire(last);
            last = before;
        }
        if (isAny) {
            storageIo.forceDirectory(context.dir());
        }
        cut.lastIndex(Long.MAX_VALUE);
    }

    private static Segment lastOf(final Segment from) {
        Segment last = from;
        for (Segment next = last.next(); next != null; next = next.next()) {
            last = next;
        }
        return last;
    }

    private void zeroFrom(final Segment cut, final int offset) {
        cut.zero(context.storageIo(), offset, cut.length());
        cut.zero(context.storageIo(), SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.RECORDS_OFFSET);
        cut.region().force(0, cut.length());
        cut.sealed(false);
        cut.markSequence(0);
    }

    /** Scans the segment up to the last entry that stays, which must be intact. Earlier damage is tolerated only in a cluster member's log. */
    private SegmentScan scanUpTo(final Segment cut, final long last) {
        final SegmentScan scan = SegmentScan.of(cut, metadata.generation(), last);
        final boolean isLastDamaged = scan.end().index() != last || faulty.find(last) != null;
        final boolean hasUnrepairableDamage = !scan.ranges().isEmpty() && context.singleMember();
        if (isLastDamaged || hasUnrepairableDamage) {
            throw new WalException(
                WalException.Kind.CORRUPT,
                damageBelowCut(cut, scan) + "; nothing was removed",
                "restore the file from a copy");
        }
        return scan;
    }

    private static String damageBelowCut(final Segment cut, final SegmentScan scan) {
        final FaultyRange range = scan.ranges().isEmpty() ? null : scan.ranges().get(0);
        return cut.path() + ": offset " + (range == null ? scan.end().offset() : range.offset()) + ": index " +
            (range == null ? scan.end().index() + 1 : range.first()) + ": " + (range == null ? scan.reason() : range);
    }

    /**
     * Durably compacts the segments that lie entirely below an index.
     *
     * @param isRelief true if the disk is full: at most one segment is released, and no trailing bytes are kept for lagging followers.
     * @return the log's new first segment.
     */
    Segment releasePrefix(final Segment first, final long below, final boolean isRelief) {
        final int countMax = isRelief ? Math.min(1, allocator.retirable()) : allocator.retirable();
        final long trailingBytes = isRelief ? 0 : context.trailingBytes();
        Segment newFirst = first;
        int count = 0;
        long held = 0;
        final long bound = Math.min(below, LogPositions.index(positions.durable()) + 1);
        for (Segment segment = first; segment.next() != null && segment.next().baseIndex() <= bound; segment = segment.next()) {
            held += segment.length();
        }
        for (Segment next = newFirst.next(); next != null && next.baseIndex() <= bound; next = newFirst.next()) {
            final boolean leavesTrailingBytes = held - newFirst.length() >= trailingBytes;
            final boolean mayRemove = leavesTrailingBytes && isReleasable(newFirst) && next.isActivated();
            if (!mayRemove || count >= countMax) {
                break;
            }
            held -= newFirst.length();
            newFirst = next;
            count++;
        }
        if (newFirst != first) {
            health.check(newFirst.baseIndex() <= below, "a compaction would remove an entry that must be kept");
            health.check(newFirst.baseIndex() - 1 <= LogPositions.index(positions.durable()), "a compaction would pass the durable index");
            metadata.released(newFirst.baseIndex());
        }
        return newFirst;
    }

    /**
     * Returns true if the segment may be compacted. Its footer proves that it is fully fsynced. If damage prevents sealing it, the name of the next
     * segment proves that instead.
     */
    private boolean isReleasable(final Segment segment) {
        return segment.isSealed() || faulty.isAnyIn(segment);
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
        forcer.checkUsable();
        try {
            final FaultyRange range = faulty.find(index);
            if (range != null && range.term() == FaultyRange.UNKNOWN && index < LogPositions.index(positions.appended())) {
                // The later entries may have been acknowledged, but must be discarded because it is unknown whether they continue the snapshot.
                metadata.endLost(true);
            }
            metadata.resetting(index, term, chain);
            positions.discardedBelow(index + 1);
            final long position = LogPositions.position(metadata.generation(), index);
            positions.appendedVolatile(position);
            positions.durable(position);
            unlinkBehind(first);
            storageIo.delete(first.path());
            first.path(null);
            storageIo.forceDirectory(context.dir());
            final Segment fresh = begin(index + 1, term, chain);
            appender.standAt(fresh, SegmentDescriptor.RECORDS_OFFSET, index + 1, term, chain, metadata.generation());
            forcer.standAt(fresh, SegmentDescriptor.RECORDS_OFFSET, index, term, chain, metadata.generation());
            first.next(fresh);
            metadata.reset(fresh.baseIndex(), fresh.id());
            allocator.retire(first);
            return fresh;
        } catch (final StorageException failure) {
            throw failed("the log could not be reset to index " + index, failure);
        } catch (final RuntimeException failure) {
            // Fail the log, so that the discarded entries are never published again and nothing more is fsynced.
            health.fail();
            throw failure;
        }
    }

    /** Prepares, initialises and durably names the first segment of a log that has none. */
    Segment begin(final long base, final long prevTerm, final int prevChain) {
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
            forcer.activate(fresh);
            isActive = true;
            return fresh;
        } finally {
            if (!isActive) {
                fresh.close();
            }
        }
    }

    private WalException failed(final String what, final StorageException failure) {
        health.fail();
        return new WalException(
            WalException.Kind.IO, failure.getMessage() + "; " + what + ": reopen the log to complete the operation", failure);
    }
}

package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Recovers the log in a directory. It finishes a truncation or reset in progress, links the segments by index, term and chain checksum, and uses the
 * {@link SyncEvidence} that it collects to distinguish a torn tail from damage.
 *
 * <p>Each segment is read once, into a {@link SegmentScan}. The log ends at the first entry that is not intact, if that entry's {@link Verdict}
 * allows it. Otherwise a single node refuses to open the log, and a cluster member passes the same scans to {@link MemberRecovery}, which keeps the
 * damaged entries for repair.
 */
final class WalRecovery {
    private final WalContext context;
    private final StorageIo storageIo;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final SegmentDirectory directory;
    private final RecoveryReport report;
    private final FaultyRanges faultyRanges;
    private final RecoveredLog log;

    WalRecovery(
        final WalContext context,
        final LogMetadata metadata,
        final SegmentAllocator allocator,
        final SegmentDirectory directory,
        final RecoveryReport report,
        final FaultyRanges faultyRanges) {
        this.faultyRanges = faultyRanges;
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.directory = directory;
        this.report = report;
        storageIo = context.storageIo();
        log = new RecoveredLog(context, metadata, allocator, directory);
    }

    /**
     * Recovers the log. If recovery fails, all segments are closed again.
     *
     * @param names the sorted names of the files in the log directory.
     */
    RecoveredLog run(final List<String> names) {
        for (final String name : names) {
            if (SegmentNames.isActive(name)) {
                log.namedFiles.add(name);
            } else if (SegmentNames.isSpare(name)) {
                log.spareFiles.add(name);
            }
        }
        boolean isDone = false;
        while (!isDone) {
            try {
                isDone = recover();
            } finally {
                if (!isDone) {
                    log.close();
                }
            }
        }
        return log;
    }

    /** Makes one recovery pass. Returns false if member recovery has recorded a truncation or reset, which another pass must carry out. */
    private boolean recover() {
        log.firstIndex = metadata.firstIndex();
        log.evidence = new SyncEvidence(metadata, Math.max(context.coveredIndex(), log.firstIndex - 1));
        if (metadata.resetIndex() != LogMetadata.NONE) {
            discardAll();
            return true;
        }
        finishTruncation();
        log.dropCompacted();
        WalException damage = linkSegments();
        if (damage == null) {
            adoptSpares();
            damage = classifyTail();
        }
        if (damage != null && !context.singleMember()) {
            if (!new MemberRecovery(context, metadata, allocator, directory, report, faultyRanges, log).run(damage)) {
                return false;
            }
            final Segment named = log.tail();
            adoptSpares();
            damage = log.tail() == named ? null : classifyTail();
        }
        if (damage != null) {
            throw damage;
        }
        replaceUnreadable();
        log.finish();
        report.recordSegmentCounts(log.linkedSegments.size(), (int)log.linkedSegments.stream().filter(scan -> !scan.segment().isSealed()).count());
        return true;
    }

    private void discardAll() {
        while (!log.namedFiles.isEmpty()) {
            directory.delete(log.namedFiles.remove(log.namedFiles.size() - 1));
        }
        log.finish();
        directory.syncDirectory();
        log.end = new LogEnd(metadata.resetIndex(), metadata.resetTerm(), Integer.toUnsignedLong(metadata.resetChain()), 0);
        log.firstIndex = metadata.resetIndex() + 1;
    }

    /**
     * Starts to finish a truncation that a crash interrupted. Its durable intent voids every entry from the truncation point on, and proves that all
     * earlier entries were fsynced. The steps are:
     * <ol>
     * <li>This method deletes the segments whose base index is above the truncation point.</li>
     * <li>The segment that holds that point is scanned up to the last entry that stays.</li>
     * <li>{@link #classifyTail()} zeroes the rest of that segment and fsyncs it.</li>
     * <li>The caller clears the intent.</li>
     * </ol>
     * Crash argument. A crash during (3), here or in {@link LogTruncation}, may persist any subset of the zeroed sectors. The first removed record
     * may be gone while a later record, a mark or the footer survives. So only the intent determines the truncation point: the scan never reads
     * beyond it, and a footer that reaches beyond it is ignored and its segment is scanned. The steps can be repeated any number of times, because
     * the bytes of the entries that stay are only rewritten with the same values. An invalid entry below the truncation point is damage, because the
     * intent proves that it was fsynced.
     */
    private void finishTruncation() {
        final List<String> active = log.namedFiles;
        final long cut = metadata.truncateFromIndex();
        boolean changed = false;
        while (cut != LogMetadata.NONE && !active.isEmpty() && SegmentNames.baseIndex(active.get(active.size() - 1)) > cut) {
            directory.delete(active.remove(active.size() - 1));
            changed = true;
        }
        if (changed) {
            directory.syncDirectory();
        }
    }

    /**
     * Links the named segments into a log. Damage that a valid snapshot covers is reported and skipped.
     *
     * @return the first other damage, or null if there is none. The records of the last segment are left to {@link #classifyTail()}.
     */
    private WalException linkSegments() {
        final List<String> names = List.copyOf(log.namedFiles);
        final long lastBase = names.isEmpty() ? -1 : SegmentNames.baseIndex(names.get(names.size() - 1));
        final long activeBase = metadata.activeBase();
        if (activeBase != LogMetadata.NONE && metadata.truncateFromIndex() == LogMetadata.NONE && lastBase < activeBase) {
            return new WalException(
                WalException.Kind.LOST,
                directory.resolve(SegmentNames.active(activeBase, metadata.activeSegmentId())) + ": offset 0: index " + activeBase +
                    ": the segment is missing",
                "restore the file from a copy");
        }
        if (!names.isEmpty()) {
            log.evidence.onNamedSegment(lastBase);
        }
        WalException damage = null;
        for (int i = 0; i < names.size() && damage == null; i++) {
            damage = linkSegments(names.get(i), i + 1 < names.size() ? SegmentNames.baseIndex(names.get(i + 1)) : -1);
        }
        return damage;
    }

    private WalException linkSegments(final String name, final long nextBase) {
        final boolean isCovered = nextBase >= 0 && log.evidence.verdict(nextBase - 1, nextBase - 1) == Verdict.COVERED;
        final Path path = directory.resolve(name);
        final long base = SegmentNames.baseIndex(name);
        final SegmentScan scan = log.open(name);
        if (scan == null || !log.linkedSegments.isEmpty() && !continuesLog(scan.segment())) {
            final String why = scan == null ? log.problem() : "the segment does not continue the one before";
            if (isCovered) {
                dropCoveredUpTo(nextBase, path, 0, base, why);
                log.recycle(name);
                return null;
            }
            return scan == null ? corruptException(path, 0, base, why) :
                base > log.end.index() + 1 ? lostException(path, log.end.index() + 1, base) :
                corruptException(path, 0, base, why + ", which ends at index " + log.end.index());
        }
        if (log.linkedSegments.isEmpty() && base > log.firstIndex) {
            if (base - 1 > log.evidence.lastCoveredIndex()) {
                return lostException(path, log.firstIndex, base);
            }
            dropCoveredUpTo(base, path, 0, log.firstIndex, "the segment that held the entries before it is missing");
        }
        append(scan);
        final long missing = log.end.index() + 1;
        if (missing >= nextBase) {
            return null;
        }
        if (isCovered) {
            dropCoveredUpTo(nextBase, path, log.end.offset(), missing, "entries up to " + (nextBase - 1) + " are missing");
            return null;
        }
        return scan.segment().isSealed() ? lostException(path, missing, nextBase) : corruptException(
            path, log.end.offset(), missing, scan.intactEndReason());
    }

    private boolean continuesLog(final Segment segment) {
        if (segment.baseIndex() != log.end.index() + 1) {
            return false;
        }
        final boolean followsLastEntry = segment.prevChain() == (int)log.end.chain() && segment.prevTerm() == log.end.term();
        return log.linkedSegments.isEmpty() || followsLastEntry;
    }

    private void dropCoveredUpTo(final long newFirst, final Path path, final long offset, final long index, final String why) {
        log.raiseFirstIndex(newFirst);
        log.dropFirst(log.linkedSegments.size());
        reportCovered(path, offset, index, why);
    }

    private void reportCovered(final Path path, final long offset, final long index, final String why) {
        report.addFinding(new WalFinding(path, offset, index, why + "; a valid snapshot covers it, so the log begins at index " + log.firstIndex));
    }

    /**
     * Adds the intact prefix of a segment to the log. If a snapshot covers the damage that follows the prefix, the log starts after that damage
     * instead.
     */
    private void append(final SegmentScan scan) {
        log.append(scan, log.evidence.truncationLimit());
        FaultyRange damage = scan.lastOfFirstDamage();
        while (damage != null && damage.last() <= log.evidence.lastCoveredIndex()) {
            log.raiseFirstIndex(damage.last() + 1);
            log.dropFirst(log.linkedSegments.size() - 1);
            reportCovered(scan.segment().path(), scan.intactEnd().offset(), scan.intactEnd().index() + 1, scan.intactEndReason());
            scan.skip(damage, log.evidence.truncationLimit());
            damage = scan.lastOfFirstDamage();
        }
        log.end = scan.intactEnd();
    }

    /**
     * Adds the spares that continue the log to its end. They were in use but not yet named when the process stopped. Several spares may have the same
     * base index, because one that an earlier recovery discarded reappears if the power fails before its rename is durable.
     */
    private void adoptSpares() {
        final List<SegmentScan> begun = new ArrayList<>();
        for (final String name : log.spareFiles) {
            final SegmentScan scan =
                metadata.truncateFromIndex() == LogMetadata.NONE && directory.isBegun(name, metadata.generation()) ? log.open(name) : null;
            if (scan != null) {
                if (scan.end() == null) {
                    scan.scan(Long.MAX_VALUE);
                    log.evidence.onSynced(scan.durableIndex());
                }
                begun.add(scan);
            }
        }
        if (log.linkedSegments.isEmpty()) {
            log.end = log.end.withIndex(log.firstIndex - 1);
        }
        int remaining;
        do {
            remaining = begun.size();
            begun.removeIf(this::tryAdopt);
        } while (begun.size() < remaining);
    }

    private boolean tryAdopt(final SegmentScan spare) {
        if (!continuesLog(spare.segment())) {
            return false;
        }
        final Segment before = log.tail();
        if (before != null && !before.isSealed()) {
            final ChunkedFileReader bytes = log.bytes.open(before.file(), before.length());
            before.zero(storageIo, EndMark.skip(bytes, before.crcState(), log.end.offset(), before.limit()), before.length());
            log.last().onZeroedAfter(log.end);
        }
        append(spare);
        return true;
    }

    /**
     * Classifies whatever follows the last intact entry, and acts on the {@link Verdict}.
     *
     * @return the exception that describes the damage if the log must not end there, or else null.
     */
    private WalException classifyTail() {
        final SyncEvidence evidence = log.evidence;
        if (log.linkedSegments.isEmpty()) {
            return evidence.durableIndex() < log.firstIndex ? null : corruptException(
                directory.resolve(
                ""), 0, log.firstIndex, "there is no segment, and entries up to index " + evidence.durableIndex() + " were fsynced");
        }
        final SegmentScan scan = log.last();
        final Segment tail = scan.segment();
        final boolean isScanned = !tail.isSealed();
        final boolean isTruncating = metadata.truncateFromIndex() != LogMetadata.NONE;
        final boolean isDirty = isScanned && scan.hasBytesAfterIntactEnd();
        final long missing = log.end.index() + 1;
        final int end = log.end.offset();
        if (isScanned) {
            tail.markSequence(scan.marks().sequence());
        }
        evidence.markedIndex(isScanned ? markedIndex(scan) : -1);
        final Verdict verdict = evidence.verdict(missing, evidence.durableIndex());
        final Verdict.RecoveryAction done = verdict.action(context.singleMember());
        if (verdict == Verdict.COVERED) {
            report.addFinding(new WalFinding(tail.path(), end, missing, scan.intactEndReason() + "; a valid snapshot covers it"));
        } else if (done == Verdict.RecoveryAction.KEPT_ASIDE) {
            saveUndecided(scan, missing);
        } else if (done != Verdict.RecoveryAction.CUT) {
            return corruptException(tail.path(), end, missing, scan.intactEndReason() +
                (verdict == Verdict.CORRUPT ? ", and index " + evidence.durableIndex() + " was fsynced" : ", and an fsync had begun to cover it"));
        } else if (isDirty && !isTruncating) {
            report.recordTorn(missing);
            report.addFinding(new WalFinding(tail.path(), end, missing, "torn by a crash and never fsynced: " + scan.intactEndReason() + "; zeroed"));
        }
        final boolean needsZeroing = isDirty || isTruncating || verdict != Verdict.TORN;
        if (isScanned && needsZeroing) {
            tail.zero(storageIo, scan.unusedFrom(), tail.length());
            tail.zero(storageIo, SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.RECORDS_OFFSET);
            tail.markDirty(tail.length());
            tail.file().force();
        }
        return null;
    }

    /** Returns the highest index for which an fsync may have started, or {@code Long.MAX_VALUE} if the evidence that would bound it is lost. */
    private long markedIndex(final SegmentScan scan) {
        final boolean mayHaveLostMarks = scan.marks().isUnreadable() && scan.hasBytesAfterIntactEnd();
        return mayHaveLostMarks || isEndMarkMissing(scan) ? Long.MAX_VALUE : scan.marks().index();
    }

    private boolean isEndMarkMissing(final SegmentScan scan) {
        final Segment tail = scan.segment();
        final boolean endsAtOnlyEndMark = scan.unusedFrom() == log.end.offset() + EndMark.LENGTH && !scan.hasBytesAfterIntactEnd();
        return !endsAtOnlyEndMark && scan.marks().announcesEndMarks(metadata.durableIndex()) &&
            !EndMark.provesEnd(log.bytes.open(tail.file(), tail.length()), tail, log.end.offset());
    }

    /** Overwrites the unreadable pages that hold no entries, so that later stores through the mapping do not crash the process. */
    private void replaceUnreadable() {
        for (final SegmentScan scan : log.linkedSegments) {
            final Segment segment = scan.segment();
            final int count = segment.replaceUnreadable(storageIo, faultyRanges.inSegment(segment));
            if (count > 0) {
                report.addFinding(new WalFinding(segment.path(), 0, -1, count + " pages of " + SegmentDescriptor.PAGE_LENGTH +
                    " bytes could not be read from the disk; no entry stood there, and they were written anew"));
            }
        }
    }

    private void saveUndecided(final SegmentScan scan, final long index) {
        final Segment tail = scan.segment();
        final int end = log.end.offset();
        final Path aside = directory.resolve(SegmentDirectory.UNDECIDED_PREFIX + index + "-" + tail.id() + ".bytes");
        final ChunkedFileReader bytes = log.bytes.open(tail.file(), tail.length());
        int until = end;
        for (int at = bytes.firstNonZero(end, tail.limit()); at < tail.limit(); at = bytes.firstNonZero(until, tail.limit())) {
            until = at + 1;
        }
        final int length = until - end;
        final String kept = tryWrite(aside, bytes, end, length) ? "its bytes are kept in " + aside.getFileName() :
            "its bytes are not kept, because the disk is full";
        report.recordUndecided(index);
        final String mark = scan.marks().isUnreadable() ? "the marks cannot be read, so an fsync may have begun to cover this entry" :
            scan.marks().index() < index ? "the log does not end at an end mark, so an fsync may have covered this entry" :
            "an fsync had begun to cover entries up to " + scan.marks().index();
        report.addFinding(new WalFinding(tail.path(), end, index, mark + " when the power failed, and this one is incomplete: " +
            scan.intactEndReason() + "; " + kept));
    }

    /** Saves the bytes of an undecided entry. Returns false if the disk is full: the copy is only for inspection, and must not prevent the open. */
    private boolean tryWrite(final Path aside, final ChunkedFileReader bytes, final int from, final int length) {
        if (storageIo.exists(aside)) {
            storageIo.delete(aside);
        }
        try (StorageFile file = storageIo.open(aside, OpenMode.CREATE_NEW)) {
            int done = 0;
            do {
                final int count = Math.min(ChunkedFileReader.CHUNK_LENGTH, length - done);
                file.write(done, new UnsafeBuffer(bytes.addressOf(from + done, count), count), 0, count);
                done += count;
            } while (done < length);
            file.force();
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE) {
                throw failure;
            }
            directory.delete(aside.getFileName().toString());
            return false;
        }
        directory.syncDirectory();
        return true;
    }

    private static WalException corruptException(final Path path, final long offset, final long index, final String why) {
        return new WalException(
            WalException.Kind.CORRUPT,
            path + ": offset " + offset + ": index " + index + ": " + why +
                "; entries that were acknowledged are damaged and nothing was changed",
            "restore the file from a copy");
    }

    private static WalException lostException(final Path path, final long from, final long until) {
        return new WalException(
            WalException.Kind.LOST,
            path + ": offset 0: index " + from + ": entries " + from + " to " + (until - 1) +
                " are missing before this segment",
            "restore the file that held them from a copy");
    }
}

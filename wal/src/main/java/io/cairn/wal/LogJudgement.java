package io.cairn.wal;

import io.cairn.wal.RecoveryStep.Kind;
import io.cairn.wal.layout.SegmentDescriptor;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides where a log ends. This is the only place that does: recovery uses it directly, and every other reader through {@link JudgedLog}. It only
 * reads. It gives the intact range and the steps that a writer must take in a {@link RecoveredLog}, and its findings in a {@link RecoveryReport}.
 *
 * <p>It links the segments by index, term and chain checksum, reading each once into a {@link SegmentScan}, and collects the {@link SyncEvidence}
 * that distinguishes a torn tail from damage. The log ends at the first entry that is not intact, if that entry's {@link Verdict} allows it.
 * Otherwise the log is refused.
 */
final class LogJudgement {
    private static final String RESTORE_FILE = "restore the file from a copy";
    /** An older copy of the last segment would lack its newest entries. */
    private static final String RESTORE_LAST_FILE = RESTORE_FILE + " made after its last write, or restore a backup";

    private final LogMetadata metadata;
    private final SegmentDirectory directory;
    private final RecoveredLog log;
    private final RecoveryReport report;
    private final boolean isSingleNode;
    private final boolean isStore;
    /** The damage for which the log was last refused, or null. */
    private WalFinding refused;
    /** True once the named segments have linked without a warning, so that any later finding concerns the end of the log. */
    private boolean isLinkedCleanly;

    /** @param coveredIndex the last index that a valid snapshot covers, or that a {@link LogStore} has deleted. */
    LogJudgement(
        final LogMetadata metadata,
        final SegmentDirectory directory,
        final RecoveredLog log,
        final RecoveryReport report,
        final long coveredIndex,
        final boolean isSingleNode) {
        this.metadata = metadata;
        this.directory = directory;
        this.log = log;
        this.report = report;
        this.isSingleNode = isSingleNode;
        isStore = LogStore.isStoreId(directory.clusterId());
        log.firstIndex = metadata.firstIndex();
        log.evidence = new SyncEvidence(metadata, Math.max(coveredIndex, log.firstIndex - 1));
    }

    /**
     * Judges a log that has no reset in progress.
     *
     * @return the refusal, or null if the log may be used. After a refusal, the linked segments hold the entries before the damage.
     */
    WalException judge() {
        finishTruncation();
        log.dropCompacted();
        final WalException damage = linkSegments();
        if (damage != null) {
            return damage;
        }
        isLinkedCleanly = report.warnings().isEmpty();
        adoptSpares();
        return classifyTail();
    }

    /** Like {@link #judge()}, for the spares that continue the named segments after {@link MemberRecovery} has linked those. */
    WalException judgeSpares() {
        final Segment named = log.tail();
        adoptSpares();
        return log.tail() == named ? null : classifyTail();
    }

    WalFinding refused() {
        return refused;
    }

    boolean isLinkedCleanly() {
        return isLinkedCleanly;
    }

    /**
     * Prescribes how to finish a truncation that a crash interrupted. Its durable intent voids every entry from the truncation point on, and proves
     * that all earlier entries were fsynced. The steps are:
     * <ol>
     * <li>The segments whose base index is above the truncation point are deleted.</li>
     * <li>The segment that holds that point is scanned up to the last entry that stays.</li>
     * <li>The rest of that segment is zeroed and fsynced; see {@link #classifyTail()}.</li>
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
            log.steps.add(new RecoveryStep(Kind.DELETE, active.remove(active.size() - 1), null, 0));
            changed = true;
        }
        if (changed) {
            log.steps.add(new RecoveryStep(Kind.SYNC_DIRECTORY, null, null, 0));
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
        if (!names.isEmpty()) {
            log.evidence.onNamedSegment(lastBase);
        }
        WalException damage = null;
        for (int i = 0; i < names.size() && damage == null; i++) {
            damage = linkSegments(names.get(i), i + 1 < names.size() ? SegmentNames.baseIndex(names.get(i + 1)) : -1);
        }
        final long activeBase = metadata.activeBase();
        if (activeBase != LogMetadata.NONE && metadata.truncateFromIndex() == LogMetadata.NONE && lastBase < activeBase) {
            final Path active = directory.resolve(SegmentNames.active(activeBase, metadata.activeSegmentId()));
            refused = new WalFinding(active, 0, activeBase, "the segment is missing");
            return new WalException(WalException.Kind.LOST, refused.toString(), RESTORE_FILE);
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
        // Damage below the stored first index was reported by the open that stored it, and is found again until its segment is compacted.
        final String outcome = isStore ? "" : ", so the log begins at index " + log.firstIndex;
        report.addFinding(new WalFinding(path, offset, index, why + whyCovered() + outcome), !isStore && log.firstIndex > metadata.firstIndex());
    }

    private String whyCovered() {
        return isStore ? "; that entry is deleted" : "; a valid snapshot covers it";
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
            final SegmentScan scan = mayContinueLog(name) ? log.open(name) : null;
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

    /** A truncation in progress may keep unnamed segments if it removes no named one. They may still have the generation before it. */
    private boolean mayContinueLog(final String spare) {
        final long generation = metadata.generation();
        final long cut = metadata.truncateFromIndex();
        if (cut == LogMetadata.NONE) {
            return directory.isBegun(spare, generation);
        }
        return metadata.activeBase() <= cut && (directory.isBegun(spare, generation - 1) || directory.isBegun(spare, generation));
    }

    private boolean tryAdopt(final SegmentScan spare) {
        if (!continuesLog(spare.segment())) {
            return false;
        }
        final Segment before = log.tail();
        if (before != null && !before.isSealed()) {
            final ChunkedFileReader bytes = log.bytes.open(before.file(), before.length());
            log.steps.add(new RecoveryStep(Kind.ZERO, null, before, EndMark.skip(bytes, before.crcState(), log.end.offset(), before.limit())));
            log.last().onZeroedAfter(log.end);
        }
        if (spare.marks().hasStrayBytes() && !log.evidence.showsSyncOf(spare)) {
            // A power loss has undone the recycling in part. After an fsync, as on a full disk that refuses the name, such marks are damage.
            log.steps.add(new RecoveryStep(Kind.ERASE_MARKS, null, spare.segment(), 0));
        }
        append(spare);
        return true;
    }

    /**
     * Classifies whatever follows the last intact entry, and prescribes what its {@link Verdict} demands.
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
        if (isScanned && evidence.hasLostMarks(scan)) {
            refused = new WalFinding(tail.path(), SegmentDescriptor.MARKS_OFFSET, missing,
                "the page of marks is overwritten, so entries that were acknowledged may be missing, and nothing was changed");
            return WalException.endUnknown(refused.toString(), RESTORE_LAST_FILE);
        }
        final Verdict verdict = evidence.verdict(missing, evidence.durableIndex());
        final Verdict.RecoveryAction done = verdict.action(isSingleNode);
        if (verdict == Verdict.COVERED) {
            report.addFinding(new WalFinding(tail.path(), end, missing, scan.intactEndReason() + whyCovered()), true);
        } else if (done == Verdict.RecoveryAction.KEPT_ASIDE) {
            report.recordUndecided(missing);
            report.addFinding(undecidedFinding(scan, missing), true);
            log.steps.add(new RecoveryStep(Kind.SET_ASIDE, SegmentDirectory.UNDECIDED_PREFIX + missing + "-" + tail.id() + ".bytes", tail, end));
        } else if (done != Verdict.RecoveryAction.CUT) {
            return corruptException(tail.path(), end, missing, scan.intactEndReason() +
                (verdict == Verdict.CORRUPT ? ", and index " + evidence.durableIndex() + " was fsynced" : ", and an fsync had begun to cover it"),
                RESTORE_LAST_FILE);
        } else if (isDirty && !isTruncating) {
            report.recordTorn(missing);
            report.addFinding(new WalFinding(tail.path(), end, missing, "torn by a crash and never fsynced: " + scan.intactEndReason() + "; zeroed"));
        }
        final boolean needsZeroing = isDirty || isTruncating || verdict != Verdict.TORN;
        if (isScanned && needsZeroing) {
            log.steps.add(new RecoveryStep(Kind.ZERO, null, tail, scan.unusedFrom()));
        }
        // A clean close has made stray marks harmless, but after the next crash they would count as lost ones.
        if (isScanned && (needsZeroing || metadata.isClean() && scan.marks().hasStrayBytes())) {
            log.steps.add(new RecoveryStep(Kind.ERASE_MARKS, null, tail, 0));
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
        return !endsAtOnlyEndMark && scan.marks().announcesEndMarks(metadata, isStore) &&
            !EndMark.provesEnd(log.bytes.open(tail.file(), tail.length()), tail, log.end.offset());
    }

    private WalFinding undecidedFinding(final SegmentScan scan, final long index) {
        final String mark = scan.marks().isUnreadable() ? "the marks cannot be read, so an fsync may have begun to cover this entry" :
            scan.marks().index() < index ? "the log does not end at an end mark, so an fsync may have covered this entry" :
            "an fsync had begun to cover entries up to " + scan.marks().index();
        return new WalFinding(
            scan.segment().path(), log.end.offset(), index, mark + " when the power failed, and this one is incomplete: " + scan.intactEndReason());
    }

    private WalException corruptException(final Path path, final long offset, final long index, final String why) {
        return corruptException(path, offset, index, why, RESTORE_FILE);
    }

    private WalException corruptException(final Path path, final long offset, final long index, final String why, final String remedy) {
        refused = new WalFinding(path, offset, index, why + "; entries that were acknowledged are damaged and nothing was changed");
        return new WalException(WalException.Kind.CORRUPT, refused.toString(), remedy);
    }

    private WalException lostException(final Path path, final long from, final long until) {
        refused = new WalFinding(path, 0, from, "entries " + from + " to " + (until - 1) + " are missing before this segment");
        return new WalException(WalException.Kind.LOST, refused.toString(), "restore the file that held them from a copy");
    }
}

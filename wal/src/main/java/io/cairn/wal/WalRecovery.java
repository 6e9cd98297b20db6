package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.List;

/**
 * Recovers the log in a directory: finishes a reset in progress, or else carries out the steps that a {@link LogJudgement} prescribes. If the
 * judgement is a refusal, a single node changes nothing. A cluster member passes the same scans to {@link MemberRecovery}, which keeps the damaged
 * entries for repair.
 */
final class WalRecovery {
    private final WalContext context;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final SegmentDirectory directory;
    private final RecoveryReport report;
    private final FaultyRanges faultyRanges;
    private final RecoveredLog log;

    WalRecovery(
        final WalContext context, final LogMetadata metadata, final SegmentAllocator allocator, final SegmentDirectory directory,
        final RecoveryReport report, final FaultyRanges faultyRanges, final RecoveredLog log) {
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.directory = directory;
        this.report = report;
        this.faultyRanges = faultyRanges;
        this.log = log;
    }

    /**
     * Recovers the log into {@link #log}. If recovery fails, all segments are closed again.
     *
     * @param names the sorted names of the files in the log directory.
     */
    void run(final List<String> names) {
        log.addFiles(names);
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
    }

    /** Makes one recovery pass. Returns false if member recovery has named segments, or recorded a truncation or reset, and needs another pass. */
    private boolean recover() {
        final long coveredIndex = context.isStore() ? StoreValues.lastDeletedIndex(context.storageIo(), context.dir()) : context.coveredIndex();
        final LogJudgement judgement = new LogJudgement(metadata, directory, log, report, coveredIndex, context.singleMember());
        if (metadata.resetIndex() != LogMetadata.NONE) {
            discardAll();
            return true;
        }
        WalException damage = judgement.judge();
        if (damage != null && !context.singleMember()) {
            applySteps();
            if (nameAdoptedSpares()) {
                return false;
            }
            final MemberRecovery member = new MemberRecovery(context, metadata, allocator, directory, report, faultyRanges, log);
            final boolean isLinked = member.run(damage);
            applySteps();
            if (!isLinked) {
                return false;
            }
            damage = judgement.judgeSpares();
            member.checkUnnamedEnd();
        }
        if (damage != null) {
            throw damage;
        }
        applySteps();
        replaceUnreadable();
        log.finish();
        applySteps();
        report.recordSegmentCounts(log.linkedSegments.size(), (int)log.linkedSegments.stream().filter(scan -> !scan.segment().isSealed()).count());
        return true;
    }

    /** Names the segments that a full disk has left unnamed, because member recovery reads only named ones. Returns true if there were any. */
    private boolean nameAdoptedSpares() {
        final List<Segment> unnamed = log.linkedSegments.stream().map(SegmentScan::segment)
            .filter(segment -> !segment.isActivated() && segment.baseIndex() - 1 <= metadata.durableIndex()).toList();
        for (final Segment segment : unnamed) {
            final String name = SegmentNames.active(segment.baseIndex(), segment.id());
            segment.file().force();
            context.storageIo().rename(segment.path(), directory.resolve(name));
            directory.syncDirectory();
            log.spareFiles.remove(segment.path().getFileName().toString());
            log.namedFiles.add(name);
        }
        return !unnamed.isEmpty();
    }

    private void discardAll() {
        while (!log.namedFiles.isEmpty()) {
            directory.delete(log.namedFiles.remove(log.namedFiles.size() - 1));
        }
        log.finish();
        applySteps();
        directory.syncDirectory();
        log.end = new LogEnd(metadata.resetIndex(), metadata.resetTerm(), Integer.toUnsignedLong(metadata.resetChain()), 0);
        log.firstIndex = metadata.resetIndex() + 1;
    }

    /** Carries out the steps that have been prescribed since the last call, in their order. */
    private void applySteps() {
        for (RecoveryStep step = log.steps.poll(); step != null; step = log.steps.poll()) {
            switch (step.kind()) {
                case DELETE -> directory.delete(step.name());
                case SYNC_DIRECTORY -> directory.syncDirectory();
                case RAISE_FIRST_INDEX -> metadata.recordFirstIndex(step.position());
                case RECYCLE -> recycle(step.name());
                case ZERO -> step.segment().zero(context.storageIo(), (int)step.position(), step.segment().length());
                case SET_ASIDE -> setAside(step.segment(), (int)step.position(), step.name());
                case ERASE_MARKS -> eraseMarks(step.segment());
                default -> throw new IllegalStateException("unknown step " + step);
            }
        }
    }

    private void recycle(final String name) {
        log.close(name);
        final SpareFile leftover = directory.recycleOrDelete(name, context.segmentBytesMin(), context.segmentBytes());
        if (leftover != null) {
            allocator.addLeftover(leftover);
        }
    }

    private void eraseMarks(final Segment tail) {
        tail.zero(context.storageIo(), SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.RECORDS_OFFSET);
        tail.markDirty(tail.length());
        tail.file().force();
    }

    /** Overwrites the unreadable pages that hold no entries, so that later stores through the mapping do not crash the process. */
    private void replaceUnreadable() {
        for (final SegmentScan scan : log.linkedSegments) {
            final Segment segment = scan.segment();
            final int count = segment.replaceUnreadable(context.storageIo(), faultyRanges.inSegment(segment));
            if (count > 0) {
                report.addFinding(new WalFinding(segment.path(), 0, -1, count + " pages of " + SegmentDescriptor.PAGE_LENGTH +
                    " bytes could not be read from the disk; no entry stood there, and they were written anew"));
            }
        }
    }

    private void setAside(final Segment tail, final int end, final String name) {
        final ChunkedFileReader bytes = log.bytes.open(tail.file(), tail.length());
        int until = end;
        for (int at = bytes.firstNonZero(end, tail.limit()); at < tail.limit(); at = bytes.firstNonZero(until, tail.limit())) {
            until = at + 1;
        }
        report.amendLastWarning(tryWrite(directory.resolve(name), bytes, end, until - end) ? "its bytes are kept in " + name :
            "its bytes are not kept, because the disk is full");
    }

    /** Saves the bytes of an undecided entry. Returns false if the disk is full: the copy is only for inspection, and must not prevent the open. */
    private boolean tryWrite(final Path aside, final ChunkedFileReader bytes, final int from, final int length) {
        if (context.storageIo().exists(aside)) {
            context.storageIo().delete(aside);
        }
        try (StorageFile file = context.storageIo().open(aside, OpenMode.CREATE_NEW)) {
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
}

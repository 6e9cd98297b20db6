package io.cairn.wal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * The working state of recovery: the file names in the log directory, the segments opened so far, and those among them that form the log. Each
 * segment is opened and scanned only once, even if both a {@link LogJudgement} and member recovery examine it. It changes no file.
 */
final class RecoveredLog {
    /** Each page of the buffer costs a fault at every open, and longer reads are no faster. */
    private static final int CHUNK_LENGTH = 128 << 10;

    /** The file names of the named segments, in index order. */
    final List<String> namedFiles = new ArrayList<>();
    /** The file names of the spares that have not been recycled yet. */
    final List<String> spareFiles = new ArrayList<>();
    /** The segments that have been linked into the log so far, in index order. */
    final List<SegmentScan> linkedSegments = new ArrayList<>();
    /** The segments of a damaged log that have no valid footer, and that member recovery has scanned and fsynced. */
    final List<Segment> repairableSegments = new ArrayList<>();
    /** The changes that must be made, in this order, before the directory matches this state. */
    final Queue<RecoveryStep> steps = new ArrayDeque<>();
    final ChunkedFileReader bytes;
    /** The evidence of the current recovery pass. Each pass starts with a new one. */
    SyncEvidence evidence;
    /** The log's first index. It equals the one in the metadata while {@link #steps} is empty. */
    long firstIndex;
    /** The last entry of the log as recovered so far. */
    LogEnd end = new LogEnd(0, 0, 0, 0);

    private final LogMetadata metadata;
    private final SegmentDirectory directory;
    /** The open segments by file name, including all of {@link #linkedSegments}. */
    private final Map<String, SegmentScan> opened = new HashMap<>();
    private final String[] problem = new String[1];

    RecoveredLog(final LogMetadata metadata, final SegmentDirectory directory) {
        this.metadata = metadata;
        this.directory = directory;
        bytes = directory.newReader(CHUNK_LENGTH);
    }

    /** @param names the sorted names of the files in the log directory. */
    void addFiles(final List<String> names) {
        names.stream().filter(SegmentNames::isActive).forEach(namedFiles::add);
        names.stream().filter(SegmentNames::isSpare).forEach(spareFiles::add);
    }

    /** Opens a segment. Returns null if its header or file length is damaged, in which case {@link #problem()} describes the damage. */
    SegmentScan open(final String name) {
        return opened.computeIfAbsent(name, absent -> scanOf(directory.open(name, problem)));
    }

    String problem() {
        return problem[0];
    }

    SegmentScan openDamaged(final String name, final int length) {
        return opened.computeIfAbsent(name, absent -> scanOf(directory.openDamaged(name, length)));
    }

    private SegmentScan scanOf(final Segment segment) {
        return segment == null ? null : new SegmentScan(segment, metadata.generation(), bytes);
    }

    /** Links a segment to the end of the log, scans it up to {@code lastIndexMax}, and adds the durable index that it proves to the evidence. */
    void append(final SegmentScan scan, final long lastIndexMax) {
        if (!linkedSegments.isEmpty()) {
            tail().lastIndex(end.index());
            tail().next(scan.segment());
        }
        scan.segment().lastIndex(Long.MAX_VALUE);
        scan.segment().next(null);
        linkedSegments.add(scan);
        scan.load(evidence.truncationLimit(), lastIndexMax);
        evidence.onSynced(scan.durableIndex());
    }

    /**
     * Raises the first index. This must precede the removal of any file, so that a crash leaves surplus files, which the next recovery
     * discards, and never a gap.
     */
    void raiseFirstIndex(final long newFirst) {
        firstIndex = Math.max(firstIndex, newFirst);
        steps.add(new RecoveryStep(RecoveryStep.Kind.RAISE_FIRST_INDEX, null, null, firstIndex));
    }

    /** Recycles the segments that lie entirely below the first index. They have been compacted, so their contents do not matter. */
    void dropCompacted() {
        while (namedFiles.size() > 1 && SegmentNames.baseIndex(namedFiles.get(1)) <= firstIndex) {
            recycle(namedFiles.get(0));
        }
    }

    /** Recycles the first {@code count} segments of the log. */
    void dropFirst(final int count) {
        for (int i = 0; i < count; i++) {
            recycle(nameOf(linkedSegments.remove(0)));
        }
    }

    /** Removes a file from the log. Its segment stays open, because earlier steps may need it. */
    void recycle(final String name) {
        namedFiles.remove(name);
        spareFiles.remove(name);
        steps.add(new RecoveryStep(RecoveryStep.Kind.RECYCLE, name, null, 0));
    }

    /** Recycles the unused spares, closes the segments that are not part of the log, and removes entries past the end from the segment indexes. */
    void finish() {
        for (final SegmentScan scan : linkedSegments) {
            if (!scan.segment().isSealed()) {
                scan.index().truncateAfter(Math.min(scan.segment().lastIndex(), end.index()));
            }
            spareFiles.remove(nameOf(scan));
        }
        List.copyOf(spareFiles).forEach(this::recycle);
        namedFiles.stream().filter(name -> !linkedSegments.contains(opened.get(name))).forEach(this::close);
        bytes.freeBuffer();
    }

    private static String nameOf(final SegmentScan scan) {
        return scan.segment().path().getFileName().toString();
    }

    void close(final String name) {
        final SegmentScan scan = opened.remove(name);
        if (scan != null) {
            scan.segment().close();
        }
    }

    /** Closes all opened segments, but keeps the lists of file names. */
    void close() {
        List.copyOf(opened.keySet()).forEach(this::close);
        linkedSegments.clear();
        bytes.freeBuffer();
    }

    SegmentScan last() {
        return linkedSegments.get(linkedSegments.size() - 1);
    }

    Segment first() {
        return linkedSegments.isEmpty() ? null : linkedSegments.get(0).segment();
    }

    /** Returns the last segment, or null if there is none and a new one must be created. */
    Segment tail() {
        return linkedSegments.isEmpty() ? null : last().segment();
    }

    /** Returns the first segment that must still be fsynced and sealed, or null if there is none. */
    Segment firstUnsealed() {
        return linkedSegments.stream().map(SegmentScan::segment).filter(segment -> !segment.isSealed() && !repairableSegments.contains(segment))
            .findFirst().orElse(null);
    }
}

package io.cairn.wal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The log as recovery finds it: the names in its directory, the segments that were opened, and those of them that form the log so far. A segment is
 * opened and read once, whichever rules are then applied to it.
 */
final class RecoveredLog {
    /** The names of the active segments, in order. */
    final List<String> active = new ArrayList<>();
    final List<String> spares = new ArrayList<>();
    /** The segments of the log, in order. */
    final List<SegmentScan> chain = new ArrayList<>();
    /** Segments of a damaged log that were read and forced, and have no valid footer. */
    final List<Segment> repairable = new ArrayList<>();
    final FileBytes bytes;
    Evidence evidence;
    long firstIndex;
    LogEnd end = new LogEnd(0, 0, 0, 0);

    private final WalContext context;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final SegmentDirectory directory;
    private final Map<String, SegmentScan> opened = new HashMap<>();
    private final String[] problem = new String[1];

    RecoveredLog(final WalContext context, final LogMetadata metadata, final SegmentAllocator allocator, final SegmentDirectory directory) {
        this.context = context;
        this.metadata = metadata;
        this.allocator = allocator;
        this.directory = directory;
        bytes = FileBytes.ofLog(FileBytes.PIECE_LENGTH, context.storageIo(), context.dir());
    }

    /** @return null if the header or the length of the file is damaged; {@link #problem()} says how. */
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

    /** Makes a segment the last one of the log, reads it up to an entry, and notes what it says was forced. */
    void append(final SegmentScan scan, final long lastIndexMax) {
        if (!chain.isEmpty()) {
            tail().lastIndex(end.index());
            tail().next(scan.segment());
        }
        scan.segment().lastIndex(Long.MAX_VALUE);
        scan.segment().next(null);
        chain.add(scan);
        scan.load(evidence.cutLimit(), lastIndexMax);
        evidence.forced(scan.floor());
    }

    /** Moves the first index durably. It moves before any file goes: a crash in between leaves files that the next recovery drops, never a gap. */
    void release(final long newFirst) {
        firstIndex = newFirst;
        metadata.released(newFirst);
    }

    /** Segments that lie wholly below the first index were released: whatever they hold now, they are recycled. */
    void dropReleased() {
        while (active.size() > 1 && SegmentNames.baseIndex(active.get(1)) <= firstIndex) {
            recycle(active.get(0));
        }
    }

    /** Recycles the first segments of the chain. */
    void dropFirst(final int count) {
        for (int i = 0; i < count; i++) {
            recycle(nameOf(chain.remove(0)));
        }
    }

    /** Takes a file out of the log; the allocator reuses it, or it is deleted. */
    void recycle(final String name) {
        close(name);
        active.remove(name);
        spares.remove(name);
        final SpareFile leftover = directory.setAside(name, context.segmentBytesMin(), context.segmentBytes());
        if (leftover != null) {
            allocator.leftover(leftover);
        }
    }

    /** Recycles the spares and closes the segments that are not part of the log, and drops what the indexes say about entries after its end. */
    void finish() {
        for (final SegmentScan scan : chain) {
            if (!scan.segment().isSealed()) {
                scan.index().truncateAfter(Math.min(scan.segment().lastIndex(), end.index()));
            }
            spares.remove(nameOf(scan));
        }
        List.copyOf(spares).forEach(this::recycle);
        active.stream().filter(name -> !chain.contains(opened.get(name))).forEach(this::close);
        bytes.release();
    }

    private static String nameOf(final SegmentScan scan) {
        return scan.segment().path().getFileName().toString();
    }

    private void close(final String name) {
        final SegmentScan scan = opened.remove(name);
        if (scan != null) {
            scan.segment().close();
        }
    }

    /** Closes all segments; the names stay. */
    void close() {
        List.copyOf(opened.keySet()).forEach(this::close);
        chain.clear();
        bytes.release();
    }

    SegmentScan last() {
        return chain.get(chain.size() - 1);
    }

    Segment first() {
        return chain.isEmpty() ? null : chain.get(0).segment();
    }

    /** Null when there is no segment and the log begins afresh. */
    Segment tail() {
        return chain.isEmpty() ? null : last().segment();
    }

    /** The first segment that must still be forced and sealed, or null. */
    Segment firstUnsealed() {
        return chain.stream().map(SegmentScan::segment).filter(segment -> !segment.isSealed() && !repairable.contains(segment))
            .findFirst().orElse(null);
    }
}

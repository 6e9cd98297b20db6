package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What an open log remembers of its {@linkplain LogCopy copies}, so that the next one can have the same files: how each segment was divided into
 * pieces, and a hard link to each piece, which outlasts the deletion of the copy. The links only save work. Without its link, a piece is written
 * again with the same name and bytes.
 *
 * <p>One copy runs at a time, under the monitor. The Syncer and the allocator never take it, except to close the log.
 */
final class LogPieces {
    /** A copy has about this many more files than it covers segments of its source. */
    static final int EXTRA_PIECES_MAX = 64;
    /** A file is shared for this long without being read, because the scrub reads no piece and a log has no parity. */
    static final long CHECK_INTERVAL_MS = TimeUnit.HOURS.toMillis(1);
    /** A merge leaves a piece alone unless the later ones of its segment are this many times as long together. */
    private static final int MERGE_RATIO = 8;

    /** A sealed file with consecutive entries of one segment. It is either that segment itself, or a shorter file with its own id. */
    static final class Piece {
        final long baseIndex;
        final long lastIndex;
        /** The terms of the entry before the piece, and of its last one if another piece of the segment may follow. */
        final long prevTerm;
        final long lastTerm;
        final long id;
        final int length;
        boolean isDurable;
        /** Null until its file has been written or verified. */
        Check check;

        Piece(final long baseIndex, final long lastIndex, final long prevTerm, final long lastTerm, final long id, final int length) {
            this.baseIndex = baseIndex;
            this.lastIndex = lastIndex;
            this.prevTerm = prevTerm;
            this.lastTerm = lastTerm;
            this.id = id;
            this.length = length;
        }

        String name() {
            return SegmentNames.active(baseIndex, id);
        }
    }

    /** When a file was known to be intact, and its modification time then. */
    record Check(long atMs, long modifiedMs) {
    }

    final StorageIo io;
    final Path dir;
    private final LongSupplier clockMs;
    private final AtomicLong diskBytes;
    /** The consecutive pieces of each segment that the last copy had. */
    private final Map<Segment, List<Piece>> bySegment = new HashMap<>();
    /** The pieces that have a link in the log's directory. Whoever removes one from this set deletes the link. */
    private final Set<Piece> kept = ConcurrentHashMap.newKeySet();
    /** The segments that the running copy reads or links. They are pinned as {@link CursorRegistry} describes. */
    private volatile List<Segment> pinned = List.of();
    /** The value last passed to {@link #releaseBelow}. The allocator has acted on {@link #freedBelow}. */
    private volatile long releasedBelow;
    private long freedBelow;
    private volatile boolean isClosed;
    /** Created by the first copy. */
    private PieceWriter writer;

    /** @param diskBytes the size of the log's files, in which the links count. */
    LogPieces(final WalContext context, final AtomicLong diskBytes) {
        io = context.storageIo();
        dir = context.dir();
        clockMs = context.epochClockMs();
        this.diskBytes = diskBytes;
    }

    /** Runs a copy, once no other one runs. */
    synchronized <T> T run(final Supplier<T> copy) {
        checkOpen();
        try {
            return copy.get();
        } finally {
            pinned = List.of();
        }
    }

    void checkOpen() {
        if (isClosed) {
            throw new WalException(WalException.Kind.USAGE, dir + ": the log was closed before it was copied");
        }
    }

    PieceWriter writer(final long clusterId) {
        writer = writer == null ? new PieceWriter(clusterId) : writer;
        return writer;
    }

    /** Keeps the segments from being recycled until the copy ends. Returns false if it is too late for one of them. */
    boolean tryPin(final List<Segment> segments) {
        pinned = segments;
        return segments.stream().noneMatch(Segment::isRetired);
    }

    boolean isPinned(final Segment segment) {
        return pinned.contains(segment);
    }

    /** Forgets the pieces that a copy of the entries after an index does not need. If too many are left, it forgets some, which merges them. */
    void prune(final long afterIndex) {
        bySegment.forEach((segment, pieces) ->
            forget(pieces.subList(0, (int)pieces.stream().filter(piece -> segment.isRetired() || piece.lastIndex <= afterIndex).count())));
        bySegment.values().removeIf(List::isEmpty);
        if (bySegment.values().stream().mapToInt(pieces -> pieces.size() - 1).sum() < EXTRA_PIECES_MAX) {
            return;
        }
        final Segment segment = bySegment.keySet().stream()
            .max(Comparator.<Segment>comparingInt(each -> bySegment.get(each).size()).thenComparingLong(Segment::baseIndex)).orElseThrow();
        final List<Piece> pieces = bySegment.get(segment);
        long laterBytes = pieces.stream().mapToLong(piece -> piece.length).sum();
        int first = 0;
        // A segment that still grows is merged again and again, so its long pieces stay.
        for (; !segment.isSealed() && first < pieces.size() / 2; first++) {
            laterBytes -= pieces.get(first).length;
            if (laterBytes > (long)MERGE_RATIO * pieces.get(first).length) {
                break;
            }
        }
        forget(pieces.subList(first, pieces.size()));
    }

    /** Returns the modifiable list of a segment's pieces, without those that do not fit a copy of the given entries. */
    List<Piece> of(final Segment segment, final long firstIndex, final long lastIndex) {
        final List<Piece> pieces = bySegment.computeIfAbsent(segment, absent -> new ArrayList<>());
        final long fitting = pieces.stream().filter(piece -> piece.lastIndex <= lastIndex && pieces.get(0).baseIndex <= firstIndex).count();
        forget(pieces.subList((int)fitting, pieces.size()));
        return pieces;
    }

    void forget(final List<Piece> pieces) {
        pieces.forEach(this::unlink);
        pieces.clear();
    }

    Check checkOf(final Path file) {
        return new Check(clockMs.getAsLong(), io.modifiedMs(file));
    }

    /** Returns true if a piece's file was intact recently, and nobody has written to it since under any of its names. */
    boolean isChecked(final Piece piece, final Path file) {
        final Check now = checkOf(file);
        return piece.check != null && piece.check.modifiedMs() == now.modifiedMs() && Math.abs(now.atMs() - piece.check.atMs()) < CHECK_INTERVAL_MS;
    }

    /** Returns the log's link to a piece, or null if the piece must be written again. The allocator may delete the link at any time. */
    Path linkOf(final Piece piece) {
        return kept.contains(piece) && isChecked(piece, pathOf(piece)) ? pathOf(piece) : null;
    }

    private Path pathOf(final Piece piece) {
        return dir.resolve(SegmentNames.piece(piece.baseIndex, piece.id));
    }

    /** Links a complete piece into the log's directory, if the file system allows it. */
    void keep(final Piece piece, final Path file) {
        unlink(piece);
        try {
            io.link(file, pathOf(piece));
        } catch (final StorageException notLinked) {
            return;
        }
        piece.check = checkOf(file);
        diskBytes.addAndGet(piece.length);
        kept.add(piece);
        if (piece.lastIndex < releasedBelow) {
            unlink(piece);
        }
    }

    private void unlink(final Piece piece) {
        if (kept.remove(piece)) {
            diskBytes.addAndGet(-piece.length);
            try {
                io.delete(pathOf(piece));
            } catch (final StorageException ignored) {
                // The next open deletes it.
            }
        }
    }

    /** Tells that no later copy needs the entries below an index. Syncer only. */
    void releaseBelow(final long index) {
        releasedBelow = Math.max(releasedBelow, index);
    }

    /** Deletes the links that are no longer needed, or all of them, and returns their number. Allocator only. */
    int free(final boolean isSpaceShort) {
        final long below = isSpaceShort ? Long.MAX_VALUE : releasedBelow;
        if (kept.isEmpty() || below == freedBelow && !isSpaceShort) {
            return 0;
        }
        freedBelow = below;
        final List<Piece> unneeded = kept.stream().filter(piece -> piece.lastIndex < below).toList();
        unneeded.forEach(this::unlink);
        return unneeded.size();
    }

    /** Waits for the running copy, which fails at its next chunk, and deletes all links. */
    void close() {
        isClosed = true;
        synchronized (this) {
            kept.forEach(this::unlink);
        }
    }
}

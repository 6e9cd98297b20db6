package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Makes a spare that has come into use a durable part of the log, and gives it its final name. A full XFS refuses that rename, so the segment may
 * stay unnamed until there is room. Syncer only.
 *
 * <p>Crash argument. Recovery adopts the spares that have the current generation and continue the log. So the entries of an unnamed segment may count
 * as durable once its header and its spare's name are fsynced, if these rules hold:
 * <ul>
 * <li>Segments are named in order, and sealed only when named, so that no open finds a gap between names or skips a segment when it names them.</li>
 * <li>The stored durable index reaches into each unnamed segment, so that the loss of its file or header is reported.</li>
 * <li>A truncation gives the unnamed segments that stay its new generation before it clears its intent. Until then recovery accepts both.</li>
 * <li>If the first segment is unnamed, no compacted file is left, because an open takes the last named file for a part of the log.</li>
 * </ul>
 */
final class SegmentActivation {
    private final StorageIo storageIo;
    private final Path dir;
    private final LogMetadata metadata;
    private final Consumer<Segment> onNamedLate;
    /** The last segments of the log, oldest first, whose rename was refused. Those without a path have left the log. */
    private final Deque<Segment> unnamed = new ArrayDeque<>();

    SegmentActivation(final WalContext context, final LogMetadata metadata, final Consumer<Segment> onNamedLate) {
        this.metadata = metadata;
        this.onNamedLate = onNamedLate;
        storageIo = context.storageIo();
        dir = context.dir();
    }

    /** Must precede the first fsync of a segment's entries. All entries before its base index must be durable. */
    void activate(final Segment begun) {
        if (begun.isActivated() || isUnnamed(begun)) {
            return;
        }
        // With the mark page, whose zeros may not be durable yet if the file was recycled. Old marks in a named segment are therefore damage.
        begun.region().force(0, SegmentDescriptor.RECORDS_OFFSET);
        if (!retry() || !tryName(begun)) {
            storageIo.forceDirectory(dir);
            metadata.raiseDurableIndex(begun.baseIndex() - 1);
            unnamed.add(begun);
        }
    }

    boolean isUnnamed(final Segment segment) {
        return unnamed.contains(segment);
    }

    /** Names the segments whose rename was refused. Returns true if none is left. */
    boolean retry() {
        for (Segment oldest = unnamed.peek(); oldest != null; oldest = unnamed.peek()) {
            if (oldest.path() != null) {
                if (!tryName(oldest)) {
                    return false;
                }
                onNamedLate.accept(oldest);
            }
            unnamed.remove();
        }
        return true;
    }

    private boolean tryName(final Segment begun) {
        final Path named = dir.resolve(SegmentNames.active(begun.baseIndex(), begun.id()));
        try {
            storageIo.rename(begun.path(), named);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE) {
                throw failure;
            }
            return false;
        }
        begun.path(named);
        storageIo.forceDirectory(dir);
        metadata.recordActiveSegment(begun.baseIndex() - 1, begun.baseIndex(), begun.id());
        begun.activated(true);
        return true;
    }

    /** Clears the intent of a truncation that is complete, and has left {@code tail} as the last segment. */
    void endTruncation(final Segment tail) {
        for (final Segment segment : unnamed) {
            if (segment.path() != null) {
                segment.storeGeneration(metadata.generation());
            }
        }
        metadata.endTruncation(tail);
    }
}

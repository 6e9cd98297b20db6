package io.cairn.wal;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

import static io.cairn.wal.PreparationPace.SLICE_LENGTH;

/**
 * Drops sealed segments that no cursor is about to read from the system's page cache, just before another segment is prepared. The new one then gets
 * that memory. Memory that was free for longer may cost a virtual machine a fault on its host, and in a container the log would displace the state.
 * <p>
 * The system may drop the same pages at any time, so nothing depends on this. Owner: the {@link SegmentAllocator}.
 */
final class SegmentEviction {
    /** So much log before the active segment stays cached, for a replay or a follower that was away briefly. */
    static final long KEPT_BYTES = 64 << 20;

    private final StorageIo storageIo;
    private final CursorRegistry cursors;
    /** In the order of the log. */
    private final Deque<Segment> cached = new ArrayDeque<>();

    SegmentEviction(final StorageIo storageIo, final CursorRegistry cursors) {
        this.storageIo = storageIo;
        this.cursors = cursors;
    }

    void onPrepared(final Segment segment) {
        cached.add(segment);
    }

    /** Before the segment is unmapped. */
    void onRetired(final Segment segment) {
        cached.remove(segment);
    }

    void evictOld() {
        while (!cached.isEmpty() && isUnneeded(cached.peek())) {
            final Segment segment = cached.poll();
            // Null once the Syncer has deleted the file, which it does before it retires the segment.
            final Path path = segment.path();
            if (path != null) {
                // Mapped pages would stay. The footer has the index, and recycling stores to the first slice through the mapping.
                segment.region().advise(Advice.DONT_NEED);
                storageIo.evict(path, SLICE_LENGTH, segment.limit() - SLICE_LENGTH);
            }
        }
    }

    private boolean isUnneeded(final Segment segment) {
        long laterBytes = 0;
        for (Segment later = segment.next(); later != null && later.next() != null && laterBytes < KEPT_BYTES; later = later.next()) {
            laterBytes += later.length();
        }
        return laterBytes >= KEPT_BYTES && segment.isSealed() && !cursors.isAnyAtOrBefore(segment);
    }
}

package io.cairn.wal;

import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;

import java.nio.file.Path;

/**
 * Drops sealed segments of long records from the page cache once every cursor has passed them. The next segment then takes the same memory. Otherwise
 * the log would displace other files, and in a virtual machine it would take pages that the host must supply first, at many times the cost of the
 * write. A later reader gets the records from the disk, like those of an earlier run. Runs on the thread of the {@link SegmentAllocator}, which
 * alone unmaps segments.
 */
final class SegmentEviction {
    private final StorageIo storageIo;
    private final CursorRegistry cursors;
    private final boolean isEnabled;
    /** The first segment that has not been looked at, or null before the first call. */
    private Segment oldest;

    SegmentEviction(final WalContext context, final CursorRegistry cursors) {
        this.cursors = cursors;
        storageIo = context.storageIo();
        isEnabled = context.adaptsToLongRecords();
    }

    void evictBefore(final Segment tail) {
        while (isEnabled && oldest != tail) {
            final Segment next = oldest == null ? null : oldest.next();
            if (oldest != null && !oldest.isRetired()) {
                if (next == null || !oldest.isSealed() || cursors.isPinned(oldest) || cursors.firstUnreadIndex() <= oldest.lastIndex()) {
                    return;
                }
                evictIfLong(oldest);
            }
            oldest = next == null ? tail : next;
        }
    }

    /** The footer stays, because it holds the segment's index. */
    private void evictIfLong(final Segment segment) {
        final int length = segment.recordBytes();
        final Path path = segment.path();
        if (path != null && length > (segment.lastIndex() + 1 - segment.baseIndex()) * RecordLengths.LONG_BYTES) {
            segment.region().dropPageTable(SegmentDescriptor.RECORDS_OFFSET, length);
            storageIo.evict(path, SegmentDescriptor.RECORDS_OFFSET, length);
        }
    }
}

package io.cairn.wal;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;

/**
 * Changes a segment's header, footer and other rarely written bytes: through its mapping, or with {@code pwrite} while the process has stores on
 * several {@link OpenVolumes}. Only the thread that owns the segment at the time may call it.
 *
 * <p>Crash argument, which also holds for the records and marks of a log that changes between the two ways.
 * <ol>
 * <li>Both put the same bytes into the same pages of the page cache, in program order. So a file does not show which way it was written.</li>
 * <li>The log's sync call stays the same, and covers both. On Linux, {@code msync} is an {@code fdatasync} of a range of the file, however its pages
 * became dirty. Elsewhere each sync flushes the mapping and then the file.</li>
 * <li>A kill can cut a write short between two pages. A power loss can leave that state too, and the checksums show it.</li>
 * <li>Whether a log uses {@linkplain EndMark end marks} is fixed when it opens. One that does always writes its records with {@code pwrite}.</li>
 * </ol>
 */
final class SegmentEditor {
    private static final int REWRITE_LENGTH = 64 << 10;

    private final StorageFile file;
    private final MappedRegion region;
    private final OpenVolumes volumes;
    /** The bytes of an edit that is not made in the mapping. That of a header is kept, so that a roll allocates nothing. */
    private ByteBuffer copy;
    /** Where {@link #copy} belongs in the file, or -1 if the edit is made in the mapping. */
    private int copyOffset;

    SegmentEditor(final StorageFile file, final MappedRegion region, final OpenVolumes volumes) {
        this.file = file;
        this.region = region;
        this.volumes = volumes;
    }

    /** Returns the address at which to put the new bytes of a range before {@link #endEdit}. Those that are not put must be zero in the file. */
    long beginEdit(final int offset, final int length) {
        if (!volumes.areSeveral()) {
            copyOffset = -1;
            return region.buffer().addressOffset() + offset;
        }
        if (copy == null || copy.capacity() != length) {
            copy = ByteBuffer.allocateDirect(length);
        }
        copyOffset = offset;
        UnsafeApi.setMemory(BufferUtil.address(copy), length, (byte)0);
        return BufferUtil.address(copy);
    }

    void endEdit() {
        if (copyOffset >= 0) {
            file.write(copyOffset, copy.clear());
            if (copy.capacity() > SegmentDescriptor.SECTOR_LENGTH) {
                BufferUtil.free(copy);
                copy = null;
            }
        }
    }

    /** Zeroes a range. If a page of it has become unreadable, writes replace the whole pages, and fail for a part of an unreadable one. */
    void zero(final int from, final int until) {
        if (!volumes.areSeveral() && region.tryLoad(from, until - from)) {
            UnsafeApi.setMemory(region.buffer().addressOffset() + from, until - from, (byte)0);
            return;
        }
        // Page by page, because longer writes would leave large folios.
        final ByteBuffer zeros = ByteBuffer.allocate(SegmentDescriptor.PAGE_LENGTH);
        for (int at = from; at < until; at += zeros.limit()) {
            file.write(at, zeros.clear().limit(Math.min(until - at, zeros.capacity() - at % zeros.capacity())));
        }
    }

    /** Makes the next fsync write a readable range again. Nobody may change it meanwhile. */
    void markDirty(final int from, final int until) {
        if (!volumes.areSeveral()) {
            region.markDirty(from, until - from);
            return;
        }
        final ByteBuffer piece = ByteBuffer.allocate(REWRITE_LENGTH);
        for (int at = from; at < until; at += REWRITE_LENGTH) {
            file.read(at, piece.clear().limit(Math.min(until - at, REWRITE_LENGTH)));
            file.write(at, piece.flip());
        }
    }
}

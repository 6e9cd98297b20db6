package io.cairn.snapshot.format;

import io.cairn.fsm.page.UnusedBytes;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;

/**
 * Encodes pages as records for a snapshot file. A page's unused bytes are dropped, and LZ4 is used if it saves at least another eighth. Runs on the
 * Snapshotter.
 */
public final class PageEncoder implements AutoCloseable {
    /** After this many consecutive incompressible pages, compression is tried on only one page in this many. */
    private static final int PROBE_INTERVAL = 16;

    private final int pageSize;
    private final boolean isRaw;
    private final UnusedBytes unused;
    /** Holds the input page followed by its compressed form. */
    private final ByteBuffer memory;
    private final long page;
    private int failures;

    /** @param formatVersion the format of the snapshot being written. Before format 3, pages are stored raw. */
    public PageEncoder(final int pageSize, final int formatVersion) {
        this.pageSize = pageSize;
        isRaw = formatVersion < SnapshotLayout.RECORDS_VERSION;
        unused = new UnusedBytes(pageSize);
        memory = ByteBuffer.allocateDirect(pageSize + (isRaw ? 0 : Lz4.COMPRESSOR.maxCompressedLength(pageSize)));
        page = BufferUtil.address(memory);
    }

    /** Returns the address to which the caller must copy the page before calling {@link #encode}. */
    public long pageAddress() {
        return page;
    }

    /** Encodes the page to {@code target}, which must have room for a whole page. Returns the record's {@linkplain PageRecord index entry}. */
    public int encode(final long target) {
        if (!isRaw) {
            unused.clear(page);
            final int packed = ZeroRuns.pack(page, pageSize, target);
            final int compressed = failures < PROBE_INTERVAL || failures % PROBE_INTERVAL == 0 ?
                Lz4.COMPRESSOR.compress(memory, 0, pageSize, memory, pageSize, memory.capacity() - pageSize) : pageSize;
            if (compressed <= packed - packed / 8) {
                failures = 0;
                UnsafeApi.copyMemory(page + pageSize, target, compressed);
                return PageRecord.entry(PageRecord.LZ4, compressed);
            }
            failures = failures == 2 * PROBE_INTERVAL ? PROBE_INTERVAL + 1 : failures + 1;
            if (packed < pageSize) {
                return PageRecord.entry(PageRecord.PACKED, packed);
            }
        }
        UnsafeApi.copyMemory(page, target, pageSize);
        return PageRecord.entry(PageRecord.RAW, pageSize);
    }

    /** Frees the buffer. Idempotent. */
    @Override
    public void close() {
        BufferUtil.free(memory);
    }
}

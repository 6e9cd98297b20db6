package io.cairn.snapshot.format;

import io.cairn.fsm.page.UnusedBytes;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;

/**
 * Turns pages into records. The free and dead bytes are dropped; the rest is compressed if that saves an eighth.
 *
 * <p>Owner: the Snapshotter.
 */
public final class PageEncoder {
    /** After so many incompressible pages in a row, only one in so many is tried. */
    private static final int PROBE_INTERVAL = 16;

    private final int pageSize;
    private final boolean isRaw;
    private final UnusedBytes unused;
    /** The page, then its compressed form. */
    private final ByteBuffer memory;
    private final long page;
    private int failures;

    /** @param formatVersion of the snapshot that is written. */
    public PageEncoder(final int pageSize, final int formatVersion) {
        this.pageSize = pageSize;
        isRaw = formatVersion < SnapshotLayout.RECORDS_VERSION;
        unused = new UnusedBytes(pageSize);
        memory = ByteBuffer.allocateDirect(pageSize + (isRaw ? 0 : Lz4.COMPRESSOR.maxCompressedLength(pageSize)));
        page = BufferUtil.address(memory);
    }

    /** Where the caller puts the page for {@link #encode}. */
    public long pageAddress() {
        return page;
    }

    /**
     * @param target has room for a page.
     * @return the {@link PageRecord entry} of the record there.
     */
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

    /** Frees the memory. Harmless the second time. */
    public void close() {
        BufferUtil.free(memory);
    }
}

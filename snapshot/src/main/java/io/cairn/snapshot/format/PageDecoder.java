package io.cairn.snapshot.format;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.wal.io.system.NativeMemory;
import net.jpountz.lz4.LZ4Exception;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Decodes stored records into pages. Thread-safe. A thread borrows a pooled buffer only for the microseconds that decoding takes and never during
 * I/O, so a few buffers serve any number of threads.
 */
public final class PageDecoder {
    /** The pool size. If the pool is empty, a thread maps a temporary buffer, which only a garbage collection frees. */
    private static final int BUFFERS = Math.max(64, 4 * Runtime.getRuntime().availableProcessors());
    /**
     * The first buffers are direct ones, because a mapped buffer in a static pool would keep this class loader alive. Later ones are mapped, because
     * a JVM may have little direct memory.
     */
    private static final int DIRECT_BUFFERS = 16;
    private static final AtomicLong ALLOCATED = new AtomicLong();
    /** Spaces the pool slots a cache line apart. Each thread starts searching at its own slot. */
    private static final int STRIDE = 16;
    private static final int SIZE = PageDescriptor.PAGE_SIZE_MAX;
    /** A minimal LZ4 block that exercises every decoding step: a literal, a match, and the final literals. */
    private static final byte[] LZ4_SAMPLE = {0x1F, 0, 1, 0, 32, 0x50, 0, 0, 0, 0, 0};
    /** The pool of free buffers. Each has room for a record followed by a decoded page. */
    private static final AtomicReferenceArray<ByteBuffer> FREE = new AtomicReferenceArray<>(BUFFERS * STRIDE);

    private static volatile boolean isPrepared;

    private PageDecoder() {
    }

    /**
     * Runs each codec once to initialize its classes. Otherwise a page miss on a nearly full stack could overflow inside a static initializer, which
     * would disable the codec permanently.
     */
    public static void prepare() {
        if (isPrepared) {
            return;
        }
        final int pageSize = PageDescriptor.PAGE_SIZE_MIN;
        final ByteBuffer memory = ByteBuffer.allocateDirect(2 * pageSize);
        final long page = BufferUtil.address(memory);
        memory.put(pageSize, LZ4_SAMPLE);
        decode(PageRecord.LZ4, page + pageSize, LZ4_SAMPLE.length, page, pageSize);
        decode(PageRecord.PACKED, page + pageSize, 0, page, pageSize);
        BufferUtil.free(memory);
        isPrepared = true;
    }

    /**
     * Verifies a record's checksum and then decodes it.
     *
     * @param place the record's location, which must be {@linkplain PageRecord#isValid valid}.
     * @param record the address of the bytes read from disk, which may equal {@code page}.
     * @param page the address that receives the decoded page.
     * @param findings collects any damage; may be null.
     * @return false if the record is damaged or belongs to another page.
     */
    public static boolean read(
        final int pageId, final long place, final int checksum, final long record, final long page, final int pageSize, final Findings findings) {
        final int length = PageRecord.length(place);
        final int computed = Checksums.of(record, length);
        if (computed != checksum) {
            if (findings != null) {
                findings.addChecksum(PageFile.FILE_NAME, PageRecord.position(place), pageId, length, computed, checksum);
            }
            return false;
        }
        return readVerified(pageId, place, record, page, pageSize, findings);
    }

    /** Like {@link #read}, for a record whose checksum the caller has verified. */
    public static boolean readVerified(
        final int pageId, final long place, final long record, final long page, final int pageSize, final Findings findings) {
        final boolean isDecoded = decode(PageRecord.encoding(place), record, PageRecord.length(place), page, pageSize);
        if (isDecoded && PageDescriptor.pageId(page) == pageId) {
            return true;
        }
        if (findings != null) {
            findings.add(PageFile.FILE_NAME, PageRecord.position(place), pageId,
                isDecoded ? "it says it is page " + PageDescriptor.pageId(page) : "its checksum matches, but it does not decode to a page");
        }
        return false;
    }

    /** Decodes a record. Returns false if its bytes are not a valid page in that encoding. */
    public static boolean decode(final int encoding, final long record, final int length, final long page, final int pageSize) {
        if (encoding == PageRecord.RAW) {
            if (record != page) {
                UnsafeApi.copyMemory(record, page, pageSize);
            }
            return true;
        }
        final ByteBuffer scratch = acquireBuffer();
        try {
            final long address = BufferUtil.address(scratch);
            UnsafeApi.copyMemory(record, address, length);
            if (encoding == PageRecord.PACKED) {
                return ZeroRuns.unpack(address, length, page, pageSize);
            }
            final boolean isIntact = Lz4.DECOMPRESSOR.decompress(scratch, 0, length, scratch, SIZE, pageSize) == pageSize;
            UnsafeApi.copyMemory(address + SIZE, page, pageSize);
            return isIntact;
        } catch (final LZ4Exception | IndexOutOfBoundsException malformed) {
            return false;
        } finally {
            releaseBuffer(scratch);
        }
    }

    private static ByteBuffer acquireBuffer() {
        for (int i = 0, slot = firstSlot(); i < BUFFERS; i++, slot = nextSlot(slot)) {
            final ByteBuffer buffer = FREE.get(slot);
            if (buffer != null && FREE.compareAndSet(slot, buffer, null)) {
                return buffer;
            }
        }
        return ALLOCATED.getAndIncrement() < DIRECT_BUFFERS ? ByteBuffer.allocateDirect(2 * SIZE) : NativeMemory.allocate(2 * SIZE);
    }

    private static void releaseBuffer(final ByteBuffer buffer) {
        for (int i = 0, slot = firstSlot(); i < BUFFERS; i++, slot = nextSlot(slot)) {
            if (FREE.get(slot) == null && FREE.compareAndSet(slot, null, buffer)) {
                return;
            }
        }
    }

    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    private static int firstSlot() {
        return (int)(Thread.currentThread().getId() % BUFFERS) * STRIDE;
    }

    private static int nextSlot(final int slot) {
        return slot + STRIDE == FREE.length() ? 0 : slot + STRIDE;
    }
}

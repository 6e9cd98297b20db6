package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** Reads one snapshot's page file sequentially through a buffer. Damage is added to the snapshot's findings. Not thread-safe. */
final class RecordReader implements AutoCloseable {
    private static final int BLOCK_LENGTH = 4096;

    private final ChainElement element;
    private final ByteBuffer memory;
    private final UnsafeBuffer buffer;
    private final boolean bypassesCache;
    private final LongConsumer pace;
    /** The stored file until the first damage, and from then on a {@link RepairingFile}. */
    private StorageFile file;
    private long start;
    private int length;

    /**
     * @param memory the read buffer, owned by the caller and sized by {@link #bufferLength}.
     * @param pace called with the length of each read.
     */
    RecordReader(final ChainElement element, final ByteBuffer memory, final boolean bypassesCache, final LongConsumer pace) {
        this.element = element;
        this.memory = memory;
        this.bypassesCache = bypassesCache;
        this.pace = pace;
        buffer = new UnsafeBuffer(memory);
        file = element.openPages();
    }

    /** Returns a block-aligned buffer size close to {@code wanted}, but large enough for one page and no larger than the file needs. */
    static int bufferLength(final ChainElement element, final int wanted) {
        return BitUtil.align((int)Math.max(element.header().pageSize() + BLOCK_LENGTH, Math.min(wanted, element.lengthBytes())), BLOCK_LENGTH);
    }

    /**
     * Returns the address of the current page's verified record, or 0 if it is damaged. The address is valid until the next call.
     *
     * @throws StorageException if the file cannot be read.
     */
    long record(final StoredPages pages) {
        final long place = pages.location();
        final long end = PageRecord.position(place) + PageRecord.length(place);
        if (!PageRecord.isValid(place, element.header().pageSize()) || end > element.lengthBytes()) {
            element.findings().add(PageIndex.FILE_NAME, 0, pages.page(), "its entry names an unknown encoding or an impossible length");
            return 0;
        }
        final long record = bytes(PageRecord.position(place), PageRecord.length(place));
        final int computed = Checksums.of(record, PageRecord.length(place));
        if (computed == pages.checksum()) {
            return record;
        }
        if (beginRepairs()) {
            return record(pages);
        }
        element.findings().addChecksum(
            PageFile.FILE_NAME, PageRecord.position(place), pages.page(), PageRecord.length(place), computed, pages.checksum());
        return 0;
    }

    /** Reads through the parity from now on. Returns false if that changes nothing, so that the damage stands. */
    boolean beginRepairs() {
        if (file instanceof RepairingFile || element.origin() == null) {
            return false;
        }
        final RepairingFile repairing = element.origin().afterFailure(file);
        file = repairing;
        length = 0;
        return repairing.hasParity();
    }

    /** Verifies the current page's record and decodes it to the address {@code page}. Returns false if it is damaged. */
    boolean readPage(final StoredPages pages, final long page) {
        final long record = record(pages);
        return record != 0 && PageDecoder.readVerified(pages.page(), pages.location(), record, page, element.header().pageSize(), element.findings());
    }

    /** Buffers a range of the file, at most one page long, and returns its address. */
    long bytes(final long position, final int count) {
        if (position < start || position + count > start + length) {
            start = bypassesCache ? position - position % BLOCK_LENGTH : position;
            length = 0;
            final int wanted = (int)Math.min(buffer.capacity(), element.lengthBytes() - start);
            if (!bypassesCache || !file.tryReadUncached(start, memory.slice(0, wanted))) {
                fill(wanted);
            }
            length = wanted;
            pace.accept(wanted);
        }
        return buffer.addressOffset() + position - start;
    }

    private void fill(final int count) {
        try {
            FileBytes.readFully(file, start, buffer, 0, count);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.DAMAGED || !beginRepairs()) {
                throw failure;
            }
            FileBytes.readFully(file, start, buffer, 0, count);
        }
    }

    /** Records a failed read of the current page as a finding if it indicates damage, and rethrows it otherwise. */
    static void onReadFailed(final ChainElement element, final StoredPages pages, final StorageException failure) {
        element.onReadFailed(pages.isOnPage() ? PageRecord.position(pages.location()) : 0, pages.page(), failure);
    }

    @Override
    public void close() {
        file.close();
    }
}

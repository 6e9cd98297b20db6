package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Supplies the pages of a chain, in ascending id order, as records for a new snapshot. Each record is verified and copied without decoding; only
 * pages in formats before 3 are encoded. Each file is read sequentially through its own buffer. Runs on the Snapshotter.
 */
public final class ChainPages implements PageProvider, AutoCloseable {
    private static final int BUFFER_LENGTH = 256 << 10;
    /** Direct I/O gets no read-ahead from the OS, so it uses larger reads. */
    private static final int UNCACHED_BUFFER_LENGTH = 1 << 20;
    private static final int BUFFERS_BYTES_MAX = 16 << 20;

    private final List<Source> sources = new ArrayList<>();
    private final PageEncoder encoder;
    /** One allocation that is divided into the read buffers of all files. */
    private final ByteBuffer memory;

    private record Source(ChainElement element, StoredPages pages, RecordReader reader) {
    }

    public ChainPages(final SnapshotChain chain, final PageEncoder encoder, final boolean bypassesCache) {
        this.encoder = encoder;
        final List<ChainElement> elements = chain.elements();
        final int wanted = Math.min(bypassesCache ? UNCACHED_BUFFER_LENGTH : BUFFER_LENGTH, BUFFERS_BYTES_MAX / Math.max(1, elements.size()));
        final int totalLength = elements.stream().mapToInt(element -> RecordReader.bufferLength(element, wanted)).sum();
        memory = bypassesCache ? NativeMemory.allocateForDirectIo(totalLength) : NativeMemory.allocate(totalLength);
        try {
            int offset = 0;
            for (final ChainElement element : elements) {
                final int length = RecordReader.bufferLength(element, wanted);
                final StoredPages pages = new StoredPages(element, 0, element.assigned().pageCount());
                sources.add(new Source(element, pages, new RecordReader(element, memory.slice(offset, length), bypassesCache, bytes -> { })));
                offset += length;
            }
        } catch (final RuntimeException e) {
            close();
            throw e;
        }
    }

    /** @throws StorageException if the page cannot be read or is damaged. Damage is also added to the chain's findings. */
    @Override
    public int copy(final int pageId, final long target) {
        for (int i = 0; i < sources.size(); i++) {
            final Source source = sources.get(i);
            if (source.pages.page() == pageId) {
                final int entry = copy(source, target);
                source.pages.advance();
                return entry;
            }
        }
        throw new IllegalStateException("page " + pageId + " is in no file of the chain");
    }

    private int copy(final Source source, final long target) {
        final StoredPages pages = source.pages;
        final long record;
        try {
            record = source.reader.record(pages);
        } catch (final StorageException e) {
            RecordReader.onReadFailed(source.element, pages, e);
            throw e;
        }
        final long location = pages.location();
        final int length = PageRecord.length(location);
        if (record == 0) {
            throw new StorageException(
                StorageException.Kind.DAMAGED, Path.of(source.element.findings().snapshot()), "page " + pages.page() + " is damaged");
        }
        final boolean isRecord = source.element.header().hasRecords();
        UnsafeApi.copyMemory(record, isRecord ? target : encoder.pageAddress(), length);
        return isRecord ? PageRecord.entry(location) : encoder.encode(target);
    }

    @Override
    public void close() {
        sources.forEach(source -> source.reader.close());
        sources.clear();
        NativeMemory.release(memory);
    }
}

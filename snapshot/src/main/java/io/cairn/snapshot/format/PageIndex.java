package io.cairn.snapshot.format;

import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The contents of {@code pages.idx}: which pages are live, which of them this snapshot stores, and how they are encoded. The file consists of
 * checksummed blocks with this payload:
 *
 * <pre>
 *   header (80) | live bitmap: ceil(pageCount / 64) × i64 | stored bitmap: the same, only when incremental
 *   | for each stored page in order of id: CRC32C of its record i32, and from format 3 on its {@link PageRecord entry} i32
 * </pre>
 *
 * <p>A live page that is not stored here is in one of the snapshot's bases. A page that is not live is free. One thread loads the index, and it is
 * read-only afterwards.
 */
public final class PageIndex implements AutoCloseable {
    public static final String FILE_NAME = "pages.idx";

    private final CheckedBlocksReader reader;
    private final PageBitmap stored;
    private final int checksumsOffset;
    private final PageHeader header;
    private final AtomicInteger referenceCount = new AtomicInteger(1);

    private PageIndex(final CheckedBlocksReader reader, final int checksumsOffset, final PageHeader header) {
        this.header = header;
        this.reader = reader;
        this.checksumsOffset = checksumsOffset;
        // The last bitmap before the checksums. In a full snapshot it is the only one, since all live pages are stored.
        stored = readBitmap(checksumsOffset - PageBitmap.wordCount(header.pageCount()) * Long.BYTES);
    }

    /** Writes the header and the bitmaps. The caller appends each page's checksum with {@link CheckedBlocksWriter#putInt} as it writes the page. */
    static void writeHead(final CheckedBlocksWriter out, final PageHeader header, final PageBitmap live, final PageBitmap stored) {
        final UnsafeBuffer bytes = header.encode(PageHeader.INDEX_MAGIC);
        for (int offset = 0; offset < PageHeader.LENGTH; offset += Long.BYTES) {
            out.putLong(bytes.getLong(offset, LITTLE_ENDIAN));
        }
        final int words = PageBitmap.wordCount(live.pageCount());
        for (int i = 0; i < words; i++) {
            out.putLong(live.word(i));
        }
        if (stored != null) {
            for (int i = 0; i < words; i++) {
                out.putLong(stored.word(i));
            }
        }
    }

    /** Loads and verifies a snapshot's page index. Returns null if it is damaged, and adds the reason to {@code findings}. */
    public static PageIndex load(final StorageIo io, final Path dir, final SnapshotLayout layout, final Findings findings) {
        final StoredFile file = layout.file(FILE_NAME, findings);
        if (file == null) {
            return null;
        }
        final CheckedBlocksReader reader = CheckedBlocksReader.load(io, dir, file, findings);
        final PageIndex index = reader == null ? null : of(reader, layout.header(), findings);
        if (reader != null && index == null) {
            reader.close();
        }
        return index;
    }

    private static PageIndex of(final CheckedBlocksReader reader, final PageHeader header, final Findings findings) {
        final int words = PageBitmap.wordCount(header.pageCount());
        final int bitmaps = header.isIncremental() ? 2 : 1;
        final int checksumsOffset = PageHeader.LENGTH + bitmaps * words * Long.BYTES;
        final long end = checksumsOffset + (long)header.storedPages() * stride(header);
        if (end > reader.lengthBytes() || reader.lengthBytes() - end >= CheckedBlocksWriter.PAYLOAD_LENGTH) {
            findings.add(FILE_NAME, 0, -1,
                "its length does not fit " + header.pageCount() + " pages of which " + header.storedPages() + " are stored");
            return null;
        }
        final UnsafeBuffer expected = header.encode(PageHeader.INDEX_MAGIC);
        for (int offset = 0; offset < PageHeader.LENGTH; offset += Long.BYTES) {
            if (reader.getLong(offset) != expected.getLong(offset, LITTLE_ENDIAN)) {
                findings.add(FILE_NAME, offset, -1, "its header does not agree with the manifest");
                return null;
            }
        }
        final PageIndex index = new PageIndex(reader, checksumsOffset, header);
        final PageBitmap live = index.readLive();
        if (!live.isTailClear() || !index.stored.isSubsetOf(live) || live.cardinality() != header.livePages() ||
            index.stored.cardinality() != header.storedPages() || !reader.isZeroFrom((int)end)) {
            findings.add(FILE_NAME, PageHeader.LENGTH, -1, "its page sets are not the manifest's: " + live.cardinality() + " live and " +
                index.stored.cardinality() + " stored pages, or bytes after the last checksum that are not zero");
            return null;
        }
        return index;
    }

    /** Returns a new bitmap of the pages reachable from the root. It is not cached, because a long chain needs it only for the newest snapshot. */
    public PageBitmap readLive() {
        return readBitmap(PageHeader.LENGTH);
    }

    private PageBitmap readBitmap(final int offset) {
        final PageBitmap pages = new PageBitmap();
        pages.reset(header.pageCount());
        for (int i = 0; i < PageBitmap.wordCount(header.pageCount()); i++) {
            pages.word(i, reader.getLong(offset + i * Long.BYTES));
        }
        return pages;
    }

    /** Returns the set of pages stored in this snapshot's own file. */
    public PageBitmap stored() {
        return stored;
    }

    /** Returns the CRC32C of the n-th stored page, where n is {@code rank}. */
    public int checksum(final int rank) {
        return reader.getInt(checksumsOffset + rank * stride(header));
    }

    /** Returns the unvalidated {@linkplain PageRecord index entry} of the n-th stored page, where n is {@code rank}. */
    public int entry(final int rank) {
        return header.hasRecords() ? reader.getInt(checksumsOffset + rank * Long.BYTES + Integer.BYTES) :
            PageRecord.entry(PageRecord.RAW, header.pageSize());
    }

    /** Returns the total length of the records with ranks in the range [from, to). */
    public long lengthBytes(final int from, final int to) {
        if (!header.hasRecords()) {
            return (long)(to - from) * header.pageSize();
        }
        long sum = 0;
        for (int rank = from; rank < to; rank++) {
            sum += PageRecord.length(entry(rank));
        }
        return sum;
    }

    /** Returns the {@linkplain PageRecord packed location} of a stored page, given the total length of the records before it. */
    public long location(final int page, final int rank, final long bytesBefore) {
        return PageRecord.location(header.isDense() ? PageFile.HEADER_LENGTH + bytesBefore : PageFile.position(page, header.pageSize()), entry(rank));
    }

    private static int stride(final PageHeader header) {
        return header.hasRecords() ? Long.BYTES : Integer.BYTES;
    }

    /** Increments the reference count. Each owner must close the index once, and the last close frees the memory. */
    public PageIndex retain() {
        referenceCount.getAndIncrement();
        return this;
    }

    @Override
    public void close() {
        if (referenceCount.decrementAndGet() == 0) {
            reader.close();
        }
    }
}

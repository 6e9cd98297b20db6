package io.cairn.snapshot.salvage;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageRecord;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Guesses the encoding and the length of a record without the page index. The caller must verify the guesses by the file's checksum. */
final class RecordScanner {
    private static final int RUN_HEAD_LENGTH = 4;
    private static final int LZ4_LENGTH_MASK = 15;
    private static final int LZ4_MATCH_MIN = 4;
    private static final int PAGE_ID_OFFSET = 8;
    private static final int TYPE_OFFSET = 12;

    private final PageHeader header;
    private final int pageSize;
    private final UnsafeBuffer bytes;
    private final UnsafeBuffer page;
    /** The position of {@link #lz4Length} in {@link #bytes}. */
    private int cursor;

    /** Both buffers are off-heap. {@code bytes} has room for three pages, and {@code page} for one. */
    RecordScanner(final PageHeader header, final UnsafeBuffer bytes, final UnsafeBuffer page) {
        this.header = header;
        this.bytes = bytes;
        this.page = page;
        pageSize = header.pageSize();
    }

    /** Returns the {@linkplain PageRecord entry} of the record that starts the buffer, or 0. The next record must follow it there. */
    int entry() {
        final int unpacked = unpackedEntry(0);
        if (unpacked != 0 || bytes.getShort(0) != 0 || !isPage(bytes, RUN_HEAD_LENGTH)) {
            return unpacked;
        }
        int length = 0;
        int decoded = 0;
        do {
            decoded += unsigned(length) + unsigned(length + Short.BYTES);
            length += RUN_HEAD_LENGTH + unsigned(length + Short.BYTES);
        } while (length < pageSize && isRun(length, pageSize - decoded) && unpackedEntry(length) == 0);
        return length < pageSize ? PageRecord.entry(PageRecord.PACKED, length) : 0;
    }

    private boolean isRun(final int at, final int room) {
        final int zeros = unsigned(at);
        final int literals = unsigned(at + Short.BYTES);
        return zeros > 0 && literals > 0 && (zeros | literals) % Long.BYTES == 0 && zeros + literals <= room;
    }

    private int unpackedEntry(final int at) {
        if (isPage(bytes, at)) {
            return PageRecord.entry(PageRecord.RAW, pageSize);
        }
        final int length = lz4Length(at);
        final boolean isDecoded =
            length > 0 && PageDecoder.decode(PageRecord.LZ4, bytes.addressOffset() + at, length, page.addressOffset(), pageSize);
        return isDecoded && isPage(page, 0) ? PageRecord.entry(PageRecord.LZ4, length) : 0;
    }

    private boolean isPage(final UnsafeBuffer buffer, final int at) {
        final long epoch = buffer.getLong(at, LITTLE_ENDIAN);
        final int pageId = buffer.getInt(at + PAGE_ID_OFFSET, LITTLE_ENDIAN);
        final int type = buffer.getByte(at + TYPE_OFFSET);
        return epoch > 0 && epoch <= header.epoch() && pageId >= 0 && pageId < header.pageCount() &&
            type >= PageDescriptor.TYPE_LEAF && type <= PageDescriptor.TYPE_OVERFLOW;
    }

    /** Returns the length of an LZ4 block that decodes to one page, or 0. */
    private int lz4Length(final int at) {
        final int end = at + pageSize;
        int decoded = 0;
        cursor = at;
        while (cursor < end && decoded < pageSize) {
            final int token = bytes.getByte(cursor++) & 0xFF;
            final int literals = extend(token >> 4, end);
            cursor += literals;
            decoded += literals;
            if (decoded == pageSize) {
                return cursor < end ? cursor - at : 0;
            }
            cursor += Short.BYTES;
            decoded += extend(token & LZ4_LENGTH_MASK, end) + LZ4_MATCH_MIN;
        }
        return 0;
    }

    private int extend(final int start, final int end) {
        int length = start;
        for (int next = start == LZ4_LENGTH_MASK ? 0xFF : 0; next == 0xFF && cursor < end; length += next) {
            next = bytes.getByte(cursor++) & 0xFF;
        }
        return length;
    }

    private int unsigned(final int at) {
        return bytes.getShort(at, LITTLE_ENDIAN) & 0xFFFF;
    }
}

package io.cairn.wal.layout;

import org.agrona.UnsafeApi;

/**
 * Layout of a segment file. Little-endian; everything that is not named is zero.
 * <pre>
 *   0             4096          8192                                   length - footerLength        length
 *   +-------------+-------------+--------------------------------------+----------------------------+
 *   | header page | mark page   | records, then zeros                  | footer (zero until sealed) |
 *   +-------------+-------------+--------------------------------------+----------------------------+
 *
 *   header, one sector:  0 magic | 8 version i32 | 12 segmentBytes i32 | 16 segmentId | 24 clusterId | 32 baseIndex (-1: not begun) | 40 prevIndex
 *                        48 prevTerm | 56 chain i32 | 60 footerLength i32 | 64 createdMs | 72 generation | 508 crc i32
 *   mark, a sector each: 0 magic | 8 segmentId | 16 sequence | 24 generation | 32 lastIndex | 40 lastTerm | 48 chain i32 | 52 end i32 | 508 crc i32
 *   footer:              0 magic | 8 version i32 | 12 footerLength i32 | 16 segmentId | 24 baseIndex | 32 lastIndex | 40 lastTerm | 48 chain i32
 *                        52 recordsEnd i32 | 56 sparseCount i32 | 60 termCount i32 | 64 configurationCount i32 | 68 stride i32 | 124 crc i32
 *                        128 sparse {relativeIndex i32, offset i32}… | terms {index, term}… | configurations {index, offset}…
 * </pre>
 * A header and a mark fill less than one 512-byte sector, so a power loss leaves the old one or the new one. All methods are static; any thread.
 */
public final class SegmentDescriptor {
    /** Version of the format. */
    public static final int VERSION = 2;
    /** The version of a footer, and of a segment that never holds an end mark. */
    public static final int VERSION_WITHOUT_END_MARKS = 1;

    /** First bytes of a segment: {@code CAIRNWAL}. */
    public static final long MAGIC = 0x4C41_574E_5249_4143L;

    /** First bytes of a mark: {@code CAIRNMRK}. */
    public static final long MARK_MAGIC = 0x4B52_4D4E_5249_4143L;

    /** First bytes of a footer: {@code CAIRNFTR}. */
    public static final long FOOTER_MAGIC = 0x5254_464E_5249_4143L;

    /** Length of a page in bytes. */
    public static final int PAGE_LENGTH = 4096;

    /** Length of a sector in bytes. */
    public static final int SECTOR_LENGTH = 512;

    /** Where a sector's CRC is. */
    public static final int SECTOR_CRC_OFFSET = SECTOR_LENGTH - 4;

    /** Where the mark page begins. */
    public static final int MARKS_OFFSET = PAGE_LENGTH;

    /** How many marks a segment keeps. */
    public static final int MARK_COUNT = PAGE_LENGTH / SECTOR_LENGTH;

    /** Where records begin. */
    public static final int RECORDS_OFFSET = 2 * PAGE_LENGTH;

    /** Smallest segment in bytes. */
    public static final int SEGMENT_BYTES_MIN = 4 * PAGE_LENGTH;

    /** A base index that says the segment is prepared and not begun. */
    public static final long NOT_BEGUN = -1;

    /** How many term starts a segment can hold; the next one rolls. */
    public static final int TERMS_MAX = 64;

    /** How many configuration entries a segment can hold; the next one rolls. */
    public static final int CONFIGURATIONS_MAX = 64;

    /** Length of the fixed part of a footer. */
    public static final int FOOTER_FIXED_LENGTH = 128;

    /** Where a footer says how long it is, an int. */
    public static final int FOOTER_OWN_LENGTH_OFFSET = 12;

    /** Offset of the base index in the footer, a long. */
    public static final int FOOTER_BASE_INDEX_OFFSET = 24;

    /** Offset of the last index in the footer, a long. */
    public static final int FOOTER_LAST_INDEX_OFFSET = 32;

    /** Offset of the last entry's term in the footer, a long. */
    public static final int FOOTER_LAST_TERM_OFFSET = 40;

    /** Offset of the last entry's chain in the footer, an int. */
    public static final int FOOTER_CHAIN_OFFSET = 48;

    /** Where a footer says where its records end, an int. */
    public static final int FOOTER_RECORDS_END_OFFSET = 52;

    /** Where a footer counts the entries of its sparse index, an int. */
    public static final int FOOTER_SPARSE_COUNT_OFFSET = 56;

    /** Where a footer counts its term starts, an int. */
    public static final int FOOTER_TERM_COUNT_OFFSET = 60;

    /** Where a footer counts its configuration entries, an int. */
    public static final int FOOTER_CONFIGURATION_COUNT_OFFSET = 64;

    /** Where a footer says how many bytes lie between two entries of its sparse index, an int. */
    public static final int FOOTER_STRIDE_OFFSET = 68;

    /** How many bytes of a footer's fixed part have a meaning; the others before its CRC are zero. */
    public static final int FOOTER_USED_LENGTH = 72;

    /** Where a footer's CRC is. */
    public static final int FOOTER_CRC_OFFSET = 124;

    /** Offset of the version in header and footer, an int. */
    public static final int VERSION_OFFSET = 8;

    /** Offset of the segment length in the header, an int. */
    public static final int SEGMENT_BYTES_OFFSET = 12;

    /** Offset of the segment id in the header and the footer, a long. */
    public static final int SEGMENT_ID_OFFSET = 16;

    /** Offset of the cluster id in the header, a long. */
    public static final int CLUSTER_ID_OFFSET = 24;

    /** Offset of the base index in the header, a long. */
    public static final int BASE_INDEX_OFFSET = 32;

    /** Offset of the previous index in the header, a long. */
    public static final int PREV_INDEX_OFFSET = 40;

    /** Offset of the previous term in the header, a long. */
    public static final int PREV_TERM_OFFSET = 48;

    /** Offset of the previous chain in the header, an int. */
    public static final int PREV_CHAIN_OFFSET = 56;

    /** Offset of the footer length in the header, an int. */
    public static final int FOOTER_LENGTH_OFFSET = 60;

    /** Offset of the creation time in the header, a long. */
    public static final int CREATED_OFFSET = 64;

    /** Offset of the truncation generation in the header, a long. */
    public static final int GENERATION_OFFSET = 72;

    /** How many bytes of the header have a meaning; the others before its CRC are zero. */
    public static final int HEADER_USED_LENGTH = 80;

    /** Offset of the segment id in a mark, a long. */
    public static final int MARK_SEGMENT_ID_OFFSET = 8;

    /** Offset of the sequence in a mark, a long. */
    public static final int MARK_SEQUENCE_OFFSET = 16;

    /** Offset of the truncation generation in a mark, a long. */
    public static final int MARK_GENERATION_OFFSET = 24;

    /** Offset of the last index in a mark, a long. */
    public static final int MARK_LAST_INDEX_OFFSET = 32;

    /** Offset of the last entry's term in a mark, a long. */
    public static final int MARK_LAST_TERM_OFFSET = 40;

    /** Offset of the last entry's chain in a mark, an int. */
    public static final int MARK_CHAIN_OFFSET = 48;

    /** Where a mark says where the records end that its force covers, an int. */
    public static final int MARK_END_OFFSET = 52;
    /** In a mark: 1 when later fsyncs leave an end mark after their records instead of a mark, else 0. */
    public static final int MARK_END_MARKS_OFFSET = 56;

    /** How many bytes of a mark have a meaning; the others before its CRC are zero. */
    public static final int MARK_USED_LENGTH = 60;

    private SegmentDescriptor() {
    }

    /** Bytes of records per entry of the sparse index. */
    public static int stride(final int segmentBytes) {
        return Math.max(PAGE_LENGTH, segmentBytes / 4096);
    }

    /** How many entries the sparse index of a segment can hold. */
    public static int sparseMax(final int segmentBytes) {
        return segmentBytes / stride(segmentBytes);
    }

    /** The room a footer takes at the end of a segment, in whole pages. */
    public static int footerLength(final int segmentBytes) {
        final int length = FOOTER_FIXED_LENGTH + sparseMax(segmentBytes) * 8 + TERMS_MAX * 16 + CONFIGURATIONS_MAX * 16;
        return length + PAGE_LENGTH - 1 & -PAGE_LENGTH;
    }

    /** The longest payload that fits an empty segment. */
    public static int payloadMax(final int segmentBytes) {
        return segmentBytes - RECORDS_OFFSET - footerLength(segmentBytes) - RecordDescriptor.HEADER_LENGTH;
    }

    /** Closes a sector with its CRC. */
    public static void sealSector(final long address) {
        UnsafeApi.putInt(address + SECTOR_CRC_OFFSET, Crc32c.compute(address, SECTOR_CRC_OFFSET));
    }

    /** Does a sector match its CRC? */
    public static boolean isSectorValid(final long address) {
        return UnsafeApi.getInt(address + SECTOR_CRC_OFFSET) == Crc32c.compute(address, SECTOR_CRC_OFFSET);
    }

    /** Is this a valid header of a version that this code reads? */
    public static boolean isHeaderValid(final long address) {
        final int version = UnsafeApi.getInt(address + VERSION_OFFSET);
        return UnsafeApi.getLong(address) == MAGIC && version >= VERSION_WITHOUT_END_MARKS && version <= VERSION && isSectorValid(address);
    }

    /** Is this a header of a version that this code does not know? */
    public static boolean isNewer(final long address) {
        return UnsafeApi.getLong(address) == MAGIC && UnsafeApi.getInt(address + VERSION_OFFSET) > VERSION && isSectorValid(address);
    }

    /**
     * Writes the fields of a mark; its sector must be zero beyond them.
     *
     * @param lastIndex  that this force covers.
     * @param end        offset behind that entry.
     */
    public static void putMark(
        final long address,
        final long segmentId,
        final long sequence,
        final long generation,
        final long lastIndex,
        final long lastTerm,
        final int chain,
        final int end) {
        UnsafeApi.putLong(address, MARK_MAGIC);
        UnsafeApi.putLong(address + MARK_SEGMENT_ID_OFFSET, segmentId);
        UnsafeApi.putLong(address + MARK_SEQUENCE_OFFSET, sequence);
        UnsafeApi.putLong(address + MARK_GENERATION_OFFSET, generation);
        UnsafeApi.putLong(address + MARK_LAST_INDEX_OFFSET, lastIndex);
        UnsafeApi.putLong(address + MARK_LAST_TERM_OFFSET, lastTerm);
        UnsafeApi.putInt(address + MARK_CHAIN_OFFSET, chain);
        UnsafeApi.putInt(address + MARK_END_OFFSET, end);
        sealSector(address);
    }

    /**
     * Is this a mark of that segment? A member whose last records are damaged lets its log end where the mark says, so that has to lie within the
     * records' room: what does not was not written by a log, and counts as no mark.
     */
    public static boolean isMarkValid(final long address, final long segmentId, final int limit) {
        final int end = UnsafeApi.getInt(address + MARK_END_OFFSET);
        return UnsafeApi.getLong(address) == MARK_MAGIC && UnsafeApi.getLong(address + MARK_SEGMENT_ID_OFFSET) == segmentId &&
            isSectorValid(address) && end >= RECORDS_OFFSET && end <= limit && end % RecordDescriptor.ALIGNMENT == 0;
    }

    /**
     * The CRC of a footer: all its bytes but the CRC itself.
     *
     * @return CRC32C.
     */
    public static int footerCrc(final long address, final int footerLength) {
        final int head = Crc32c.compute(address, FOOTER_CRC_OFFSET);
        return Crc32c.update(head, address + FOOTER_FIXED_LENGTH, footerLength - FOOTER_FIXED_LENGTH);
    }

    /**
     * Is this a valid footer of that segment? It is read without another look, so beside its checksum its counts and offsets must stay within the
     * segment: one whose do not was not written by a log, and counts as none.
     *
     * @param segment      address of the segment.
     * @param limit        where the records' room ends and the footer begins.
     * @param footerLength in bytes.
     */
    public static boolean isFooterValid(final long segment, final int limit, final int footerLength, final long segmentId) {
        final long footer = segment + limit;
        return isFooterIntact(footer, footerLength, segmentId) && isFooterPossible(footer, limit, footerLength);
    }

    /**
     * Is this a footer of that segment with a good checksum, whatever it says?
     *
     * @param footer       address of the footer.
     * @param footerLength in bytes.
     */
    public static boolean isFooterIntact(final long footer, final int footerLength, final long segmentId) {
        return UnsafeApi.getLong(footer) == FOOTER_MAGIC &&
            UnsafeApi.getInt(footer + VERSION_OFFSET) == VERSION_WITHOUT_END_MARKS &&
            UnsafeApi.getLong(footer + SEGMENT_ID_OFFSET) == segmentId &&
            UnsafeApi.getInt(footer + FOOTER_CRC_OFFSET) == footerCrc(footer, footerLength);
    }

    private static boolean isFooterPossible(final long footer, final int limit, final int footerLength) {
        final int recordsEnd = UnsafeApi.getInt(footer + FOOTER_RECORDS_END_OFFSET);
        final int sparse = UnsafeApi.getInt(footer + FOOTER_SPARSE_COUNT_OFFSET);
        final int terms = UnsafeApi.getInt(footer + FOOTER_TERM_COUNT_OFFSET);
        final int configurations = UnsafeApi.getInt(footer + FOOTER_CONFIGURATION_COUNT_OFFSET);
        final int room = footerLength - FOOTER_FIXED_LENGTH;
        if (recordsEnd < RECORDS_OFFSET || recordsEnd > limit || sparse < 0 || sparse > room / 8 || terms < 0 || terms > TERMS_MAX ||
            configurations < 0 || configurations > CONFIGURATIONS_MAX || 8 * sparse + 16 * (terms + configurations) > room) {
            return false;
        }
        final long entries = footer + FOOTER_FIXED_LENGTH;
        for (int i = 0; i < sparse; i++) {
            if (!isRecordOffset(UnsafeApi.getInt(entries + 8L * i + 4), recordsEnd)) {
                return false;
            }
        }
        final long configurationEntries = entries + 8L * sparse + 16L * terms;
        for (int i = 0; i < configurations; i++) {
            if (!isRecordOffset(UnsafeApi.getLong(configurationEntries + 16L * i + 8), recordsEnd)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isRecordOffset(final long offset, final int recordsEnd) {
        return offset >= RECORDS_OFFSET && offset <= recordsEnd - RecordDescriptor.HEADER_LENGTH && offset % RecordDescriptor.ALIGNMENT == 0;
    }

    /**
     * The offset of the first byte that is not zero.
     *
     * @return offset from {@code address}, {@code length} if all are zero.
     */
    public static int firstNonZero(final long address, final int length) {
        int at = 0;
        while (at + 8 <= length && UnsafeApi.getLong(address + at) == 0) {
            at += 8;
        }
        while (at < length && UnsafeApi.getByte(address + at) == 0) {
            at++;
        }
        return at;
    }
}

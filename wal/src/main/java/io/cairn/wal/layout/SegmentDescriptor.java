package io.cairn.wal.layout;

import org.agrona.UnsafeApi;

/**
 * The layout of a segment file. Numbers are little-endian, and all bytes that are not listed are zero.
 *
 * <pre>
 *   0             4096          8192                                   length - footerLength        length
 *   +-------------+-------------+--------------------------------------+----------------------------+
 *   | header page | mark page   | records, then zeros                  | footer (zero until sealed) |
 *   +-------------+-------------+--------------------------------------+----------------------------+
 *
 *   header, one sector:  0 magic | 8 version i32 | 12 segmentBytes i32 | 16 segmentId | 24 clusterId | 32 baseIndex (-1: unused) | 40 prevIndex
 *                        48 prevTerm | 56 chain i32 | 60 footerLength i32 | 64 createdMs | 72 generation | 508 crc i32
 *   mark, a sector each: 0 magic | 8 segmentId | 16 sequence | 24 generation | 32 lastIndex | 40 lastTerm | 48 chain i32 | 52 end i32
 *                        56 endMarks i32 | 508 crc i32
 *   footer:              0 magic | 8 version i32 | 12 footerLength i32 | 16 segmentId | 24 baseIndex | 32 lastIndex | 40 lastTerm | 48 chain i32
 *                        52 recordsEnd i32 | 56 sparseCount i32 | 60 termCount i32 | 64 configurationCount i32 | 68 stride i32 | 124 crc i32
 *                        128 sparse {relativeIndex i32, offset i32}… | terms {index, term}… | configurations {index, offset}…
 * </pre>
 *
 * <p>A mark is written just before an fsync, and identifies the last entry that the fsync covers. The header and each mark fit into one 512-byte
 * sector, so a power loss leaves either the old or the new version. All methods are static and thread-safe.
 */
public final class SegmentDescriptor {
    /** The newest version of the segment format. A segment of this version may contain end marks. */
    public static final int VERSION = 2;
    /** The format version of all footers, and of segments that never contain an end mark. */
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

    /** Offset of the CRC within a checksummed sector, an int in its last four bytes. */
    public static final int SECTOR_CRC_OFFSET = SECTOR_LENGTH - 4;

    /** Offset of the mark page in a segment. */
    public static final int MARKS_OFFSET = PAGE_LENGTH;

    /** The number of marks in a segment, one per sector of the mark page. They are written in rotation. */
    public static final int MARK_COUNT = PAGE_LENGTH / SECTOR_LENGTH;

    /** Offset of the first record in a segment. */
    public static final int RECORDS_OFFSET = 2 * PAGE_LENGTH;

    /** The minimum length of a segment in bytes. */
    public static final int SEGMENT_BYTES_MIN = 4 * PAGE_LENGTH;

    /** The base index of a segment that is prepared but not yet in use. */
    public static final long NOT_BEGUN = -1;

    /** The maximum number of terms in one segment. One more rolls the log to the next segment. */
    public static final int TERMS_MAX = 64;

    /** The maximum number of configuration entries in one segment. One more rolls the log to the next segment. */
    public static final int CONFIGURATIONS_MAX = 64;

    /** Length in bytes of the footer's fixed part, which precedes its index arrays. */
    public static final int FOOTER_FIXED_LENGTH = 128;

    /** Offset in the footer of the footer's own length, an int. */
    public static final int FOOTER_OWN_LENGTH_OFFSET = 12;

    /** Offset of the base index in the footer, a long. */
    public static final int FOOTER_BASE_INDEX_OFFSET = 24;

    /** Offset of the last index in the footer, a long. */
    public static final int FOOTER_LAST_INDEX_OFFSET = 32;

    /** Offset of the last entry's term in the footer, a long. */
    public static final int FOOTER_LAST_TERM_OFFSET = 40;

    /** Offset in the footer of the last entry's chain checksum, an int. */
    public static final int FOOTER_CHAIN_OFFSET = 48;

    /** Offset in the footer of the position at which the segment's records end, an int. */
    public static final int FOOTER_RECORDS_END_OFFSET = 52;

    /** Offset in the footer of the number of sparse index entries, an int. */
    public static final int FOOTER_SPARSE_COUNT_OFFSET = 56;

    /** Offset in the footer of the number of term starts, an int. */
    public static final int FOOTER_TERM_COUNT_OFFSET = 60;

    /** Offset in the footer of the number of configuration entries, an int. */
    public static final int FOOTER_CONFIGURATION_COUNT_OFFSET = 64;

    /** Offset in the footer of the sparse index's stride, an int: the bytes of records per index entry. */
    public static final int FOOTER_STRIDE_OFFSET = 68;

    /** The number of bytes in use in the footer's fixed part. The remaining bytes before the CRC are zero. */
    public static final int FOOTER_USED_LENGTH = 72;

    /** Offset of the CRC in the footer, an int. */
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

    /** Offset in the header of the index of the entry that precedes the segment, a long. */
    public static final int PREV_INDEX_OFFSET = 40;

    /** Offset in the header of the term of the entry that precedes the segment, a long. */
    public static final int PREV_TERM_OFFSET = 48;

    /** Offset in the header of the chain checksum of the entry that precedes the segment, an int. */
    public static final int PREV_CHAIN_OFFSET = 56;

    /** Offset of the footer length in the header, an int. */
    public static final int FOOTER_LENGTH_OFFSET = 60;

    /** Offset of the creation time in the header, a long. */
    public static final int CREATED_OFFSET = 64;

    /** Offset of the truncation generation in the header, a long. */
    public static final int GENERATION_OFFSET = 72;

    /** The number of bytes in use in the segment header. The remaining bytes before the CRC are zero. */
    public static final int HEADER_USED_LENGTH = 80;

    /** Offset of the segment id in a mark, a long. */
    public static final int MARK_SEGMENT_ID_OFFSET = 8;

    /** Offset of the sequence number in a mark, a long. */
    public static final int MARK_SEQUENCE_OFFSET = 16;

    /** Offset of the truncation generation in a mark, a long. */
    public static final int MARK_GENERATION_OFFSET = 24;

    /** Offset in a mark of the last index that its fsync covers, a long. */
    public static final int MARK_LAST_INDEX_OFFSET = 32;

    /** Offset in a mark of the term of the last entry that its fsync covers, a long. */
    public static final int MARK_LAST_TERM_OFFSET = 40;

    /** Offset in a mark of the chain checksum of the last entry that its fsync covers, an int. */
    public static final int MARK_CHAIN_OFFSET = 48;

    /** Offset in a mark of the position at which the records that its fsync covers end, an int. */
    public static final int MARK_END_OFFSET = 52;
    /** Offset in a mark of an int flag. It is 1 if later fsyncs leave an end mark after their records instead of writing a mark, and otherwise 0. */
    public static final int MARK_END_MARKS_OFFSET = 56;

    /** The number of bytes in use in a mark. The remaining bytes before the CRC are zero. */
    public static final int MARK_USED_LENGTH = 60;

    private SegmentDescriptor() {
    }

    /** Returns the number of bytes of records per sparse index entry, for a segment of the given length. */
    public static int stride(final int segmentBytes) {
        return Math.max(PAGE_LENGTH, segmentBytes / 4096);
    }

    /** Returns the maximum number of sparse index entries in a segment of the given length. */
    public static int sparseMax(final int segmentBytes) {
        return segmentBytes / stride(segmentBytes);
    }

    /** Returns the length in bytes of the footer of a segment of the given length. It is a multiple of the page length. */
    public static int footerLength(final int segmentBytes) {
        final int length = FOOTER_FIXED_LENGTH + sparseMax(segmentBytes) * 8 + TERMS_MAX * 16 + CONFIGURATIONS_MAX * 16;
        return length + PAGE_LENGTH - 1 & -PAGE_LENGTH;
    }

    /** Returns the length of the longest payload that fits into an empty segment of the given length. */
    public static int payloadMax(final int segmentBytes) {
        return segmentBytes - RECORDS_OFFSET - footerLength(segmentBytes) - RecordDescriptor.HEADER_LENGTH;
    }

    /** Computes a sector's CRC and stores it in the sector's last four bytes. */
    public static void putSectorCrc(final long address) {
        UnsafeApi.putInt(address + SECTOR_CRC_OFFSET, Crc32c.compute(address, SECTOR_CRC_OFFSET));
    }

    /** Returns true if the sector at {@code address} matches its CRC. */
    public static boolean isSectorValid(final long address) {
        return UnsafeApi.getInt(address + SECTOR_CRC_OFFSET) == Crc32c.compute(address, SECTOR_CRC_OFFSET);
    }

    /**
     * Writes the header of a segment that has no base index yet.
     *
     * @hidden
     */
    public static void putHeader(final long address, final int version, final int length, final long id, final long clusterId, final long createdMs) {
        UnsafeApi.setMemory(address, SECTOR_LENGTH, (byte)0);
        UnsafeApi.putLong(address, MAGIC);
        UnsafeApi.putInt(address + VERSION_OFFSET, version);
        UnsafeApi.putInt(address + SEGMENT_BYTES_OFFSET, length);
        UnsafeApi.putLong(address + SEGMENT_ID_OFFSET, id);
        UnsafeApi.putLong(address + CLUSTER_ID_OFFSET, clusterId);
        UnsafeApi.putLong(address + BASE_INDEX_OFFSET, NOT_BEGUN);
        UnsafeApi.putInt(address + FOOTER_LENGTH_OFFSET, footerLength(length));
        UnsafeApi.putLong(address + CREATED_OFFSET, createdMs);
        putSectorCrc(address);
    }

    /**
     * Adds to a header the base index, and the term and chain checksum of the entry before it.
     *
     * @hidden
     */
    public static void putBase(final long address, final long base, final long term, final int chain, final long generation) {
        UnsafeApi.putLong(address + BASE_INDEX_OFFSET, base);
        UnsafeApi.putLong(address + PREV_INDEX_OFFSET, base - 1);
        UnsafeApi.putLong(address + PREV_TERM_OFFSET, term);
        UnsafeApi.putInt(address + PREV_CHAIN_OFFSET, chain);
        UnsafeApi.putLong(address + GENERATION_OFFSET, generation);
        putSectorCrc(address);
    }

    /** Returns true if {@code address} holds an intact segment header of a supported format version. */
    public static boolean isHeaderValid(final long address) {
        final int version = UnsafeApi.getInt(address + VERSION_OFFSET);
        return UnsafeApi.getLong(address) == MAGIC && version >= VERSION_WITHOUT_END_MARKS && version <= VERSION && isSectorValid(address);
    }

    /** Returns true if {@code address} holds an intact segment header of a newer format version than this program supports. */
    public static boolean isNewerVersion(final long address) {
        return UnsafeApi.getLong(address) == MAGIC && UnsafeApi.getInt(address + VERSION_OFFSET) > VERSION && isSectorValid(address);
    }

    /**
     * Writes a mark and its CRC. The caller must already have set the end marks flag, and the sector's unused bytes must be zero.
     *
     * @param lastIndex the last index that the coming fsync covers.
     * @param end the offset at which that entry's record ends.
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
        putSectorCrc(address);
    }

    /**
     * Returns true if {@code address} holds an intact mark of the given segment whose end offset lies within the record area. The offset is checked
     * because a member whose last records are damaged takes the end of its log from the mark.
     */
    public static boolean isMarkValid(final long address, final long segmentId, final int limit) {
        final int end = UnsafeApi.getInt(address + MARK_END_OFFSET);
        final boolean isOfSegment = UnsafeApi.getLong(address) == MARK_MAGIC && UnsafeApi.getLong(address + MARK_SEGMENT_ID_OFFSET) == segmentId;
        final boolean isEndPossible = end >= RECORDS_OFFSET && end <= limit && end % RecordDescriptor.ALIGNMENT == 0;
        return isOfSegment && isSectorValid(address) && isEndPossible;
    }

    /** Computes the CRC32C of all bytes of a footer except the CRC field itself. */
    public static int footerCrc(final long address, final int footerLength) {
        final int head = Crc32c.compute(address, FOOTER_CRC_OFFSET);
        return Crc32c.update(head, address + FOOTER_FIXED_LENGTH, footerLength - FOOTER_FIXED_LENGTH);
    }

    /**
     * Returns true if a segment has a valid footer. Besides the checksum, this checks that all counts and offsets stay within the segment, because
     * readers use them without further checks.
     *
     * @param segment the address of the start of the segment.
     * @param limit the offset of the footer, where the record area ends.
     */
    public static boolean isFooterValid(final long segment, final int limit, final int footerLength, final long segmentId) {
        final long footer = segment + limit;
        return isFooterIntact(footer, footerLength, segmentId) && isFooterPossible(footer, limit, footerLength);
    }

    /** Returns true if the footer at address {@code footer} belongs to the given segment and matches its checksum. Its fields are not validated. */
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
        if (recordsEnd < RECORDS_OFFSET || recordsEnd > limit) {
            return false;
        }
        final boolean hasNegativeCount = sparse < 0 || terms < 0 || configurations < 0;
        final boolean hasExcessiveCount = sparse > room / 8 || terms > TERMS_MAX || configurations > CONFIGURATIONS_MAX;
        if (hasNegativeCount || hasExcessiveCount || 8 * sparse + 16 * (terms + configurations) > room) {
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

    /** Returns the offset from {@code address} of the first non-zero byte, or {@code length} if all bytes are zero. */
    public static int firstNonZero(final long address, final int length) {
        int at = 0;
        while (at + 32 <= length && (UnsafeApi.getLong(address + at) | UnsafeApi.getLong(address + at + 8) |
            UnsafeApi.getLong(address + at + 16) | UnsafeApi.getLong(address + at + 24)) == 0) {
            at += 32;
        }
        while (at + 8 <= length && UnsafeApi.getLong(address + at) == 0) {
            at += 8;
        }
        while (at < length && UnsafeApi.getByte(address + at) == 0) {
            at++;
        }
        return at;
    }
}

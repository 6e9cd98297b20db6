package io.cairn.snapshot.format;

import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The header at the start of {@code pages.dat} and {@code pages.idx}. It identifies the file type and the snapshot that the file belongs to.
 *
 * <pre>
 *   0 i64 magic        8 i32 version     12 i32 kind (0 full, 1 incremental)
 *  16 i32 page size   20 i32 page count  24 i32 live pages   28 i32 stored pages
 *  32 i32 catalog root                   36 i32 zero
 *  40 i64 epoch       48 i64 base epoch (−1 when full)
 *  56 i64 index       64 i64 term        72 i64 created ms                            little-endian
 * </pre>
 *
 * @param version the snapshot format version.
 * @param index the index of the last included log entry.
 * @param term the term of that entry.
 * @param createdMs the wall-clock time at which the snapshot was started.
 * @param epoch the epoch of the frozen root.
 * @param catalogRoot the page id of the table catalog's root.
 * @param pageSize the page size in bytes.
 * @param pageCount the exclusive upper bound of the page ids.
 * @param livePages the number of pages reachable from the root.
 * @param storedPages the number of pages in this snapshot's own file, which equals {@code livePages} in a full snapshot.
 * @param isIncremental true if the remaining live pages are stored in the snapshot's bases.
 * @param baseEpoch the base's epoch, or -1 for a full snapshot.
 */
public record PageHeader(
    int version, long index, long term, long createdMs, long epoch, int catalogRoot, int pageSize, int pageCount, int livePages, int storedPages,
    boolean isIncremental, long baseEpoch) {
    /** The encoded length of the header in bytes. */
    public static final int LENGTH = 80;
    static final long PAGES_MAGIC = 0x3147504E52494143L; // "CAIRNPG1"
    static final long INDEX_MAGIC = 0x3158444E52494143L; // "CAIRNDX1"

    /** Returns true if the stored pages follow each other without gaps. Only a full snapshot of format 1 places each page by its id instead. */
    public boolean isDense() {
        return isIncremental || version > SnapshotLayout.FIRST_VERSION;
    }

    /** Returns true if the page index holds an encoding and a length for each stored page, as it does from format 3 on. */
    public boolean hasRecords() {
        return version >= SnapshotLayout.RECORDS_VERSION;
    }

    /** Returns true if the bytes begin with the header of this snapshot's page index. */
    public boolean startsIndex(final byte[] bytes) {
        return Arrays.equals(bytes, 0, LENGTH, encode(INDEX_MAGIC).byteArray(), 0, LENGTH);
    }

    /** Encodes the header for the file type identified by {@code magic}. */
    UnsafeBuffer encode(final long magic) {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[LENGTH]);
        buffer.putLong(0, magic, LITTLE_ENDIAN);
        buffer.putInt(8, version, LITTLE_ENDIAN);
        buffer.putInt(12, isIncremental ? 1 : 0, LITTLE_ENDIAN);
        buffer.putInt(16, pageSize, LITTLE_ENDIAN);
        buffer.putInt(20, pageCount, LITTLE_ENDIAN);
        buffer.putInt(24, livePages, LITTLE_ENDIAN);
        buffer.putInt(28, storedPages, LITTLE_ENDIAN);
        buffer.putInt(32, catalogRoot, LITTLE_ENDIAN);
        buffer.putInt(36, 0, LITTLE_ENDIAN);
        buffer.putLong(40, epoch, LITTLE_ENDIAN);
        buffer.putLong(48, baseEpoch, LITTLE_ENDIAN);
        buffer.putLong(56, index, LITTLE_ENDIAN);
        buffer.putLong(64, term, LITTLE_ENDIAN);
        buffer.putLong(72, createdMs, LITTLE_ENDIAN);
        return buffer;
    }
}

package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

/**
 * A small file of checksummed records, each of which is replaced atomically. A record has two slots that are written alternately, and each slot has
 * two copies on separate pages. A copy fits into one sector.
 *
 * <pre>
 *   page   0            1            2            3            4 … 7
 *   +------------+------------+------------+------------+---------------+
 *   | hard state | hard state | hard state | hard state | log metadata, |
 *   | slot 0     | slot 1     | slot 0     | slot 1     | same layout   |
 *   | copy 0     | copy 0     | copy 1     | copy 1     |               |
 *   +------------+------------+------------+------------+---------------+
 *   copy:  0 magic | 8 version i32 | 12 record i32 | 16 sequence | 24 fields | 508 crc i32; the rest of its page is zero
 * </pre>
 *
 * <p>Crash argument. Write k goes to slot k mod 2 and leaves write k−1 untouched in the other slot, so any crash leaves k−1 or k intact. Sector
 * writes are atomic, so an invalid copy means damage and not a crash. One bad copy in a slot is repaired from the other. If both are bad the file is
 * refused, because they may have held the latest term and vote.
 *
 * <p>{@link StoreValues} keeps a longer file of the same layout.
 *
 * <p>Thread-safe, because both the Syncer and the allocator thread store records.
 */
final class StableFile implements AutoCloseable {
    static final String FILE_NAME = "stable";
    static final int VERSION = 1;
    static final int RECORD_COUNT = 2;
    static final int PAGE_LENGTH = SegmentDescriptor.PAGE_LENGTH;
    static final int PAGES_PER_RECORD = 4;
    static final int FILE_LENGTH = RECORD_COUNT * PAGES_PER_RECORD * PAGE_LENGTH;
    static final int COPY_LENGTH = SegmentDescriptor.SECTOR_LENGTH;
    static final int FIELDS_OFFSET = 24;
    static final int RECORD_OFFSET = 12;
    static final int SEQUENCE_OFFSET = 16;

    /** The first bytes of each copy: {@code CAIRNSTB}. */
    static final long MAGIC = 0x4254_534E_5249_4143L;

    private final StorageFile file;
    private final UnsafeBuffer page = new UnsafeBuffer(BufferUtil.allocateDirectAligned(PAGE_LENGTH, BitUtil.CACHE_LINE_LENGTH));
    private final ChunkedFileReader bytes = new ChunkedFileReader(PAGE_LENGTH);
    /** The sequence number of the newest durable version of each record. The next version goes to the other slot. */
    private final long[] sequences;
    /** Null if the file is open only for reading. */
    private final LogHealth health;

    private StableFile(final StorageFile file, final int recordCount, final LogHealth health) {
        sequences = new long[recordCount];
        this.file = file;
        this.health = health;
    }

    /** Creates the file with all copies valid, and fsyncs it. The caller must fsync the directory. */
    static void format(final StorageIo storageIo, final Path dir, final UnsafeBuffer hardState, final UnsafeBuffer metadata) {
        create(storageIo, dir.resolve(FILE_NAME), new UnsafeBuffer[] {hardState, metadata});
    }

    static void create(final StorageIo storageIo, final Path path, final UnsafeBuffer[] records) {
        try (StorageFile created = storageIo.open(path, OpenMode.CREATE_NEW)) {
            created.allocate(lengthOf(records.length));
            final StableFile stable = new StableFile(created, records.length, new LogHealth());
            for (int record = 0; record < records.length; record++) {
                stable.put(record, records[record], 0);
                stable.put(record, records[record], 1);
            }
            created.force();
        }
    }

    static int lengthOf(final int recordCount) {
        return recordCount * PAGES_PER_RECORD * PAGE_LENGTH;
    }

    /** Returns true if any intact copy shows that the log has been used since it was formatted. */
    static boolean isUsed(final StorageIo storageIo, final Path dir) {
        final UnsafeBuffer copy = new UnsafeBuffer(BufferUtil.allocateDirectAligned(PAGE_LENGTH, BitUtil.CACHE_LINE_LENGTH));
        try (StorageFile file = storageIo.open(dir.resolve(FILE_NAME), OpenMode.READ)) {
            for (int page = 0; page < RECORD_COUNT * PAGES_PER_RECORD; page++) {
                final int record = page / PAGES_PER_RECORD;
                if (file.read((long)page * PAGE_LENGTH, copy, 0, PAGE_LENGTH) == PAGE_LENGTH && isValid(copy, record) &&
                    (record == 0 ? !StableStore.isUnused(copy) : !LogMetadata.isUnused(copy))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** @param health null to open the file only for reading. */
    static StableFile open(final StorageIo storageIo, final Path dir, final LogHealth health) {
        final Path path = dir.resolve(FILE_NAME);
        if (!storageIo.exists(path)) {
            throw new WalException(
                WalException.Kind.LOST,
                path + ": the stable store is missing beside an identity file: term, vote and log metadata are lost. This is a lost disk, not a" +
                    " new one",
                "restore the file, or move the whole directory aside if you can afford to lose its data");
        }
        return open(storageIo, path, RECORD_COUNT, health);
    }

    static StableFile open(final StorageIo storageIo, final Path path, final int recordCount, final LogHealth health) {
        refuseNewer(storageIo, path);
        final StorageFile file = storageIo.open(path, health == null ? OpenMode.READ : OpenMode.READ_WRITE);
        if (file.size() != lengthOf(recordCount)) {
            final long size = file.size();
            file.close();
            throw new WalException(
                WalException.Kind.CORRUPT, path + ": has " + size + " bytes instead of " + lengthOf(recordCount), "restore the file from a copy");
        }
        return new StableFile(file, recordCount, health);
    }

    /** Throws if the file has a newer format version. That must not be reported as damage, or an operator might discard a valid term and vote. */
    private static void refuseNewer(final StorageIo storageIo, final Path path) {
        final UnsafeBuffer copy = new UnsafeBuffer(0, 0);
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            final ChunkedFileReader bytes = new ChunkedFileReader(PAGE_LENGTH).open(file, FILE_LENGTH);
            for (int page = 0; page < RECORD_COUNT * PAGES_PER_RECORD; page++) {
                copy.wrap(bytes.addressOf(page * PAGE_LENGTH, PAGE_LENGTH), PAGE_LENGTH);
                final int version = copy.getInt(SegmentDescriptor.VERSION_OFFSET);
                if (copy.getLong(0) == MAGIC && version > VERSION && SegmentDescriptor.isSectorValid(copy.addressOffset())) {
                    throw new WalException(
                        WalException.Kind.NEWER_VERSION,
                        path + ": the file has format version " + version + ", this program knows " + VERSION + "; use a newer program");
                }
            }
        }
    }

    /** Reads the newest version of a record into {@code dst}. A writer then rewrites all its copies, which the next fsync covers. */
    synchronized void load(final int record, final UnsafeBuffer dst) {
        recover(record, dst, "the latest term and vote");
    }

    /** Makes the records that were loaded durable. */
    synchronized void force() {
        file.force();
    }

    /** Like {@link #load}, for all records, which a writer then fsyncs. */
    synchronized void loadAll(final UnsafeBuffer[] records) {
        for (int record = 0; record < records.length; record++) {
            recover(record, records[record], "its latest value");
        }
        if (health != null) {
            file.force();
        }
    }

    private void recover(final int record, final UnsafeBuffer dst, final String contents) {
        long newest = -1;
        bytes.open(file, lengthOf(sequences.length));
        for (int slot = 0; slot < 2; slot++) {
            final long first = read(record, slot, 0, dst, newest);
            newest = Math.max(newest, first);
            final long second = read(record, slot, 1, dst, newest);
            newest = Math.max(newest, second);
            if (first < 0 && second < 0) {
                throw new WalException(
                    WalException.Kind.CORRUPT,
                    file.path() + ": both copies of slot " + slot + " of record " + record + " are damaged (offsets " +
                        offset(record, slot, 0) + " and " + offset(record, slot, 1) +
                        "); " + contents + " may be lost",
                    "restore the file from a copy");
            }
        }
        if (health == null) {
            return;
        }

        // The record may exist only in the page cache, because a failed fsync marks pages clean, and a damaged copy must be replaced. So write the
        // newest version to all copies and fsync it before it is used.
        put(record, dst, newest + 1);
        put(record, dst, newest + 2);
        sequences[record] = newest + 2;
    }

    Path path() {
        return file.path();
    }

    /** Replaces a record and fsyncs it. Once this returns, the new version survives a power loss. */
    synchronized void store(final int record, final UnsafeBuffer src) {
        if (health.isFailed()) {
            health.checkOpen(file.path());
            throw new WalException(WalException.Kind.IO, file.path() + ": an earlier operation failed; open the log again");
        }
        try {
            put(record, src, sequences[record] + 1);
            file.force();
            sequences[record]++;
        } catch (final StorageException failure) {
            throw health.fail(failure, "the log is closed for writing until it is opened again");
        }
    }

    /**
     * Writes one copy of the record's next version without an fsync, so that it survives a kill and perhaps a power loss. The last stored version is
     * in the other slot and stays intact, and the next {@link #store} overwrites this one.
     */
    synchronized void note(final int record, final UnsafeBuffer src) {
        final long sequence = sequences[record] + 1;
        encode(record, src, sequence);
        file.write(offset(record, (int)(sequence & 1), 0), page, 0, PAGE_LENGTH);
    }

    private long read(final int record, final int slot, final int copy, final UnsafeBuffer dst, final long newest) {
        final UnsafeBuffer found = new UnsafeBuffer(bytes.addressOf(offset(record, slot, copy), PAGE_LENGTH), PAGE_LENGTH);
        if (!isValid(found, record)) {
            return -1;
        }
        final long sequence = found.getLong(SEQUENCE_OFFSET);
        if (sequence > newest) {
            dst.putBytes(0, found, 0, COPY_LENGTH);
        }
        return sequence;
    }

    private void encode(final int record, final UnsafeBuffer src, final long sequence) {
        page.setMemory(0, PAGE_LENGTH, (byte)0);
        page.putBytes(0, src, 0, COPY_LENGTH);
        page.putLong(0, MAGIC);
        page.putInt(SegmentDescriptor.VERSION_OFFSET, VERSION);
        page.putInt(RECORD_OFFSET, record);
        page.putLong(SEQUENCE_OFFSET, sequence);
        SegmentDescriptor.putSectorCrc(page.addressOffset());
    }

    private void put(final int record, final UnsafeBuffer src, final long sequence) {
        encode(record, src, sequence);
        final int slot = (int)(sequence & 1);
        file.write(offset(record, slot, 0), page, 0, PAGE_LENGTH);
        file.write(offset(record, slot, 1), page, 0, PAGE_LENGTH);
    }

    static boolean isValid(final UnsafeBuffer page, final int record) {
        return page.getLong(0) == MAGIC &&
            page.getInt(SegmentDescriptor.VERSION_OFFSET) == VERSION &&
            page.getInt(RECORD_OFFSET) == record &&
            SegmentDescriptor.isSectorValid(page.addressOffset());
    }

    static int offset(final int record, final int slot, final int copy) {
        return (record * PAGES_PER_RECORD + copy * 2 + slot) * PAGE_LENGTH;
    }

    @Override
    public synchronized void close() {
        file.close();
    }
}

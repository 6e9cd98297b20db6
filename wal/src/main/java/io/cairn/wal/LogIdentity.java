package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

/**
 * The identity file of a log directory. Formatting writes it last, so its presence shows that formatting completed.
 *
 * <pre>
 *   0 magic | 8 version i32 | 16 clusterId | 24 createdMs | 32 incarnation | 508 crc i32; zero up to 4096
 * </pre>
 *
 * <p>The incarnation is chosen at random when the directory is formatted, and again whenever the log may have lost acknowledged entries.
 *
 * @param clusterId the id that ties the directory's files together; never 0.
 * @param incarnation the random incarnation id; 0 only in a version 1 directory, which has none.
 * @param mayShare true for a copy that may share its segments with another log. Its version keeps out the releases that would recycle them.
 */
record LogIdentity(long clusterId, long createdMs, long incarnation, boolean mayShare) {
    static final String FILE_NAME = "identity";
    static final String TEMPORARY_NAME = "identity.tmp";
    static final int VERSION = 3;
    static final int VERSION_WITHOUT_SHARING = 2;
    static final int FILE_LENGTH = SegmentDescriptor.PAGE_LENGTH;

    /** The first bytes of the file: {@code CAIRNIDN}. */
    static final long MAGIC = 0x4E44_494E_5249_4143L;

    static final int UNUSED_OFFSET = 12;
    private static final int CLUSTER_ID_OFFSET = 16;
    private static final int CREATED_OFFSET = 24;
    private static final int INCARNATION_OFFSET = 32;

    /** Chooses a new incarnation and stores it durably. */
    LogIdentity renew(final StorageIo storageIo, final Path dir) {
        final LogIdentity renewed = new LogIdentity(clusterId, createdMs, storageIo.randomId(), mayShare);
        renewed.publish(storageIo, dir);
        return renewed;
    }

    /** Writes the identity to a temporary file, fsyncs it and renames it. A crash leaves either the old or the new identity intact. */
    void publish(final StorageIo storageIo, final Path dir) {
        final Path temporary = dir.resolve(TEMPORARY_NAME);
        if (storageIo.exists(temporary)) {
            storageIo.delete(temporary);
        }
        final UnsafeBuffer page = page();
        page.putLong(0, MAGIC);
        page.putInt(SegmentDescriptor.VERSION_OFFSET, mayShare ? VERSION : VERSION_WITHOUT_SHARING);
        page.putLong(CLUSTER_ID_OFFSET, clusterId);
        page.putLong(CREATED_OFFSET, createdMs);
        page.putLong(INCARNATION_OFFSET, incarnation);
        SegmentDescriptor.putSectorCrc(page.addressOffset());
        try {
            try (StorageFile file = storageIo.open(temporary, OpenMode.CREATE_NEW)) {
                file.write(0, page, 0, FILE_LENGTH);
                file.force();
            }
            storageIo.rename(temporary, dir.resolve(FILE_NAME));
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE || !storageIo.exists(dir.resolve(FILE_NAME))) {
                throw failure;
            }
            replace(storageIo, dir, page);
            return;
        }
        storageIo.forceDirectory(dir);
    }

    /** Overwrites the identity in place when the disk is full. This is atomic, because all fields lie within one sector. */
    private static void replace(final StorageIo storageIo, final Path dir, final UnsafeBuffer page) {
        try (StorageFile file = storageIo.open(dir.resolve(FILE_NAME), OpenMode.READ_WRITE)) {
            file.write(0, page, 0, SegmentDescriptor.SECTOR_LENGTH);
            file.force();
        }
        if (storageIo.exists(dir.resolve(TEMPORARY_NAME))) {
            storageIo.delete(dir.resolve(TEMPORARY_NAME));
        }
    }

    static LogIdentity read(final StorageIo storageIo, final Path dir) {
        final Path path = dir.resolve(FILE_NAME);
        final UnsafeBuffer page = page();
        final int length;
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            length = (int)Math.min(FILE_LENGTH, file.size());
            final ChunkedFileReader bytes = ChunkedFileReader.forRecovery(FILE_LENGTH, storageIo, dir).open(file, FILE_LENGTH);
            page.putBytes(0, new UnsafeBuffer(bytes.addressOf(0, FILE_LENGTH), FILE_LENGTH), 0, FILE_LENGTH);
            if (bytes.describeUnreadable(0, FILE_LENGTH) != null) {
                throw new WalException(
                    WalException.Kind.CORRUPT, path + ": " + bytes.describeUnreadable(0, FILE_LENGTH), "restore the file from a copy");
            }
        }
        final boolean isUnrecognised = page.getLong(0) != MAGIC && !SegmentDescriptor.isSectorValid(page.addressOffset());
        if (length < FILE_LENGTH || isUnrecognised) {
            final boolean isTruncated = length < FILE_LENGTH && length > 0;
            throw new WalException(
                isTruncated || page.getLong(0) == MAGIC ? WalException.Kind.CORRUPT : WalException.Kind.FOREIGN,
                path + ": is not the identity of a Cairn log (" + length +
                    " bytes, unknown first bytes)",
                "choose an empty directory, or restore the file from a copy");
        }
        if (!SegmentDescriptor.isSectorValid(page.addressOffset())) {
            throw new WalException(
                WalException.Kind.CORRUPT, path + ": offset 0: the checksum does not match", "restore the file from a copy");
        }
        if (page.getLong(0) != MAGIC) {
            throw new WalException(
                WalException.Kind.FOREIGN, path + ": is not the identity of a Cairn log; choose an empty directory");
        }
        final int version = page.getInt(SegmentDescriptor.VERSION_OFFSET);
        if (version > VERSION) {
            throw new WalException(
                WalException.Kind.NEWER_VERSION,
                path + ": the directory has format version " + version + ", this program knows " + VERSION + "; use a newer program");
        }
        final long incarnation = version < 2 ? 0 : page.getLong(INCARNATION_OFFSET);
        return new LogIdentity(page.getLong(CLUSTER_ID_OFFSET), page.getLong(CREATED_OFFSET), incarnation, version > VERSION_WITHOUT_SHARING);
    }

    static boolean isUnusedZero(final UnsafeBuffer page) {
        final int used = page.getInt(SegmentDescriptor.VERSION_OFFSET) < 2 ? INCARNATION_OFFSET : INCARNATION_OFFSET + 8;
        final long address = page.addressOffset();
        return page.getInt(UNUSED_OFFSET) == 0 &&
            SegmentDescriptor.firstNonZero(address + used, SegmentDescriptor.SECTOR_CRC_OFFSET - used) ==
                SegmentDescriptor.SECTOR_CRC_OFFSET - used &&
            SegmentDescriptor.firstNonZero(address + SegmentDescriptor.SECTOR_LENGTH, FILE_LENGTH - SegmentDescriptor.SECTOR_LENGTH) ==
                FILE_LENGTH - SegmentDescriptor.SECTOR_LENGTH;
    }

    private static UnsafeBuffer page() {
        return new UnsafeBuffer(BufferUtil.allocateDirectAligned(FILE_LENGTH, 64));
    }
}

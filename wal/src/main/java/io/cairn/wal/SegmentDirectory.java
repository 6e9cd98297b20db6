package io.cairn.wal;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.CloseHelper;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.List;

/** Opens the segment files of a log directory, and checks that each header matches its file name. */
final class SegmentDirectory {
    static final String UNDECIDED_PREFIX = "undecided-";
    private static final int SEGMENT_BYTES_MAX = 1 << 30;

    private final StorageIo storageIo;
    private final Path dir;
    private final long clusterId;
    private final boolean isWritable;
    private final OpenVolumes volumes;
    private final ChunkedFileReader headerReader;

    SegmentDirectory(final StorageIo storageIo, final Path dir, final long clusterId) {
        this(storageIo, dir, clusterId, true);
    }

    /** @param isWritable false to open segments for reading, without mapping them. */
    SegmentDirectory(final StorageIo storageIo, final Path dir, final long clusterId, final boolean isWritable) {
        this(storageIo, dir, clusterId, isWritable, new OpenVolumes());
    }

    /** For the segments of a log that is being opened. */
    SegmentDirectory(final WalContext context, final long clusterId) {
        this(context.storageIo(), context.dir(), clusterId, true, context.watchedVolumes());
    }

    private SegmentDirectory(final StorageIo storageIo, final Path dir, final long clusterId, final boolean isWritable, final OpenVolumes volumes) {
        this.volumes = volumes;
        this.storageIo = storageIo;
        this.dir = dir;
        this.clusterId = clusterId;
        this.isWritable = isWritable;
        headerReader = newReader(SegmentDescriptor.PAGE_LENGTH);
    }

    ChunkedFileReader newReader(final int chunkLength) {
        return ChunkedFileReader.forRecovery(chunkLength, storageIo, dir);
    }

    long clusterId() {
        return clusterId;
    }

    /** Reads a file's header sector and returns its address. An unreadable or incomplete sector yields bytes that are not a valid header. */
    private long headerOf(final StorageFile file) {
        return headerReader.open(file, SegmentDescriptor.RECORDS_OFFSET).addressOf(0, SegmentDescriptor.SECTOR_LENGTH);
    }

    /** Returns true if the file's header is valid but names another segment or cluster. Files have then been swapped, which an operator must fix. */
    boolean isHeaderForeign(final String name) {
        try (StorageFile file = storageIo.open(dir.resolve(name), OpenMode.READ)) {
            final long address = headerOf(file);
            if (!SegmentDescriptor.isHeaderValid(address)) {
                return false;
            }
            return UnsafeApi.getLong(address + SegmentDescriptor.SEGMENT_ID_OFFSET) != SegmentNames.segmentId(name) ||
                UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET) != SegmentNames.baseIndex(name) ||
                UnsafeApi.getLong(address + SegmentDescriptor.CLUSTER_ID_OFFSET) != clusterId;
        }
    }

    /**
     * Throws if a newer program has written to the log. Its segments would be at the end, so this checks the spares and the last named segment. Must
     * run before any file is modified.
     */
    void refuseNewer(final List<String> names) {
        names.stream().filter(SegmentNames::isSpare).map(dir::resolve).forEach(this::refuseNewer);
        names.stream().filter(SegmentNames::isActive).max(String::compareTo).map(dir::resolve).ifPresent(this::refuseNewer);
    }

    private void refuseNewer(final Path path) {
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            refuseNewer(path, headerOf(file));
        }
    }

    private static void refuseNewer(final Path path, final long address) {
        if (SegmentDescriptor.isNewerVersion(address)) {
            throw new WalException(
                WalException.Kind.NEWER_VERSION,
                path + ": offset " + SegmentDescriptor.VERSION_OFFSET + ": the segment has format version " +
                    UnsafeApi.getInt(address + SegmentDescriptor.VERSION_OFFSET) + ", this program knows " +
                    SegmentDescriptor.VERSION + "; use a newer program");
        }
    }

    Path resolve(final String name) {
        return dir.resolve(name);
    }

    /**
     * Opens a segment file and loads its header.
     *
     * @return the segment, or null if its header or length is invalid, with the reason in {@code reason[0]}.
     */
    Segment open(final String name, final String[] reason) {
        final Path path = dir.resolve(name);
        StorageFile file = null;
        MappedRegion region = null;
        Segment segment = null;
        try {
            file = storageIo.open(path, isWritable ? OpenMode.READ_WRITE : OpenMode.READ);
            final long size = file.size();
            if (size < SegmentDescriptor.SEGMENT_BYTES_MIN || size > Integer.MAX_VALUE || size % SegmentDescriptor.PAGE_LENGTH != 0) {
                reason[0] = "the file has " + size + " bytes, which no segment has";
                return null;
            }
            if (isWritable) {
                region = file.map(0, (int)size, true);
                region.advise(Advice.RANDOM);
            }
            segment = loadSegment(name, file, (int)size, region, reason);
            return segment;
        } finally {
            if (segment == null) {
                CloseHelper.closeAll(region, file);
            }
        }
    }

    /**
     * Maps a named segment whose header or length is damaged, taking its id and base index from the file name. A file that is too short is padded
     * with zeros, and one that is too long is truncated. A file of a newer format version is refused and left unchanged.
     *
     * @param length the length to assume if neither the header nor the file gives a valid one.
     * @return the segment. If its header is damaged, the previous entry's term and chain checksum are not set.
     */
    Segment openDamaged(final String name, final int length) {
        final Path path = dir.resolve(name);
        final StorageFile file = storageIo.open(path, OpenMode.READ_WRITE);
        MappedRegion region = null;
        final long address;
        try {
            resize(file, chooseLength(path, file, length));
            // Read the mark page too, so that either page is recorded if it is unreadable and can be rewritten later.
            headerReader.open(file, SegmentDescriptor.RECORDS_OFFSET).isReadable(0, SegmentDescriptor.RECORDS_OFFSET);
            address = headerReader.addressOf(0, SegmentDescriptor.SECTOR_LENGTH);
            region = file.map(0, (int)file.size(), true);
            region.advise(Advice.RANDOM);
        } finally {
            if (region == null) {
                file.close();
            }
        }
        final Segment segment = new Segment(file, region, volumes, path, SegmentNames.segmentId(name));
        segment.unreadable(headerReader.unreadablePages());
        if (checkHeader(path, address, region.buffer().capacity(), segment.id()) == null &&
            UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET) == SegmentNames.baseIndex(name)) {
            segment.loadHeader(address);
        } else {
            segment.initWithoutHeader(SegmentNames.baseIndex(name));
        }
        segment.activated(true);
        return segment;
    }

    /**
     * Returns the length to which a damaged segment is resized: the first valid one of the header's length, the file's size and {@code otherwise}.
     */
    private int chooseLength(final Path path, final StorageFile file, final int otherwise) {
        final long address = headerOf(file);
        refuseNewer(path, address);
        if (SegmentDescriptor.isHeaderValid(address)) {
            final int named = UnsafeApi.getInt(address + SegmentDescriptor.SEGMENT_BYTES_OFFSET);
            if (isValidLength(named)) {
                return named;
            }
        }
        final long size = file.size();
        return isValidLength(size) ? (int)size : otherwise;
    }

    private static boolean isValidLength(final long length) {
        return length >= SegmentDescriptor.SEGMENT_BYTES_MIN && length <= SEGMENT_BYTES_MAX && length % SegmentDescriptor.PAGE_LENGTH == 0;
    }

    private void resize(final StorageFile file, final int length) {
        if (file.size() > length) {
            file.truncate(length);
        } else if (file.size() < length) {
            file.allocate(length);
        }
    }

    private Segment loadSegment(final String name, final StorageFile file, final int length, final MappedRegion region, final String[] reason) {
        final Path path = dir.resolve(name);
        final long address = headerOf(file);
        final long id = SegmentNames.segmentId(name);
        reason[0] = checkHeader(path, address, length, id);
        if (reason[0] == null && SegmentNames.isActive(name) &&
            UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET) != SegmentNames.baseIndex(name)) {
            reason[0] = "the header says base index " + UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET) +
                ", but the file name differs";
        }
        if (reason[0] != null) {
            return null;
        }
        final Segment segment = new Segment(file, region, volumes, length, path, id);
        segment.loadHeader(address);
        segment.activated(SegmentNames.isActive(name));
        return segment;
    }

    private String checkHeader(final Path path, final long address, final long size, final long id) {
        refuseNewer(path, address);
        if (!SegmentDescriptor.isHeaderValid(address)) {
            final String problem = headerReader.describeUnreadable(0, SegmentDescriptor.SECTOR_LENGTH);
            return problem != null ? problem : "the header's checksum does not match";
        }
        if (UnsafeApi.getInt(address + SegmentDescriptor.SEGMENT_BYTES_OFFSET) != size) {
            return "the header says " + UnsafeApi.getInt(address + SegmentDescriptor.SEGMENT_BYTES_OFFSET) + " bytes, the file has " + size;
        }
        if (UnsafeApi.getLong(address + SegmentDescriptor.SEGMENT_ID_OFFSET) != id) {
            return "the header says segment id " + UnsafeApi.getLong(address + SegmentDescriptor.SEGMENT_ID_OFFSET) + ", but the file name differs";
        }
        if (UnsafeApi.getLong(address + SegmentDescriptor.CLUSTER_ID_OFFSET) != clusterId) {
            return "the header says cluster " + UnsafeApi.getLong(address + SegmentDescriptor.CLUSTER_ID_OFFSET) + " instead of " + clusterId;
        }
        return null;
    }

    /** Returns true if a spare was put into use in the given truncation generation. Reads only the header and maps nothing. */
    boolean isBegun(final String name, final long generation) {
        if (SegmentNames.isTemporary(name)) {
            return false;
        }
        try (StorageFile file = storageIo.open(dir.resolve(name), OpenMode.READ)) {
            final long address = headerOf(file);
            return checkHeader(file.path(), address, file.size(), SegmentNames.segmentId(name)) == null &&
                UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET) != SegmentDescriptor.NOT_BEGUN &&
                UnsafeApi.getLong(address + SegmentDescriptor.GENERATION_OFFSET) == generation;
        }
    }

    /**
     * Removes a file from the log. If its length is usable, it is renamed to {@code spare-<id>.tmp} for recycling, so that its contents are never
     * mistaken for log data. Otherwise it is deleted. A file that already has such a name is also deleted, because it may be only partly allocated,
     * and so is one that another log shares.
     *
     * @return the file to recycle, or null if it was deleted.
     */
    SpareFile recycleOrDelete(final String name, final int lengthMin, final int lengthMax) {
        final long size;
        try (StorageFile file = storageIo.open(dir.resolve(name), OpenMode.READ)) {
            size = file.size();
        }
        if (size < lengthMin || size > lengthMax || !isValidLength(size) || SegmentNames.isTemporary(name) ||
            storageIo.hasOtherLinks(dir.resolve(name))) {
            delete(name);
            return null;
        }
        final Path aside = dir.resolve(SegmentNames.temporary(SegmentNames.segmentId(name)));
        try {
            storageIo.rename(dir.resolve(name), aside);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NO_SPACE) {
                throw failure;
            }
            // A full XFS refuses to rename but not to delete, which also makes room for the rest of the open.
            delete(name);
            return null;
        }
        return new SpareFile(aside, (int)size, null);
    }

    /**
     * Deletes the pieces that an earlier run kept, and replaces each shared segment that this run may write to with a copy. A single node writes only
     * to a segment without a valid footer. The caller fsyncs the directory before it writes. A crash leaves the shared file or the whole copy.
     *
     * @param mayChangeSealed true if the log may be repaired or truncated.
     */
    void unshare(final boolean mayChangeSealed) {
        for (final String name : storageIo.list(dir)) {
            if (name.startsWith(SegmentNames.PIECE_PREFIX) && name.endsWith(SegmentNames.TEMPORARY_SUFFIX)) {
                delete(name);
            } else if (SegmentNames.isActive(name) && needsOwnCopy(name, mayChangeSealed)) {
                replaceWithCopy(name);
            }
        }
    }

    private boolean needsOwnCopy(final String name, final boolean mayChangeSealed) {
        // Whoever write-protects a checkpoint does so to every log that shares its files, and all segments are opened for writing.
        if (storageIo.isWriteProtected(dir.resolve(name))) {
            return true;
        }
        return storageIo.hasOtherLinks(dir.resolve(name)) && (mayChangeSealed || !isSealed(name));
    }

    /** Returns true if a named file has its length, a valid header and a valid footer. */
    boolean isSealed(final String name) {
        try (StorageFile file = storageIo.open(dir.resolve(name), OpenMode.READ)) {
            final long id = SegmentNames.segmentId(name);
            if (!isValidLength(file.size()) || checkHeader(file.path(), headerOf(file), file.size(), id) != null) {
                return false;
            }
            final Segment segment = new Segment(file, null, volumes, (int)file.size(), file.path(), id);
            return segment.isFooterValid(headerReader.open(file, segment.length()).addressOf(segment.limit(), segment.footerLength()));
        }
    }

    /** An unreadable page is copied as invalid data, so that recovery still finds the damage. */
    private void replaceWithCopy(final String name) {
        final String temporary = SegmentNames.temporary(SegmentNames.segmentId(name));
        final ChunkedFileReader bytes = newReader(ChunkedFileReader.CHUNK_LENGTH);
        delete(temporary);
        try {
            try (StorageFile shared = storageIo.open(dir.resolve(name), OpenMode.READ);
                StorageFile copy = storageIo.open(dir.resolve(temporary), OpenMode.CREATE_NEW)) {
                final int length = (int)Math.min(shared.size(), SEGMENT_BYTES_MAX + 1L);
                bytes.open(shared, length);
                for (int at = 0; at < length; at += ChunkedFileReader.CHUNK_LENGTH) {
                    final int count = Math.min(ChunkedFileReader.CHUNK_LENGTH, length - at);
                    copy.write(at, new UnsafeBuffer(bytes.addressOf(at, count), count), 0, count);
                }
                copy.force();
            }
            storageIo.rename(dir.resolve(temporary), dir.resolve(name));
        } catch (final StorageException failure) {
            CloseHelper.quietClose(() -> delete(temporary));
            throw failure;
        } finally {
            bytes.freeBuffer();
        }
    }

    /** Returns the total size in bytes of the log's files other than segments. */
    long nonSegmentBytes() {
        long bytes = LogIdentity.FILE_LENGTH + StableFile.FILE_LENGTH;
        for (final String name : storageIo.list(dir)) {
            if (name.startsWith(UNDECIDED_PREFIX)) {
                try (StorageFile file = storageIo.open(dir.resolve(name), OpenMode.READ)) {
                    bytes += file.size();
                }
            }
        }
        return bytes;
    }

    void delete(final String name) {
        try {
            storageIo.delete(dir.resolve(name));
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NOT_FOUND) {
                throw failure;
            }
        }
    }

    void syncDirectory() {
        storageIo.forceDirectory(dir);
    }
}

package io.cairn.wal;

import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.FileRefusal;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

import static io.cairn.wal.PreparationThrottle.SLICE_LENGTH;

/**
 * Prepares empty segments from new or recycled files. Its methods return null if they cannot produce a segment. Runs on the thread of the
 * {@link SegmentAllocator}.
 *
 * <p><b>New segments.</b> The blocks are allocated first, so that a full disk causes an error here and not a SIGBUS later. The file is mapped with
 * {@link Advice#RANDOM}, and each page is dirtied through the mapping. This converts unwritten extents to written ones, and fills the page cache with
 * single pages. Large writes would create large folios, and an fsync of 64 bytes would then write back an entire folio.
 *
 * <p>Next, {@link Advice#DONT_NEED} drops the page table entries, which loses no file data. Otherwise the write-back of each mapped dirty page would
 * cause a TLB shootdown, which costs a few microseconds on every core that runs this process. Finally the file is fsynced and renamed, and the
 * directory is fsynced.
 *
 * <p><b>Segments for long records</b> are always new, and only allocated. They read as zeros, also after a crash, so recovery cannot tell them from
 * zeroed ones. Since their blocks are reserved, a short record can still be stored through the mapping on a full disk.
 *
 * <p><b>Recycled segments</b> get a new id and are zeroed through the mapping. The zeros need no fsync for safety. The blocks are already written,
 * and if a crash brings old records back, their checksums depend on the old id and never verify. Recovery zeroes everything after the end of the log.
 * A file of an earlier run is read first, and the end of it that holds only zeros is not written again. Its header and mark page always are, so that
 * the fsync which names the segment writes them.
 *
 * <p>If the appender stores through the mapping, a prepared segment is left dirty, because a store to a clean page would fault. Write-back eventually
 * cleans the pages again, which is why {@link PreTouch} touches them ahead of the appender.
 *
 * <p>If commits wait for fsyncs, however, each of them would also wait for the dirty segment to be written. The segment is then fsynced slice by
 * slice within the {@link IoBudget}, without pauses if the appender is about to need it, and stays clean until it is pre-touched.
 *
 * <p>While the process has stores on several {@link OpenVolumes}, writes take the place of all stores, and no page is faulted in for the appender.
 *
 * <p><b>A lack of file descriptors</b> is transient. Opening the file is the first step that touches it, so a failed open leaves the directory as it
 * was, and a crash finds nothing new. No file has carried the id, which is therefore used again. Renames and deletes need no descriptor, and the
 * directory can be fsynced through the descriptor that its lock holds, so no fsync is skipped or repeated.
 */
final class SegmentFactory {
    private static final int UNREADABLE = -1;

    private final WalContext context;
    private final StorageIo storageIo;
    private final Path dir;
    private final OpenVolumes volumes;
    private final long clusterId;
    private final LogMetadata metadata;
    private final LogHealth health;
    private final PreparationThrottle throttle;
    private final AtomicLong diskBytes;
    private final Consumer<StorageException> onDiskFull;
    /** Called if no file descriptor is left, with the spare file that could not be reopened, or with null for a new file. */
    private final Consumer<SpareFile> onNoDescriptor;
    private final ChunkedFileReader bytes = new ChunkedFileReader(SLICE_LENGTH);
    private final Span span = new Span(Operation.SEGMENT_PREPARATION);
    private final boolean isKeptClean;

    SegmentFactory(
        final WalContext context,
        final long clusterId,
        final LogMetadata metadata,
        final LogHealth health,
        final PreparationThrottle throttle,
        final AtomicLong diskBytes,
        final Consumer<StorageException> onDiskFull,
        final Consumer<SpareFile> onNoDescriptor) {
        this.context = context;
        this.clusterId = clusterId;
        this.metadata = metadata;
        this.health = health;
        this.throttle = throttle;
        this.diskBytes = diskBytes;
        this.onDiskFull = onDiskFull;
        this.onNoDescriptor = onNoDescriptor;
        storageIo = context.storageIo();
        dir = context.dir();
        volumes = context.watchedVolumes();
        isKeptClean = context.isPreparationThrottled() && !context.acknowledgesUnforced();
    }

    /** Returns true if a new segment's pages need not be faulted in until the appender approaches them. */
    boolean canCreateUntouched() {
        return PreTouch.isEnabled(context) && context.acknowledgesUnforced();
    }

    /**
     * Creates a new segment file, or returns null if the disk is full or no file descriptor is left.
     *
     * @param isTouched false to only allocate its blocks, and leave its pages to {@link PreTouch} or to the writes of long records.
     */
    Segment create(final int length, final boolean isTouched) {
        Segment segment = null;
        span.begin();
        throttle.beginSegment(length);
        diskBytes.addAndGet(length);
        try {
            segment = createFile(length, isTouched);
            return segment;
        } finally {
            if (segment == null) {
                diskBytes.addAndGet(-length);
            }
            endSpan(segment == null ? "failed to create " : "created ", length);
        }
    }

    private void endSpan(final String outcome, final int length) {
        if (span.end()) {
            span.commit(outcome + length + " bytes");
        }
    }

    private Segment createFile(final int length, final boolean isTouched) {
        final long id = metadata.takeSegmentId();
        final Path temporary = dir.resolve(SegmentNames.temporary(id));
        StorageFile file = null;
        MappedRegion region = null;
        try {
            file = storageIo.open(temporary, OpenMode.CREATE_NEW);
            file.allocate(length);
            region = file.map(0, length, true);
            region.advise(Advice.RANDOM);
            if (isTouched && !canCreateUntouched()) {
                // Writing the blocks in advance makes later fsyncs cheaper. That is worth writing the segment twice only if commits wait for fsyncs.
                dirtyPages(file, region, true);
            }
            final Segment segment = new Segment(file, region, volumes, temporary, id);
            segment.putPreparedHeader(clusterId, context.epochClockMs().getAsLong(), context.usesEndMarks());
            segment.unwritten(!isTouched && !canCreateUntouched());
            region.advise(Advice.DONT_NEED);
            file.force();
            if (isTouched && PreTouch.isEnabled(context) && !isKeptClean) {
                dirtyPages(file, region, false);
            }
            renameToSpare(segment);
            syncDirectory(segment);
            return segment;
        } catch (final StorageException failure) {
            if (file == null && FileRefusal.isOutOfDescriptors(failure.getCause())) {
                metadata.returnSegmentId(id);
                onNoDescriptor.accept(null);
                return null;
            }
            discardFile(region, file, temporary);
            return onPreparationFailed(failure, "no segment could be prepared");
        } catch (final OutOfMemoryError failure) {
            discardFile(region, file, temporary);
            throw failure;
        }
    }

    /** @param isBlank false if the file has its header and is fsynced, so that only stores through the mapping would gain. */
    private void dirtyPages(final StorageFile file, final MappedRegion region, final boolean isBlank) {
        final int length = region.buffer().capacity();
        for (int at = 0; at < length; at += SLICE_LENGTH) {
            final int until = Math.min(length, at + SLICE_LENGTH);
            if (volumes.areSeveral()) {
                if (!isBlank) {
                    return;
                }
                zero(file, region, at, until - at);
            } else if (!writeZeros(file, region, at, until - at) && !region.populate(at, until - at)) {
                PreTouch.touchPages(region.buffer().addressOffset(), at, until);
            }
            endSlice(file, region);
        }
    }

    private void zero(final StorageFile file, final MappedRegion region, final int at, final int length) {
        if (!writeZeros(file, region, at, length)) {
            region.prefetch(at, 2 * SLICE_LENGTH);
            new SegmentEditor(file, region, volumes).zero(at, at + length);
        }
    }

    /**
     * Zeroes a slice with a write that may create large folios. Returns false if the caller must use single pages instead. That is always so for the
     * first slice, whose header and marks are synced through the mapping and need small pages.
     */
    private boolean writeZeros(final StorageFile file, final MappedRegion region, final int at, final int length) {
        if (at == 0 || !context.suitsLargeFolios() || !file.cacheZeros(at, length)) {
            return false;
        }
        if (context.forceMethod() != ForceMethod.PWRITE_FDATASYNC && !volumes.areSeveral() && !region.populate(at, length)) {
            PreTouch.touchPages(region.buffer().addressOffset(), at, at + length);
        }
        return true;
    }

    private void endSlice(final StorageFile file, final MappedRegion region) {
        if (throttle.endSlice(isKeptClean)) {
            region.advise(Advice.DONT_NEED);
            file.force();
        }
        throttle.pause();
    }

    /**
     * Handles a failure to prepare a segment. A full disk is recorded until space is available again, and appends continue while prepared segments
     * last. Any other error fails the log.
     */
    private Segment onPreparationFailed(final StorageException failure, final String what) {
        if (failure.kind() == StorageException.Kind.NO_SPACE) {
            onDiskFull.accept(failure);
            return null;
        }
        throw health.fail(failure, what + ", open the log again");
    }

    private void discardFile(final MappedRegion region, final StorageFile file, final Path path) {
        CloseHelper.close(region);
        if (file != null) {
            file.close();
            try {
                if (storageIo.exists(path)) {
                    storageIo.delete(path);
                }
            } catch (final StorageException ignore) {
                // The caller reports the original failure. The next open removes the file.
            }
        }
    }

    /**
     * Turns an old segment file into an empty spare. A crash leaves either a file below the first index or one with a spare's name, and the next open
     * discards both.
     *
     * @param length the new segment's length, at most that of the file.
     */
    Segment recycle(final SpareFile spare, final int length) {
        span.begin();
        final Segment segment = recycleSpare(spare, length);
        endSpan(segment == null ? "failed to recycle " : "recycled ", length);
        return segment;
    }

    private Segment recycleSpare(final SpareFile spare, final int length) {
        throttle.beginSegment(length);
        final Segment old = spare.segment();
        if (old != null && length == old.length()) {
            return recycle(old.file(), old.region(), old.path(), old.isLoadedFromFooter() || old.isAnyUnreadable() || !old.isAllocated());
        }
        spare.close();
        return reopen(spare, length);
    }

    /**
     * Gives a mapped file a new segment id and zeroes it.
     *
     * @param isOld true if the file is of an earlier run, so that it may have unreadable sectors or, if it is a copy, holes.
     */
    private Segment recycle(final StorageFile file, final MappedRegion region, final Path path, final boolean isOld) {
        final int segmentBytes = region.buffer().capacity();
        Segment recycled = null;
        Path current = path;
        boolean isDiskFull = false;
        try {
            final int usedBytes = isOld ? readUsedBytes(file, segmentBytes) : segmentBytes;
            if (isOld && !(usedBytes != UNREADABLE && tryAllocate(file, segmentBytes))) {
                storageIo.delete(path);
                diskBytes.addAndGet(-segmentBytes);
                return null;
            }
            final long id = metadata.takeSegmentId();
            final Path temporary = dir.resolve(SegmentNames.temporary(id));
            storageIo.rename(path, temporary);
            current = temporary;
            for (int at = 0; at < usedBytes; at += SLICE_LENGTH) {
                zero(file, region, at, Math.min(SLICE_LENGTH, usedBytes - at));
                endSlice(file, region);
            }
            final Segment segment = new Segment(file, region, volumes, temporary, id);
            segment.putPreparedHeader(clusterId, context.epochClockMs().getAsLong(), context.usesEndMarks());
            if (context.forceMethod() != ForceMethod.MSYNC_RANGE) {
                // Fsync the zeros now. Otherwise the first commit's fdatasync would have to write them all.
                file.force();
            }
            renameToSpare(segment);
            recycled = segment;
            return segment;
        } catch (final StorageException failure) {
            isDiskFull = failure.kind() == StorageException.Kind.NO_SPACE;
            return onPreparationFailed(failure, "a segment could not be recycled");
        } finally {
            if (isDiskFull) {
                // A full XFS refuses to rename but not to delete, which makes room.
                discardFile(region, file, current);
                diskBytes.addAndGet(-segmentBytes);
            } else if (recycled == null) {
                // Leave the file for the next open to discard. It must not be retried before then, because an fsync may have failed.
                region.close();
                file.close();
            }
        }
    }

    private boolean tryAllocate(final StorageFile file, final int segmentBytes) {
        try {
            file.allocate(segmentBytes);
            return true;
        } catch (final StorageException failure) {
            onPreparationFailed(failure, "a segment could not be recycled");
            return false;
        }
    }

    /**
     * Returns an offset after the mark page from which the file holds only zeros, or {@link #UNREADABLE} if a sector is. Such a file must not be
     * recycled: a store to a bad page would crash the process.
     */
    private int readUsedBytes(final StorageFile file, final int segmentBytes) {
        bytes.open(file, segmentBytes);
        boolean isReadable = true;
        int usedBytes = SegmentDescriptor.RECORDS_OFFSET;
        for (int at = 0; isReadable && at < segmentBytes; at += SLICE_LENGTH) {
            final int until = Math.min(at + SLICE_LENGTH, segmentBytes);
            isReadable = bytes.isReadable(at, until - at);
            usedBytes = bytes.firstNonZero(Math.max(at, usedBytes), until) < until ? until : usedBytes;
            throttle.pause();
        }
        bytes.freeBuffer();
        return isReadable ? usedBytes : UNREADABLE;
    }

    /**
     * Reopens and recycles a file, shrinking it if necessary. The shorter length is fsynced before any header refers to it. Shrinking keeps the
     * file's first blocks, which a new file might not get on a full disk.
     */
    private Segment reopen(final SpareFile spare, final int length) {
        final Path path = spare.path();
        diskBytes.addAndGet(length - spare.length());
        StorageFile file = null;
        MappedRegion region = null;
        try {
            file = storageIo.open(path, OpenMode.READ_WRITE);
            if (length < spare.length()) {
                file.truncate(length);
                file.force();
            }
            region = file.map(0, length, true);
            region.advise(Advice.RANDOM);
        } catch (final StorageException failure) {
            if (file == null && FileRefusal.isOutOfDescriptors(failure.getCause())) {
                diskBytes.addAndGet(spare.length() - length);
                onNoDescriptor.accept(new SpareFile(path, spare.length(), null));
                return null;
            }
            discardFile(region, file, path);
            diskBytes.addAndGet(-length);
            return onPreparationFailed(failure, "a segment could not be recycled");
        }
        return recycle(file, region, path, true);
    }

    private void renameToSpare(final Segment segment) {
        final Path spare = dir.resolve(SegmentNames.spare(segment.id()));
        storageIo.rename(segment.path(), spare);
        segment.path(spare);
    }

    private void syncDirectory(final Segment created) {
        try {
            storageIo.forceDirectory(dir);
        } catch (final StorageException failure) {
            // Any failed directory fsync is fatal: the kernel may now treat lost directory entries as clean, including those of the log itself.
            final WalException fatal = health.fail(failure, "no segment could be prepared, open the log again");
            CloseHelper.quietClose(created::close);
            throw fatal;
        }
    }
}

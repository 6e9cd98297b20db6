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

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

import static io.cairn.wal.PreparationPace.SLICE_LENGTH;

/**
 * Makes an empty segment from a new or an old file. Each method returns null if it got none. Owner: the {@link SegmentAllocator}.
 * <p>
 * A fresh segment is allocated (a full disk shows there and not as a SIGBUS), mapped with {@link Advice#RANDOM}, and each page is made dirty through
 * the mapping: that turns the blocks into written ones and fills the page cache with single pages. Large writes would leave large folios, and
 * forcing 64 bytes would then write back a whole folio. Then: let go of the mapped pages (forcing a mapped dirty page interrupts every core that
 * runs a thread of this process, page by page, and costs each of them some microseconds; {@link Advice#DONT_NEED} does that for all at once and
 * loses nothing of a file), force, rename, force the directory.
 * <p>
 * A recycled segment gets a new id and zeros through the mapping that need no force: its blocks are written already, and where a crash brings old
 * bytes back, their checksums carry the old id and never verify; recovery zeroes what stands behind the end of the log.
 * <p>
 * Either way every page of a prepared segment is dirty, where the appender stores through the mapping: a store to a clean page would fault, a page
 * that is dirty already costs nothing. Write-back makes pages clean again after a while, hence the touching ahead of the appender.
 * <p>
 * Not so where commits wait for fsyncs: each would wait for the dirty segment to be written. There it is synced slice by slice within the
 * {@link IoBudget}, without pauses if the appender is about to need it, and stays clean until it is touched.
 */
final class SegmentFactory {
    private final WalContext context;
    private final StorageIo storageIo;
    private final Path dir;
    private final long clusterId;
    private final LogMetadata metadata;
    private final LogHealth health;
    private final PreparationPace pace;
    private final AtomicLong diskBytes;
    private final Runnable onDiskFull;
    private final FileBytes bytes = new FileBytes(SLICE_LENGTH);
    private final Span span = new Span(Operation.SEGMENT_PREPARATION);
    private final boolean isKeptClean;
    /** Not where each commit syncs a store through the mapping, which writes back the whole folio. */
    private final boolean suitsLargeFolios;

    SegmentFactory(
        final WalContext context,
        final long clusterId,
        final LogMetadata metadata,
        final LogHealth health,
        final PreparationPace pace,
        final AtomicLong diskBytes,
        final Runnable onDiskFull) {
        this.context = context;
        this.clusterId = clusterId;
        this.metadata = metadata;
        this.health = health;
        this.pace = pace;
        this.diskBytes = diskBytes;
        this.onDiskFull = onDiskFull;
        storageIo = context.storageIo();
        dir = context.dir();
        isKeptClean = context.isPreparingGently() && !context.acknowledgesUnforced();
        suitsLargeFolios = context.acknowledgesUnforced() || context.forceMethod() == ForceMethod.PWRITE_FDATASYNC;
    }

    /** Whether a new segment can do without any of its pages until the appender is near. */
    boolean canCreateUntouched() {
        return PreTouch.isEnabled(context) && context.acknowledgesUnforced();
    }

    /** @param isTouched false to leave its pages to {@link PreTouch}; only if {@link #canCreateUntouched}. */
    Segment create(final int length, final boolean isTouched) {
        Segment segment = null;
        span.begin();
        pace.beginSegment(length);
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
            if (!canCreateUntouched()) {
                // Written blocks make each fsync cheaper. Where no commit waits for one, that is not worth writing the segment twice.
                dirty(file, region);
            }
            final Segment segment = new Segment(file, region, temporary, id);
            segment.putPreparedHeader(clusterId, context.epochClockMs().getAsLong(), context.usesEndMarks());
            region.advise(Advice.DONT_NEED);
            file.force();
            if (isTouched && PreTouch.isEnabled(context) && !isKeptClean) {
                dirty(file, region);
            }
            return publish(segment) ? segment : null;
        } catch (final StorageException failure) {
            abandon(region, file, temporary);
            return refused(failure, "no segment could be prepared");
        } catch (final OutOfMemoryError failure) {
            abandon(region, file, temporary);
            throw failure;
        }
    }

    private void dirty(final StorageFile file, final MappedRegion region) {
        final int length = region.buffer().capacity();
        for (int at = 0; at < length; at += SLICE_LENGTH) {
            final int until = Math.min(length, at + SLICE_LENGTH);
            if (!writeZeros(file, region, at, until - at) && !region.populate(at, until - at)) {
                PreTouch.touchPages(region.buffer().addressOffset(), at, until);
            }
            endSlice(file, region);
        }
    }

    /** @return false if the slice is left to the mapping. The first always is: its header and marks are synced that way, and want small pages. */
    private boolean writeZeros(final StorageFile file, final MappedRegion region, final int at, final int length) {
        if (at == 0 || !suitsLargeFolios || !file.cacheZeros(at, length)) {
            return false;
        }
        if (context.forceMethod() != ForceMethod.PWRITE_FDATASYNC && !region.populate(at, length)) {
            PreTouch.touchPages(region.buffer().addressOffset(), at, at + length);
        }
        return true;
    }

    private void endSlice(final StorageFile file, final MappedRegion region) {
        if (pace.endSlice(isKeptClean)) {
            region.advise(Advice.DONT_NEED);
            file.force();
        }
        pace.rest();
    }

    /**
     * A full disk is remembered until it is seen to have room again, and appends go on as long as segments are left; anything else is an error.
     */
    private Segment refused(final StorageException failure, final String what) {
        if (failure.kind() == StorageException.Kind.NO_SPACE) {
            onDiskFull.run();
            return null;
        }
        health.fail();
        throw new WalException(WalException.Kind.IO, failure.getMessage() + "; " + what + ", open the log again", failure);
    }

    private void abandon(final MappedRegion region, final StorageFile file, final Path path) {
        if (region != null) {
            region.close();
        }
        if (file != null) {
            file.close();
            try {
                if (storageIo.exists(path)) {
                    storageIo.delete(path);
                }
            } catch (final StorageException ignore) {
                // The first failure is the one to report; opening the log again removes the file.
            }
        }
    }

    /**
     * Gives an old segment a new life. A crash on the way leaves a file whose index range is released, or one that is named as a spare: both are
     * recycled again.
     *
     * @param length that of the file, or less.
     */
    Segment recycle(final SpareFile spare, final int length) {
        span.begin();
        final Segment segment = recycleSpare(spare, length);
        endSpan(segment == null ? "failed to recycle " : "recycled ", length);
        return segment;
    }

    private Segment recycleSpare(final SpareFile spare, final int length) {
        pace.beginSegment(length);
        final Segment old = spare.segment();
        if (old != null && length == old.length()) {
            return recycle(old.file(), old.region(), old.path(), old.isCold() || old.isAnyUnreadable());
        }
        spare.close();
        return reopen(spare, length);
    }

    /** @param isOld true when its pages may have to come from the disk. */
    private Segment recycle(final StorageFile file, final MappedRegion region, final Path path, final boolean isOld) {
        final int segmentBytes = region.buffer().capacity();
        Segment recycled = null;
        try {
            if (isOld && !isReadable(file, segmentBytes)) {
                storageIo.delete(path);
                diskBytes.addAndGet(-segmentBytes);
                return null;
            }
            final long id = metadata.takeSegmentId();
            final Path temporary = dir.resolve(SegmentNames.temporary(id));
            storageIo.rename(path, temporary);
            for (int at = 0; at < segmentBytes; at += SLICE_LENGTH) {
                final int length = Math.min(SLICE_LENGTH, segmentBytes - at);
                if (!writeZeros(file, region, at, length)) {
                    region.prefetch(at, 2 * SLICE_LENGTH);
                    region.buffer().setMemory(at, length, (byte)0);
                }
                endSlice(file, region);
            }
            final Segment segment = new Segment(file, region, temporary, id);
            segment.putPreparedHeader(clusterId, context.epochClockMs().getAsLong(), context.usesEndMarks());
            if (context.forceMethod() != ForceMethod.MSYNC_RANGE) {
                // The first fdatasync would write all these zeros in the way of a commit.
                file.force();
            }
            final Path spare = dir.resolve(SegmentNames.spare(id));
            storageIo.rename(temporary, spare);
            segment.path(spare);
            recycled = segment;
            return segment;
        } catch (final StorageException failure) {
            return refused(failure, "a segment could not be recycled");
        } finally {
            if (recycled == null) {
                // The file stays, and opening the log again sets it aside; it is not tried again before, for a force may have failed.
                region.close();
                file.close();
            }
        }
    }

    /** Where a sector cannot be read, a store into its page ends the process: such a file gets no new life. */
    private boolean isReadable(final StorageFile file, final int segmentBytes) {
        bytes.open(file, segmentBytes);
        boolean isReadable = true;
        for (int at = 0; isReadable && at < segmentBytes; at += SLICE_LENGTH) {
            isReadable = bytes.isReadable(at, Math.min(SLICE_LENGTH, segmentBytes - at));
            pace.rest();
        }
        bytes.release();
        return isReadable;
    }

    /** A shorter length is fsynced before any header names it. The file keeps its first blocks, which a new one might not get on a full disk. */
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
            abandon(region, file, path);
            diskBytes.addAndGet(-length);
            return refused(failure, "a segment could not be recycled");
        }
        return recycle(file, region, path, true);
    }

    private boolean publish(final Segment segment) {
        final Path spare = dir.resolve(SegmentNames.spare(segment.id()));
        try {
            storageIo.rename(segment.path(), spare);
            segment.path(spare);
        } catch (final StorageException failure) {
            abandon(segment.region(), segment.file(), segment.path());
            refused(failure, "no segment could be prepared");
            return false;
        }
        try {
            storageIo.forceDirectory(dir);
            return true;
        } catch (final StorageException failure) {
            // Whatever the reason: the directory's entries may be lost and are called durable, the log's own among them.
            health.fail();
            segment.close();
            throw new WalException(WalException.Kind.IO, failure.getMessage() + "; no segment could be prepared, open the log again", failure);
        }
    }
}

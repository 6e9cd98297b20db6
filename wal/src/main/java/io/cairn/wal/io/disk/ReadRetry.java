package io.cairn.wal.io.disk;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/**
 * Distinguishes a bad sector from a transient read error. A range counts as damaged only if every attempt for about a second fails with a media
 * error, while other data on the device can be read. Thread-safe.
 */
public final class ReadRetry {
    private static final int ATTEMPTS = 6;
    private static final long FIRST_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(15);
    private static final int PAGE_LENGTH = 4096;
    /**
     * The target of probe reads, shared because its contents are never used. It is off-heap because after a direct I/O read into an array, JDK 17
     * caches a temporary buffer that it cannot free, and a later, larger read or write on that thread fails.
     */
    private static final ByteBuffer PROBE_BUFFER = ByteBuffer.allocateDirect(2 * PAGE_LENGTH).alignedSlice(PAGE_LENGTH);
    /** EIO, ENODATA, EBADMSG, EILSEQ and EUCLEAN: the errors that Linux reports for bad sectors and for failed file system integrity checks. */
    private static final int[] MEDIA_ERRORS = {PosixMemory.EIO, 61, 74, 84, 117};

    private ReadRetry() {
    }

    /**
     * Retries a failed read with exponential backoff.
     *
     * @param failure the exception from the first attempt.
     * @param read repeats the read.
     * @param isDeviceUsable called after each failed retry, to check that other data on the same device can be read.
     * @return the result of the first retry that succeeds.
     * @throws StorageException of kind {@link StorageException.Kind#DAMAGED} if the media error persists, or of another kind if the error may be
     *     transient.
     */
    public static int repeat(final StorageFile file, final StorageException failure, final IntSupplier read, final BooleanSupplier isDeviceUsable) {
        StorageException last = failure;
        for (int attempt = 0; attempt < ATTEMPTS && isMediaError(last); attempt++) {
            if (file instanceof ChannelStorageFile || file instanceof MovableFile movable && movable.isOnRealFileSystem()) {
                pause(FIRST_PAUSE_NS << attempt);
            }
            try {
                return read.getAsInt();
            } catch (final StorageException again) {
                last = again;
            }
            if (!isDeviceUsable.getAsBoolean()) {
                throw last;
            }
        }
        if (!isMediaError(last)) {
            throw last;
        }
        final String reason = last.getMessage().substring((last.path() + ": ").length());
        throw new StorageException(StorageException.Kind.DAMAGED, last.path(), reason, last);
    }

    /**
     * Checks whether a file's metadata lies on a bad sector, as opposed to the file being temporarily impossible to open.
     *
     * @param failure the exception from any operation on the file.
     * @return true if that failure was a media error, and every retry of opening the file also fails with one.
     */
    public static boolean isLastingAtOpen(final StorageIo io, final StorageException failure) {
        StorageException last = failure;
        for (int attempt = 0; last.getCause() instanceof IOException cause && isMediaError(cause); attempt++) {
            if (attempt == ATTEMPTS) {
                return true;
            }
            if (io.isSystem()) {
                pause(FIRST_PAUSE_NS << attempt);
            }
            try {
                io.open(failure.path(), OpenMode.READ).close();
                return false;
            } catch (final StorageException again) {
                last = again;
            }
        }
        return false;
    }

    /**
     * Reads one page of a file to check that the device works, bypassing the page cache if the file system allows it.
     *
     * @param position the offset of the page, a multiple of 4,096.
     * @return false if the read fails.
     */
    public static boolean isReadable(final StorageFile file, final long position) {
        if (!tryRead(file, position)) {
            return false;
        }
        if (file instanceof ChannelStorageFile && OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            try (FileChannel direct = FileChannel.open(file.path(), StandardOpenOption.READ, DirectAccess.directOption())) {
                InterruptedChannels.makeUninterruptible(direct).read(PROBE_BUFFER.duplicate().limit(PAGE_LENGTH), position);
            } catch (final IOException failure) {
                return !isMediaError(failure) && isReadableAfterEviction(file, position);
            } catch (final ReflectiveOperationException | UnsupportedOperationException noDirectIo) {
                return isReadableAfterEviction(file, position);
            }
        }
        return true;
    }

    /** Without direct I/O, a cached page would vouch for a device that is gone, and its outage would count as damage. */
    private static boolean isReadableAfterEviction(final StorageFile file, final long position) {
        final long folioMax = SystemPages.CURRENT.hugeSizeBytes();
        PosixMemory.evict(file.path(), position & -folioMax, folioMax);
        return tryRead(file, position);
    }

    private static boolean tryRead(final StorageFile file, final long position) {
        try {
            file.read(position, ByteBuffer.allocate(PAGE_LENGTH));
            return true;
        } catch (final StorageException failure) {
            return false;
        }
    }

    /** Returns true if a file can be opened and its start can be read. */
    public static boolean isReadable(final StorageIo io, final Path path) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            return isReadable(file, 0);
        } catch (final StorageException failure) {
            return false;
        }
    }

    /** Returns true if the first 8 KiB of a file have a bad sector: their reads keep failing while another file on the device can be read. */
    public static boolean startsOnBadSector(final StorageIo io, final Path path, final Path other) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            final IntSupplier read = () -> file.read(0, ByteBuffer.allocate(2 * PAGE_LENGTH));
            try {
                read.getAsInt();
            } catch (final StorageException failure) {
                repeat(file, failure, read, () -> isReadable(io, other));
            }
            return false;
        } catch (final StorageException last) {
            return last.kind() == StorageException.Kind.DAMAGED;
        }
    }

    private static boolean isMediaError(final StorageException failure) {
        return failure.kind() == StorageException.Kind.IO && (!(failure.getCause() instanceof IOException cause) || isMediaError(cause));
    }

    /** Matches the exception's message, because the JDK reports the system's error text and not the errno. */
    static boolean isMediaError(final IOException failure) {
        final String text = String.valueOf(failure.getMessage());
        return IntStream.of(MEDIA_ERRORS).mapToObj(PosixMemory::errorText).anyMatch(text::contains);
    }

    /** Sleeps for the full duration even if interrupted, and preserves the thread's interrupt status. */
    static void pause(final long durationNs) {
        final long endNs = System.nanoTime() + durationNs;
        boolean isInterrupted = false;
        for (long leftNs = durationNs; leftNs > 0; leftNs = endNs - System.nanoTime()) {
            isInterrupted |= Thread.interrupted();
            LockSupport.parkNanos(leftNs);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

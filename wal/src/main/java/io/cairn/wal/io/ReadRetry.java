package io.cairn.wal.io;

import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/**
 * Tells a bad sector from a passing read error. A range is damaged only if the system reports a media error for it at every attempt, for about a
 * second, while the device can read something else. Any thread.
 */
public final class ReadRetry {
    private static final int ATTEMPTS = 6;
    private static final long FIRST_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(15);
    private static final int PAGE_LENGTH = 4096;
    /**
     * Shared, because nobody looks at its content. Not on the heap: after a direct read into an array, JDK 17 keeps a temporary buffer that it cannot
     * free, and a later, larger read or write of that thread fails.
     */
    private static final ByteBuffer DISCARDED = ByteBuffer.allocateDirect(2 * PAGE_LENGTH).alignedSlice(PAGE_LENGTH);
    /** EIO, ENODATA, EBADMSG, EILSEQ and EUCLEAN: what Linux reports for bad sectors and for failed checks of the file system. */
    private static final int[] MEDIA_ERRORS = {PosixMemory.EIO, 61, 74, 84, 117};

    private ReadRetry() {
    }

    /**
     * Repeats a read that has failed.
     *
     * @param file           that is read.
     * @param failure        of the first attempt.
     * @param read           the same read again.
     * @param isDeviceUsable asked after each failed attempt; reads something else from the same device.
     * @return the result of the first attempt that succeeds.
     * @throws StorageException of kind {@link StorageException.Kind#DAMAGED} if the error lasts, and of another kind if it may pass.
     */
    public static int repeat(final StorageFile file, final StorageException failure, final IntSupplier read, final BooleanSupplier isDeviceUsable) {
        StorageException last = failure;
        for (int attempt = 0; attempt < ATTEMPTS && isMediaError(last); attempt++) {
            if (file instanceof ChannelStorageFile || file instanceof MovableFile movable && movable.isReal()) {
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
     * Tells a file whose metadata lies on a bad sector from one that cannot be opened for now.
     *
     * @param io      that has failed.
     * @param failure of any operation on a file.
     * @return true if the system has reported a media error, and reports one at every attempt to open the file.
     */
    public static boolean isLastingAtOpen(final StorageIo io, final StorageException failure) {
        StorageException last = failure;
        for (int attempt = 0; last.getCause() instanceof IOException cause && isMediaError(cause); attempt++) {
            if (attempt == ATTEMPTS) {
                return true;
            }
            if (io instanceof MappedStorageIo) {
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
     * Reads one page to see whether the device works. Where the file system allows it, the read bypasses the system's page cache.
     *
     * @param file     any file.
     * @param position in it, a multiple of 4,096.
     * @return false if the read fails.
     */
    public static boolean isReadable(final StorageFile file, final long position) {
        final ByteBuffer page = ByteBuffer.allocate(PAGE_LENGTH);
        try {
            file.read(position, page);
        } catch (final StorageException failure) {
            return false;
        }
        if (file instanceof ChannelStorageFile && OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            try (FileChannel direct = FileChannel.open(file.path(), StandardOpenOption.READ, DirectAccess.directOption())) {
                InterruptedChannels.keptOpen(direct).read(DISCARDED.duplicate().limit(PAGE_LENGTH), position);
            } catch (final IOException failure) {
                return !isMediaError(failure);
            } catch (final ReflectiveOperationException | UnsupportedOperationException noDirectIo) {
                return true;
            }
        }
        return true;
    }

    private static boolean isMediaError(final StorageException failure) {
        return failure.kind() == StorageException.Kind.IO && (!(failure.getCause() instanceof IOException cause) || isMediaError(cause));
    }

    /** The JDK reports the system's text for an error, not its number. */
    private static boolean isMediaError(final IOException failure) {
        final String text = String.valueOf(failure.getMessage());
        return IntStream.of(MEDIA_ERRORS).mapToObj(PosixMemory::text).anyMatch(text::contains);
    }

    /** An interrupt does not shorten the pause, and is kept. */
    private static void pause(final long durationNs) {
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

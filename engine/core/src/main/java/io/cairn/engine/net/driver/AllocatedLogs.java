package io.cairn.engine.net.driver;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.buffer.FileStoreLogFactory;
import io.aeron.driver.buffer.LogFactory;
import io.aeron.driver.buffer.RawLog;
import io.aeron.driver.status.SystemCounterDescriptor;
import io.aeron.exceptions.StorageSpaceException;
import io.aeron.logbuffer.LogBufferDescriptor;
import io.cairn.wal.io.Fallbacks;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The logs of an embedded media driver, with all of their room taken when they are made. Aeron looks whether there is room, and takes it when the log
 * is written, page by page: where several logs were promised the same room, the system then ends the process that stores into the last page (SIGBUS).
 * Here the one log that has no room any more is not made, and whoever wanted it is told; everybody else goes on.
 *
 * <p>Owner: the driver's thread.
 */
final class AllocatedLogs implements LogFactory {
    /** Up to there zeroes are written; above, the system call is worth loading what makes it. */
    private static final long WRITTEN_BYTES_MAX = 8L << 20;
    private static final int CHUNK_BYTES = 1 << 18;

    private final MediaDriver.Context context;
    private ByteBuffer zeros;
    private LogFactory files;

    private AllocatedLogs(final MediaDriver.Context context) {
        this.context = context;
    }

    /**
     * Before the driver is launched. Aeron keeps this setting to itself: where it does not let itself be set, the driver makes its logs as ever.
     *
     * @param context of the driver.
     * @return true where it was set.
     */
    static boolean install(final MediaDriver.Context context) {
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            // There is no /dev/shm to run out of, and Windows cannot truncate the mapped file.
            return false;
        }
        try {
            final Method setting = MediaDriver.Context.class.getDeclaredMethod("logFactory", LogFactory.class);
            setting.setAccessible(true);
            setting.invoke(context, new AllocatedLogs(context));
            return true;
        } catch (final ReflectiveOperationException | InaccessibleObjectException ex) {
            Fallbacks.report("aeron-logs", "Aeron's log buffers cannot be preallocated, so a full /dev/shm can crash the process; " +
                "put the supported Aeron version on the class path");
            return false;
        }
    }

    @Override
    public RawLog newPublication(final long correlationId, final int termBufferLength, final boolean useSparseFiles) {
        return allocated(files().newPublication(correlationId, termBufferLength, true));
    }

    @Override
    public RawLog newImage(final long correlationId, final int termBufferLength, final boolean useSparseFiles) {
        return allocated(files().newImage(correlationId, termBufferLength, true));
    }

    /** The driver's counters are there only once it has begun. */
    private LogFactory files() {
        if (files == null) {
            files = new FileStoreLogFactory(
                context.aeronDirectoryName(), context.filePageSize(), context.performStorageChecks(), context.lowStorageWarningThreshold(),
                context.errorHandler(), context.systemCounters().get(SystemCounterDescriptor.BYTES_CURRENTLY_MAPPED));
        }
        return files;
    }

    /** Nobody has stored into it yet. */
    private RawLog allocated(final RawLog log) {
        final Path file = Path.of(log.fileName());
        final long length = LogBufferDescriptor.computeLogLength(log.termLength(), context.filePageSize());
        try {
            if (length <= WRITTEN_BYTES_MAX) {
                write(file, length);
            } else {
                allocate(file, length);
            }
            return log;
        } catch (final IOException | StorageException ex) {
            log.close();
            throw new StorageSpaceException("no room for a log of " + length + " bytes in " + context.aeronDirectoryName() + ": " + ex.getMessage());
        }
    }

    private void write(final Path file, final long length) throws IOException {
        if (zeros == null) {
            zeros = ByteBuffer.allocateDirect(CHUNK_BYTES);
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (long at = 0; at < length;) {
                zeros.clear().limit((int)Math.min(CHUNK_BYTES, length - at));
                at += channel.write(zeros, at);
            }
        }
    }

    /** From nothing on, since what has its length already counts as allocated where the system call is missing. The mapping stays. */
    private static void allocate(final Path file, final long length) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(0);
        }
        try (StorageFile allocated = new MappedStorageIo().open(file, OpenMode.READ_WRITE)) {
            allocated.allocate(length);
        }
    }

    @Override
    public void close() {
        if (files != null) {
            files.close();
        }
    }
}

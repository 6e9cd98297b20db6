package io.cairn.engine.net.driver;

import io.aeron.ExclusivePublication;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.buffer.FileStoreLogFactory;
import io.aeron.driver.buffer.LogFactory;
import io.aeron.driver.buffer.RawLog;
import io.aeron.driver.status.SystemCounterDescriptor;
import io.aeron.exceptions.StorageSpaceException;
import io.aeron.logbuffer.LogBufferDescriptor;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.disk.InterruptedChannels;
import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.BooleanSupplier;

/**
 * Preallocates the log buffers of an embedded media driver. Aeron only checks for free space when it creates a log, and the pages are allocated as
 * they are written. Several logs can thus count on the same free space, and the process dies with SIGBUS when it runs out. With preallocation, only
 * the creation of the log that does not fit fails.
 *
 * <p>A client tries a member that is down about once a second, each time with a new publication. So a client's short publication gets only the pages
 * that the driver touches, and the rest {@linkplain #complete once it is connected}.
 *
 * <p>Owned by the driver's conductor thread.
 */
final class AllocatedLogs implements LogFactory {
    /** Logs up to this size are preallocated by writing zeros. For larger ones it pays to load the native binding of {@code fallocate}. */
    private static final long WRITTEN_BYTES_MAX = 8L << 20;
    private static final int CHUNK_BYTES = 1 << 18;
    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(CHUNK_BYTES);

    private final MediaDriver.Context context;
    private final BooleanSupplier isClient;
    private LogFactory files;

    private AllocatedLogs(final MediaDriver.Context context, final BooleanSupplier isClient) {
        this.isClient = isClient;
        this.context = context;
    }

    /**
     * Installs this factory; call it before the driver is launched. Aeron's setter is not public, so this uses reflection.
     *
     * @return false if the driver keeps its default factory.
     */
    static boolean install(final MediaDriver.Context context, final BooleanSupplier isClient) {
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            // There is no /dev/shm to run out of, and Windows cannot truncate the mapped file.
            return false;
        }
        try {
            final Method setting = MediaDriver.Context.class.getDeclaredMethod("logFactory", LogFactory.class);
            setting.setAccessible(true);
            setting.invoke(context, new AllocatedLogs(context, isClient));
            return true;
        } catch (final ReflectiveOperationException | InaccessibleObjectException ex) {
            Fallbacks.report("aeron-logs", "Aeron's log buffers cannot be preallocated, so a full /dev/shm can crash the process; " +
                "put the supported Aeron version on the class path");
            return false;
        }
    }

    @Override
    public RawLog newPublication(final long correlationId, final int termBufferLength, final boolean useSparseFiles) {
        return preallocate(files().newPublication(correlationId, termBufferLength, true), isClient.getAsBoolean());
    }

    @Override
    public RawLog newImage(final long correlationId, final int termBufferLength, final boolean useSparseFiles) {
        return preallocate(files().newImage(correlationId, termBufferLength, true), false);
    }

    /** Creates Aeron's own factory lazily, because the system counters that it needs exist only after the driver has started. */
    private LogFactory files() {
        if (files == null) {
            files = new FileStoreLogFactory(
                context.aeronDirectoryName(), context.filePageSize(), context.performStorageChecks(), context.lowStorageWarningThreshold(),
                context.errorHandler(), context.systemCounters().get(SystemCounterDescriptor.BYTES_CURRENTLY_MAPPED));
        }
        return files;
    }

    /** Preallocates the file of a new log. Nothing has been written to the log yet, so its contents may be overwritten. */
    private RawLog preallocate(final RawLog log, final boolean mayDefer) {
        final Path file = Path.of(log.fileName());
        final long length = LogBufferDescriptor.computeLogLength(log.termLength(), context.filePageSize());
        try {
            final long termsLength = (long)LogBufferDescriptor.PARTITION_COUNT * log.termLength();
            if (termsLength > WRITTEN_BYTES_MAX) {
                allocate(file, length);
            } else if (mayDefer) {
                write(file, 0, context.filePageSize());
                write(file, termsLength, length);
            } else {
                write(file, 0, length);
            }
            return log;
        } catch (final IOException | StorageException ex) {
            log.close();
            throw new StorageSpaceException("no room for a log of " + length + " bytes in " + context.aeronDirectoryName() + ": " + ex.getMessage());
        }
    }

    /** Allocates the rest of a client's publication, before anything is offered to it. Any thread may call this. */
    static void complete(final Path directory, final ExclusivePublication publication) {
        final long termsLength = (long)LogBufferDescriptor.PARTITION_COUNT * publication.termBufferLength();
        try {
            if (termsLength <= WRITTEN_BYTES_MAX) {
                write(directory.resolve("publications").resolve(publication.registrationId() + ".logbuffer"), 0, termsLength);
            }
        } catch (final IOException ex) {
            throw new StorageSpaceException("no room for a log of " + termsLength + " bytes in " + directory + ": " + ex.getMessage());
        }
    }

    private static void write(final Path file, final long from, final long to) throws IOException {
        final ByteBuffer zeros = ZEROS.duplicate();
        try (FileChannel channel = InterruptedChannels.open(file, StandardOpenOption.WRITE)) {
            for (long at = from; at < to;) {
                zeros.clear().limit((int)Math.min(CHUNK_BYTES, to - at));
                at += channel.write(zeros, at);
            }
        }
    }

    /**
     * Truncates the file and then allocates it, because the fallback without {@code fallocate} treats existing length as already allocated. The
     * file's mapping stays valid.
     */
    private static void allocate(final Path file, final long length) throws IOException {
        try (FileChannel channel = InterruptedChannels.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(0);
        }
        try (StorageFile allocated = new MappedStorageIo().open(file, OpenMode.READ_WRITE)) {
            allocated.allocate(length);
        }
    }

    @Override
    public void close() {
        CloseHelper.close(files);
    }
}

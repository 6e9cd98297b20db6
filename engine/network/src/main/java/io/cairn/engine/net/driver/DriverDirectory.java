package io.cairn.engine.net.driver;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.CloseHelper;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Chooses the directory for an embedded media driver's term buffers and counters. Every message passes through these files and they need not be
 * durable. On a disk, write-back would stall the threads that write to them, so {@code /dev/shm} is preferred. If it is too small, as with a
 * container's default of 64 MiB, the files go on disk.
 *
 * <p>Each driver start gets a new directory, after the directories left by the same user's dead processes have been deleted (see
 * {@link DriverLock}). Not thread-safe.
 */
public final class DriverDirectory implements Supplier<Path>, AutoCloseable {
    /** The memory file system that is preferred for driver files. */
    public static final Path MEMORY = Path.of("/dev/shm");
    /** Free space that {@link #MEMORY} must have for a member to use it. */
    public static final long MEMBER_FREE_BYTES = 512L << 20;
    /** Free space that {@link #MEMORY} must have for a client to prefer it. */
    public static final long CLIENT_FREE_BYTES = 128L << 20;
    /** The minimum free space with which a driver can start. */
    private static final long FREE_BYTES_MIN = 24L << 20;

    private final Path memory;
    private final Path disk;
    private final boolean isShared;
    private final long wantedFreeBytes;
    private final String purpose;
    private DriverLock lock;

    /** @param isShared true if other processes also keep driver directories under {@code disk}. */
    private DriverDirectory(final Path memory, final Path disk, final boolean isShared, final long wantedFreeBytes, final String purpose) {
        this.memory = memory;
        this.disk = disk;
        this.isShared = isShared;
        this.wantedFreeBytes = wantedFreeBytes;
        this.purpose = purpose;
    }

    /**
     * Creates the directory supplier for a member's driver. If {@code /dev/shm} is too small, it falls back to a subdirectory of the data directory,
     * which the member must have locked.
     */
    public static DriverDirectory ofMember(final Path dataDirectory) {
        return ofMember(dataDirectory, MEMORY);
    }

    static DriverDirectory ofMember(final Path dataDirectory, final Path memory) {
        return new DriverDirectory(memory, dataDirectory.resolve("aeron"), false, MEMBER_FREE_BYTES, "member in " + dataDirectory.toAbsolutePath());
    }

    /**
     * Creates the directory supplier for a process without a data directory. It falls back to {@code java.io.tmpdir}.
     *
     * @param purpose a description that is written into the lock file for operators.
     * @param wantedFreeBytes the free space wanted in {@code /dev/shm}.
     */
    public static DriverDirectory temporary(final String purpose, final long wantedFreeBytes) {
        return temporary(purpose, wantedFreeBytes, MEMORY, Path.of(System.getProperty("java.io.tmpdir")));
    }

    static DriverDirectory temporary(final String purpose, final long wantedFreeBytes, final Path memory, final Path disk) {
        return new DriverDirectory(memory, disk, true, wantedFreeBytes, purpose);
    }

    /**
     * Returns the directory for a driver that is about to start. The previous driver must have stopped. The directory either does not exist yet or
     * may be emptied.
     *
     * @throws EngineException if no location has enough free space.
     */
    @Override
    public Path get() {
        close();
        DriverLock.deleteAbandoned(memory);
        if (isShared) {
            DriverLock.deleteAbandoned(disk);
        }
        if (usableBytes(memory) >= wantedFreeBytes) {
            return newLockedDirectory(memory);
        }
        if (MEMORY.equals(memory) && OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            Fallbacks.report("shared-memory", describeSpace(memory) + " but " + (wantedFreeBytes >> 20) +
                " MiB are needed, so messages may go through files on disk and be slow; enlarge it (docker run --shm-size=1g)");
        }
        if (!isShared) {
            // The driver creates its directory anew and maps files at once, so they can only inherit this. The snapshots' directory exists already.
            new MappedStorageIo().overwriteInPlace(disk.toAbsolutePath().getParent());
            return disk;
        }
        final Path roomier = usableBytes(disk) >= usableBytes(memory) ? disk : memory;
        if (usableBytes(roomier) < FREE_BYTES_MIN) {
            throw new EngineException("there is no room for the files of a media driver: " + describeSpace(memory) + ", " + describeSpace(disk) +
                "; make /dev/shm larger (docker run --shm-size=256m), or name another directory with -Djava.io.tmpdir");
        }
        return newLockedDirectory(roomier);
    }

    private Path newLockedDirectory(final Path parent) {
        final Path directory = DriverLock.newDirectory(parent);
        lock = DriverLock.acquire(directory, purpose);
        return directory;
    }

    private static String describeSpace(final Path place) {
        return place + (Files.isWritable(place) ? " has " + (usableBytes(place) >> 20) + " MiB free" : " cannot be written");
    }

    private static long usableBytes(final Path place) {
        if (MEMORY.equals(place) && !OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            return 0;
        }
        final File file = place.toFile();
        return file.isDirectory() && Files.isWritable(place) ? file.getUsableSpace() : 0;
    }

    /** Deletes the locked directory, if there is one. Call this after the driver has stopped. */
    @Override
    public void close() {
        CloseHelper.close(lock);
        lock = null;
    }

    /**
     * Returns the default directory in which a member looks for an external driver: under {@code /dev/shm} if that is writable and has 512 MiB free,
     * otherwise under the data directory.
     */
    public static Path of(final Path dataDirectory) {
        if (usableBytes(MEMORY) < MEMBER_FREE_BYTES) {
            return dataDirectory.resolve("aeron");
        }
        final String path = dataDirectory.toAbsolutePath().normalize().toString();
        return MEMORY.resolve("cairn-" + UUID.nameUUIDFromBytes(path.getBytes(StandardCharsets.UTF_8)));
    }

    /** An embedded driver deletes its directory when it starts, so the directory must hold nothing else. */
    static void requireOnlyDriverFiles(final Path directory) {
        final String[] names = directory.toFile().list();
        for (final String name : names == null ? new String[0] : names) {
            if (!Set.of("cnc.dat", "loss-report.dat", "images", "publications").contains(name) && !name.startsWith(".nfs") &&
                !name.startsWith(".fuse_hidden")) {
                throw new EngineException(
                    directory + " holds " + name + ", which no media driver made: name an empty or a new directory for the driver");
            }
        }
    }
}

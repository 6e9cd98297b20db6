package io.cairn.engine.net.driver;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.Fallbacks;
import io.cairn.wal.platform.OperatingSystem;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Where an embedded media driver keeps its files: term buffers and counters that every message goes through and that need not survive it. On a disk,
 * write-back stalls whoever stores into them, so they belong into memory where there is a file system of it with room. A container has 64 MiB of it
 * unless it is told otherwise: then they lie on a disk.
 *
 * <p>Each driver that is started gets another directory, and what dead processes of the same user left is taken away before: see
 * {@link DriverLease}. Owner: one thread at a time.
 */
public final class DriverDirectory implements Supplier<Path>, AutoCloseable {
    /** The memory file system that is looked for. */
    public static final Path MEMORY = Path.of("/dev/shm");
    /** Room there that a member wants. */
    public static final long MEMBER_ROOM_BYTES = 512L << 20;
    /** Room there that a client wants. */
    public static final long CLIENT_ROOM_BYTES = 128L << 20;
    /** The least that a driver can begin with. */
    private static final long ROOM_BYTES_MIN = 24L << 20;

    private final Path memory;
    private final Path disk;
    private final boolean isShared;
    private final long roomBytes;
    private final String purpose;
    private DriverLease lease;

    /** @param isShared others have directories of drivers on that disk as well. */
    private DriverDirectory(final Path memory, final Path disk, final boolean isShared, final long roomBytes, final String purpose) {
        this.memory = memory;
        this.disk = disk;
        this.isShared = isShared;
        this.roomBytes = roomBytes;
        this.purpose = purpose;
    }

    /**
     * For the driver of a member.
     *
     * @param dataDirectory of the member, locked by it; there the files are where memory has no room.
     * @return asked for a directory whenever the driver is started.
     */
    public static DriverDirectory ofMember(final Path dataDirectory) {
        return ofMember(dataDirectory, MEMORY);
    }

    static DriverDirectory ofMember(final Path dataDirectory, final Path memory) {
        return new DriverDirectory(memory, dataDirectory.resolve("aeron"), false, MEMBER_ROOM_BYTES, "member in " + dataDirectory.toAbsolutePath());
    }

    /**
     * For a driver of somebody who has no directory of his own: in memory, or among the temporary files.
     *
     * @param purpose   for a person who looks at the lock.
     * @param roomBytes wanted in memory.
     * @return asked for a directory whenever the driver is started.
     */
    public static DriverDirectory temporary(final String purpose, final long roomBytes) {
        return temporary(purpose, roomBytes, MEMORY, Path.of(System.getProperty("java.io.tmpdir")));
    }

    static DriverDirectory temporary(final String purpose, final long roomBytes, final Path memory, final Path disk) {
        return new DriverDirectory(memory, disk, true, roomBytes, purpose);
    }

    /**
     * A directory for a driver that is about to be started; the one before it ended.
     *
     * @return it is not there yet, or what is in it can go.
     * @throws EngineException where there is no room anywhere.
     */
    @Override
    public Path get() {
        close();
        DriverLease.sweep(memory);
        if (isShared) {
            DriverLease.sweep(disk);
        }
        if (room(memory) >= roomBytes) {
            return leased(memory);
        }
        if (MEMORY.equals(memory) && OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            Fallbacks.report("shared-memory", described(memory) + " but " + (roomBytes >> 20) +
                " MiB are needed, so messages may go through files on disk and be slow; enlarge it (docker run --shm-size=1g)");
        }
        if (!isShared) {
            return disk;
        }
        final Path roomier = room(disk) >= room(memory) ? disk : memory;
        if (room(roomier) < ROOM_BYTES_MIN) {
            throw new EngineException("there is no room for the files of a media driver: " + described(memory) + ", " + described(disk) +
                "; make /dev/shm larger (docker run --shm-size=256m), or name another directory with -Djava.io.tmpdir");
        }
        return leased(roomier);
    }

    private Path leased(final Path parent) {
        final Path directory = DriverLease.newDirectory(parent);
        lease = DriverLease.take(directory, purpose);
        return directory;
    }

    private static String described(final Path place) {
        return place + (Files.isWritable(place) ? " has " + (room(place) >> 20) + " MiB free" : " cannot be written");
    }

    private static long room(final Path place) {
        if (MEMORY.equals(place) && !OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            return 0;
        }
        final File file = place.toFile();
        return file.isDirectory() && Files.isWritable(place) ? file.getUsableSpace() : 0;
    }

    /** Once the driver has ended. */
    @Override
    public void close() {
        if (lease != null) {
            lease.close();
            lease = null;
        }
    }

    /**
     * Where a member looks for a driver that somebody else runs, unless it is told.
     *
     * @param dataDirectory of the member.
     * @return below {@code /dev/shm} where that can be written and has half a gigabyte of room, otherwise below the data directory.
     */
    public static Path of(final Path dataDirectory) {
        if (room(MEMORY) < MEMBER_ROOM_BYTES) {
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

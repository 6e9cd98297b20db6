package io.cairn.engine.net.driver;

import io.cairn.wal.io.FileTrees;
import io.cairn.wal.lock.LockFile;
import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * That the directory of an embedded media driver is in use, said so that every process of this machine can tell, in whatever container it runs: a
 * file beside the directory that the kernel holds locked for as long as the process lives, however that ends. Process ids would not do: containers
 * that share a file system do not share those. Whoever starts takes away the directories whose lock nobody holds.
 *
 * <p>Interleavings. (1) The file gets its name when it is locked already, so that nobody finds it free while its owner starts. (2) Names are drawn at
 * random, so that no two processes want the same, and a name that was taken away never comes again. (3) A process that closes a file gives back its
 * locks on it however often it is open: the names say which process made them, and it leaves its own alone, whatever class loader asks.
 *
 * <p>Any thread.
 */
public final class DriverLease implements AutoCloseable {
    private static final String PREFIX = "cairn-driver-";
    private static final String SUFFIX = ".lock";
    /** Belongs to the user of this process. */
    private static final Path SELF = Path.of("/proc/self");
    /** The same for all class loaders of a process. */
    private static final String PROCESS = (String)System.getProperties()
        .computeIfAbsent(DriverLease.class.getName(), name -> UUID.randomUUID().toString().substring(0, 8));

    private final Path directory;
    private final Path file;
    private final LockFile lock;

    private DriverLease(final Path directory, final Path file, final LockFile lock) {
        this.directory = directory;
        this.file = file;
        this.lock = lock;
    }

    /** @return a directory that is not there yet, and that no other process will want. */
    static Path newDirectory(final Path parent) {
        return parent.resolve(PREFIX + PROCESS + "-" + UUID.randomUUID().toString().substring(0, 13));
    }

    /**
     * Before the driver is started.
     *
     * @param directory of {@link DriverDirectory#get}.
     * @return the lease; of nothing where the directory has another name, or its file system no locks.
     */
    public static DriverLease take(final Path directory) {
        return take(directory, "media driver");
    }

    /** @param purpose for a person who looks into the file. */
    static DriverLease take(final Path directory, final String purpose) {
        if (!directory.getFileName().toString().startsWith(PREFIX)) {
            return new DriverLease(directory, null, null);
        }
        final Path file = directory.resolveSibling(directory.getFileName() + SUFFIX);
        final Path unnamed = directory.resolveSibling(directory.getFileName() + ".new");
        LockFile lock = null;
        try {
            lock = new LockFile(FileChannel.open(unnamed, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE));
            if (lock.tryLock(unnamed, purpose + ", process " + ProcessHandle.current().pid() + "\n")) {
                Files.move(unnamed, file, StandardCopyOption.ATOMIC_MOVE);
                return new DriverLease(directory, file, lock);
            }
        } catch (final IOException ignore) {
            // Nobody takes the directory away then, should this process be killed.
        }
        release(unnamed, lock);
        return new DriverLease(directory, null, null);
    }

    private static void release(final Path file, final LockFile lock) {
        try {
            Files.deleteIfExists(file);
            if (lock != null) {
                lock.close();
            }
        } catch (final IOException ignore) {
            // It ends with the process.
        }
    }

    /** Nothing any more: a directory is known by its lock from the beginning. */
    @Deprecated
    public void mark() {
        // Kept for who calls it.
    }

    /**
     * Take away what processes of the same user left beside this directory that are gone.
     *
     * @return the directories that went.
     */
    public List<Path> sweep() {
        return sweep(directory.toAbsolutePath().getParent());
    }

    /** @param parent of drivers' directories, and maybe of much else. */
    static List<Path> sweep(final Path parent) {
        final List<Path> gone = new ArrayList<>();
        try (DirectoryStream<Path> locks = Files.newDirectoryStream(parent, PREFIX + "*" + SUFFIX)) {
            for (final Path file : locks) {
                final String name = file.getFileName().toString();
                if (!name.startsWith(PREFIX + PROCESS)) {
                    final Path candidate = file.resolveSibling(name.substring(0, name.length() - SUFFIX.length()));
                    if (isAbandoned(file, candidate)) {
                        gone.add(candidate);
                    }
                }
            }
        } catch (final IOException ignore) {
            // There is no such place.
        }
        return gone;
    }

    private static UserPrincipal user() throws IOException {
        if (OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            return Files.getOwner(SELF);
        }
        final Path own = Files.createTempFile("cairn-owner-", null);
        try {
            return Files.getOwner(own);
        } finally {
            Files.delete(own);
        }
    }

    /** One that is goes, under its lock. Another user's is never touched, even by one who may. */
    private static boolean isAbandoned(final Path file, final Path candidate) {
        try {
            final UserPrincipal self = user();
            if (!self.equals(Files.getOwner(file, LinkOption.NOFOLLOW_LINKS)) ||
                Files.exists(candidate, LinkOption.NOFOLLOW_LINKS) && !self.equals(Files.getOwner(candidate, LinkOption.NOFOLLOW_LINKS))) {
                return false;
            }
            try (LockFile lock = new LockFile(FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS))) {
                final boolean isFree = lock.tryLock(file, null);
                if (isFree) {
                    FileTrees.delete(candidate);
                    Files.deleteIfExists(file);
                }
                return isFree;
            }
        } catch (final IOException | OverlappingFileLockException ex) {
            // Somebody else was faster, or it does not let itself be deleted.
            return false;
        }
    }

    /** Once the driver has ended: what it left of its directory goes as well. */
    @Override
    public void close() {
        if (lock != null) {
            try {
                FileTrees.delete(directory);
            } catch (final IOException ignore) {
                // Then its file stays, for the next one that starts.
                return;
            }
            release(file, lock);
        }
    }
}

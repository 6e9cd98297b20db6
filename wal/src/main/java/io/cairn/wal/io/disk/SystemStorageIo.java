package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.Platform;
import io.cairn.wal.platform.KernelFiles;
import io.cairn.wal.platform.OperatingSystem;
import io.cairn.wal.platform.PrivateFiles;
import io.cairn.wal.platform.Volumes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The operating system calls that underlie {@link io.cairn.wal.io.MappedStorageIo}. Files and mappings use {@link FileChannel}. {@code fallocate} and
 * {@code madvise} use {@link io.cairn.wal.io.system.PosixMemory}, and are skipped without native code. New files and directories are
 * {@linkplain PrivateFiles private}, and root gives them to the {@link DirectoryOwner}.
 *
 * <p>Thread-safe. The only state is the process's directory locks.
 */
public final class SystemStorageIo implements StorageIo {
    private static final String UNKNOWN_BOOT = "unknown-" + System.currentTimeMillis() + "-" + Long.toHexString(System.nanoTime());
    private static final int ATTRIBUTE_SECONDS = 5;
    private static final Set<StandardOpenOption> UPDATE = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
    private static final Set<StandardOpenOption> CREATION = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);

    @Override
    public boolean isSystem() {
        return true;
    }

    @Override
    public void createDirectories(final Path dir) {
        // Check the platform here, because everything that stores data calls this method first, with or without the engine.
        final String unsupported = Platform.problem();
        if (unsupported != null) {
            throw new StorageException(StorageException.Kind.UNSUPPORTED, dir, unsupported);
        }
        final Deque<Path> missing = new ArrayDeque<>();
        for (Path at = dir.toAbsolutePath(); at != null && !Files.isDirectory(at); at = at.getParent()) {
            missing.push(at);
        }
        while (!missing.isEmpty()) {
            final Path next = missing.pop();
            createDirectory(next);
            forceDirectory(next.getParent());
        }
    }

    @Override
    public void createDirectory(final Path dir) {
        try {
            DirectoryOwner.createDirectory(dir, PrivateFiles.directoryAttributes(dir));
        } catch (final FileAlreadyExistsException raced) {
            if (!Files.isDirectory(dir)) {
                throw FileRefusal.of(dir, "a file is in the place of the directory", raced);
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(dir, "the directory cannot be created", failure);
        }
    }

    /**
     * Runs {@code chattr +C} on a Btrfs directory, which disables copy-on-write for its new files. Otherwise overwriting preallocated data needs new
     * blocks, and on a full disk a store through a mapping crashes the process. If the command is missing or another user owns the directory,
     * {@code cairn doctor} explains the consequences.
     */
    @Override
    public void overwriteInPlace(final Path dir) {
        changeBtrfsAttribute("+C", List.of(dir));
    }

    @Override
    public void copyOnWrite(final List<Path> dirs) {
        changeBtrfsAttribute("-C", dirs.stream().filter(Files::isDirectory).toList());
    }

    /** Does nothing unless the first path is on Btrfs. */
    private static void changeBtrfsAttribute(final String change, final List<Path> paths) {
        try {
            if (!paths.isEmpty() && Volumes.isBtrfs(paths.get(0))) {
                final List<String> command = new ArrayList<>(List.of("chattr", change));
                for (final Path path : paths) {
                    // The command refuses a symbolic link.
                    command.add(DirectoryOwner.realPath(path).toString());
                }
                final Process process = new ProcessBuilder(command)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD).redirectError(ProcessBuilder.Redirect.DISCARD).start();
                if (!process.waitFor(ATTRIBUTE_SECONDS, TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                }
            }
        } catch (final IOException missing) {
            // This is best effort: the attribute simply stays as it is.
        } catch (final InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Unlike {@link Files#exists}, this throws if the lookup fails, instead of reporting the path as missing. */
    @Override
    public boolean exists(final Path path) {
        try {
            Files.readAttributes(path, BasicFileAttributes.class);
            return true;
        } catch (final NoSuchFileException missing) {
            return false;
        } catch (final IOException failure) {
            if (isBelowAFile(path)) {
                return false;
            }
            throw FileRefusal.of(path, "the path cannot be looked up", failure);
        }
    }

    private static boolean isBelowAFile(final Path path) {
        for (Path above = path.getParent(); above != null; above = above.getParent()) {
            if (Files.exists(above)) {
                return !Files.isDirectory(above);
            }
        }
        return false;
    }

    @Override
    public List<String> list(final Path dir) {
        try (Stream<Path> paths = Files.list(dir)) {
            return paths.map((path) -> path.getFileName().toString()).sorted().collect(Collectors.toList());
        } catch (final NoSuchFileException missing) {
            return List.of();
        } catch (final IOException failure) {
            throw FileRefusal.of(dir, "the directory cannot be listed", failure);
        } catch (final UncheckedIOException failure) {
            throw FileRefusal.of(dir, "the directory cannot be listed", failure.getCause());
        }
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        try {
            final FileChannel channel = switch (mode) {
                case READ -> FileChannel.open(path, StandardOpenOption.READ);
                case READ_WRITE -> DirectoryOwner.open(path, UPDATE);
                case CREATE_NEW -> DirectoryOwner.open(path, CREATION, PrivateFiles.fileAttributes(path));
            };
            return new ChannelStorageFile(path, channel, mode != OpenMode.READ);
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be opened", failure);
        }
    }

    @Override
    public void rename(final Path from, final Path to) {
        try (DirectoryOwner.Pinned source = DirectoryOwner.pinName(from); DirectoryOwner.Pinned target = DirectoryOwner.pinName(to)) {
            SharingRetry.run(() -> Files.move(source.path(), target.path(), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
        } catch (final IOException failure) {
            throw FileRefusal.of(from, "the file cannot be renamed to " + to.getFileName(), failure);
        }
    }

    @Override
    public void delete(final Path path) {
        try (DirectoryOwner.Pinned name = DirectoryOwner.pinName(path)) {
            SharingRetry.run(() -> Files.delete(name.path()));
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be deleted", failure);
        }
    }

    @Override
    public void link(final Path existing, final Path link) {
        try {
            DirectoryOwner.createLink(link, existing);
        } catch (final UnsupportedOperationException failure) {
            throw new StorageException(
                StorageException.Kind.UNSUPPORTED, link, "this file system has no hard links", failure);
        } catch (final IOException failure) {
            throw FileRefusal.of(link, "the hard link to " + existing + " cannot be created", failure);
        }
    }

    @Override
    public void forceDirectory(final Path dir) {
        if (!OperatingSystem.CURRENT.syncsDirectories()) {
            return;
        }
        try {
            openAndSync(dir);
        } catch (final IOException failure) {
            throw FileRefusal.of(dir, "the directory cannot be fsynced", failure);
        }
    }

    private static void openAndSync(final Path dir) throws IOException {
        try (FileChannel channel = InterruptedChannels.makeUninterruptible(FileChannel.open(dir, StandardOpenOption.READ))) {
            channel.force(true);
        } catch (final IOException failure) {
            // Only the open can run out of descriptors, so this never repeats a failed fsync.
            if (!FileRefusal.isOutOfDescriptors(failure) || !ProcessDirectoryLock.syncIfLocked(dir)) {
                throw failure;
            }
        }
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        return ProcessDirectoryLock.acquire(dir);
    }

    @Override
    public String lockHolder(final Path dir) {
        return ProcessDirectoryLock.holderOf(dir);
    }

    @Override
    public String bootId() {
        return bootId(KernelFiles.BOOT_ID);
    }

    /**
     * Reads the kernel's boot id. If it is unavailable, returns an id unique to this process, so that every restart counts as a possible power loss.
     */
    static String bootId(final Path file) {
        final String id = KernelFiles.text(file);
        return id.isEmpty() ? UNKNOWN_BOOT : id;
    }

    @Override
    public long reusableBytes(final Path file) {
        try {
            return switch (Files.getFileStore(file).type()) {
                case "ext3", "ext4", "xfs" -> Files.isSymbolicLink(file) ? 0 : Files.size(file);
                default -> 0;
            };
        } catch (final IOException unknown) {
            return 0;
        }
    }

    @Override
    public boolean isUnshared(final Path file) {
        return UnlinkedFile.isUnshared(file);
    }

    @Override
    public long usableSpaceBytes(final Path dir) {
        // Look up the file store, which reads the mount table, only if the result is 0. That value can mean either a full volume or an error.
        final long bytes = dir.toFile().getUsableSpace();
        try {
            return bytes > 0 ? bytes : FileRefusal.usableBytes(Files.getFileStore(dir));
        } catch (final IOException failure) {
            throw FileRefusal.of(dir, "the free space cannot be read", failure);
        }
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.io.system.FileIdentity;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import static io.cairn.wal.io.disk.OwnedPath.ROOT;

/**
 * Decides how root changes another user's directory: what it creates there belongs to the directory's owner and group, and that user cannot redirect
 * a write with a symbolic link. For any other process, each method is the plain call of the JDK. Thread-safe.
 *
 * <p>Crash argument. Nothing is created first and given away later. The one system call that creates a file or directory runs with the owner's
 * {@linkplain FileIdentity identity}, so a kill at any moment leaves nothing of root's. A root that may not take that identity keeps
 * what it creates, and is refused where the owner has files.
 *
 * <p>Links. The directory is {@linkplain OwnedPath resolved}, opened, and then reached only through its descriptor, so replacing a name on the way
 * has no effect. A user's link may lead to a directory of that same user, such as a log on another disk. A link in place of a file is never followed.
 */
public final class DirectoryOwner {
    private static final int STICKY = 0x200;
    private static final int GROUP_OR_OTHERS_WRITE = 0x12;

    /** A path that leads to the same place until it is closed. */
    static final class Pinned implements AutoCloseable {
        private final Path path;
        /** Null if the path needs no descriptor. */
        private final FileChannel channel;
        /** The user, group and mode of the directory. */
        private final int uid;
        private final int gid;
        private final int mode;

        private Pinned(final Path path, final FileChannel channel, final int uid, final int gid, final int mode) {
            this.path = path;
            this.channel = channel;
            this.uid = uid;
            this.gid = gid;
            this.mode = mode;
        }

        Path path() {
            return path;
        }

        /** A sticky directory, such as {@code /tmp}, is there for all users' files. */
        private boolean isGivenAway() {
            return uid != ROOT && (mode & STICKY) == 0;
        }

        private boolean wouldHaveWrongOwner(final Path file) throws IOException {
            return isGivenAway() && uid != (int)Files.getAttribute(file, "unix:uid", LinkOption.NOFOLLOW_LINKS);
        }

        private <T> T create(final FileIdentity.Call<T> creation) throws IOException {
            final T created = FileIdentity.tryCallAs(uid, gid, creation);
            if (created != null) {
                return created;
            }
            // A container may have dropped the capabilities, and its volume often belongs to a user who never opens the store.
            if ((mode & GROUP_OR_OTHERS_WRITE) == 0) {
                if (hasOwnersFile()) {
                    throw new FileSystemException(path.toString(), null, "the directory holds files of user " + uid +
                        ", and root needs native code, CAP_SETUID and CAP_SETGID to create files for that user; run this as that user");
                }
                Fallbacks.report(Fallbacks.DIRECTORY_OWNER, "root keeps what it creates in a directory of user " + uid + ", because giving " +
                    "files away needs native code, CAP_SETUID and CAP_SETGID; if that user is to open them, run 'chown -R " + uid + "' on it");
            }
            return creation.run();
        }

        /** Returns true if the owner uses the directory, so that root's private files could lock that user out. */
        private boolean hasOwnersFile() throws IOException {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(path.getParent())) {
                for (final Path entry : entries) {
                    try {
                        if (Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS) && !wouldHaveWrongOwner(entry)) {
                            return true;
                        }
                    } catch (final NoSuchFileException deleted) {
                        // Another thread has just removed it.
                    }
                }
                return false;
            }
        }

        @Override
        public void close() throws IOException {
            if (channel != null) {
                channel.close();
            }
        }
    }

    private DirectoryOwner() {
    }

    private static boolean isRoot(final Path path) {
        return FileIdentity.IS_ROOT && path.getFileSystem() == FileSystems.getDefault();
    }

    /** Pins the directory of a name, for a call that does not follow a link at that name, such as a rename. */
    static Pinned pinName(final Path path) throws IOException {
        final Path parent = isRoot(path) ? path.toAbsolutePath().getParent() : null;
        final OwnedPath directory = parent == null ? null : OwnedPath.resolve(parent);
        if (directory == null || directory.isRootsAlone()) {
            return new Pinned(path, null, ROOT, ROOT, 0);
        }
        // The dot makes the open fail for anything but a directory.
        final FileChannel channel = InterruptedChannels.open(directory.real().resolve("."), StandardOpenOption.READ);
        try {
            final Path opened = descriptorPath(channel);
            if (!Files.readSymbolicLink(opened).equals(directory.real())) {
                throw new FileSystemException(path.toString(), null, directory.real() + " has just been moved or replaced; run this again");
            }
            final Map<String, Object> status = Files.readAttributes(opened, "unix:uid,gid,mode");
            directory.checkLinks((int)status.get("uid"));
            return new Pinned(opened.resolve(path.getFileName()), channel, (int)status.get("uid"), (int)status.get("gid"), (int)status.get("mode"));
        } catch (final IOException | RuntimeException failure) {
            channel.close();
            throw failure;
        }
    }

    /** Pins an existing file, for a call that would follow a link, such as {@code chmod}. */
    static Pinned pinFile(final Path file) throws IOException {
        try (Pinned name = pinName(file)) {
            if (name.channel == null) {
                return name;
            }
            final FileChannel channel = openExisting(name, Set.of(StandardOpenOption.READ));
            return new Pinned(descriptorPath(channel), channel, name.uid, name.gid, name.mode);
        }
    }

    private static Path descriptorPath(final FileChannel channel) {
        return Path.of("/proc/self/fd/" + new CachedChannel(channel).descriptor());
    }

    /** Returns the path without links, for another program that is to change it. */
    static Path realPath(final Path path) throws IOException {
        if (!isRoot(path)) {
            return path.toRealPath();
        }
        final OwnedPath resolved = OwnedPath.resolve(path);
        resolved.checkLinks((int)Files.getAttribute(resolved.real(), "unix:uid", LinkOption.NOFOLLOW_LINKS));
        return resolved.real();
    }

    /** Like {@link FileChannel#open}, for a file that is to be written. */
    public static FileChannel open(final Path path, final Set<? extends OpenOption> options, final FileAttribute<?>... attributes)
        throws IOException {
        try (Pinned name = pinName(path)) {
            final boolean isNew = options.contains(StandardOpenOption.CREATE_NEW);
            if (!name.isGivenAway()) {
                return FileChannel.open(name.path, options, attributes);
            }
            if (isNew || options.contains(StandardOpenOption.CREATE) && !Files.exists(name.path, LinkOption.NOFOLLOW_LINKS)) {
                final Set<OpenOption> exclusive = new HashSet<>(options);
                exclusive.add(StandardOpenOption.CREATE_NEW);
                try {
                    return name.create(() -> FileChannel.open(name.path, exclusive, attributes));
                } catch (final FileAlreadyExistsException raced) {
                    if (isNew) {
                        throw raced;
                    }
                }
            }
            return openExisting(name, options);
        }
    }

    private static FileChannel openExisting(final Pinned name, final Set<? extends OpenOption> options) throws IOException {
        final Set<OpenOption> existing = new HashSet<>(options);
        existing.remove(StandardOpenOption.CREATE);
        existing.add(LinkOption.NOFOLLOW_LINKS);
        try {
            return FileChannel.open(name.path, existing);
        } catch (final IOException failure) {
            if (Files.isSymbolicLink(name.path)) {
                throw new FileSystemException(name.path.toString(), null,
                    "it is a symbolic link in a directory of user " + name.uid + ", which root does not write through; run this as that user");
            }
            throw failure;
        }
    }

    /** Like {@link Files#createDirectory}. */
    public static void createDirectory(final Path dir, final FileAttribute<?>... attributes) throws IOException {
        try (Pinned name = pinName(dir)) {
            if (name.isGivenAway()) {
                name.create(() -> Files.createDirectory(name.path, attributes));
            } else {
                Files.createDirectory(name.path, attributes);
            }
        }
    }

    /** Like {@link Files#createDirectories}. */
    public static Path createDirectories(final Path dir, final FileAttribute<?>... attributes) throws IOException {
        if (!isRoot(dir)) {
            return Files.createDirectories(dir, attributes);
        }
        if (!Files.isDirectory(dir)) {
            final Path parent = dir.toAbsolutePath().getParent();
            if (!Files.exists(parent)) {
                createDirectories(parent, attributes);
            }
            try {
                createDirectory(dir, attributes);
            } catch (final FileAlreadyExistsException raced) {
                if (!Files.isDirectory(dir)) {
                    throw raced;
                }
            }
        }
        return dir;
    }

    /** Like {@link Files#createLink}, but refuses a file of another owner than a new one would get. The caller must then make a copy. */
    static void createLink(final Path link, final Path existing) throws IOException {
        try (Pinned name = pinName(link)) {
            if (name.wouldHaveWrongOwner(existing)) {
                throw new FileSystemException(link.toString(), null, "that file does not belong to the owner of this directory");
            }
            Files.createLink(name.path, existing);
        }
    }

    /** Returns true if other code, such as a state machine, has created this file, and it lacks the owner that this class would have given it. */
    public static boolean hasWrongOwner(final Path file) {
        try (Pinned name = pinName(file)) {
            return name.wouldHaveWrongOwner(name.path);
        } catch (final IOException failure) {
            throw FileRefusal.of(file, "the file's owner cannot be looked up", failure);
        }
    }

    /** Like {@link Files#deleteIfExists}. */
    public static void deleteIfExists(final Path path) throws IOException {
        try (Pinned name = pinName(path)) {
            Files.deleteIfExists(name.path);
        } catch (final NoSuchFileException noDirectory) {
            // Then there is no such file either.
        }
    }
}

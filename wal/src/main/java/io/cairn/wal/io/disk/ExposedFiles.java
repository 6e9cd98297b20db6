package io.cairn.wal.io.disk;

import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.platform.PrivateFiles;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Set;

import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

/**
 * Takes an existing file away from other users before it gets new data. An earlier release, or a copy made with {@code cp}, leaves such files
 * readable by all. A group that may write the file keeps its rights, because the store is then used through that group, as under Kubernetes'
 * {@code fsGroup}.
 *
 * <p>Only a file's owner may change its mode, so any other process replaces the file with a copy of its own.
 *
 * <p>Crash argument. The copy is fsynced before it is renamed, so the name always has the whole contents. If a crash undoes the rename or the change
 * of mode, the next open repeats it, and deletes an unfinished copy.
 */
public final class ExposedFiles {
    private static final String COPY_NAME = ".private.tmp";

    private ExposedFiles() {
    }

    /** Implements {@link io.cairn.wal.io.StorageIo#makePrivate} for a real file. */
    public static void makePrivate(final Path file) {
        final PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        try {
            final PosixFileAttributes attributes = view == null ? null : view.readAttributes();
            if (attributes == null || !attributes.isRegularFile() || isPrivate(attributes.permissions())) {
                return;
            }
            try (DirectoryOwner.Pinned pinned = DirectoryOwner.pinFile(file)) {
                restrict(pinned.path(), file, attributes);
            }
        } catch (final IOException failure) {
            // A store must open on a full disk, and with a bad sector. The next open tries again.
            Fallbacks.report("exposed-files", "other users may be able to read what is written to " + file + ", which cannot be made private (" +
                FileRefusal.reason(file, failure) + "); run 'chmod o= " + file.getParent() + "' as its owner");
        }
    }

    private static void restrict(final Path pinned, final Path file, final PosixFileAttributes attributes) throws IOException {
        try {
            Files.setPosixFilePermissions(pinned, privateMode(attributes.permissions()));
        } catch (final IOException notOwner) {
            // If this process may not write the file either, the open must fail and say so.
            if (Files.isWritable(file)) {
                replaceWithCopy(file, attributes);
            }
        }
    }

    private static boolean isPrivate(final Set<PosixFilePermission> mode) {
        return !mode.contains(OTHERS_READ) && (!mode.contains(GROUP_READ) || mode.contains(GROUP_WRITE));
    }

    private static Set<PosixFilePermission> privateMode(final Set<PosixFilePermission> mode) {
        final Set<PosixFilePermission> kept = EnumSet.copyOf(mode);
        kept.removeAll(EnumSet.of(OTHERS_READ, OTHERS_WRITE, OTHERS_EXECUTE));
        if (!kept.contains(GROUP_WRITE)) {
            kept.remove(GROUP_READ);
        }
        return kept;
    }

    /** Does nothing on a file system without modes, where a copy would be no more private. */
    static void replaceWithCopy(final Path file, final PosixFileAttributes attributes) throws IOException {
        final Path copy = file.resolveSibling(COPY_NAME);
        DirectoryOwner.deleteIfExists(copy);
        try (FileChannel channel = InterruptedChannels.makeUninterruptible(
            DirectoryOwner.open(copy, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), PrivateFiles.fileAttributes(copy)));
            OutputStream out = Channels.newOutputStream(channel)) {
            final PosixFileAttributeView view = Files.getFileAttributeView(copy, PosixFileAttributeView.class);
            if (!isPrivate(view.readAttributes().permissions())) {
                return;
            }
            if (attributes.permissions().contains(GROUP_WRITE)) {
                view.setGroup(attributes.group());
                view.setPermissions(privateMode(attributes.permissions()));
            }
            Files.copy(file, out);
            channel.force(true);
            Files.move(copy, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            DirectoryOwner.deleteIfExists(copy);
        }
    }
}

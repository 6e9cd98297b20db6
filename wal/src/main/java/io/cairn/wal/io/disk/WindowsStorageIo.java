package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Emulates renaming and deleting files that this process has open or mapped, which Windows does not allow.
 * <ul>
 * <li>An open file is transparently closed, renamed and reopened. The same happens if its directory is renamed.</li>
 * <li>An open file that is deleted gets a hidden name until it is closed. If its directory is deleted, it moves to the parent directory.</li>
 * <li>A mapped file cannot move. Its rename or delete becomes a {@link PendingRename}, which is completed once the file is unmapped.</li>
 * </ul>
 * Crash argument. Each rename or delete is still a single atomic directory change. The next process that locks the directory, or a directory above
 * it, completes the pending renames and deletes the hidden files. A process that only reads follows the marker files.
 *
 * <p>Thread-safe. This object's monitor guards the file names, and reads and writes do not acquire it.
 */
public final class WindowsStorageIo extends ForwardingStorageIo {
    private static final String HIDDEN_SUFFIX = ".cairn-deleted";

    private final StorageIo system;
    private final List<MovableFile> handles = new ArrayList<>();
    private final List<PendingRename> pending = new ArrayList<>();
    private final List<Path> lockedDirectories = new ArrayList<>();

    public WindowsStorageIo(final StorageIo system) {
        super(system);
        this.system = system;
    }

    private static Path absolute(final Path path) {
        return path.toAbsolutePath().normalize();
    }

    private static boolean isHidden(final Path path) {
        return path.toString().endsWith(HIDDEN_SUFFIX);
    }

    private boolean isOpen(final Path stored) {
        return handles.stream().anyMatch(handle -> handle.storedPath().equals(stored));
    }

    private boolean isMapped(final Path stored) {
        return handles.stream().anyMatch(handle -> handle.isMapped() && handle.storedPath().equals(stored));
    }

    private boolean isInLockedDirectory(final Path path) {
        return lockedDirectories.stream().anyMatch(path::startsWith);
    }

    /**
     * Returns the path at which the operating system stores, or would create, the file that Cairn knows by {@code path}. Returns null if that path is
     * still occupied by a file with a pending rename or delete.
     */
    private Path storedPath(final Path path) {
        final Path name = absolute(path);
        completeUnmapped(name.getParent());
        for (final PendingRename rename : pending) {
            if (rename.hasTarget(name)) {
                return rename.stored();
            }
        }
        if (pending.stream().anyMatch(rename -> rename.stored().equals(name))) {
            return null;
        }
        return isInLockedDirectory(name) || name.getParent() == null || system.exists(name) ? name : PendingRename.storedPath(system, name);
    }

    private Path requireExisting(final Path path) {
        final Path stored = storedPath(path);
        if (stored == null) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, "there is no such file");
        }
        return stored;
    }

    private Path requireVacant(final Path path) {
        final Path stored = storedPath(path);
        if (!absolute(path).equals(stored)) {
            throw new StorageException(StorageException.Kind.EXISTS, path, "a file of this name is still mapped; close whatever uses it");
        }
        return stored;
    }

    @Override
    public synchronized boolean exists(final Path path) {
        final Path stored = storedPath(path);
        return stored != null && system.exists(stored);
    }

    @Override
    public synchronized List<String> list(final Path dir) {
        List<String> listed = system.list(dir);
        if (isInLockedDirectory(absolute(dir))) {
            listed = PendingRename.completeOthers(system, dir, listed, pending) ? system.list(dir) : listed;
            deleteHidden(absolute(dir), listed);
        }
        return PendingRename.visibleNames(dir, listed).stream().filter(name -> !name.endsWith(HIDDEN_SUFFIX)).toList();
    }

    @Override
    public synchronized StorageFile open(final Path path, final OpenMode mode) {
        final MovableFile handle = new MovableFile(
            this, system, path, mode == OpenMode.CREATE_NEW ? requireVacant(path) : requireExisting(path), mode);
        handles.add(handle);
        return handle;
    }

    @Override
    public synchronized void rename(final Path from, final Path to) {
        final Path stored = requireExisting(from);
        if (!isMapped(stored)) {
            move(stored, requireVacant(to));
            return;
        }
        if (!stored.getParent().equals(absolute(to).getParent()) || system.exists(requireVacant(to))) {
            throw new StorageException(StorageException.Kind.UNSUPPORTED, from, "a mapped file cannot replace another or leave its directory");
        }
        defer(new PendingRename(stored, to.getFileName().toString()));
    }

    /**
     * Renames a file or directory, closing the affected handles first and reopening them at their new paths. Unlike on POSIX, the readers of a
     * replaced file then read its replacement.
     */
    private void move(final Path from, final Path to) {
        final List<MovableFile> moving = handles.stream().filter(handle -> !handle.isMapped() && handle.storedPath().startsWith(from)).toList();
        final List<MovableFile> replaced = handles.stream().filter(handle -> handle.isUnmappedReader() && handle.storedPath().equals(to)).toList();
        try {
            moving.forEach(MovableFile::closeHandle);
            replaced.forEach(MovableFile::closeHandle);
            system.rename(from, to);
            moving.forEach(handle -> handle.storedPath(to.resolve(from.relativize(handle.storedPath()))));
        } finally {
            moving.forEach(MovableFile::tryReopen);
            replaced.forEach(MovableFile::tryReopen);
        }
    }

    private void defer(final PendingRename rename) {
        final PendingRename earlier = pending.stream().filter(each -> each.stored().equals(rename.stored())).findFirst().orElse(null);
        if (earlier == null) {
            system.open(rename.marker(), OpenMode.CREATE_NEW).close();
        } else {
            system.rename(earlier.marker(), rename.marker());
            pending.remove(earlier);
        }
        pending.add(rename);
    }

    private void completeUnmapped(final Path dir) {
        for (final PendingRename rename : List.copyOf(pending)) {
            if (rename.stored().getParent().equals(dir) && !isMapped(rename.stored()) && !(rename.isDelete() && isOpen(rename.stored()))) {
                rename.complete(system, this::move);
                pending.remove(rename);
            }
        }
    }

    @Override
    public synchronized void delete(final Path path) {
        final Path stored = requireExisting(path);
        if (isMapped(stored)) {
            defer(new PendingRename(stored, ""));
        } else if (isOpen(stored)) {
            hide(stored, stored.getParent());
        } else {
            deleteUnused(stored);
        }
    }

    private void deleteUnused(final Path stored) {
        for (final MovableFile handle : handles) {
            if (isHidden(handle.storedPath()) && handle.storedPath().getParent().equals(stored)) {
                hide(handle.storedPath(), stored.getParent());
            }
        }
        try {
            system.delete(stored);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.EXISTS) {
                throw failure;
            }
            // The directory may contain only hidden files that an earlier process left behind, so delete those and retry.
            deleteHidden(stored, system.list(stored));
            system.delete(stored);
        }
    }

    private void hide(final Path stored, final Path dir) {
        final List<String> names = system.list(dir);
        deleteHidden(dir, names);
        int number = 0;
        while (names.contains(number + HIDDEN_SUFFIX)) {
            number++;
        }
        move(stored, dir.resolve(number + HIDDEN_SUFFIX));
    }

    private void deleteHidden(final Path dir, final List<String> names) {
        names.stream().filter(name -> name.endsWith(HIDDEN_SUFFIX)).map(dir::resolve).forEach(this::deleteIfClosed);
    }

    private void deleteIfClosed(final Path hidden) {
        try {
            if (!isOpen(hidden)) {
                system.delete(hidden);
            }
        } catch (final StorageException failure) {
            // The hidden file only wastes space. The delete is retried when its directory is next listed.
        }
    }

    /** Called after a handle is closed or one of its regions is unmapped, to complete the renames and deletes that were waiting for that. */
    synchronized void onReleased(final MovableFile handle) {
        handles.removeIf(MovableFile::isClosedAndUnmapped);
        if (isHidden(handle.storedPath())) {
            deleteIfClosed(handle.storedPath());
        }
        try {
            completeUnmapped(handle.storedPath().getParent());
        } catch (final StorageException failure) {
            // The marker stays valid. The next use of a name in this directory retries the change, and reports the error if that fails.
        }
    }

    @Override
    public synchronized void link(final Path existing, final Path link) {
        system.link(requireExisting(existing), requireVacant(link));
    }

    @Override
    public synchronized DirectoryLock lock(final Path dir) {
        final DirectoryLock lock = PendingRename.lockAndComplete(system, dir, pending);
        final AtomicBoolean isHeld = new AtomicBoolean(true);
        lockedDirectories.add(absolute(dir));
        return () -> {
            synchronized (this) {
                if (isHeld.getAndSet(false)) {
                    lockedDirectories.remove(absolute(dir));
                }
            }
            lock.close();
        };
    }

    @Override
    public synchronized long reusableBytes(final Path file) {
        return system.reusableBytes(requireExisting(file));
    }

    /** The JDK does not tell the number of links on Windows. */
    @Override
    public boolean hasOtherLinks(final Path file) {
        return false;
    }

    @Override
    public synchronized boolean isUnshared(final Path file) {
        final Path stored = storedPath(file);
        return stored != null && !isOpen(stored) && system.isUnshared(stored);
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Lets a guard refuse each operation on a path. It is asked again before an answer that says "missing" or "durable", because the path may have come
 * to name another place during the call. Open files are not affected. Thread-safe if the guard is.
 */
public final class GuardedStorageIo extends ForwardingStorageIo {
    private final StorageIo target;
    private final Consumer<Path> guard;

    public GuardedStorageIo(final StorageIo target, final Consumer<Path> guard) {
        super(target);
        this.target = target;
        this.guard = guard;
    }

    @Override
    public void createDirectories(final Path dir) {
        guard.accept(dir);
        super.createDirectories(dir);
    }

    @Override
    public void createDirectory(final Path dir) {
        guard.accept(dir);
        super.createDirectory(dir);
    }

    @Override
    public boolean exists(final Path path) {
        guard.accept(path);
        final boolean exists = super.exists(path);
        if (!exists) {
            guard.accept(path);
        }
        return exists;
    }

    @Override
    public List<String> list(final Path dir) {
        guard.accept(dir);
        final List<String> names = super.list(dir);
        guard.accept(dir);
        return names;
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        guard.accept(path);
        try {
            return target.open(path, mode);
        } catch (final StorageException failure) {
            guard.accept(path);
            throw failure;
        }
    }

    @Override
    public void rename(final Path from, final Path to) {
        guard.accept(to);
        super.rename(from, to);
    }

    @Override
    public void delete(final Path path) {
        guard.accept(path);
        super.delete(path);
    }

    @Override
    public void link(final Path existing, final Path link) {
        guard.accept(link);
        super.link(existing, link);
    }

    @Override
    public void forceDirectory(final Path dir) {
        guard.accept(dir);
        super.forceDirectory(dir);
        guard.accept(dir);
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;

/** Passes the file operations on to another file system, so that a subclass overrides only those that it changes. Hints are not passed on. */
public abstract class ForwardingStorageIo implements StorageIo {
    private final StorageIo target;

    protected ForwardingStorageIo(final StorageIo target) {
        this.target = target;
    }

    /** @hidden */
    @Override
    public boolean isSimulated() {
        return target.isSimulated();
    }

    @Override
    public void createDirectories(final Path dir) {
        target.createDirectories(dir);
    }

    @Override
    public void createDirectory(final Path dir) {
        target.createDirectory(dir);
    }

    @Override
    public boolean isRegularFile(final Path path) {
        return target.isRegularFile(path);
    }

    @Override
    public boolean exists(final Path path) {
        return target.exists(path);
    }

    @Override
    public List<String> list(final Path dir) {
        return target.list(dir);
    }

    @Override
    public void rename(final Path from, final Path to) {
        target.rename(from, to);
    }

    @Override
    public void delete(final Path path) {
        target.delete(path);
    }

    @Override
    public void link(final Path existing, final Path link) {
        target.link(existing, link);
    }

    @Override
    public void forceDirectory(final Path dir) {
        target.forceDirectory(dir);
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        return target.lock(dir);
    }

    @Override
    public String lockHolder(final Path dir) {
        return target.lockHolder(dir);
    }

    @Override
    public String bootId() {
        return target.bootId();
    }

    @Override
    public long usableSpaceBytes(final Path dir) {
        return target.usableSpaceBytes(dir);
    }

    @Override
    public long reusableBytes(final Path file) {
        return target.reusableBytes(file);
    }

    @Override
    public boolean isUnshared(final Path file) {
        return target.isUnshared(file);
    }

    @Override
    public boolean hasOtherLinks(final Path file) {
        return target.hasOtherLinks(file);
    }

    @Override
    public int damageRunBytes() {
        return target.damageRunBytes();
    }

    @Override
    public long randomId() {
        return target.randomId();
    }
}

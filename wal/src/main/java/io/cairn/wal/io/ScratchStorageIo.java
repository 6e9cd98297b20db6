package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * A private, writable view of one directory. Writes, renames and deletes affect only this object, so production code such as recovery can be dry-run
 * on a real directory.
 *
 * <p>If a file can be mapped copy-on-write, only its modified pages use memory. Otherwise the entire file is copied. Nothing is durable, and no
 * faults are injected. Not thread-safe. Close this only after everything that was opened through it has been closed.
 *
 * @hidden
 */
public final class ScratchStorageIo implements StorageIo, AutoCloseable {
    private final StorageIo original;
    private final Path dir;
    private final TreeMap<String, ScratchFile> files = new TreeMap<>();
    private final List<ScratchFile> opened = new ArrayList<>();

    /**
     * Lists the directory's files. Their contents are loaded when they are first opened.
     *
     * @param original the file system that holds the directory.
     * @param dir the only directory that this view contains.
     */
    public ScratchStorageIo(final StorageIo original, final Path dir) {
        this.original = original;
        this.dir = dir;
        for (final String name : original.list(dir)) {
            files.put(name, null);
        }
    }

    private static String name(final Path path) {
        return path.getFileName().toString();
    }

    @Override
    public void createDirectories(final Path made) {
        // The view's only directory already exists.
    }

    @Override
    public boolean exists(final Path path) {
        return path.equals(dir) || files.containsKey(name(path));
    }

    @Override
    public List<String> list(final Path listed) {
        return List.copyOf(files.keySet());
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        final String name = name(path);
        if (mode == OpenMode.CREATE_NEW ? files.containsKey(name) : !files.containsKey(name)) {
            throw new StorageException(
                mode == OpenMode.CREATE_NEW ? StorageException.Kind.EXISTS : StorageException.Kind.NOT_FOUND, path, "the file cannot be opened");
        }
        ScratchFile file = files.get(name);
        if (file == null) {
            file = mode == OpenMode.CREATE_NEW ? new ScratchFile(path) : ScratchFile.copyOf(original, path);
            opened.add(file);
            files.put(name, file);
        }
        return file;
    }

    @Override
    public void rename(final Path from, final Path to) {
        if (!files.containsKey(name(from))) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, from, "the file cannot be renamed");
        }
        // Load the contents first, because the original directory does not have the file under its new name.
        open(from, OpenMode.READ);
        files.put(name(to), files.remove(name(from)));
    }

    @Override
    public void delete(final Path path) {
        if (!files.containsKey(name(path))) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, "the file cannot be deleted");
        }
        files.remove(name(path));
    }

    @Override
    public void link(final Path existing, final Path link) {
        throw new StorageException(StorageException.Kind.UNSUPPORTED, link, "there are no hard links here");
    }

    @Override
    public void forceDirectory(final Path forced) {
        // Scratch files are never durable, so there is nothing to sync.
    }

    @Override
    public DirectoryLock lock(final Path locked) {
        return () -> {
        };
    }

    @Override
    public String lockHolder(final Path locked) {
        return null;
    }

    @Override
    public String bootId() {
        return original.bootId();
    }

    @Override
    public long usableSpaceBytes(final Path asked) {
        return Long.MAX_VALUE;
    }

    @Override
    public void close() {
        opened.forEach(ScratchFile::freeMemory);
        opened.clear();
        files.clear();
    }
}

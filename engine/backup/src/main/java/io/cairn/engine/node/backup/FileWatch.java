package io.cairn.engine.node.backup;

import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The files that the restore points of a following backup consist of, as they were when the follower last wrote or verified them. */
public final class FileWatch {
    private final StorageIo io;
    private final Path dir;
    private final Map<Path, FileStamp> stamps = new TreeMap<>();

    FileWatch(final StorageIo io, final Path dir) {
        this.io = io;
        this.dir = dir;
    }

    /** Watches the files of this catalogue and no others. A file that was watched before keeps its stamp, so that no change is overlooked. */
    public void watch(final BackupCatalog catalog) {
        final Set<Path> paths = new HashSet<>();
        Optional.of(dir.resolve(CatalogFile.FILE_NAME)).filter(io::exists).ifPresent(paths::add);
        catalog.snapshots().values().stream().flatMap(top -> catalog.archive().chain(top.name()).stream()).distinct().flatMap(catalog::filesOf)
            .forEach(paths::add);
        catalog.log().files().forEach(file -> paths.add(file.path()));
        stamps.keySet().retainAll(paths);
        paths.forEach(this::add);
    }

    public void add(final Path file) {
        stamps.computeIfAbsent(file, path -> FileStamp.of(io, path));
    }

    /** Takes note that the writer itself has replaced a file. */
    void onReplaced(final Path file) {
        stamps.computeIfPresent(file, (path, earlier) -> FileStamp.of(io, path));
    }

    /** Stops watching a file, or all files in a directory. */
    public void remove(final Path path) {
        if (stamps.remove(path) == null) {
            stamps.keySet().removeIf(file -> file.startsWith(path));
        }
    }

    /** Describes the first file that is missing or has changed, or returns null. */
    public String findChange() {
        for (final Map.Entry<Path, FileStamp> watched : stamps.entrySet()) {
            final FileStamp now = FileStamp.of(io, watched.getKey());
            if (now == FileStamp.MISSING || !now.equals(watched.getValue())) {
                return watched.getKey() + (now == FileStamp.MISSING ? " was deleted" : " was changed");
            }
        }
        return stamps.isEmpty() || BackupInfo.read(io, dir) != null ? null : dir.resolve(BackupInfo.FILE_NAME) + " was deleted or changed";
    }
}

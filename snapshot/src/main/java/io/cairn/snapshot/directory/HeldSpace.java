package io.cairn.snapshot.directory;

import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The disk space that a reader keeps from a running node, by having the files of deleted snapshots open.
 *
 * @param deleted the names of those snapshots. It is empty while the volume has ample space, whatever is deleted.
 */
public record HeldSpace(Set<String> deleted, long deletedBytes, long freeBytes) {
    /** @param openBytes the length of the reader's open files, by the name of their snapshot. */
    public static HeldSpace measure(final StorageIo io, final Path dir, final Map<String, Long> openBytes) {
        final long freeBytes = openBytes.isEmpty() ? Long.MAX_VALUE : io.usableSpaceBytes(dir);
        if (freeBytes / 2 >= openBytes.values().stream().mapToLong(Long::longValue).sum()) {
            return new HeldSpace(Set.of(), 0, freeBytes);
        }
        final Set<String> deleted = new HashSet<>(openBytes.keySet());
        io.list(dir).forEach(deleted::remove);
        return new HeldSpace(deleted, deleted.stream().mapToLong(openBytes::get).sum(), freeBytes);
    }

    /** Returns true if a reader that the node does not know of must close those files. */
    public boolean isNeededByNode() {
        return deletedBytes > freeBytes;
    }
}

package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * A rename or delete that waits until its file is unmapped. It is recorded by an empty marker beside the file, named
 * {@code STORED~NAME.cairn-rename}. Each further rename of the file renames the marker, so it is as atomic as a real one.
 * <p>
 * Crash: a marker without its file means nothing. {@link #complete} makes the real change durable before it deletes the marker, so the file never
 * falls back to its stored name. It makes that delete durable too, so the marker never applies to a later file of the stored name.
 *
 * @param stored path that the file has in the operating system.
 * @param name   that it has for Cairn, in the same directory; empty if it is deleted.
 */
record PendingRename(Path stored, String name) {
    private static final String SUFFIX = ".cairn-rename";
    private static final char SEPARATOR = '~';

    /** @return what the markers among the names of a directory record, whether or not their files exist. */
    static List<PendingRename> among(final Path dir, final List<String> names) {
        final List<PendingRename> found = new ArrayList<>();
        for (final String marker : names) {
            final int separator = marker.indexOf(SEPARATOR);
            if (marker.endsWith(SUFFIX) && separator > 0) {
                found.add(new PendingRename(
                    dir.resolve(marker.substring(0, separator)), marker.substring(separator + 1, marker.length() - SUFFIX.length())));
            }
        }
        return found;
    }

    /** @return the sorted names that Cairn sees in a directory for which the system lists these. */
    static List<String> visible(final Path dir, final List<String> listed) {
        final List<PendingRename> renames = among(dir, listed);
        if (renames.isEmpty()) {
            return listed;
        }
        final Set<String> names = new TreeSet<>(listed);
        for (final PendingRename rename : renames) {
            names.remove(rename.marker().getFileName().toString());
            if (names.remove(rename.stored.getFileName().toString()) && !rename.isDelete()) {
                names.add(rename.name);
            }
        }
        return List.copyOf(names);
    }

    /** @return where the file is whose marker gives it this absolute path; the path itself if there is none. */
    static Path storedPath(final StorageIo system, final Path path) {
        return among(path.getParent(), system.list(path.getParent())).stream()
            .filter(rename -> rename.isAt(path)).map(PendingRename::stored).findFirst().orElse(path);
    }

    /**
     * Locks a directory, and completes what an earlier process has left in it.
     *
     * @param own renames of this process, which stay pending.
     */
    static DirectoryLock lockAndComplete(final StorageIo system, final Path dir, final List<PendingRename> own) {
        final DirectoryLock lock = system.lock(dir);
        try {
            completeOthers(system, dir, system.list(dir), own);
            return lock;
        } catch (final RuntimeException failure) {
            lock.close();
            throw failure;
        }
    }

    /** @return true if there were any. */
    static boolean completeOthers(final StorageIo system, final Path dir, final List<String> names, final List<PendingRename> own) {
        final List<PendingRename> others = among(dir.toAbsolutePath().normalize(), names);
        others.removeAll(own);
        others.forEach(pending -> pending.complete(system, system::rename));
        return !others.isEmpty();
    }

    boolean isDelete() {
        return name.isEmpty();
    }

    /** @return whether the file is known to Cairn by this absolute path. */
    boolean isAt(final Path path) {
        return !isDelete() && stored.resolveSibling(name).equals(path);
    }

    Path marker() {
        return stored.resolveSibling(stored.getFileName().toString() + SEPARATOR + name + SUFFIX);
    }

    /** Can be repeated after a failure at any step. */
    void complete(final StorageIo system, final BiConsumer<Path, Path> rename) {
        if (system.exists(stored)) {
            if (isDelete()) {
                system.delete(stored);
            } else {
                rename.accept(stored, stored.resolveSibling(name));
            }
        }
        system.forceDirectory(stored.getParent());
        if (system.exists(marker())) {
            system.delete(marker());
        }
        system.forceDirectory(stored.getParent());
    }
}

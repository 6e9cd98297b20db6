package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * A rename or delete that is deferred until its file is unmapped. It is recorded by an empty marker file in the same directory, named
 * {@code STORED~NAME.cairn-rename}. Each further rename of the file renames the marker, which is as atomic as a real rename.
 *
 * <p>Crash argument. A marker without its file is ignored. {@link #complete} makes the real change durable before it deletes the marker, so the file
 * never reverts to its stored name. It also makes the marker's deletion durable, so the marker never applies to a later file with that stored name.
 *
 * @param stored the path under which the operating system stores the file.
 * @param name the name by which Cairn knows the file, in the same directory, or an empty string if the file is deleted.
 */
public record PendingRename(Path stored, String name) {
    private static final String SUFFIX = ".cairn-rename";
    private static final char SEPARATOR = '~';

    /** Parses the markers among a directory's file names, whether or not their files exist. */
    static List<PendingRename> parseMarkers(final Path dir, final List<String> names) {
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

    /** Applies the pending renames and deletes to a directory listing, and returns the sorted names that Cairn should see. */
    public static List<String> visibleNames(final Path dir, final List<String> listed) {
        final List<PendingRename> renames = parseMarkers(dir, listed);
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

    /** Returns the stored path of the file that has a pending rename to this absolute path, or the path itself if there is none. */
    public static Path storedPath(final StorageIo system, final Path path) {
        return parseMarkers(path.getParent(), system.list(path.getParent())).stream()
            .filter(rename -> rename.hasTarget(path)).map(PendingRename::stored).findFirst().orElse(path);
    }

    /**
     * Locks a directory and completes the pending renames that an earlier process left in it.
     *
     * @param own the pending renames of this process, which stay pending.
     */
    public static DirectoryLock lockAndComplete(final StorageIo system, final Path dir, final List<PendingRename> own) {
        final DirectoryLock lock = system.lock(dir);
        try {
            completeOthers(system, dir, system.list(dir), own);
            return lock;
        } catch (final RuntimeException failure) {
            lock.close();
            throw failure;
        }
    }

    /** Completes a directory's pending renames, except for those in {@code own}. Returns true if there were any. */
    static boolean completeOthers(final StorageIo system, final Path dir, final List<String> names, final List<PendingRename> own) {
        final List<PendingRename> others = parseMarkers(dir.toAbsolutePath().normalize(), names);
        others.removeAll(own);
        others.forEach(pending -> pending.complete(system, system::rename));
        return !others.isEmpty();
    }

    boolean isDelete() {
        return name.isEmpty();
    }

    /** Returns true if this rename gives its file the given absolute path. */
    boolean hasTarget(final Path path) {
        return !isDelete() && stored.resolveSibling(name).equals(path);
    }

    Path marker() {
        return stored.resolveSibling(stored.getFileName().toString() + SEPARATOR + name + SUFFIX);
    }

    /** Carries out the rename or delete durably, then removes the marker. It is safe to repeat after a failure at any step. */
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

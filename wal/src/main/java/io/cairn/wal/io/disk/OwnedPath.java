package io.cairn.wal.io.disk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A path as root has resolved it, name by name, to learn which other users decide where it leads.
 *
 * @param real the absolute path without links.
 * @param isRootsAlone true if every directory and link on the way belongs to root.
 * @param links a link on the way for each other user who owns one, by user id.
 */
record OwnedPath(Path real, boolean isRootsAlone, Map<Integer, Path> links) {
    static final int ROOT = 0;

    private static final int LINKS_MAX = 40;
    private static final int TYPE_MASK = 0xF000;
    private static final int TYPE_LINK = 0xA000;
    private static final int REMEMBERED_MAX = 256;
    /**
     * Directories that root alone has been seen to reach, by real path, with their file keys. No other user can change the way to one, so a look at
     * the directory itself then stands for a look at every name. That saves a fifth of a checkpoint's time.
     */
    private static final Map<Path, Object> ROOTS_OWN = new ConcurrentHashMap<>();

    static OwnedPath resolve(final Path path) throws IOException {
        final Path absolute = path.toAbsolutePath();
        final Object known = ROOTS_OWN.get(absolute);
        if (known != null && known.equals(keyIfRoots(absolute))) {
            return new OwnedPath(absolute, true, Map.of());
        }
        final OwnedPath resolved = walk(path, absolute);
        final Object key = resolved.isRootsAlone && resolved.real.equals(absolute) ? keyIfRoots(absolute) : null;
        if (ROOTS_OWN.size() >= REMEMBERED_MAX) {
            ROOTS_OWN.clear();
        }
        ROOTS_OWN.compute(absolute, (same, earlier) -> key);
        return resolved;
    }

    private static Object keyIfRoots(final Path directory) throws IOException {
        final Map<String, Object> status = Files.readAttributes(directory, "unix:uid,fileKey", LinkOption.NOFOLLOW_LINKS);
        return (int)status.get("uid") == ROOT ? status.get("fileKey") : null;
    }

    private static OwnedPath walk(final Path path, final Path absolute) throws IOException {
        final Deque<Path> names = new ArrayDeque<>();
        final Map<Integer, Path> links = new HashMap<>();
        pushNames(absolute, names);
        Path real = absolute.getRoot();
        boolean isRootsAlone = true;
        int linkCount = 0;
        while (!names.isEmpty()) {
            final Path next = real.resolve(names.pop()).normalize();
            final Map<String, Object> status = status(next);
            final int uid = (int)status.get("uid");
            isRootsAlone &= uid == ROOT;
            if (((int)status.get("mode") & TYPE_MASK) != TYPE_LINK) {
                real = next;
                continue;
            }
            final Path target = Files.readSymbolicLink(next);
            if (++linkCount > LINKS_MAX || !status.equals(status(next))) {
                throw new FileSystemException(path.toString(), null, "the symbolic link " + next + " loops or has just changed");
            }
            if (uid != ROOT) {
                links.put(uid, next);
            }
            pushNames(target, names);
            real = target.isAbsolute() ? target.getRoot() : real;
        }
        return new OwnedPath(real, isRootsAlone, links);
    }

    private static Map<String, Object> status(final Path path) throws IOException {
        return Files.readAttributes(path, "unix:uid,mode,ino,ctime", LinkOption.NOFOLLOW_LINKS);
    }

    private static void pushNames(final Path path, final Deque<Path> names) {
        for (int i = path.getNameCount() - 1; i >= 0; i--) {
            names.push(path.getName(i));
        }
    }

    /** Throws if a user's link has led to something that is not that user's own. */
    void checkLinks(final int ownerUid) throws FileSystemException {
        for (final Map.Entry<Integer, Path> link : links.entrySet()) {
            if (link.getKey() != ownerUid) {
                throw new FileSystemException(real.toString(), null, "root does not write through the symbolic link " + link.getValue() +
                    " of user " + link.getKey() + ", who does not own " + real + "; name the real path, or run this as that user");
            }
        }
    }
}

package io.cairn.engine.storage;

import io.cairn.wal.platform.MountEntry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The mount that holds a path of the operating system, or would hold it if it were created. Device numbers alone cannot tell: a bind mount has that
 * of its source, and a subvolume has one of its own without being mounted.
 *
 * @param point where it is mounted, with white space escaped as in Linux's table of mounts.
 * @param root the directory of the file system that appears there, escaped likewise.
 * @param device may differ after a remount.
 */
record Mount(String point, String root, String device) {
    private static final int LINKS_MAX = 40;
    /** A system that does not tell has all paths on this mount. */
    private static final Mount UNKNOWN = new Mount("/", "/", "");

    static Mount of(final Path path) {
        return of(path, table());
    }

    static List<MountEntry> table() {
        return MountEntry.table(Path.of("/"));
    }

    static Mount of(final Path path, final List<MountEntry> table) {
        try {
            final Path existing = nearestExisting(path);
            final Mount listed = find(RecordedPath.textOf(existing), table);
            return listed != null ? listed : ofDevice(existing);
        } catch (final IOException | UnsupportedOperationException unknown) {
            return UNKNOWN;
        }
    }

    /** Returns true if the two differ at most as a remount makes them. */
    boolean isInPlaceOf(final Mount other) {
        return point.equals(other.point) && root.equals(other.root);
    }

    /**
     * Returns true if this is what detaching the other would leave at a path. A container still has a mount there, but of the host's bare mount
     * point, whose path then precedes the old root. Any other mount in that place or inside it is a replacement, such as a new scratch volume.
     */
    boolean isLeftByDetaching(final Mount other) {
        if (point.equals(other.point)) {
            return !root.equals(other.root) && ("/".equals(other.root) || root.endsWith(other.root));
        }
        return !"/".equals(other.point) && !point.startsWith(other.point.concat("/"));
    }

    /** Also follows the symbolic links whose target is missing. */
    static Path nearestExisting(final Path path) throws IOException {
        Path at = path.toAbsolutePath();
        int links = 0;
        while (at.getParent() != null && !Files.exists(at)) {
            at = Files.isSymbolicLink(at) && links++ < LINKS_MAX ? at.resolveSibling(Files.readSymbolicLink(at)) : at.getParent();
        }
        return at.toRealPath();
    }

    /** Returns the last of the deepest mounts at or above a real path, or null if the table has none. */
    private static Mount find(final String path, final List<MountEntry> table) {
        final String below = escape(path).concat("/");
        Mount found = null;
        for (final MountEntry entry : table) {
            final boolean isAbove = "/".equals(entry.point()) || below.startsWith(entry.point().concat("/"));
            if (isAbove && (found == null || entry.point().length() >= found.point.length())) {
                found = new Mount(entry.point(), entry.root(), entry.device());
            }
        }
        return found;
    }

    private static Mount ofDevice(final Path path) throws IOException {
        final Object device = Files.getAttribute(path, "unix:dev");
        Path point = path;
        while (point.getParent() != null && device.equals(Files.getAttribute(point.getParent(), "unix:dev"))) {
            point = point.getParent();
        }
        return new Mount(escape(RecordedPath.textOf(point)), "/", device.toString());
    }

    private static String escape(final String path) {
        return path.replace("\\", "\\134").replace(" ", "\\040").replace("\t", "\\011").replace("\n", "\\012");
    }
}

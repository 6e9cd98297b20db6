package io.cairn.wal.platform;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells whether two paths draw on the same free space. */
public final class Volumes {
    /** See makedev(3). */
    private static final long MAJOR_DEVICE_BITS = 0xFFFF_F000_000F_FF00L;

    private Volumes() {
    }

    /** Returns true if the paths have separate free space. If that is unknown, it returns false, so that no free space is counted twice. */
    public static boolean differ(final Path one, final Path other) {
        try {
            final boolean isSameDevice = Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
            return !isSameDevice && !Mount.of(one).sharesSpaceWith(Mount.of(other));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }

    /** Btrfs gives its files device numbers whose major part is 0, so for any other number the table of mounts need not be read. */
    public static boolean isBtrfs(final Path path) throws IOException {
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces() || path.getFileSystem() != FileSystems.getDefault()) {
            return false;
        }
        return ((long)Files.getAttribute(path, "unix:dev") & MAJOR_DEVICE_BITS) == 0 && "btrfs".equals(Mount.of(path).type());
    }

    /** @param source the device or data set, as the table of mounts names it. */
    record Mount(String type, String source, long totalBytes) {
        static Mount of(final Path path) throws IOException {
            final FileStore store = Files.getFileStore(path);
            return new Mount(store.type(), store.name(), store.getTotalSpace());
        }

        /** Subvolumes, the data sets of a pool and a container's overlay have device numbers of their own, but no space of their own. */
        boolean sharesSpaceWith(final Mount other) {
            if (type.equals("overlay") || other.type.equals("overlay")) {
                // An overlay does not name the volume below it, but reports its size.
                return totalBytes == other.totalBytes;
            }
            return type.equals(other.type) && pool() != null && pool().equals(other.pool());
        }

        /** Returns null for a file system whose device number identifies its space. */
        private String pool() {
            return switch (type) {
                case "btrfs", "bcachefs" -> source;
                case "zfs" -> source.replaceFirst("/.*", "");
                case "apfs" -> source.replaceFirst("(s\\d+)+$", "");
                default -> null;
            };
        }
    }
}

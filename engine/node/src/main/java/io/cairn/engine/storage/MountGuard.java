package io.cairn.engine.storage;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.platform.MountEntry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Keeps a node's directories on the mounts where it found them. Once a volume is detached, its paths lead below the mount point. Every operation on
 * them then fails as with a passing I/O error, so nothing is written there, and no file counts as deleted. A directory that is deleted or replaced
 * on its own mount passes. A check usually costs one {@code stat}. Thread-safe.
 */
final class MountGuard implements Consumer<Path> {
    private static final Object UNKNOWN = new Object();

    private final Directory snapshots;
    private final List<Directory> directories;

    MountGuard(final NodeSettings settings) {
        snapshots = new Directory(NodeStorage.snapshotDirectory(settings));
        directories = List.of(snapshots, new Directory(NodeStorage.walDirectory(settings)), new Directory(settings.dataDirectory()));
        if (settings.storageIo().isSystem()) {
            // The keys are read before the table, as in a check.
            final List<Object> keys = directories.stream().map(directory -> directory.readKey(null)).toList();
            final List<MountEntry> table = Mount.table();
            for (int i = 0; i < keys.size(); i++) {
                directories.get(i).check(null, keys.get(i), table);
            }
        }
    }

    /** Accepts another device in the place of the snapshots' volume if it passes this test. The other directories are locked, and cannot move. */
    void acceptRemountIf(final BooleanSupplier hasSnapshots) {
        snapshots.hasOwnFiles = hasSnapshots;
    }

    /** @throws StorageException if the innermost directory that contains the path is not on its mount. */
    @Override
    public void accept(final Path path) {
        Directory innermost = null;
        for (final Directory each : directories) {
            if (path.startsWith(each.path) && (innermost == null || each.path.getNameCount() > innermost.path.getNameCount())) {
                innermost = each;
            }
        }
        if (innermost != null) {
            innermost.check();
        }
    }

    /** @param key the device and inode that a directory had on this mount, null if the system has none, a {@link Missing}, or {@link #UNKNOWN}. */
    private record Location(Mount mount, Object key) {
    }

    /** The key of a directory that does not exist: that of its nearest ancestor that does. */
    private record Missing(Object ancestorKey) {
        /** Written out, because JDK 17 keeps the class loader of a record alive once its generated method has run. */
        @Override
        public boolean equals(final Object other) {
            return other instanceof Missing missing && ancestorKey.equals(missing.ancestorKey);
        }

        @Override
        public int hashCode() {
            return ancestorKey.hashCode();
        }
    }

    private static final class Directory {
        private final Path path;
        /** Null until the first use. Threads may race to set it, because each value has passed the check. */
        private volatile Location accepted;
        private volatile BooleanSupplier hasOwnFiles;

        Directory(final Path path) {
            this.path = path;
        }

        void check() {
            final Location last = accepted;
            final Object key = readKey(last);
            if (last == null || key == UNKNOWN || !Objects.equals(key, last.key)) {
                check(last, key, Mount.table());
            }
        }

        void check(final Location last, final Object key, final List<MountEntry> table) {
            final Mount mount = Mount.of(path, table);
            if (last != null && !continues(last.mount, mount)) {
                throw new StorageException(StorageException.Kind.IO, path,
                    "its volume, which was mounted at " + last.mount.point() + ", is detached or replaced; mount it again");
            }
            // If the volume came back between the two readings, the key is that of the bare mount point.
            accepted = new Location(mount, Objects.equals(key, readKey(last)) ? key : UNKNOWN);
        }

        private boolean continues(final Mount last, final Mount mount) {
            return mount.isInPlaceOf(last) && (mount.device().equals(last.device()) || hasOwnFiles != null && hasOwnFiles.getAsBoolean());
        }

        /** Looks inside the directory, which makes an automounter mount it. Any error but a missing directory is left to the operation itself. */
        private Object readKey(final Location last) {
            try {
                return Files.readAttributes(path.resolve("."), BasicFileAttributes.class).fileKey();
            } catch (final NoSuchFileException missing) {
                return readMissingKey();
            } catch (final IOException unknown) {
                return last == null ? UNKNOWN : last.key;
            }
        }

        private Object readMissingKey() {
            try {
                final Object key = Files.readAttributes(Mount.nearestExisting(path), BasicFileAttributes.class).fileKey();
                return key == null ? UNKNOWN : new Missing(key);
            } catch (final IOException unknown) {
                return UNKNOWN;
            }
        }
    }
}

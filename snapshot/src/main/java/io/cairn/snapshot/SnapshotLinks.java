package io.cairn.snapshot;

import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Hard-links the files of a chain into an empty directory, without reading them. That is safe because no published file is ever written again:
 * {@code GradualRemoval} truncates only files without a name. The snapshots are not published one by one, because every fsync counts
 * for each snapshot of a long chain. So the caller must keep readers out until the result is returned, and start over after a crash.
 */
final class SnapshotLinks {
    private SnapshotLinks() {
    }

    /**
     * @param chain oldest first, which is the order in which a running node deletes them.
     * @param areManifestsIntact false if a manifest was read with the help of parity, so that they are all written anew.
     * @return false, with the target left empty, if the file system refuses a link, for example because the target is on another one,
     *     or if a file has the wrong length, which only a copy can repair.
     * @throws SnapshotException if a file is missing.
     */
    static boolean link(
        final StorageIo io, final Path source, final List<SnapshotManifest> chain, final boolean areManifestsIntact, final Path target) {
        final List<Path> directories = new ArrayList<>();
        for (final SnapshotManifest manifest : chain) {
            final Path from = source.resolve(manifest.name());
            final Path to = target.resolve(manifest.name());
            final List<Path> own = MachineFiles.of(manifest.layout()).isEmpty() ? List.of(to) : List.of(to, to.resolve(MachineFiles.DIRECTORY));
            own.forEach(io::createDirectories);
            directories.addAll(own);
            for (final SnapshotFile file : manifest.files()) {
                if (!link(io, from.resolve(file.name()), to.resolve(file.name()), file)) {
                    chain.forEach(element -> DirectoryTree.delete(io, target.resolve(element.name())));
                    return false;
                }
            }
            // A snapshot of an older release has no parity.
            linkIfPresent(io, from, to, ParityLayout.FILE_NAME);
            if (!areManifestsIntact || !linkIfPresent(io, from, to, SnapshotManifest.FILE_NAME)) {
                FileBytes.writeAll(io, to.resolve(SnapshotManifest.FILE_NAME), ManifestText.renderBounded(manifest));
            }
        }
        directories.forEach(io::forceDirectory);
        return true;
    }

    private static boolean linkIfPresent(final StorageIo io, final Path from, final Path to, final String name) {
        try {
            io.link(from.resolve(name), to.resolve(name));
            return true;
        } catch (final StorageException e) {
            if (e.kind() != StorageException.Kind.NOT_FOUND) {
                throw e;
            }
            return false;
        }
    }

    private static boolean link(final StorageIo io, final Path existing, final Path link, final SnapshotFile file) {
        try {
            io.link(existing, link);
        } catch (final StorageException e) {
            if (e.kind() == StorageException.Kind.NOT_FOUND) {
                throw new SnapshotException(existing + ": the file is missing", e);
            }
            return false;
        }
        try (StorageFile linked = io.open(link, OpenMode.READ)) {
            return linked.size() == file.lengthBytes();
        }
    }
}

package io.cairn.snapshot;

import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.directory.Publication;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;

/**
 * Hard-links the files of a chain into an empty directory, without reading them. That is safe because no published file is ever written again:
 * {@code GradualRemoval} truncates only files without a name. After a crash the caller must start over.
 */
final class SnapshotLinks {
    private SnapshotLinks() {
    }

    /**
     * @param chain oldest first, which is the order in which a running node deletes them.
     * @return false, with the target left empty, if the file system refuses a link, for example because the target is on another one,
     *     or if a file has the wrong length, which only a copy can repair.
     * @throws SnapshotException if a file is missing.
     */
    static boolean link(final StorageIo io, final Path source, final List<SnapshotManifest> chain, final Path target) {
        for (final SnapshotManifest manifest : chain) {
            final Publication publication = new Publication(io, target, manifest.name());
            final Path machine = publication.directory().resolve(MachineFiles.DIRECTORY);
            final boolean hasMachineFiles = !MachineFiles.of(manifest.layout()).isEmpty();
            publication.open();
            if (hasMachineFiles) {
                io.createDirectories(machine);
            }
            for (final SnapshotFile file : manifest.files()) {
                if (!link(io, source.resolve(manifest.name()).resolve(file.name()), publication.directory().resolve(file.name()), file)) {
                    publication.discard();
                    chain.forEach(element -> DirectoryTree.delete(io, target.resolve(element.name())));
                    return false;
                }
            }
            linkParity(io, source.resolve(manifest.name()), publication.directory());
            if (hasMachineFiles) {
                io.forceDirectory(machine);
            }
            publication.publish(ManifestText.renderBounded(manifest));
        }
        return true;
    }

    private static void linkParity(final StorageIo io, final Path from, final Path to) {
        try {
            io.link(from.resolve(ParityLayout.FILE_NAME), to.resolve(ParityLayout.FILE_NAME));
        } catch (final StorageException e) {
            // A snapshot of an older release has none.
            if (e.kind() != StorageException.Kind.NOT_FOUND) {
                throw e;
            }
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

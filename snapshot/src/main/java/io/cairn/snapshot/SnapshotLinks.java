package io.cairn.snapshot;

import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.directory.Publication;
import io.cairn.snapshot.format.MachineFiles;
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
     * @return false, with the target left empty, if the file system refuses a link, for example because the target is on another one.
     * @throws SnapshotException if a file is missing or has the wrong length.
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
            if (hasMachineFiles) {
                io.forceDirectory(machine);
            }
            publication.publish(ManifestText.renderBounded(manifest));
        }
        return true;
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
            if (linked.size() != file.lengthBytes()) {
                throw new SnapshotException(existing + ": it has " + linked.size() + " bytes instead of " + file.lengthBytes());
            }
        }
        return true;
    }
}

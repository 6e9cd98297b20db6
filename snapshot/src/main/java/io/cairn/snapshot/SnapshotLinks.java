package io.cairn.snapshot;

import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.disk.DeferredSyncIo;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Hard-links the files of a chain into an empty directory, without reading them. That is safe because no published file is ever written again:
 * {@code GradualRemoval} truncates only files without a name. Not thread-safe.
 *
 * <p>Crash safety: the caller keeps readers out until it has flushed, and starts over after a crash. Any chain takes two fsyncs, both of the target:
 * <ol>
 * <li>Create the snapshots' directories, and give each file and subdirectory a temporary name in the target itself. Fsync the target. All of them
 * now have a durable name.</li>
 * <li>Rename each to its place, and fsync the target again. The temporary names are now durably gone. A rename is atomic across a crash, so the new
 * names are durable too, although their directories were never fsynced.</li>
 * </ol>
 */
final class SnapshotLinks {
    private final DeferredSyncIo io;
    private final Path source;
    private final Path target;
    /** False if no directory is fsynced anyway. Windows, where that is so, may refuse to rename a file that the source has open. */
    private final boolean usesTemporaryNames;
    private final Map<Path, Path> placesByTemporaryName = new LinkedHashMap<>();

    SnapshotLinks(final DeferredSyncIo io, final Path source, final Path target) {
        this.io = io;
        this.source = source;
        this.target = target;
        usesTemporaryNames = io.syncsDirectories();
    }

    /**
     * Does all but the second fsync, which is left to the caller's flush.
     *
     * @param chain oldest first, which is the order in which a running node deletes them.
     * @param areManifestsIntact false if a manifest was read with the help of parity, so that they are all written anew.
     * @return false, with the target left empty, if the file system refuses a link, for example because the target is on another one,
     *     or if a file has the wrong length, which only a copy can repair.
     * @throws SnapshotException if a file is missing.
     */
    boolean link(final List<SnapshotManifest> chain, final boolean areManifestsIntact) {
        for (final SnapshotManifest manifest : chain) {
            if (!linkSnapshot(manifest, areManifestsIntact)) {
                placesByTemporaryName.keySet().stream().filter(io::exists).forEach(io::delete);
                chain.forEach(element -> DirectoryTree.delete(io, target.resolve(element.name())));
                return false;
            }
        }
        io.flush(target);
        placesByTemporaryName.forEach(io::rename);
        io.forceDirectory(target);
        return true;
    }

    private boolean linkSnapshot(final SnapshotManifest manifest, final boolean isManifestIntact) {
        final Path from = source.resolve(manifest.name());
        final Path to = target.resolve(manifest.name());
        io.createDirectories(to);
        if (!MachineFiles.of(manifest.layout()).isEmpty()) {
            io.createDirectories(firstNameOf(to.resolve(MachineFiles.DIRECTORY)));
        }
        for (final SnapshotFile file : manifest.files()) {
            if (!linkFile(from.resolve(file.name()), firstNameOf(to.resolve(file.name())), file)) {
                return false;
            }
        }
        // A snapshot of an older release has no parity.
        linkIfPresent(from, to, ParityLayout.FILE_NAME);
        if (!isManifestIntact || !linkIfPresent(from, to, SnapshotManifest.FILE_NAME)) {
            FileBytes.writeAll(io, firstNameOf(to.resolve(SnapshotManifest.FILE_NAME)), ManifestText.renderBounded(manifest));
        }
        return true;
    }

    /** Returns the name under which to create what belongs at a place. */
    private Path firstNameOf(final Path place) {
        if (!usesTemporaryNames) {
            return place;
        }
        final Path temporary = target.resolve("link-" + placesByTemporaryName.size());
        placesByTemporaryName.put(temporary, place);
        return temporary;
    }

    private boolean linkIfPresent(final Path from, final Path to, final String name) {
        final Path link = firstNameOf(to.resolve(name));
        try {
            io.link(from.resolve(name), link);
            return true;
        } catch (final StorageException e) {
            if (e.kind() != StorageException.Kind.NOT_FOUND) {
                throw e;
            }
            placesByTemporaryName.remove(link);
            return false;
        }
    }

    private boolean linkFile(final Path existing, final Path link, final SnapshotFile file) {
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

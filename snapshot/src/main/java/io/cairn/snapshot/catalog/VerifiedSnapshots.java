package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The snapshots of an open store that a checkpoint has found intact, so that the next one need not read them. A snapshot counts as new again once
 * one of its files has been written to or replaced. Damage that a disk does later is left to the scrub. Thread-safe.
 *
 * @hidden
 */
public final class VerifiedSnapshots {
    private final Map<String, Version> versionsByName = new ConcurrentHashMap<>();

    /** A snapshot as it is on disk. All hard links to its files give the same version. */
    public record Version(String name, List<Long> modifiedMs) {
        /** @param snapshots the directory that holds the snapshot's own. */
        public static Version of(final StorageIo io, final Path snapshots, final String name) {
            final Path dir = snapshots.resolve(name);
            final Stream<Path> files = filesIn(io, dir).flatMap(path -> path.endsWith(MachineFiles.DIRECTORY) ? filesIn(io, path) : Stream.of(path));
            return new Version(name, files.map(io::modifiedMs).toList());
        }

        private static Stream<Path> filesIn(final StorageIo io, final Path dir) {
            return io.list(dir).stream().map(dir::resolve);
        }
    }

    public boolean contains(final Version version) {
        // Not the record's equals, after which JDK 17 keeps this class loader alive.
        final Version known = versionsByName.get(version.name());
        return known != null && known.modifiedMs().equals(version.modifiedMs());
    }

    /** @param version as it was before the snapshot was read. */
    public void add(final Version version) {
        versionsByName.put(version.name(), version);
    }

    /** Forgets all snapshots but these. */
    public void retain(final Collection<SnapshotManifest> snapshots) {
        if (!versionsByName.isEmpty()) {
            versionsByName.keySet().retainAll(snapshots.stream().map(SnapshotManifest::name).toList());
        }
    }

    /** Makes the next checkpoint read a snapshot again. */
    public void forget(final String name) {
        versionsByName.remove(name);
    }
}

package io.cairn.engine.node.backup;

import io.cairn.engine.storage.BootstrapFile;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Tells a backup's source from a clone, which has the same files, by where it is. An id is a hash, so a backup stores no path or address. */
public final class SourceId {
    /** May stand for any source. */
    public static final long UNKNOWN = 0;

    private SourceId() {
    }

    /** Returns the id of the cluster that a client reaches through these addresses. */
    public static long ofCluster(final List<String> endpoints) {
        return hash(endpoints.stream().sorted().toList().toString());
    }

    /** A member's directory has no id, because the next backup of the same cluster may come from another. */
    public static long ofDirectory(final StorageIo io, final Path dir) {
        if (io.exists(dir.resolve(BootstrapFile.FILE_NAME))) {
            return UNKNOWN;
        }
        // Backups store this id, so it must stay the same for a proxy of the real file system too.
        if (!(io instanceof MappedStorageIo)) {
            return hash(dir.toAbsolutePath().normalize().toString());
        }
        try {
            final boolean hasInodes = dir.getFileSystem().supportedFileAttributeViews().contains("unix");
            // A URI escapes the bytes of the path, so it is the same in every locale.
            return hash(dir.toRealPath().toUri() + " " + Files.getAttribute(dir, hasInodes ? "unix:ino" : "creationTime"));
        } catch (final IOException missing) {
            return UNKNOWN;
        }
    }

    private static long hash(final String place) {
        return place.chars().asLongStream().reduce(1, (hash, character) -> (hash ^ character) * 0x9E37_79B9_7F4A_7C15L);
    }
}

package io.cairn.engine.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds a place for data that exceeds the memory, for a program that may not write to a store's directory. */
public final class TemporaryDirectory {
    private static final Set<String> MEMORY_FILE_SYSTEMS = Set.of("tmpfs", "ramfs");

    private TemporaryDirectory() {
    }

    /** Returns {@code java.io.tmpdir} or else {@code /var/tmp}, if it is writable and not in memory itself. */
    public static Optional<Path> onDisk() {
        return Stream.of(System.getProperty("java.io.tmpdir"), "/var/tmp").map(Path::of).filter(TemporaryDirectory::isWritableDisk).findFirst();
    }

    private static boolean isWritableDisk(final Path candidate) {
        try {
            return Files.isWritable(candidate) && !MEMORY_FILE_SYSTEMS.contains(Files.getFileStore(candidate).type());
        } catch (final IOException unknown) {
            return false;
        }
    }
}

package io.cairn.wal.io.system;

import io.cairn.wal.platform.UnpackDirectory;

import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Deletes the temporary files into which libraries have unpacked their native code. They delete them only at an orderly exit, so each killed process
 * would leave one behind. Code that is loaded stays mapped without its file.
 */
public final class UnpackedLibraries {
    private static final String MAPPINGS = "/proc/self/maps";

    private UnpackedLibraries() {
    }

    /**
     * Call this after a library has tried to load its code, whether or not that succeeded. It never throws, and has an effect only on Linux.
     *
     * @param prefix what the library passes to {@link java.io.File#createTempFile}.
     * @param directory where it does so.
     */
    public static void delete(final String prefix, final String directory) {
        // The random number tells a temporary file from a library that is installed under a version.
        final Pattern name = Pattern.compile(Pattern.quote(prefix) + "\\d{10,}\\.so");
        try {
            final Path realDirectory = Path.of(directory).toRealPath();
            if (!deleteLoaded(prefix, name, realDirectory) && UnpackDirectory.isNoExec(realDirectory)) {
                deleteAll(name, realDirectory);
            }
        } catch (final IOException | RuntimeException leftForTheExit) {
            // Without /proc, for example, the library is left to delete its file.
        }
    }

    /** Returns true if this process has loaded the library from the directory. */
    private static boolean deleteLoaded(final String prefix, final Pattern name, final Path directory) throws IOException {
        boolean isLoadedThere = false;
        // Unlike the readers of Files, this one accepts file names in any encoding.
        try (BufferedReader mappings = new BufferedReader(new FileReader(MAPPINGS))) {
            for (String mapping = mappings.readLine(); mapping != null; mapping = mappings.readLine()) {
                if (mapping.contains("/" + prefix)) {
                    final Path file = Path.of(mapping.substring(mapping.indexOf('/')));
                    isLoadedThere |= directory.equals(file.getParent());
                    if (name.matcher(file.getFileName().toString()).matches()) {
                        Files.deleteIfExists(file);
                        // Before 1.11.4, lz4-java adds a lock file. Kafka may put such a version on the class path.
                        Files.deleteIfExists(Path.of(file + ".lck"));
                    }
                }
            }
        }
        return isLoadedThere;
    }

    /** The library does not tell which file failed to load. No other process can load one from this directory either. */
    private static void deleteAll(final Pattern name, final Path directory) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, file -> name.matcher(file.getFileName().toString()).matches())) {
            // The file of another user cannot be deleted, which is no reason to stop.
            files.forEach(file -> file.toFile().delete());
        }
    }
}

package io.cairn.bench.cli;

import io.cairn.bench.report.MachineFacts;
import io.cairn.wal.io.disk.FileTrees;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The data directory of a benchmark. A directory given by the user is kept, and must be empty or hold the store of an earlier benchmark. Otherwise a
 * temporary directory is created, preferably on a real disk, and deleted on close.
 */
public final class DataDirectory implements AutoCloseable {
    private static final List<String> MEMORY_FILE_SYSTEMS = List.of("tmpfs", "ramfs", "devtmpfs");
    private static final String LOG_DIRECTORY = "wal";
    /** Name of the empty file that marks a store as a benchmark's, so that a production store is never overwritten. */
    private static final String MARKER = ".cairn-bench";
    private static final int EXIT_TIMEOUT_S = 5;

    private final Path path;
    private boolean isTemporary;
    private final Thread onInterrupt;
    private Path scratch;

    private DataDirectory(final Path path, final boolean isTemporary) {
        this.path = path;
        this.isTemporary = isTemporary;
        onInterrupt = new Thread(this::cleanUpOnExit, "clear-up");
        Runtime.getRuntime().addShutdownHook(onInterrupt);
    }

    /**
     * Opens the data directory, creating it if necessary.
     *
     * @param given the value of {@code --data-dir}, or null for a temporary directory.
     * @throws BenchException if the given directory holds other data or is not writable.
     */
    public static DataDirectory open(final Path given) {
        try {
            if (given == null) {
                return new DataDirectory(Files.createTempDirectory(temporaryParent(), "cairn-bench-"), true);
            }
            if (Files.exists(given) && !Files.isDirectory(given)) {
                throw new BenchException(given + " is a file: --data-dir takes a directory");
            }
            if (Files.isDirectory(given) && !isEmpty(given)) {
                requireBenchmarkStore(given);
            }
            Files.createDirectories(given);
            if (!Files.isWritable(given)) {
                throw new BenchException(given + " cannot be written: give another --data-dir");
            }
            Files.write(given.resolve(MARKER), new byte[0]);
            return new DataDirectory(given, false);
        } catch (final IOException ex) {
            throw new BenchException("the data directory " + (given == null ? temporaryParent() : given) + " cannot be created: "
                + Failures.reason(ex), ex);
        }
    }

    private static void requireBenchmarkStore(final Path given) {
        if (!Files.isDirectory(given.resolve(LOG_DIRECTORY))) {
            throw new BenchException(given + " is not empty and holds no Cairn data: give an empty or a new directory to --data-dir");
        }
        if (!Files.exists(given.resolve(MARKER))) {
            throw new BenchException(
                given + " holds a store that is not marked as a benchmark's: give an empty or a new directory to --data-dir");
        }
    }

    private static Path temporaryParent() {
        final Path first = Path.of(System.getProperty("java.io.tmpdir"));
        final Path second = Path.of("/var/tmp");
        final boolean isFirstInMemory = MEMORY_FILE_SYSTEMS.contains(MachineFacts.fileSystem(first));
        return isFirstInMemory && Files.isWritable(second) && !MEMORY_FILE_SYSTEMS.contains(MachineFacts.fileSystem(second)) ? second : first;
    }

    private static boolean isEmpty(final Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.allMatch(entry -> entry.endsWith(MARKER));
        }
    }

    public Path path() {
        return path;
    }

    /** Creates an empty subdirectory, which {@link #close} deletes even if the data directory is kept. */
    public Path scratch(final String name) throws IOException {
        scratch = path.resolve(name);
        FileTrees.delete(scratch);
        return Files.createDirectories(scratch);
    }

    /** Prevents the deletion of a temporary directory, so that the user can inspect it. */
    void keep() {
        isTemporary = false;
    }

    /** Returns true if the directory is on an in-memory file system, where fsync never reaches a disk. */
    public boolean isInMemory() {
        return MEMORY_FILE_SYSTEMS.contains(MachineFacts.fileSystem(path));
    }

    /** Deletes a temporary directory. A directory given by the user is kept, except for its scratch subdirectory. */
    @Override
    public void close() {
        try {
            if (isTemporary || scratch != null) {
                FileTrees.delete(isTemporary ? path : scratch);
            }
            if (!isTemporary && Files.isDirectory(path) && isEmpty(path)) {
                Files.deleteIfExists(path.resolve(MARKER));
            }
            Runtime.getRuntime().removeShutdownHook(onInterrupt);
        } catch (final IOException ex) {
            throw new BenchException("the temporary directory " + path + " could not be deleted: " + Failures.reason(ex), ex);
        } catch (final IllegalStateException ex) {
            // The JVM is already shutting down. The shutdown hook deletes any files that remain.
            deleteQuietly();
        }
    }

    /** Shutdown hook for an interrupted benchmark: kills all child processes and deletes a temporary directory. */
    private void cleanUpOnExit() {
        final List<ProcessHandle> members = ProcessHandle.current().descendants().toList();
        members.forEach(ProcessHandle::destroyForcibly);
        // A process may still be running after the timeout, so some of its files may be left over.
        members.forEach(member -> member.onExit().completeOnTimeout(member, EXIT_TIMEOUT_S, TimeUnit.SECONDS).join());
        deleteQuietly();
    }

    /** Deletes a temporary directory on a best-effort basis. Retries because the engine may still be creating files. */
    private void deleteQuietly() {
        for (int attempt = 0; attempt < 3 && isTemporary && Files.exists(path); attempt++) {
            try {
                FileTrees.delete(path);
            } catch (final IOException ex) {
                Thread.onSpinWait();
            }
        }
    }
}

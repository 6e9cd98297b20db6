package io.cairn.bench.cli;

import io.cairn.bench.report.MachineFacts;
import io.cairn.wal.io.FileTrees;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Where a benchmark keeps its data: a directory that was given, which is left in place, or a temporary one on a real disk, which is deleted. A given
 * one must be empty, or hold a store that an earlier benchmark left there.
 */
public final class DataDirectory implements AutoCloseable {
    private static final List<String> MEMORY_FILE_SYSTEMS = List.of("tmpfs", "ramfs", "devtmpfs");
    private static final String LOG_DIRECTORY = "wal";
    /** An empty file that tells a benchmark's store from a real one. */
    private static final String MARKER = ".cairn-bench";
    private static final int END_S = 5;

    private final Path path;
    private boolean isTemporary;
    private final Thread onInterrupt;
    private Path scratch;

    private DataDirectory(final Path path, final boolean isTemporary) {
        this.path = path;
        this.isTemporary = isTemporary;
        onInterrupt = new Thread(this::clearUp, "clear-up");
        Runtime.getRuntime().addShutdownHook(onInterrupt);
    }

    private static DataDirectory temporary() throws IOException {
        return new DataDirectory(Files.createTempDirectory(temporaryParent(), "cairn-bench-"), true);
    }

    /**
     * Finds or makes the directory.
     *
     * @param given by the person, or null.
     * @return the directory, which exists.
     * @throws BenchException if the given one holds something else, or cannot be written.
     */
    public static DataDirectory open(final Path given) {
        try {
            if (given == null) {
                return temporary();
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

    /** @return a new, empty directory inside this one, which {@link #close} deletes even if this one is kept. */
    public Path scratch(final String name) throws IOException {
        scratch = path.resolve(name);
        FileTrees.delete(scratch);
        return Files.createDirectories(scratch);
    }

    /** Keeps a temporary directory: something in it is to be looked at. */
    void keep() {
        isTemporary = false;
    }

    /** Whether an fsync here never reaches a disk. */
    public boolean isInMemory() {
        return MEMORY_FILE_SYSTEMS.contains(MachineFacts.fileSystem(path));
    }

    /** Length of all files below. */
    public static long sizeBytes(final Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Deletes a temporary directory; leaves a given one. */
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
            // The JVM is going down already; the hook deletes what is left.
            deleteQuietly();
        }
    }

    /** When the JVM goes down before the benchmark has ended: members in processes of their own go with it. */
    private void clearUp() {
        final List<ProcessHandle> members = ProcessHandle.current().descendants().toList();
        members.forEach(ProcessHandle::destroyForcibly);
        for (final ProcessHandle member : members) {
            try {
                member.onExit().get(END_S, TimeUnit.SECONDS);
            } catch (final InterruptedException | ExecutionException | TimeoutException ex) {
                // It holds some files longer: they stay.
            }
        }
        deleteQuietly();
    }

    /** The engine may still write, so try a few times, and leave what is left. */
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

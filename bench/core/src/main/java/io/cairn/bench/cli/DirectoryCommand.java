package io.cairn.bench.cli;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** A command that measures in a {@link DataDirectory}. */
public abstract class DirectoryCommand extends BenchCommand {
    @Option(names = "--data-dir", paramLabel = "DIR",
        description = "Directory on the disk to measure: new, empty or an earlier benchmark's, and kept afterwards. By default a temporary one.")
    protected Path dataDirectory;

    /** The part of a command that needs the directory. */
    @FunctionalInterface
    protected interface Measurement {
        /** Returns the exit code. */
        int run(DataDirectory directory) throws IOException;
    }

    /** Opens the directory, runs the measurement, cleans up, and returns the exit code. */
    protected int inDirectory(final Measurement measurement) {
        try (progress; DataDirectory directory = DataDirectory.open(dataDirectory)) {
            return measurement.run(directory);
        } catch (final IOException ex) {
            throw new BenchException((ex instanceof final FileSystemException about ? about.getFile() : "a file") + " cannot be written or read: "
                + Failures.reason(ex), ex);
        }
    }
}

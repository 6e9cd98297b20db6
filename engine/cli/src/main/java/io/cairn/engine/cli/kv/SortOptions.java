package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.client.BulkLoader;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.nio.file.Files;
import java.nio.file.Path;

/** The options with which {@code cairn kv load} uses the bulk loader. */
final class SortOptions {
    @Option(names = "--sort", description = "Sort the lines before they are written, which is much faster for a large file. 'acked N' is printed "
        + "only at the end, and a load that is killed may have stored any of the lines.")
    private boolean isSorted;

    @Option(names = "--spill-dir", paramLabel = "DIR",
        description = "Directory for the temporary file of --sort (default: the store's; with --cluster, a temporary directory on a disk).")
    private Path spillDirectory;

    /**
     * Returns null without {@code --sort}.
     *
     * @param table null for the default table.
     */
    SortedLineWriter.Destination destination(final CommandLine command, final String table) {
        if (spillDirectory != null && !isSorted) {
            throw new ParameterException(command, "--spill-dir needs --sort");
        }
        if (spillDirectory != null && !(Files.isDirectory(spillDirectory) && Files.isWritable(spillDirectory))) {
            throw new CliFailure("--spill-dir " + spillDirectory + ": is not a writable directory; create it, or choose another");
        }
        return isSorted ? new SortedLineWriter.Destination(table, BulkLoader.Options.DEFAULT.withSpillDirectory(spillDirectory)) : null;
    }
}

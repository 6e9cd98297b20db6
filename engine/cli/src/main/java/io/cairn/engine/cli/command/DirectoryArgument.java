package io.cairn.engine.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A command's directory and its remaining positional arguments, given as {@code DIR [WORD…]} or {@code --data-dir DIR [WORD…]}. */
public record DirectoryArgument(Path directory, List<String> positionals) {
    /**
     * Takes the directory from {@code --data-dir} if it was given, and otherwise from the first positional argument.
     *
     * @param dataDir the value of {@code --data-dir}, or null.
     * @param positionals the positional arguments, or null if there are none.
     */
    static DirectoryArgument parse(final CommandLine command, final Path dataDir, final List<String> positionals) {
        final List<String> words = positionals == null ? List.of() : positionals;
        if (dataDir != null) {
            return new DirectoryArgument(dataDir, words);
        }
        if (words.isEmpty()) {
            throw new ParameterException(command, "name the data directory: " + command.getCommandSpec().qualifiedName() + " DIR");
        }
        return new DirectoryArgument(Arguments.path(words.get(0)), words.subList(1, words.size()));
    }

    /**
     * Returns the given subdirectory if it exists, and otherwise the directory itself. Users can thus name either a data directory or its
     * subdirectory.
     *
     * @param subdirectory the subdirectory's name, such as {@code wal} or {@code snapshots}.
     * @throws CliFailure if the directory does not exist or is not readable.
     */
    public Path subdirectoryOrSelf(final String subdirectory) {
        if (!Files.exists(directory)) {
            throw new CliFailure("no directory " + directory + "; name a data directory");
        }
        if (!Files.isDirectory(directory)) {
            throw new CliFailure(directory + ": not a directory; name a data directory");
        }
        if (!Files.isReadable(directory)) {
            throw new CliFailure(directory + ": cannot be read; check its permissions");
        }
        final Path inside = directory.resolve(subdirectory);
        return Files.exists(inside) ? inside : directory;
    }
}

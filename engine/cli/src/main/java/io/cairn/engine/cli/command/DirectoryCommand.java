package io.cairn.engine.cli.command;

import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

import java.nio.file.Path;
import java.util.List;

/** The base of commands and command groups that take a directory, as the first argument or as {@code --data-dir}. */
public abstract class DirectoryCommand extends Subcommand {
    @Option(names = "--data-dir", paramLabel = "DIR", scope = ScopeType.INHERIT, description = "Same as DIR.")
    protected Path dataDir;

    protected final DirectoryArgument argument(final List<String> words) {
        return DirectoryArgument.parse(command(), dataDir, words);
    }
}

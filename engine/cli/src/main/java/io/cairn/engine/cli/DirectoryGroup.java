package io.cairn.engine.cli;

import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

import java.nio.file.Path;
import java.util.List;

/** The base of command groups whose subcommands take a directory, as the first argument or as {@code --data-dir}. */
abstract class DirectoryGroup extends Subcommand {
    @Option(names = "--data-dir", paramLabel = "DIR", scope = ScopeType.INHERIT, description = "Same as DIR.")
    private Path dataDir;

    final DirectoryArgument argument(final List<String> words) {
        return DirectoryArgument.parse(command(), dataDir, words);
    }
}

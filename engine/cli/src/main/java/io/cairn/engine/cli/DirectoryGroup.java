package io.cairn.engine.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

import java.nio.file.Path;
import java.util.List;

/** The base of command groups whose subcommands take a directory, as the first argument or as {@code --data-dir}. */
abstract class DirectoryGroup {
    @ParentCommand
    CairnCommand root;

    @Spec
    private CommandSpec spec;

    @Option(names = "--data-dir", paramLabel = "DIR", scope = ScopeType.INHERIT, description = "Same as DIR.")
    private Path dataDir;

    final DirectoryArgument argument(final String subcommand, final List<String> words) {
        return DirectoryArgument.parse(subcommand(subcommand), dataDir, words);
    }

    final CommandSpec subcommand(final String name) {
        return spec.subcommands().get(name).getCommandSpec();
    }
}

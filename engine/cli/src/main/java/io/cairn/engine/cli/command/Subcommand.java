package io.cairn.engine.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

import java.util.function.Supplier;

/** The base of the commands and command groups of {@code cairn}. */
public abstract class Subcommand {
    @ParentCommand
    protected CairnCommand root;

    @Spec
    private CommandSpec spec;

    /** Returns the command that is running: this one, or the chosen subcommand of a group. */
    protected final CommandLine command() {
        final CommandLine.ParseResult chosen = spec.commandLine().getParseResult().subcommand();
        return (chosen == null ? spec : chosen.commandSpec()).commandLine();
    }

    protected final ParameterException usageError(final String message) {
        return new ParameterException(command(), message);
    }

    /** Runs a parser of arguments, and reports its {@link IllegalArgumentException} as a usage error. */
    protected final <T> T parse(final Supplier<T> parser) {
        try {
            return parser.get();
        } catch (final IllegalArgumentException ex) {
            throw usageError(ex.getMessage());
        }
    }
}

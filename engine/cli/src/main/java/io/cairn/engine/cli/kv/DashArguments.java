package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.Escapes;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

import java.util.List;
import java.util.Optional;

/** Explains a {@code cairn kv} command line in which a key or value that begins with a dash was taken for an option. */
public final class DashArguments {
    static final String REMEDY = "if an argument begins with a dash, give the options first, then --, then the arguments";

    private DashArguments() {
    }

    /** Refuses a request for help that stands in the place of an argument, because a script would take its exit code for a write. */
    public static void checkHelp(final ParseResult parsed) {
        final List<CommandLine> commands = parsed.asCommandLineList();
        final CommandLine command = commands.get(commands.size() - 1);
        if (command.isUsageHelpRequested() && isCutShort(command) && !command.getParseResult().hasMatchedOption(KvGroup.VALUE_FILE)) {
            throw new ParameterException(command, "-h or --help stands in the place of an argument; " + REMEDY);
        }
    }

    /** Returns a message for the failure if an argument of a {@code kv} command is missing, and may have been taken for an option. */
    public static Optional<String> explain(final ParameterException failure) {
        final CommandLine command = failure.getCommandLine();
        final boolean lacksArgument = failure instanceof MissingParameterException missing &&
            missing.getMissing().stream().allMatch(ArgSpec::isPositional);
        if (!(lacksArgument || failure instanceof UnmatchedArgumentException) || !isOfKv(command) ||
            arguments(command).stream().allMatch(DashArguments::isGiven)) {
            return Optional.empty();
        }
        final Optional<String> unknown = command.getUnmatchedArguments().stream().filter(word -> word.startsWith("-")).findFirst();
        if (unknown.isEmpty()) {
            return lacksArgument && isCutShort(command) ? Optional.of(failure.getMessage() + "; " + REMEDY) : Optional.empty();
        }
        final List<String> similar = failure instanceof UnmatchedArgumentException unmatched && unknown.get().matches("--[a-z].*") ?
            unmatched.getSuggestions() : List.of();
        final byte[] word = Arguments.encode(unknown.get());
        return Optional.of("unknown option '" + Escapes.abbreviate(word, 0, word.length) + "'" +
            (similar.isEmpty() ? "" : " (did you mean " + similar.get(0) + "?)") + "; " + REMEDY);
    }

    /** Returns true if a {@code kv} command has some of its arguments, but lacks one that has no default. */
    private static boolean isCutShort(final CommandLine command) {
        return isOfKv(command) && arguments(command).stream().anyMatch(DashArguments::isGiven) &&
            arguments(command).stream().anyMatch(argument -> !isGiven(argument) && argument.defaultValue() == null);
    }

    private static boolean isOfKv(final CommandLine command) {
        return command.getParent() != null && command.getParent().getCommand() instanceof KvGroup;
    }

    private static List<PositionalParamSpec> arguments(final CommandLine command) {
        return command.getCommandSpec().positionalParameters();
    }

    private static boolean isGiven(final ArgSpec argument) {
        return !argument.originalStringValues().isEmpty();
    }
}

package io.cairn.engine.cli;

import io.cairn.engine.cli.backup.BackupCommand;
import io.cairn.engine.cli.backup.CheckpointCommand;
import io.cairn.engine.cli.backup.ExportCommand;
import io.cairn.engine.cli.backup.ImportCommand;
import io.cairn.engine.cli.backup.RestoreCommand;
import io.cairn.engine.cli.cluster.ClusterGroup;
import io.cairn.engine.cli.cluster.NodeCommand;
import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.cli.command.CairnCommand;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.EventLogging;
import io.cairn.engine.cli.command.Interruption;
import io.cairn.engine.cli.command.Terminal;
import io.cairn.engine.cli.doctor.DoctorCommand;
import io.cairn.engine.cli.files.CompactCommand;
import io.cairn.engine.cli.files.SnapshotGroup;
import io.cairn.engine.cli.files.WalGroup;
import io.cairn.engine.cli.kv.DashArguments;
import io.cairn.engine.cli.kv.KvGroup;
import io.cairn.engine.cli.kv.WatchCommand;
import io.cairn.engine.cli.lock.LockCommand;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.stat.StatCommand;
import io.cairn.wal.io.system.Fallbacks;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;

/**
 * The entry point of the {@code cairn} program. It enforces the conventions of all commands: the exit code is 0, 1 or 2, and a failure prints one
 * line to standard error instead of a stack trace. A group's options are inherited, so they may appear before or after the subcommand.
 */
public final class CairnCli {
    private static final int OUTPUT_BUFFER_BYTES = 64 * 1024;
    /** The subcommands, in the order of the help text. */
    private static final List<Class<?>> SUBCOMMANDS = List.of(
        KvGroup.class, NodeCommand.class, ClusterGroup.class, WatchCommand.class, LockCommand.class, ProfileGroup.class, WalGroup.class,
        SnapshotGroup.class, CompactCommand.class, BackupCommand.class, RestoreCommand.class, CheckpointCommand.class, ExportCommand.class,
        ImportCommand.class, StatCommand.class, DoctorCommand.class);

    private CairnCli() {
    }

    /** Runs the command and exits the process with its exit code. */
    public static void main(final String[] arguments) {
        // Find a member that has moved within seconds. The user's networkaddress.cache.ttl takes precedence. This must precede the first lookup.
        System.getProperties().putIfAbsent("sun.net.inetaddr.ttl", "1");
        final OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), OUTPUT_BUFFER_BYTES);
        final Console console = new Console(System.in, out, System.err, Terminal.isOnStandardOutput(), Terminal.isOnStandardError());
        Runtime.getRuntime().addShutdownHook(new Thread(() -> onSignal(console), "cairn-signal"));
        final int code = run(console, Arguments.decodeLosslessly(arguments));
        console.interruption().markFinished();
        // After a signal the JVM is already exiting. Calling exit again just after the shutdown hooks finish would replace the signal's exit code.
        if (!console.interruption().isRequested()) {
            System.exit(code);
        }
    }

    /**
     * Stops the running command on SIGINT or SIGTERM. The process exits with the signal's code, except that a command that runs until signalled exits
     * with 0, or with 1 if it fails to stop, and {@code lock} exits with the code of the program that it ran.
     */
    private static void onSignal(final Console console) {
        final Interruption interruption = console.interruption();
        if (!interruption.request()) {
            return;
        }
        if (interruption.exitCode() != null) {
            Runtime.getRuntime().halt(interruption.exitCode());
        }
        if (interruption.isSignalExpected()) {
            if (!interruption.isFinished()) {
                console.printError("not stopped " + interruption.stopTimeoutSeconds() + " s after the signal: check whether a disk or a pipe hangs");
            }
            Runtime.getRuntime().halt(console.hasFailed() ? ExitCode.SOFTWARE : ExitCode.OK);
        }
        if (!console.hasFailed()) {
            console.printError("interrupted");
        }
    }

    /** Runs a command and returns its exit code, without exiting the process. */
    static int run(final Console console, final String... arguments) {
        int code;
        EventLogging.hide();
        try {
            code = commandLine(console, arguments).execute(arguments);
        } catch (final Throwable ex) {
            // Picocli does not handle errors such as OutOfMemoryError or a missing class. Report them in one line too.
            code = fail(console, ex);
        }
        console.progress().clear();
        Fallbacks.taken().stream().filter(fallback -> Fallbacks.DIRECTORY_OWNER.equals(fallback.name()))
            .forEach(fallback -> console.warn(fallback.message()));
        console.out().flush();
        if (code == ExitCode.OK && console.hasOutputFailed() && !console.isPipeClosed()) {
            console.printError(
                "standard output: " + console.outputError() + "; the output is incomplete, but any changes that the command made remain");
            code = ExitCode.SOFTWARE;
        }
        console.err().flush();
        return code;
    }

    /** Builds the parser, with only the subcommand that the arguments start with if they do. */
    static CommandLine commandLine(final Console console, final String... arguments) {
        final CommandLine cairn = new CommandLine(new CairnCommand(console));
        for (final Class<?> subcommand : subcommandsFor(arguments.length == 0 ? "" : arguments[0])) {
            cairn.addSubcommand(subcommand);
        }
        if (cairn.getSubcommands().containsKey("kv")) {
            // Otherwise a value such as -hello would be read as -h.
            cairn.getSubcommands().get("kv").setPosixClusteredShortOptionsAllowed(false);
        }
        return cairn
            .registerConverter(Path.class, CairnCli::path)
            // Take arguments literally: a key or value that starts with @ must not be expanded as an argument file.
            .setExpandAtFiles(false)
            .setExecutionStrategy(parsed -> {
                DashArguments.checkHelp(parsed);
                return new CommandLine.RunLast().execute(parsed);
            })
            .setOut(console.out())
            .setErr(console.err())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setUsageHelpAutoWidth(false)
            .setUsageHelpWidth(120)
            .setParameterExceptionHandler((ex, args) -> reportUsageError(console, ex))
            .setExecutionExceptionHandler((ex, command, result) -> fail(console, ConfigurationOptions.explain(ex, command)));
    }

    /** Returns the subcommand of that name, or all if there is none. Picocli inspects each by reflection, which takes longer than a short command. */
    private static List<Class<?>> subcommandsFor(final String name) {
        for (final Class<?> subcommand : SUBCOMMANDS) {
            if (subcommand.getAnnotation(Command.class).name().equals(name)) {
                return List.of(subcommand);
            }
        }
        return SUBCOMMANDS;
    }

    private static Path path(final String word) {
        try {
            return Arguments.path(word);
        } catch (final CliFailure ex) {
            throw new TypeConversionException(ex.getMessage());
        }
    }

    private static int reportUsageError(final Console console, final ParameterException ex) {
        final CommandLine command = ex.getCommandLine();
        String message = ex.getMessage().replace("option option", "option").replaceFirst(" is not an? (long|int)$", " is not a whole number");
        if (ex instanceof UnmatchedArgumentException unmatched) {
            message = describeUnmatched(unmatched, !command.getCommandSpec().subcommands().isEmpty());
        } else if (command.getCommandSpec().subcommands().size() > 0 && message.startsWith("Missing required subcommand")) {
            message = "missing command: one of " + String.join(", ", command.getCommandSpec().subcommands().keySet());
        }
        console.printError(DashArguments.explain(ex).orElse(message) + "; see " + command.getCommandSpec().qualifiedName() + " --help");
        return ExitCode.USAGE;
    }

    private static String describeUnmatched(final UnmatchedArgumentException unmatched, final boolean isGroup) {
        final String first = unmatched.getUnmatched().get(0);
        final String kind = unmatched.isUnknownOption() ? "unknown option" : isGroup ? "unknown command" : "one argument too many:";
        final List<String> suggestions = unmatched.getSuggestions();
        return kind + " '" + first + "'" + (suggestions.isEmpty() ? "" : " (did you mean " + suggestions.get(0) + "?)");
    }

    private static int fail(final Console console, final Throwable ex) {
        console.out().flush();
        console.printError(ErrorMessages.describe(ex));
        if (System.getenv("CAIRN_TRACE") != null) {
            ErrorMessages.printTrace(ex, console.err());
        }
        return ExitCode.SOFTWARE;
    }
}

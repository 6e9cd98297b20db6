package io.cairn.bench.cli;

import io.cairn.engine.build.Build;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.config.Profile;
import io.cairn.engine.sim.SimulateCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;

import java.io.File;
import java.util.List;

/** Builds the {@code cairn-bench} command line. Every failure is reported as one line on standard error, without a stack trace. */
public final class CommandLines {
    private static final int EXIT_FAILURE = 1;
    private static final int EXIT_USAGE = 2;
    private static final int WIDTH = 120;

    private CommandLines() {
    }

    /** The top-level command. Running it without a subcommand is a usage error. */
    @Command(
        name = "cairn-bench",
        mixinStandardHelpOptions = true,
        versionProvider = Version.class,
        description = "Benchmarks Cairn. Latency is measured from the intended send time and shown beside the machine's own baselines from the same "
            + "run.",
        footer = {
            "",
            "Exit code: 0 success, 1 failure, 2 invalid command line.",
            "Sizes are written like 64m, durations like 10s or 500ms, counts like 50k."
        },
        subcommands = {
            LatencyCommand.class,
            ThroughputCommand.class,
            SnapshotCommand.class,
            RecoveryCommand.class,
            ClusterCommand.class,
            HotKeyCommand.class,
            YcsbCommand.class,
            YcsbClientCommand.class,
            WalCommand.class,
            TuneCommand.class,
            MicroCommand.class,
            ReportCommand.class,
            CheckHistoryCommand.class,
            TortureCommand.class,
            ElectionCommand.class,
            SimulateCommand.class,
            HelpCommand.class
        })
    static final class Root implements Runnable {
        @CommandLine.Spec
        private CommandLine.Model.CommandSpec spec;

        @Override
        public void run() {
            throw new CommandLine.ParameterException(spec.commandLine(), "Missing command");
        }
    }

    /** Placeholder that keeps a command in the help if the peers module is not on the class path. */
    @Command
    static final class Missing implements Runnable {
        @CommandLine.Unmatched
        private List<String> ignored;

        @Override
        public void run() {
            throw new BenchException("io.cairn:cairn-bench-peers is not on the class path: add it, or start cairn-bench through its launcher");
        }
    }

    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"cairn-bench " + Build.CURRENT};
        }
    }

    private static void addPeersCommand(
        final CommandLine root, final String className, final String description, final String name, final String... aliases) {
        try {
            root.addSubcommand(Class.forName("io.cairn.bench.peers.cli." + className));
        } catch (final ClassNotFoundException ex) {
            root.addSubcommand(name, new Missing(), aliases).getSubcommands().get(name).getCommandSpec().usageMessage().description(description);
        }
    }

    private static int execute(final CommandLine.ParseResult parsed) {
        for (final CommandLine command : parsed.asCommandLineList()) {
            final String name = command.getParseResult().matchedOptionValue("--profile", "");
            if (!Profile.names().contains(name) && new File(name).isFile()) {
                final String remedy = command.getCommandSpec().findOption("--config") == null ? "; only commands with --config take one" :
                    ": use --config " + name;
                throw new CommandLine.ExecutionException(
                    command, name, new BenchException("--profile takes a name, and " + name + " is a file" + remedy));
            }
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    /** Creates a command line with all subcommands and error handlers installed. */
    public static CommandLine create() {
        final IParameterExceptionHandler onUsage = (ex, args) -> {
            final CommandLine command = ex.getCommandLine();
            command.getErr().println(command.getCommandSpec().qualifiedName() + ": " + Failures.reason(ex) + " (see --help)");
            command.getErr().flush();
            return EXIT_USAGE;
        };
        final IExecutionExceptionHandler onFailure = (ex, command, result) -> {
            final String line = ex instanceof BenchException || ex instanceof CliFailure ? Failures.reason(ex) : Failures.unexpected(ex);
            command.getErr().println(command.getCommandSpec().qualifiedName() + ": " + line);
            command.getErr().flush();
            return EXIT_FAILURE;
        };
        final CommandLine commandLine = new CommandLine(new Root());
        addPeersCommand(commandLine, "RunCommand", "Runs a workload file on Cairn, embedded or remote, and on RocksDB and LMDB.", "run");
        addPeersCommand(
            commandLine, "PeersCommand", "Measures other stores, logs and clusters beside Cairn, in turns, in one run.", "peers", "streams");
        addPeersCommand(commandLine, "CapacityCommand",
            "Measures restart time, disk and memory use, and data larger than memory, beside RocksDB and LMDB.", "capacity");
        addPeersCommand(commandLine, "LocksCommand", "Measures the hand-overs per second of a contended lock, in turns with etcd.", "locks");
        addPeersCommand(commandLine, "BookCommand", "Measures an order book with timers, events and snapshots, in turns with Aeron Cluster.", "book");
        for (final CommandLine subcommand : commandLine.getSubcommands().values()) {
            subcommand.getCommandSpec().mixinStandardHelpOptions(!(subcommand.getCommand() instanceof HelpCommand));
            MethodHelp.addTo(subcommand);
        }
        return commandLine
            .setExecutionStrategy(CommandLines::execute)
            .setParameterExceptionHandler(onUsage)
            .setExecutionExceptionHandler(onFailure)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setUsageHelpWidth(WIDTH)
            .setUsageHelpAutoWidth(false);
    }
}

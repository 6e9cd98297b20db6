package io.cairn.engine.cli.doctor;

import io.cairn.engine.cli.cluster.ClusterConsole;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.options.MemberList;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code cairn doctor}, which checks this machine or the network to a cluster, and recommends changes. Recommendations do not affect the
 * exit code.
 */
@Command(
    name = "doctor",
    description = "Examines this machine: cores, memory, huge pages, socket buffers, file system, limits; recommends changes.",
    footer = {
        "",
        "With --profile, --config or --set it also checks that the threads of that configuration fit the cores.",
        "",
        "With --cluster it examines the network to each member instead: reachability, path MTU and socket buffers. Run it on a",
        "member's machine to test the paths between members."
    })
public final class DoctorCommand extends DirectoryCommand implements Runnable {
    private static final long CLUSTER_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(8);

    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory whose file system is examined (default: the working directory).")
    private Path positionalDir;

    @Option(names = "--cluster", paramLabel = "HOST:PORT,...", description = "Cluster members to examine; the others are discovered.")
    private String cluster;

    @Mixin
    private ConnectionOptions connection;

    @Mixin
    private ConfigurationOptions configuration;

    @Override
    public void run() {
        show(cluster == null ? checkMachine() : checkCluster());
    }

    private List<Finding> checkMachine() {
        connection.rejectIfGiven(command());
        final Path directory = dataDir != null ? dataDir : positionalDir != null ? positionalDir : Path.of("");
        final List<Finding> findings = new ArrayList<>(new SystemChecks(Path.of("/"), directory.toAbsolutePath().normalize()).findings());
        if (configuration.firstGivenOption() != null) {
            final EffectiveConfiguration concluded = configuration.conclude();
            findings.add(checkThreads("threads", ThreadChoice.of(concluded, false, true)));
            findings.add(checkThreads("threads of a member", ThreadChoice.of(concluded, true, true)));
        }
        return findings;
    }

    private static Finding checkThreads(final String check, final ThreadChoice choice) {
        return new Finding(check, choice.toString(), choice.warning().orElse(null));
    }

    private List<Finding> checkCluster() {
        if (dataDir != null || positionalDir != null) {
            throw usageError("name a data directory or a cluster, not both");
        }
        if (configuration.firstGivenOption() != null) {
            throw usageError(configuration.firstGivenOption() + " is checked against this machine: leave out --cluster");
        }
        parse(() -> MemberList.checkEndpoints(cluster));
        try (ClusterConsole console = new ClusterConsole(cluster, connection, CLUSTER_TIMEOUT_NS).extendIfSlow()) {
            return new NetworkChecks(console, connection.mtuLength()).findings();
        }
    }

    private void show(final List<Finding> findings) {
        if (root.isJson()) {
            final Json json = new Json().object().array("checks");
            for (final Finding finding : findings) {
                json.object().put("check", finding.check()).put("ok", finding.advice() == null).put("found", finding.observed())
                    .put("advice", finding.advice()).endObject();
            }
            root.console().printLine(json.endArray().put("advised", countAdvice(findings)).endObject().toString());
            return;
        }
        for (final Finding finding : findings) {
            root.console().out().printf("%-6s %-20s %s%n", finding.advice() == null ? "ok" : "ADVICE", finding.check(), finding.observed());
            if (finding.advice() != null) {
                root.console().out().printf("       %-20s -> %s%n", "", finding.advice());
            }
        }
        final long advised = countAdvice(findings);
        root.console().printLine(advised == 0 ? "nothing to change" : advised + (advised == 1 ? " thing" : " things") + " to change");
    }

    private static long countAdvice(final List<Finding> findings) {
        return findings.stream().filter(finding -> finding.advice() != null).count();
    }

    /**
     * The result of one check.
     *
     * @param advice the recommended change; null if none is needed.
     */
    record Finding(String check, String observed, String advice) {
    }
}

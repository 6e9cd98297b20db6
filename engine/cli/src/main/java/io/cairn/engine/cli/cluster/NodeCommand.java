package io.cairn.engine.cli.cluster;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.EventLogging;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.options.MachineOptions;
import io.cairn.engine.cli.options.MemberList;
import io.cairn.engine.cli.options.TlsOptions;
import io.cairn.engine.cli.store.KvNode;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.ConfigurationBuilder;
import io.cairn.engine.config.ConfigurationFile;
import org.agrona.CloseHelper;
import org.agrona.nio.TransportPoller;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** Implements {@code cairn node}, which runs a cluster member until it receives SIGTERM or SIGINT. */
@Command(
    name = "node",
    description = "Runs a cluster member until SIGTERM or SIGINT; a leader transfers leadership before it stops.",
    footer = {
        "",
        "Prints READY id=N client=HOST:PORT pid=P once clients are accepted, whether a leader is known or not. PORT is the first",
        "of ten that the member uses. A new cluster: start every member with the same list and --bootstrap. A new member, or one",
        "whose disk was lost: start it without --bootstrap, and the cluster adds it. A file given with --config may hold every flag as",
        "node.id, node.members, node.data-dir, node.bootstrap, node.profile, node.secret-file, node.cacert, node.cert, node.key,",
        "node.log-level, node.machine, node.class-path, node.machine-name, beside the keys of cairn profile.",
        "Events are logged to standard error, one per line with time, level and logger."
    })
public final class NodeCommand extends Subcommand implements Runnable {
    private static final Set<String> FILE_KEYS = new TreeSet<>(
        List.of("id", "members", "data-dir", "bootstrap", "profile", "secret-file", "cacert", "cert", "key", "log-level", "machine", "class-path",
            "machine-name"));
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int LOCAL_PORTS = 10;
    private static final String LOOPBACK = "127.0.0.1:";

    @Option(names = "--id", paramLabel = "N", description = "Id of this member: 0 to 31.")
    private String id;

    @Option(names = "--members", paramLabel = "N=HOST:PORT,...", description = "All members, including this one.")
    private String members;

    @Option(names = "--data-dir", paramLabel = "DIR", description = "Data directory of this member.")
    private Path dataDir;

    @Option(names = "--bootstrap",
        description = "Bootstrap a new cluster with the other listed members; ignored if the directory already belongs to one.")
    private boolean bootstrap;

    @Mixin
    private ConfigurationOptions configuration;

    @Mixin
    private MachineOptions machine;

    @Option(names = "--secret-file", paramLabel = "FILE",
        description = "File with the secret that clients and members authenticate with; the same for all.")
    private Path secretFile;

    @Mixin
    private TlsOptions tls;

    @Option(names = "--bind", paramLabel = "HOST[:PORT]",
        description = "Local address to listen on, such as 0.0.0.0, if this member's address in --members is forwarded to it (cluster.bind).")
    private String bind;

    @Option(names = "--mtu", paramLabel = "BYTES", converter = ConnectionOptions.Mtu.class,
        description = "Longest UDP payload that this member sends, a multiple of 32 (cluster.mtu; default: 1216, or 8192 on the loopback).")
    private Integer mtuLength;

    @Option(names = "--log-level", paramLabel = "LEVEL",
        description = "Minimum level of the events logged to standard error: off, error, warn, info (the default) or debug.")
    private EventLogging.Level logLevel;

    @Option(names = "--local-cluster", paramLabel = "COUNT",
        description = "For testing: run COUNT members in this process on the loopback, with their data under the data directory.")
    private Integer localCluster;

    @Option(names = "--port", paramLabel = "PORT", defaultValue = "24000",
        description = "First port of a local cluster, ten for each member (default: ${DEFAULT-VALUE}).")
    private int port;

    @Override
    public void run() {
        if (configuration.file != null) {
            readFile();
        }
        EventLogging.show(logLevel);
        machine.check(command());
        tls.check(command());
        if (dataDir == null) {
            throw usageError("name the data directory with --data-dir");
        }
        if (bind != null) {
            configuration.values.put(ConfigKeys.CLUSTER_BIND.name(), bind);
        }
        if (mtuLength != null) {
            configuration.values.put(ConfigKeys.CLUSTER_MTU.name(), mtuLength.toString());
        }
        if (localCluster == null) {
            runMember();
        } else {
            runLocalCluster();
        }
    }

    /** Reads the {@code node.*} keys of the configuration file. Options on the command line take precedence. */
    private void readFile() {
        final ConfigurationFile file = ConfigurationFile.read(configuration.file);
        for (final String name : file.names()) {
            if (name.startsWith(ConfigurationBuilder.NODE_PREFIX) && !FILE_KEYS.contains(name.substring(ConfigurationBuilder.NODE_PREFIX.length()))) {
                throw new CliFailure(
                    "configuration file " + configuration.file + ": unknown key " + name + "; there are node." + String.join(", node.", FILE_KEYS));
            }
        }
        id = id == null ? file.word(ConfigurationBuilder.NODE_PREFIX + "id") : id;
        members = members == null ? file.word(ConfigurationBuilder.NODE_PREFIX + "members") : members;
        configuration.profile = configuration.profile == null ? file.word(ConfigurationBuilder.NODE_PREFIX + "profile") : configuration.profile;
        dataDir = optionOrFileValue(dataDir, file, "data-dir");
        secretFile = optionOrFileValue(secretFile, file, "secret-file");
        tls.caFile = optionOrFileValue(tls.caFile, file, "cacert");
        tls.certificateFile = optionOrFileValue(tls.certificateFile, file, "cert");
        tls.keyFile = optionOrFileValue(tls.keyFile, file, "key");
        machine.className = machine.className == null ? file.word(ConfigurationBuilder.NODE_PREFIX + "machine") : machine.className;
        machine.classPath = machine.classPath == null ? file.text(ConfigurationBuilder.NODE_PREFIX + "class-path") : machine.classPath;
        machine.name = machine.name == null ? file.word(ConfigurationBuilder.NODE_PREFIX + "machine-name") : machine.name;
        final String bootstraps = file.word(ConfigurationBuilder.NODE_PREFIX + "bootstrap");
        if (bootstraps != null && !"true".equalsIgnoreCase(bootstraps) && !"false".equalsIgnoreCase(bootstraps)) {
            throw new CliFailure("configuration file " + configuration.file + ": node.bootstrap=" + bootstraps + " is not true, false");
        }
        bootstrap |= Boolean.parseBoolean(bootstraps);
        logLevel = logLevel == null ? readLogLevel(file) : logLevel;
    }

    private EventLogging.Level readLogLevel(final ConfigurationFile file) {
        final String given = file.word(ConfigurationBuilder.NODE_PREFIX + "log-level");
        for (final EventLogging.Level level : EventLogging.Level.values()) {
            if (level.name().equalsIgnoreCase(given)) {
                return level;
            }
        }
        if (given != null) {
            throw new CliFailure("configuration file " + configuration.file + ": node.log-level=" + given + " is not off, error, warn, info, debug");
        }
        return null;
    }

    private static Path optionOrFileValue(final Path given, final ConfigurationFile file, final String key) {
        final String found = given == null ? file.text(ConfigurationBuilder.NODE_PREFIX + key) : null;
        return found == null ? given : Path.of(found);
    }

    private void runMember() {
        if (id == null || members == null) {
            throw usageError("name this member with --id and all members with --members");
        }
        final int self = parse(() -> MemberList.id(id));
        final Map<Integer, String> list = parse(() -> MemberList.parse(members));
        if (!list.containsKey(self)) {
            throw usageError("member " + self + " is not among the members " + list.keySet() + ": list it, with its endpoint");
        }
        enableSelectorPolling();
        try (RunningEngines watch = new RunningEngines()) {
            watch.add(launch(self, list, dataDir, bootstrap));
            root.console().printLine(readyLine(self, list));
            watch.awaitSignal();
        }
    }

    /**
     * Makes Aeron's media driver poll all its sockets with one selector call, instead of reading up to five mostly idle sockets one by one. The
     * property must be set before the driver's classes load.
     */
    private static void enableSelectorPolling() {
        System.getProperties().putIfAbsent(TransportPoller.ITERATION_THRESHOLD_PROP_NAME, "0");
    }

    private static String readyLine(final int self, final Map<Integer, String> list) {
        return "READY id=" + self + " client=" + list.get(self) + " pid=" + ProcessHandle.current().pid();
    }

    private void runLocalCluster() {
        if (localCluster < 1 || localCluster > 9) {
            throw usageError("--local-cluster=" + localCluster + " is out of bounds; it takes 1 to 9 members");
        }
        if (id != null || members != null) {
            throw usageError("--local-cluster has members of its own: leave out --id and --members");
        }
        final Map<Integer, String> list = new TreeMap<>();
        for (int member = 0; member < localCluster; member++) {
            list.put(member, LOOPBACK + (port + LOCAL_PORTS * member));
        }
        try {
            list.values().forEach(MemberList::checkEndpoint);
        } catch (final IllegalArgumentException ex) {
            throw usageError("--port=" + port + ": " + ex.getMessage());
        }
        try (RunningEngines watch = new RunningEngines()) {
            for (final int member : list.keySet()) {
                watch.add(launch(member, list, dataDir.resolve("member-" + member), true));
                root.console().printLine(readyLine(member, list));
            }
            final String cluster = String.join(",", list.values()) + (tls.firstGivenOption() == null ? "" : " --cacert FILE --cert FILE --key FILE");
            root.console().err().println("cairn: in another terminal: cairn cluster status --cluster " + cluster);
            if (machine.className == null) {
                root.console().err().println("cairn: in another terminal: cairn kv --cluster " + cluster + " put KEY VALUE");
            }
            root.console().err().println("cairn: stop this cluster with Ctrl-C; a restart resumes from the data in " + dataDir);
            watch.awaitSignal();
        }
    }

    private StorageEngine launch(final int self, final Map<Integer, String> list, final Path directory, final boolean bootstraps) {
        final ClusterContext cluster = tls.apply(new ClusterContext().memberId(self).bootstrap(bootstraps));
        list.forEach(cluster::member);
        if (secretFile != null) {
            cluster.authenticator(SharedSecret.ofFile(secretFile));
        }
        return KvNode.conclude(() -> StorageEngine.launch(machine.context(directory, configuration).cluster(cluster)));
    }

    /** Monitors the running members until a signal arrives or one fails, and then closes them. Not thread-safe. */
    private final class RunningEngines implements AutoCloseable {
        private final Console console = root.console();
        private final List<StorageEngine> engines = new ArrayList<>();

        private void add(final StorageEngine engine) {
            engines.add(engine);
            console.interruption().expectSignal();
            // Members close one after another. Each may finish a membership change, transfer leadership, and write a last snapshot.
            console.interruption().extendTimeout(engine.configuration().durationNs(ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT));
            console.interruption().extendTimeout(2 * engine.configuration().durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX));
        }

        private void awaitSignal() {
            while (!console.interruption().awaitRequest(POLL_NS)) {
                for (final StorageEngine engine : engines) {
                    if (!engine.isServing()) {
                        final Throwable cause = engine.failure();
                        throw new CliFailure("the member stopped: " + (cause == null ? "it was closed" : ErrorMessages.describe(cause)));
                    }
                }
            }
        }

        @Override
        public void close() {
            CloseHelper.closeAll(engines);
        }
    }
}

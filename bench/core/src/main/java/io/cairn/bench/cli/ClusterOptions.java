package io.cairn.bench.cli;

import io.cairn.bench.cluster.ClusterRig;
import io.cairn.bench.cluster.InvokedCluster;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.report.Figures;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.cli.options.TlsOptions;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Command-line options that define the cluster under test and its data set. */
final class ClusterOptions {
    private static final int MEMBERS_MAX = 7;
    private static final int KEYS_MAX = 100_000_000;
    private static final int IN_FLIGHT_MAX = 1 << 13;
    private static final int SECRET_BYTES = 32;

    /** The transport between the members, and between members and client. */
    enum Transport {
        /** Aeron over shared memory. */
        IPC,
        /** Aeron over UDP on the loopback interface. */
        UDP
    }

    @Option(names = "--members", paramLabel = "N", defaultValue = "3", converter = Converters.Count.class,
        description = "Members of the cluster, 1 to " + MEMBERS_MAX + " (default: ${DEFAULT-VALUE}).")
    long members;

    @Option(names = "--transport", paramLabel = "NAME", defaultValue = "udp",
        description = "Transport between members and to the client: udp on the loopback, or ipc, which is shared memory within one "
            + "process (default: ${DEFAULT-VALUE}).")
    Transport transport;

    @Option(names = "--processes", description = "Members run in processes of their own, with the threads of their profile, over UDP.")
    boolean isProcesses;

    @Option(names = "--threads", paramLabel = "N", defaultValue = "1", converter = Converters.Count.class,
        description = "Threads when run in one process: with 1 the load generator's thread also drives the members; with 2 a second thread drives "
            + "them (default: ${DEFAULT-VALUE}).")
    long threads;

    @Option(names = "--profile", paramLabel = "NAME",
        description = "Configuration profile of the members: balanced (default), low-latency, throughput, durable, small.")
    String profile;

    @Option(names = "--durability", paramLabel = "LEVEL", defaultValue = "os",
        description = "Durability of acknowledged writes: os, group or interval (default: ${DEFAULT-VALUE}).")
    Durability durability;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of the members' configuration; may be repeated.")
    Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--secret",
        description = "Use a cluster secret: members and clients authenticate, or only clients with --set cluster.members.proof=off.")
    boolean hasSecret;

    /** Members and client share one certificate, which needs OU=member, OU=admin and the address 127.0.0.1. */
    @Mixin
    TlsOptions tls = new TlsOptions();

    @Mixin
    PathOptions path = new PathOptions();

    @Option(names = "--keys", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "Keys in the state (default: ${DEFAULT-VALUE}).")
    long keys;

    @Option(names = "--key-size", paramLabel = "SIZE", defaultValue = "16", converter = Converters.SizeBytes.class,
        description = "Bytes of every key, 8 to 1024 (default: ${DEFAULT-VALUE}).")
    long keyBytes;

    @Option(names = "--value-size", paramLabel = "SIZE", defaultValue = "64", converter = Converters.SizeBytes.class,
        description = "Bytes of every value, 8 to 64k (default: ${DEFAULT-VALUE}).")
    long valueBytes;

    @Option(names = "--seed", paramLabel = "N", defaultValue = "1", description = "Random seed (default: ${DEFAULT-VALUE}).")
    long seed;

    /** The members' configuration, set by {@link #check}. */
    EffectiveConfiguration configuration;

    void check(final CommandLine commandLine, final long inFlight) {
        DataOptions.require(commandLine, members <= MEMBERS_MAX, "--members " + members + " is more than " + MEMBERS_MAX);
        DataOptions.require(commandLine, threads <= 2, "--threads " + threads + ": 1 or 2");
        DataOptions.require(commandLine, keys <= KEYS_MAX, "--keys " + keys + " is more than " + KEYS_MAX);
        DataOptions.require(commandLine, valueBytes <= 1 << 16, "--value-size " + valueBytes + " is more than 64k");
        data().check(commandLine);
        tls.check(commandLine);
        path.check(commandLine);
        if (path.isEnabled()) {
            isProcesses = true;
            overrides.putIfAbsent(ConfigKeys.CLUSTER_MTU.name(), Integer.toString(NetworkPath.MTU));
        }
        if (isProcesses) {
            transport = Transport.UDP;
        }
        final Map<String, String> keys = new LinkedHashMap<>(overrides);
        keys.putAll(isProcesses ? Map.of() : Map.of(ConfigKeys.THREADING_MODE.name(), "invoker", ConfigKeys.CLUSTER_DRIVER.name(), "external"));
        keys.remove(ConfigKeys.DURABILITY.name());
        configuration = new EngineSettings(profile, durability, null, keys).conclude();
        DataOptions.require(commandLine, inFlight <= inFlightMax(),
            "--in-flight " + inFlight + " is more than client.inflight.max " + inFlightMax() + " of this configuration");
    }

    /** Starts the members and a client. */
    ClusterRig launch(final Path directory) {
        if (isProcesses) {
            final CairnClientContext context = clientContext(directory).inFlightMax(inFlightMax());
            return new ProcessCluster(startProcesses(directory), context);
        }
        return new InvokedCluster(directory, settings(), (int) members, transport == Transport.IPC, threads > 1, inFlightMax(),
            (int) configuration.integer(ConfigKeys.CLUSTER_MTU), hasSecret ? secretFile(directory) : null, tls);
    }

    MemberProcesses startProcesses(final Path directory) {
        final List<String> arguments = settings().nodeArguments();
        arguments.addAll(tls.arguments());
        if (hasSecret) {
            arguments.addAll(List.of("--secret-file", secretFile(directory).toString()));
        }
        return new MemberProcesses((int) members, directory, arguments, MemberProcess.NODE_FLAGS, path.toPath(seed), ProcessCluster.READY_TIMEOUT_NS);
    }

    /** Returns the settings for a client of the processes in this directory, without their addresses. */
    CairnClientContext clientContext(final Path directory) {
        final CairnClientContext context = tls.apply(new CairnClientContext())
            .authenticator(hasSecret ? SharedSecret.ofFile(secretFile(directory)) : null);
        return path.isEnabled() ? context.mtu((int) configuration.integer(ConfigKeys.CLUSTER_MTU)) : context;
    }

    private EngineSettings settings() {
        return new EngineSettings(profile, durability, null, overrides);
    }

    /** Returns the file with the secret, which the first call creates. */
    private static Path secretFile(final Path directory) {
        final Path file = directory.resolve("secret");
        if (Files.exists(file)) {
            return file;
        }
        final byte[] secret = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        try {
            return Files.writeString(file, Base64.getEncoder().encodeToString(secret));
        } catch (final IOException ex) {
            throw new BenchException(directory + ": cannot take the secret: " + ex.getMessage(), ex);
        }
    }

    DataOptions data() {
        return DataOptions.create(keys, keyBytes, valueBytes, KeyChooser.Distribution.UNIFORM, seed);
    }

    int inFlightMax() {
        return (int) Math.min(IN_FLIGHT_MAX, configuration.integer(ConfigKeys.CLIENT_INFLIGHT_MAX));
    }

    /**
     * Returns the findings, preceded by a warning if the members' spinning threads occupy every core. That can happen because each member chooses its
     * threading as if it had the machine to itself.
     */
    List<String> withSpinningWarning(final List<String> findings) {
        final List<String> all = new ArrayList<>(findings);
        final ThreadChoice choice = ThreadChoice.of(configuration, true, true);
        final long count = members * choice.spinningThreads();
        if (count >= choice.cores()) {
            all.add(0, "the members' spinning threads (" + count + ") and the load generator outnumber the cores (" + choice.cores()
                + "), so commands can wait for milliseconds: set the idle.* keys to backoff, or use more cores");
        }
        return all;
    }

    String durabilityMeaning() {
        return EngineSettings.durabilityMeaning(configuration, members > 1 ? " on a majority of the members" : "");
    }

    void describe(final Map<String, Object> facts) {
        facts.put("members", members);
        facts.put("transport", Figures.name(transport));
        facts.put("processes", isProcesses);
        if (!isProcesses) {
            facts.put("threads", threads);
        }
        if (hasSecret) {
            facts.put("secret", true);
        }
        if (tls.firstGivenOption() != null) {
            facts.put("tls", true);
        }
        path.describe(facts);
        data().describe(facts);
        facts.putAll(overrides);
    }
}

package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.DataOptions;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.peers.service.WorkloadPeer;
import io.cairn.bench.report.Figures;
import io.cairn.bench.workload.Mix;
import io.cairn.bench.workload.RemoteCairn;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedMachine;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadLimits;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.cli.options.TlsOptions;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The options of {@code cairn-bench run} that select and configure the stores. */
final class RunStores {
    /** The name of the first Cairn, against which the variants are judged. */
    static final String CAIRN = "cairn";

    private static final String PROFILE = "profile";
    private static final List<String> EMBEDDED_OPTIONS = List.of("--durability", "--profile", "--config", "--set", "--variant");
    /** The allowed syntax of {@code --variant}. It is restrictive because the text is also used as a directory name. */
    private static final Pattern VARIANT = Pattern.compile("[\\w.-]+=[\\w.%-]+(,[\\w.-]+=[\\w.%-]+)*");

    @Option(names = "--peers", paramLabel = "NAME", split = ",",
        description = "Stores that take turns with Cairn: rocksdb, lmdb, and the baseline bare (default: none).")
    private List<String> products = new ArrayList<>();

    @Option(names = "--profile", paramLabel = "NAME", description = "Cairn's profile: balanced (default), low-latency, throughput, durable, small.")
    private String profile;

    @Option(names = "--config", paramLabel = "FILE", description = "Properties file on top of the profile, such as one that tune wrote.")
    private Path config;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Override a key of Cairn's configuration; may be repeated.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--variant", paramLabel = "KEY=VALUE,...",
        description = "One more Cairn that takes turns and differs in these keys, such as threading.mode=shared or profile=low-latency; "
            + "may be repeated. It is judged against the first Cairn, and has the same durability, whatever its profile.")
    private List<String> variants = new ArrayList<>();

    @Option(names = "--cluster", paramLabel = "HOST:PORT,...",
        description = "Use this running cluster instead of an embedded Cairn. A workload file uses a new table, which is dropped at the end.")
    private String cluster;

    @Option(names = "--secret-file", paramLabel = "FILE", description = "File with the cluster's secret.")
    private Path secretFile;

    @Mixin
    private TlsOptions tls;

    @Mixin
    private RunMachine machine;

    private final List<String> warnings = new ArrayList<>();
    private final Map<String, EffectiveConfiguration> configurations = new LinkedHashMap<>();
    private final Map<String, String> skipped = new LinkedHashMap<>();

    RunMachine machine() {
        return machine;
    }

    private boolean isRemote() {
        return cluster != null;
    }

    /** Rejects options that contradict each other or would be ignored. */
    void check(final CommandLine commandLine) {
        for (final String product : products) {
            DataOptions.require(commandLine, WorkloadPeer.PRODUCTS.contains(product),
                "--peers " + product + ": there are " + String.join(", ", WorkloadPeer.PRODUCTS));
        }
        for (final String option : EMBEDDED_OPTIONS) {
            DataOptions.require(commandLine, !isRemote() || !commandLine.getParseResult().hasMatchedOption(option),
                option + " is for an embedded Cairn: a cluster has its own settings");
        }
        DataOptions.require(commandLine, isRemote() || secretFile == null, "--secret-file is for a cluster: name it with --cluster");
        DataOptions.require(
            commandLine, isRemote() || tls.firstGivenOption() == null, tls.firstGivenOption() + " is for a cluster: name it with --cluster");
        tls.check(commandLine);
        machine.check(commandLine, isRemote());
        for (final String variant : variants) {
            DataOptions.require(commandLine, VARIANT.matcher(variant).matches(), "--variant " + variant + ": write it like threading.mode=shared");
        }
        for (final String key : PeerSuites.FIXED_KEYS) {
            DataOptions.require(commandLine, !overrides.containsKey(key) && variants.stream().noneMatch(variant -> keys(variant).containsKey(key)),
                key + " must be the same for every store: use " + ("durability".equals(key) ? "--durability" : "--data-dir"));
        }
    }

    private static Map<String, String> keys(final String variant) {
        final Map<String, String> keys = new LinkedHashMap<>();
        Stream.of(variant.split(",")).map(pair -> pair.split("=")).forEach(pair -> keys.put(pair[0], pair[1]));
        return keys;
    }

    /** Rejects a workload that exceeds a limit of one of the embedded Cairns. The limits of a cluster are not known here. */
    void checkLimits(final Workload workload) {
        if (!isRemote() && !machine.isSelected()) {
            Stream.concat(Stream.of(Map.<String, String>of()), variants.stream().map(RunStores::keys))
                .forEach(variant -> WorkloadLimits.check(workload, configuration(settings(workload, variant))));
        }
    }

    /** Returns the workload with its durability filled in from Cairn's configuration, unless it specifies its own. */
    Workload withDurability(final Workload workload) {
        return workload.withSetting("durability", configuration(settings(workload, Map.of())).text(ConfigKeys.DURABILITY));
    }

    /** Returns the configuration of each embedded Cairn among the {@link #stores}, by name. It is empty for a remote cluster. */
    Map<String, EffectiveConfiguration> configurations() {
        return configurations;
    }

    private EngineSettings settings(final Workload workload, final Map<String, String> variant) {
        final Map<String, String> keys = workload.withCacheSize(overrides);
        keys.putAll(variant);
        final String ownProfile = keys.remove(PROFILE);
        return new EngineSettings(ownProfile != null ? ownProfile : profile, workload.durability(), null, keys, config);
    }

    /** Resolves the settings, which rejects invalid ones before the benchmark starts. */
    private static EffectiveConfiguration configuration(final EngineSettings settings) {
        final EffectiveConfiguration configuration = settings.conclude();
        if (configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class) == ThreadingMode.INVOKER) {
            throw new BenchException("threading.mode=invoker serves a single thread: use callers");
        }
        return configuration;
    }

    /** Creates the stores without opening them, keyed by name in turn order. */
    Map<String, SharedStore> stores(final Workload workload) {
        final Map<String, SharedStore> stores = new LinkedHashMap<>();
        if (isRemote()) {
            // Build a context now, so that a malformed address or unreadable secret is reported before the benchmark starts.
            clientContext();
            stores.put(CAIRN,
                machine.isSelected() ? new SharedMachine(machine.requests(), this::clientContext) : new RemoteCairn(this::clientContext));
        } else {
            addEmbedded(stores, CAIRN, settings(workload, Map.of()));
            variants.forEach(variant -> addEmbedded(stores, name(variant), settings(workload, keys(variant))));
        }
        if (!products.isEmpty() && workload.durability() == Durability.INTERVAL) {
            throw new BenchException("durability interval has no counterpart in the peers: use os or group");
        }
        if (products.contains("rocksdb")) {
            PeersCommand.requireLibrary();
        }
        for (final String product : products) {
            final SharedStore store = WorkloadPeer.product(product, workload);
            final boolean waitsForFsync = workload.uses(Mix.Operation.PUTASYNC) && workload.isSynced();
            store.unsupported(workload)
                .or(() -> waitsForFsync ? Optional.of("it has no asynchronous puts with fsync; use --durability os") : Optional.empty())
                .ifPresentOrElse(reason -> skipped.put(product, reason), () -> stores.put(product, store));
        }
        return stores;
    }

    private static String name(final String variant) {
        return CAIRN + ':' + variant.replace(',', '+');
    }

    /** Returns a note for each variant whose profile has another durability than the workload's, at which all stores run. */
    List<String> durabilityNotes(final Workload workload) {
        final List<String> notes = new ArrayList<>();
        for (final String variant : variants.stream().filter(one -> keys(one).containsKey(PROFILE)).toList()) {
            final String own = new EngineSettings(keys(variant).get(PROFILE), null, null, Map.of()).conclude().text(ConfigKeys.DURABILITY);
            final String used = Figures.name(workload.durability());
            if (!own.equals(used)) {
                notes.add(name(variant) + " ran with durability " + used + " like every store here, although its profile has " + own
                    + "; --durability " + own + " changes it for all stores");
            }
        }
        return notes;
    }

    /** Returns the selected peers that cannot run the workload, each with the reason. */
    Map<String, String> skipped() {
        return skipped;
    }

    /** Returns warnings about the settings of the {@link #stores}. */
    List<String> warnings() {
        return warnings;
    }

    private void addEmbedded(final Map<String, SharedStore> stores, final String name, final EngineSettings settings) {
        final EffectiveConfiguration configuration = configuration(settings);
        // Reject configured directories, because a production configuration file may point at a real store.
        for (final ConfigKey key : ConfigKeys.all()) {
            if (key != ConfigKeys.DURABILITY && PeerSuites.FIXED_KEYS.contains(key.name()) && !configuration.text(key).isEmpty()) {
                throw new BenchException(key.name() + " is set (" + configuration.setting(key).origin()
                    + "), but each turn needs a new store: remove the key and use --data-dir");
            }
        }
        ThreadChoice.of(configuration, false, !machine.isSelected()).warning().ifPresent(warning -> warnings.add(name + ": " + warning));
        configurations.put(name, configuration);
        stores.put(name, machine.isSelected() ? new SharedMachine(machine.requests(), settings, machine.supplier()) : new SharedCairn(settings));
    }

    private CairnClientContext clientContext() {
        final CairnClientContext context = tls.apply(new CairnClientContext().cluster(cluster));
        return secretFile == null ? context : context.authenticator(SharedSecret.ofFile(secretFile));
    }
}

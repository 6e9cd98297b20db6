package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.ycsb.YcsbRunner;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.ThreadingMode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** {@code cairn-bench ycsb-client}: runs the official YCSB client against an embedded engine. */
@Command(
    name = "ycsb-client",
    description = {
        "Run YCSB's own client: load records of ten fields of 100 bytes, then run its core workloads on one shared KeyValueStore.",
        "Fails if an operation does not return OK or a field reads back wrong. Each workload starts a JVM; YCSB's rates include opening the engine."
    })
final class YcsbClientCommand extends DirectoryCommand {
    private static final int COUNT_MAX = 1_000_000_000;

    @Mixin
    private EngineOptions engineOptions;

    @Mixin
    private OutputOptions output;

    @Option(names = "--workloads", paramLabel = "LETTERS", defaultValue = "ABCDEF", description = "Which workloads (default: ${DEFAULT-VALUE}).")
    private String workloads;

    @Option(names = "--threads", paramLabel = "N", defaultValue = "16", converter = Converters.Count.class,
        description = "Client threads (default: ${DEFAULT-VALUE}).")
    private long threads;

    @Option(names = "--keys", paramLabel = "N", defaultValue = "100k", converter = Converters.Count.class,
        description = "Records to load (default: ${DEFAULT-VALUE}).")
    private long keys;

    @Option(names = "--operations", paramLabel = "N", defaultValue = "100k", converter = Converters.Count.class,
        description = "Operations of each workload (default: ${DEFAULT-VALUE}).")
    private long operations;

    @Option(names = "--peers", paramLabel = "NAME", description = "rocksdb, to run each phase on it after Cairn. Needs --durability os.")
    private String peer;

    @Override
    public Integer call() {
        final String letters = workloads.toUpperCase(Locale.ROOT).replace(",", "");
        require(letters.matches("[A-F]+"), "--workloads " + workloads + ": give letters of ABCDEF");
        require(threads <= Math.min(keys, operations), "--threads " + threads + " is more than --keys or --operations");
        require(Math.max(keys, operations) <= COUNT_MAX, "--keys and --operations are limited to " + COUNT_MAX);
        require(output.hgrm == null && output.hlog == null, "--hgrm, --hlog: YCSB reports only percentiles; use --json");
        engineOptions.check();
        if (peer != null) {
            require("rocksdb".equals(peer), "--peers " + peer + ": there is rocksdb");
            require(engineOptions.settings().conclude().choice(ConfigKeys.DURABILITY, Durability.class) == Durability.OS,
                "--peers: a newly opened RocksDB has no recycled log, and would fsync at a disadvantage; add --durability os");
            if (!YcsbRunner.hasRocksDb()) {
                throw new BenchException("--peers needs io.cairn:cairn-bench-peers and org.rocksdb:rocksdbjni on the class path: add their jars");
            }
        }
        output.check();
        return inDirectory(directory -> {
            final Document document = measure(directory, letters);
            output.write(out(), document);
            return 0;
        });
    }

    private Document measure(final DataDirectory place, final String letters) throws IOException {
        final Path directory = place.path();
        final String profile;
        final String durability;
        final Map<String, Object> configuration;
        try (EmbeddedEngine engine = EmbeddedEngine.open(directory, engineOptions.settings())) {
            require(engine.threading() != ThreadingMode.INVOKER, "invoker mode serves a single thread: use callers");
            profile = engine.profile();
            durability = Figures.name(engine.durability());
            configuration = engine.describe();
        }
        configuration.put("threads", threads);
        configuration.put("keys", keys);
        configuration.put("operations", operations);
        final List<YcsbRunner> runners = new ArrayList<>(List.of(new YcsbRunner(directory, engineOptions.settings(), threads)));
        if (peer != null) {
            runners.add(YcsbRunner.ofRocksDb(Files.createDirectories(place.scratch("rocksdb-bench")), threads));
        }
        progress.show("loading " + Figures.count(keys) + " records");
        final List<Result> results = new ArrayList<>();
        for (final YcsbRunner runner : runners) {
            results.addAll(runner.load(keys));
        }
        for (final char letter : YcsbRunner.WORKLOADS.toCharArray()) {
            if (letters.indexOf(letter) >= 0) {
                progress.show("workload " + letter);
                for (final YcsbRunner runner : runners) {
                    results.addAll(runner.run(letter, operations));
                }
            }
        }
        return new Document("ycsb-client", profile, durability, configuration, MachineFacts.collect(directory), results, List.of(), List.of(results),
            Map.of("findings", List.of("every operation returned OK; rates include opening the engine in a new JVM")));
    }
}

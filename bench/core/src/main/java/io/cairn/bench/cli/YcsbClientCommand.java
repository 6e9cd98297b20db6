package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.bench.ycsb.YcsbRunner;
import io.cairn.engine.config.ThreadingMode;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;

/** {@code cairn-bench ycsb-client}: runs the official YCSB client against an embedded engine. */
@Command(
    name = "ycsb-client",
    description = {
        "Run YCSB's own client: load records of ten fields of 100 bytes, then run its core workloads on one shared KeyValueStore.",
        "Fails if an operation does not return OK or a field reads back wrong. Each workload starts a JVM; YCSB's rates include opening the engine."
    })
final class YcsbClientCommand implements Callable<Integer> {
    private static final int COUNT_MAX = 1_000_000_000;

    @Spec
    private CommandSpec spec;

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

    private final Progress progress = new Progress();

    @Override
    public Integer call() {
        final CommandLine commandLine = spec.commandLine();
        final String letters = workloads.toUpperCase(Locale.ROOT).replace(",", "");
        DataOptions.require(commandLine, letters.matches("[A-F]+"), "--workloads " + workloads + ": give letters of ABCDEF");
        DataOptions.require(commandLine, threads <= Math.min(keys, operations), "--threads " + threads + " is more than --keys or --operations");
        DataOptions.require(commandLine, Math.max(keys, operations) <= COUNT_MAX, "--keys and --operations are limited to " + COUNT_MAX);
        DataOptions.require(commandLine, output.hgrm == null && output.hlog == null, "--hgrm, --hlog: YCSB reports only percentiles; use --json");
        engineOptions.check();
        output.check();
        try (progress; DataDirectory directory = DataDirectory.open(engineOptions.dataDirectory)) {
            final Document document = measure(directory.path(), letters);
            progress.clear();
            output.write(commandLine.getOut(), document);
            return 0;
        } catch (final IOException | IllegalStateException ex) {
            throw new BenchException(Failures.reason(ex), ex);
        }
    }

    private Document measure(final Path directory, final String letters) throws IOException {
        final String profile;
        final String durability;
        final Map<String, Object> configuration;
        try (EmbeddedEngine engine = EmbeddedEngine.open(directory, engineOptions.settings())) {
            DataOptions.require(spec.commandLine(), engine.threading() != ThreadingMode.INVOKER, "invoker mode serves a single thread: use callers");
            profile = engine.profile();
            durability = engine.durability().name().toLowerCase(Locale.ROOT);
            configuration = engine.describe();
        }
        configuration.put("threads", threads);
        configuration.put("keys", keys);
        configuration.put("operations", operations);
        final YcsbRunner runner = new YcsbRunner(directory, engineOptions.settings(), threads);
        progress.show("loading " + Figures.count(keys) + " records");
        final List<Result> results = new ArrayList<>(runner.load(keys));
        for (final char letter : YcsbRunner.WORKLOADS.toCharArray()) {
            if (letters.indexOf(letter) >= 0) {
                progress.show("workload " + letter);
                results.addAll(runner.run(letter, operations));
            }
        }
        return new Document("ycsb-client", profile, durability, configuration, MachineFacts.collect(directory), results, List.of(), List.of(results),
            Map.of("findings", List.of("every operation returned OK; rates include opening the engine in a new JVM")));
    }
}

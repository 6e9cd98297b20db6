package io.cairn.bench.cli;

import io.cairn.bench.report.Caveats;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.PauseWarnings;
import io.cairn.bench.report.Result;
import io.cairn.bench.tune.Decision;
import io.cairn.bench.tune.Sample;
import io.cairn.bench.tune.Tunable;
import io.cairn.bench.tune.TunePlan;
import io.cairn.bench.tune.TuneRun;
import io.cairn.bench.tune.TunedFile;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.cli.command.Progress;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Collects the measurements of {@code tune}, shows progress, and renders the report and the configuration file. Not thread-safe. */
final class TuneReport {
    private static final double RATE_SHARE_MIN = 0.9;

    private final EffectiveConfiguration configuration;
    private final TunePlan plan;
    /** The workload being tuned for, or null for the allocation-free client. */
    private final Workload workload;
    private final boolean isQuick;
    private final DataDirectory directory;
    private final List<Tunable> tunables;
    private final Progress progress;
    private final List<List<Result>> runs = new ArrayList<>();

    TuneReport(
        final EffectiveConfiguration configuration,
        final TunePlan plan,
        final Workload workload,
        final boolean isQuick,
        final DataDirectory directory,
        final List<Tunable> tunables,
        final Progress progress) {
        this.configuration = configuration;
        this.plan = plan;
        this.workload = workload;
        this.isQuick = isQuick;
        this.directory = directory;
        this.tunables = tunables;
        this.progress = progress;
        for (int run = 0; run < plan.runs(); run++) {
            runs.add(new ArrayList<>());
        }
    }

    /** Returns the same turns, with their progress shown and their results collected. */
    TuneRun.Turns recording(final TuneRun.Turns turns) {
        return (tunable, value, settings, run) -> {
            progress.show("setting " + (tunables.indexOf(tunable) + 1) + " of " + tunables.size() + ", "
                + (run == 0 ? "warming up" : "turn " + run + " of " + plan.runs()) + ": " + tunable.label(value));
            final Sample sample = turns.runTurn(tunable, value, settings, run);
            if (run > 0) {
                runs.get(run - 1).add(sample.result());
            }
            return sample;
        };
    }

    /** Returns one result per tried value, aggregated over all turns of that value. Every run has the same values in the same order. */
    private List<Result> results() {
        return IntStream.range(0, runs.get(0).size()).mapToObj(i -> Result.merge(runs.stream().map(run -> run.get(i)).toList()).withoutThreads())
            .toList();
    }

    /** Returns the text of the tuned configuration file. */
    String file(final String command, final List<String> usage, final List<Decision> decisions) throws IOException {
        final Map<String, Object> machine = MachineFacts.collect(directory.path());
        final List<String> head = new ArrayList<>();
        head.add("Written by cairn-bench tune. To use it:");
        usage.forEach(line -> head.add("  " + line));
        head.add("machine:    " + machine.get("cores") + " cores, " + machine.get("processor") + ", " + machine.get("memory") + ", "
            + machine.get("system"));
        head.add("disk:       " + Files.getFileStore(directory.path()).name() + ", " + machine.get("fileSystem"));
        head.add("durability: " + configuration.text(ConfigKeys.DURABILITY));
        head.add("command:    " + command);
        if (workload != null) {
            head.add("workload:   " + workload.settings().entrySet().stream().map(Object::toString).collect(Collectors.joining("; ")));
        }
        head.add("date:       " + machine.get("finishedAt"));
        head.add("Each figure is the median of " + plan.runs() + " turns of " + Figures.nanos(plan.durationNs()) + " (lowest to highest), at "
            + Figures.count(plan.rate())
            + (workload == null ? " puts per second; cores are what the engine and the pause detector took." :
                " calls per second; cores include the calling threads."));
        if (MachineFacts.loadWarning() != null) {
            head.add(MachineFacts.loadWarning());
        }
        head.addAll(warnings());
        head.addAll(PauseWarnings.of(results()));
        return TunedFile.render(head, configuration.profileName(), configuration.text(ConfigKeys.DURABILITY), decisions);
    }

    /** Returns warnings that the results may be unreliable or may not apply in another environment. */
    private List<String> warnings() {
        final List<String> caveats = new ArrayList<>();
        if (plan.runs() < Caveats.RUNS_MIN) {
            caveats.add(Caveats.FEW_RUNS);
        }
        if (MetricComparison.fewestCalls(runs.stream().flatMap(List::stream)) < MetricComparison.callsNeeded("p99")) {
            caveats.add("a turn had too few calls to judge p99, so only p50 decided: lengthen --duration");
        }
        if (isQuick) {
            caveats.add("only a first look (--quick): run it without before you rely on the outcome");
        }
        if (directory.isInMemory()) {
            caveats.add(MachineFacts.IN_MEMORY + ": fsync reaches no disk, so give one on a disk to --data-dir");
        }
        final List<String> late = results().stream().filter(result -> result.achievedRate() < RATE_SHARE_MIN * plan.rate())
            .map(result -> String.valueOf(result.extraFields().get(Result.VARIANT))).toList();
        if (!late.isEmpty()) {
            caveats.add("fewer than " + Figures.count(plan.rate()) + "/s were achieved with "
                + (late.size() == results().size() ? "every value" : String.join(", ", late))
                + ", so latency is mostly queueing there: try a lower --rate" + (workload == null ? "" : " or more --threads"));
        }
        for (final ConfigKey key : ConfigKeys.all()) {
            final EffectiveConfiguration.Setting setting = configuration.setting(key);
            if (setting.layer() == EffectiveConfiguration.Layer.FILE || setting.layer() == EffectiveConfiguration.Layer.SYSTEM) {
                caveats.add("measured with " + key.name() + '=' + setting.value() + " (" + setting.origin() + ')');
            }
        }
        return caveats;
    }

    /** Builds the report with the measurements and the decision for each setting. */
    Document document(final List<Decision> decisions) {
        final Map<String, Object> asked = new LinkedHashMap<>();
        asked.put("rate", plan.rate());
        asked.put("durationMs", TimeUnit.NANOSECONDS.toMillis(plan.durationNs()));
        asked.put("runs", plan.runs());
        asked.put("keys", plan.keys());
        asked.put("valueBytes", plan.valueBytes());
        if (workload != null) {
            asked.put("workload", workload.name());
            workload.settings().forEach(asked::putIfAbsent);
            asked.keySet().removeAll(List.of("duration", "durability"));
        }
        final List<String> findings = new ArrayList<>();
        final Map<String, Object> settings = new LinkedHashMap<>();
        for (final Decision decision : decisions) {
            final String name = decision.tunable().key().name();
            findings.add(name + ' ' + decision.reason());
            final Map<String, Object> setting = new LinkedHashMap<>();
            setting.put("before", decision.tunable().currentValue());
            setting.put("value", decision.value());
            setting.put("isChanged", decision.isChanged());
            final Map<String, Object> tried = new LinkedHashMap<>();
            decision.measurements().forEach(evidence -> tried.put(evidence.value(), evidence.formatMetrics()));
            setting.put("tried", tried);
            settings.put(name, setting);
        }
        findings.addAll(warnings());
        return new Document("tune", configuration.profileName(), configuration.text(ConfigKeys.DURABILITY), asked,
            MachineFacts.collect(directory.path()), results(), List.of(), runs, Map.of("findings", findings, "settings", settings));
    }
}

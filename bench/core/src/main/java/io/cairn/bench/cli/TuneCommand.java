package io.cairn.bench.cli;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.report.Figures;
import io.cairn.bench.tune.Decision;
import io.cairn.bench.tune.EngineTurns;
import io.cairn.bench.tune.Tunable;
import io.cairn.bench.tune.Tunables;
import io.cairn.bench.tune.TunePlan;
import io.cairn.bench.tune.TuneRun;
import io.cairn.bench.tune.TunedFile;
import io.cairn.bench.tune.WorkloadTurns;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.bench.workload.WorkloadLimits;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** {@code cairn-bench tune}: benchmarks the important settings on this machine and disk, and writes the faster values to a configuration file. */
@Command(
    name = "tune",
    description = {
        "Tries the settings that matter on this machine and disk, and writes a configuration file with the evidence beside each line: blocking "
            + "puts at a fixed rate, or the calls of a workload file, on an embedded store, timed from when each was due, the values of a setting "
            + "in turns.",
        "A setting is changed only if every turn of the new value is faster than every turn of the old. Takes a few minutes; with a "
            + "workload, its duration for each turn of each value."
    })
final class TuneCommand extends DirectoryCommand {
    private static final long COMPILE_NS = TimeUnit.SECONDS.toNanos(5);
    /** With {@code --quick}, no further setting is tried after this time. Trying one setting takes about ten seconds. */
    private static final long QUICK_NS = TimeUnit.SECONDS.toNanos(40);
    private static final int QUICK_SHARE = 5;
    private static final int LONG_MINUTES = 15;
    private static final int WARM_UP_SHARE = 3;
    private static final long THREADS = 16;
    private static final int KEY_BYTES = 16;

    @Parameters(arity = "0..1", paramLabel = "WORKLOAD",
        description = "A workload file or built-in workload with a rate, as for 'run'. Its settings replace the defaults of the options below.")
    private String workloadName;

    @Option(names = "--threads", paramLabel = "N", converter = Converters.Count.class, description = "Calling threads (default: 16).")
    private Long threads;

    @Option(names = "--allocation-free", description = "Measure puts of the allocation-free client with snapshots off, instead of a store's.")
    private boolean isAllocationFree;

    @Option(names = "--out", paramLabel = "FILE", defaultValue = "tuned.properties",
        description = "The configuration file to write (default: ${DEFAULT-VALUE}).")
    private Path file;

    @Option(names = "--force", description = "Overwrite an existing file.")
    private boolean mayOverwrite;

    @Option(names = "--profile", paramLabel = "NAME",
        description = "Profile to start from: balanced (default), low-latency, throughput, durable, small.")
    private String profile;

    @Option(names = "--durability", paramLabel = "LEVEL",
        description = "Durability of acknowledged writes: os, group or interval (default: the profile's).")
    private Durability durability;

    @Option(names = "--quick", description = "A rough result in less than a minute: fewer keys and turns, fractions of a second for each.")
    private boolean isQuick;

    @Option(names = "--only", paramLabel = "KEY", split = ",",
        description = "Try only these settings: threading.mode, idle.sequencer, wal.force.method, wal.segments.ahead, state.huge.pages.")
    private List<String> only;

    @Option(names = "--rate", paramLabel = "N", defaultValue = "10k", converter = Converters.Count.class,
        description = "Calls per second; use the rate that you expect in production (default: ${DEFAULT-VALUE}).")
    private long rate;

    @Option(names = "--runs", paramLabel = "N", converter = Converters.Count.class,
        description = "Recorded turns of each value (default: 5; 3 with --quick).")
    private Long runs;

    @Option(names = "--duration", paramLabel = "TIME", converter = Converters.DurationNs.class,
        description = "Recorded time of each turn (default: 1500ms; 300ms with --quick).")
    private Long durationNs;

    @Option(names = "--keys", paramLabel = "N", converter = Converters.Count.class,
        description = "Keys in the state (default: 200k; 20k with --quick).")
    private Long keys;

    @Option(names = "--value-size", paramLabel = "SIZE", defaultValue = "100", converter = Converters.SizeBytes.class,
        description = "Bytes of every value, 8 to 64k (default: ${DEFAULT-VALUE}).")
    private long valueBytes;

    @Mixin
    private OutputOptions output;

    /** The workload to tune for, or null for the allocation-free client. */
    private Workload workload;

    @Override
    public Integer call() {
        final TunePlan defaults = plan();
        workload = workload(defaults);
        final TunePlan plan = workload == null ? defaults : WorkloadTurns.plan(workload, defaults);
        final EffectiveConfiguration configuration =
            new EngineSettings(profile, workload == null ? durability : workload.durability(), null, Map.of()).conclude();
        if (workload != null) {
            WorkloadLimits.check(workload, configuration);
        }
        final List<Tunable> tunables = tunables(configuration, plan);
        output.check();
        checkFile();
        announceIfLong(plan, tunables);
        return inDirectory(directory -> measure(directory, directory.scratch("tune-bench"), configuration, plan, tunables));
    }

    private TunePlan plan() {
        final long turns = runs != null ? runs : isQuick ? 3 : 5;
        final long turnNs = durationNs != null ? durationNs : TimeUnit.MILLISECONDS.toNanos(isQuick ? 300 : 1_500);
        final long keyCount = keys != null ? keys : isQuick ? 20_000 : 200_000;
        requireAtMost("--rate", rate, 10_000_000);
        require(turns >= 2 && turns <= 100, "--runs " + turns + " is not between 2 and 100: one turn shows no spread");
        requireAtMost("--keys", keyCount, 100_000_000);
        require(valueBytes >= 8 && valueBytes <= 64 << 10, "--value-size " + valueBytes + " is not between 8 and " + (64 << 10));
        final long compileNs = isQuick ? COMPILE_NS / QUICK_SHARE : COMPILE_NS;
        return new TunePlan(rate, (int) turns, turnNs, Math.max(1, turnNs / WARM_UP_SHARE), Math.min(compileNs, 10 * turnNs), (int) keyCount,
            (int) valueBytes);
    }

    /** Returns the workload with the command-line options applied, or null for the allocation-free client. Call {@link #plan} first. */
    private Workload workload(final TunePlan defaults) {
        if (isAllocationFree) {
            require(threads == null && workloadName == null, "--allocation-free sends puts from one thread: give no workload and no --threads");
            return null;
        }
        require(threads == null || threads <= Workload.THREADS_MAX, "--threads " + threads + " is more than " + Workload.THREADS_MAX);
        if (workloadName == null) {
            return Workload.ofPuts().withSetting("durability", durability).withSetting("rate", rate)
                .withSetting("threads", threads == null ? THREADS : threads).withSetting("keys", defaults.keys()).withSetting("key.size", KEY_BYTES)
                .withSetting("value.size", valueBytes).withDurations(defaults.warmUpNs(), defaults.durationNs());
        }
        final CommandLine.ParseResult given = spec.commandLine().getParseResult();
        Workload read = WorkloadFile.read(workloadName).withSetting("threads", threads).withSetting("durability", durability)
            .withSetting("rate", given.hasMatchedOption("--rate") ? rate : null)
            .withSetting("value.size", given.hasMatchedOption("--value-size") ? valueBytes : null);
        if (keys != null || isQuick && read.keys() > defaults.keys()) {
            read = read.withSetting("keys", defaults.keys());
        }
        if (durationNs != null || isQuick && read.durationNs() > defaults.durationNs()) {
            read = read.withDurations(defaults.warmUpNs(), defaults.durationNs());
        }
        require(read.rate() > 0, workloadName + " has no rate, and tune compares latencies at a fixed one: add --rate");
        require(read.threads().size() == 1, workloadName + " has several thread counts: choose one with --threads");
        return read;
    }

    private List<Tunable> tunables(final EffectiveConfiguration configuration, final TunePlan plan) {
        final int cores = Runtime.getRuntime().availableProcessors();
        final List<Tunable> tunables =
            workload == null ? Tunables.select(configuration, plan, cores) : WorkloadTurns.tunables(configuration, workload, plan, cores);
        if (only == null) {
            return tunables;
        }
        final List<String> names = tunables.stream().map(tunable -> tunable.key().name()).toList();
        only.forEach(name -> require(names.contains(name), "--only " + name + " is not tried: there are " + String.join(", ", names)));
        return tunables.stream().map(tunable -> only.contains(tunable.key().name()) ? tunable : tunable.skipped("left out by --only")).toList();
    }

    /** Prints the expected duration if it is long. Tuning with a workload file that was written for a few long runs can take hours. */
    private void announceIfLong(final TunePlan plan, final List<Tunable> tunables) {
        final long turns = plan.runs() * tunables.stream().filter(Tunable::hasAlternatives).mapToLong(tunable -> tunable.values().size()).sum();
        final long minutes = turns * TimeUnit.NANOSECONDS.toSeconds(plan.warmUpNs() + plan.durationNs()) / 60;
        if (minutes >= LONG_MINUTES) {
            spec.commandLine().getErr().println(turns + " turns take at least " + minutes + " minutes; --duration, --runs and --only shorten that");
            spec.commandLine().getErr().flush();
        }
    }

    private void checkFile() {
        OutputOptions.check("--out", file);
        if (Files.exists(file) && !mayOverwrite) {
            throw new BenchException("--out " + file + " exists: give another file, or --force to overwrite it");
        }
        if (output.json != null && file.toAbsolutePath().normalize().equals(output.json.toAbsolutePath().normalize())) {
            throw new BenchException("--out and --json name the same file: " + file);
        }
    }

    private Integer measure(
        final DataDirectory directory,
        final Path place,
        final EffectiveConfiguration configuration,
        final TunePlan plan,
        final List<Tunable> tunables) throws IOException {
        final TuneReport report = new TuneReport(configuration, plan, workload, isQuick, directory, tunables, progress);
        final Durability level = configuration.choice(ConfigKeys.DURABILITY, Durability.class);
        final TuneRun.Turns turns = workload == null ? new EngineTurns(plan, configuration.profileName(), level, place) :
            new WorkloadTurns(workload.withSetting("durability", level), plan.compileNs(), configuration.profileName(), place);
        final long startNs = System.nanoTime();
        final List<Decision> decisions = new TuneRun(plan.runs(), report.recording(turns)).decide(
            tunables, () -> !isQuick || System.nanoTime() - startNs < QUICK_NS);
        final String command = TunedFile.command(spec.commandLine().getParseResult().originalArgs());
        final List<String> usage = TunedFile.usage(file.toString(), benchmark(plan, level));
        final String text = report.file(command, usage, decisions);
        output.write(out(), report.document(decisions));
        out().println();
        OutputOptions.write(out(), file, () -> text);
        out().println("To use it:");
        usage.forEach(line -> out().println("  " + line));
        out().flush();
        return 0;
    }

    /**
     * Returns the arguments that measure the tuned file at the same rate and number of keys, on the same disk. They name the durability,
     * because a workload's own would replace the file's. The sizes of values are those of the workload, because {@code run} has no
     * option for them.
     */
    private List<String> benchmark(final TunePlan plan, final Durability level) {
        final Stream<String> command = workload == null ? Stream.of("latency") : Stream.of("run", workloadName == null ? "put" : workloadName,
            "--threads", workload.threads().get(0).toString(), "--durability", Figures.name(level));
        final Stream<String> load = Stream.of("--rate", String.valueOf(plan.rate()), "--keys", String.valueOf(plan.keys()));
        final Stream<String> disk = dataDirectory == null ? Stream.empty() : Stream.of("--data-dir", dataDirectory.toString());
        return Stream.concat(command, Stream.concat(load, disk)).toList();
    }
}

package io.cairn.engine.cli.stat;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.DirectoryCommand;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Implements {@code cairn stat}, which shows the live counters of a node in another process, once or periodically. */
@Command(name = "stat", description = "Shows the live counters and the distinct errors of a node that runs in another process.")
public final class StatCommand extends DirectoryCommand implements Runnable {
    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Data directory of the node, or its counters file.")
    private Path place;

    @Option(names = "--watch", arity = "0..1", fallbackValue = "1", paramLabel = "SECONDS",
        description = "Show them again every SECONDS (default: ${FALLBACK-VALUE}), with rates.")
    private Double watchSeconds;

    @Option(names = "--count", paramLabel = "N", description = "Stop after N times (with --watch; default: never).")
    private Long count;

    @Option(names = "--traces", description = "Show the stack traces in the log of distinct errors.")
    private boolean traces;

    @Mixin
    private ConfigurationOptions configuration;

    @Override
    public void run() {
        if ((place == null) == (dataDir == null)) {
            throw usageError("name the data directory of the node, once");
        }
        if (watchSeconds != null && !(watchSeconds > 0 && watchSeconds <= 86_400)) {
            throw usageError("--watch=" + watchSeconds + " is out of bounds; it takes seconds above 0 to 86400");
        }
        final Path named = place == null ? dataDir : place;
        final Path file = Files.isDirectory(named) ? configuration.countersFile(named) : named;
        final StatReport report = new StatReport(traces);
        final long times = watchSeconds == null ? 1 : count == null ? Long.MAX_VALUE : count;
        for (long i = 0; i < times && !root.console().hasOutputFailed(); i++) {
            if (i > 0) {
                pause();
            }
            // Reopen the counters file each time, so that a restarted node is picked up.
            try (CountersView view = CountersView.open(file)) {
                root.console().printLine(root.isJson() ? report.json(view) : report.text(view, watchSeconds != null));
            }
        }
    }

    private void pause() {
        try {
            TimeUnit.NANOSECONDS.sleep((long)(watchSeconds * TimeUnit.SECONDS.toNanos(1)));
        } catch (final InterruptedException ex) {
            throw new CliFailure("interrupted");
        }
    }

    static double ratio(final List<CounterSample> samples, final EngineCounter dividend, final EngineCounter divisor) {
        return (double)value(samples, dividend) / value(samples, divisor);
    }

    static long value(final List<CounterSample> samples, final EngineCounter counter) {
        return samples.stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).findFirst().orElse(0);
    }
}

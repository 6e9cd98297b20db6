package io.cairn.bench.timeline;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleFunction;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Detects leaks and slowdowns in a long run. A background thread samples memory, file descriptors and disk use. {@link #findings} reports their
 * ranges and the latency for each sixth of the run.
 */
public final class Drift implements AutoCloseable {
    /** Minimum run length for a drift report. In a shorter run, each period contains too few snapshots to be comparable. */
    public static final long RUN_NS_MIN = TimeUnit.MINUTES.toNanos(10);
    private static final int PERIODS = 6;
    private static final long SAMPLE_SECONDS = 2;
    private static final Pattern RESIDENT = Pattern.compile("RssAnon:\\s*(\\d+) kB");

    /** One sample of resource use. {@code memoryBytes} is anonymous resident memory: the heap, the engine's page cache and other native memory. */
    record Sample(long timeNs, long memoryBytes, long descriptors, long diskBytes) {
    }

    private final List<Sample> samples = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "drift-sampler"));

    /** Starts sampling this process and the size of the store's directory. */
    public Drift(final Path directory) {
        sampler.scheduleAtFixedRate(() -> sample(directory).ifPresent(samples::add), 0, SAMPLE_SECONDS, TimeUnit.SECONDS);
    }

    /** Takes one sample. Returns empty if {@code /proc} is unavailable or a file was deleted while the directory was being measured. */
    static Optional<Sample> sample(final Path directory) {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            final Matcher resident = RESIDENT.matcher(Files.readString(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1));
            return !resident.find() ? Optional.empty() : Optional.of(
                new Sample(System.nanoTime(), Long.parseLong(resident.group(1)) << 10, descriptors.count(), MachineFacts.directoryBytes(directory)));
        } catch (final IOException | UncheckedIOException ex) {
            return Optional.empty();
        }
    }

    /**
     * Returns one report line for each sixth of the run.
     *
     * @param traces the run's latency traces, one per load thread.
     */
    public List<String> findings(final String label, final List<LatencyTrace> traces) {
        return findings(label, LatencyTrace.merge(traces), samples);
    }

    static List<String> findings(final String label, final LatencyTrace trace, final List<Sample> samples) {
        final List<String> lines = new ArrayList<>();
        for (int period = 0; period < PERIODS && trace.length() >= PERIODS; period++) {
            final int from = trace.length() * period / PERIODS;
            final int to = trace.length() * (period + 1) / PERIODS;
            final List<Sample> within = samples.stream().filter(sample -> sample.timeNs() - trace.originNs() >= from * trace.intervalNs()
                && sample.timeNs() - trace.originNs() < to * trace.intervalNs()).toList();
            lines.add(label + ", period " + (period + 1) + " of " + PERIODS + ": mean latency " + median(from, to, trace::meanNs)
                + ", worst " + median(from, to, trace::worstNs) + " (medians over intervals of " + Figures.nanos(trace.intervalNs()) + "); memory "
                + range(within, Sample::memoryBytes, Figures::bytes) + ", descriptors " + range(within, Sample::descriptors, Figures::count)
                + ", disk " + range(within, Sample::diskBytes, Figures::bytes));
        }
        return lines;
    }

    private static String median(final int from, final int to, final IntToLongFunction nanos) {
        return Figures.nanos(IntStream.range(from, to).mapToLong(nanos).sorted().toArray()[(to - from) / 2]);
    }

    private static String range(final List<Sample> samples, final ToLongFunction<Sample> field, final DoubleFunction<String> format) {
        final LongSummaryStatistics values = samples.stream().mapToLong(field).summaryStatistics();
        return samples.isEmpty() ? "unknown" : format.apply(values.getMin()) + " to " + format.apply(values.getMax());
    }

    @Override
    public void close() {
        sampler.shutdownNow();
    }
}

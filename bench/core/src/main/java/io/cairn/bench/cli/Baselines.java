package io.cairn.bench.cli;

import io.cairn.bench.baseline.ConcurrentFsync;
import io.cairn.bench.baseline.FsyncBaseline;
import io.cairn.bench.baseline.RingBaseline;
import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import org.agrona.CloseHelper;
import org.agrona.concurrent.SystemNanoClock;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the baselines ("floors") of a benchmark. A short slice is measured before each run, so that baselines and runs see the same machine
 * conditions.
 */
public final class Baselines implements AutoCloseable {
    private static final int RING_MESSAGE_BYTES = 64;
    private static final int FSYNCS_PER_SLICE = 300;
    private static final long SLICE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RING_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(400);
    /** Highest rate per second for the plain group commit. */
    static final long RATE_MAX = 1_000_000;
    private static final long JITTER_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(700);

    private final RingBaseline ring = new RingBaseline(RING_MESSAGE_BYTES);
    private final JitterMeter jitter = new JitterMeter(SystemNanoClock.INSTANCE);
    private final FsyncBaseline fsync;
    private final ConcurrentFsync concurrentFsync;
    private final GroupCommits groupCommits;
    /** The slices of each baseline by its name, and of each method of fsync, because the fastest is known only at the end. */
    private final Map<String, BaselineRuns> slices = new HashMap<>();
    private final long sliceMaxNs;

    /** No slice is longer than a run, which takes {@code runNs}. With two or more members, concurrent fsyncs by all of them are measured too. */
    public Baselines(final Path directory, final int recordBytes, final int members, final long runNs) {
        sliceMaxNs = Math.max(runNs, SLICE_MIN_NS);
        groupCommits = new GroupCommits(directory, recordBytes);
        try {
            fsync = new FsyncBaseline(directory, recordBytes);
            concurrentFsync = members < 2 ? null : new ConcurrentFsync(directory, recordBytes, members);
        } catch (final IOException ex) {
            throw new BenchException("the disk baseline cannot be measured in " + directory + ": " + Failures.reason(ex), ex);
        }
    }

    public GroupCommits groupCommits() {
        return groupCommits;
    }

    /** Measures one slice of the ring, jitter and fsync baselines. The engine must be idle. */
    public void measureSlice() {
        ring.measure(Math.min(RING_SLICE_NS, sliceMaxNs));
        jitter.measure(Math.min(JITTER_SLICE_NS, sliceMaxNs));
        try {
            fsync.measure(FSYNCS_PER_SLICE);
            if (concurrentFsync != null) {
                concurrentFsync.measure(fsync.fastest(), FSYNCS_PER_SLICE);
                slices(Baseline.CONCURRENT_FSYNC).endRun(concurrentFsync.histogram());
            }
        } catch (final IOException ex) {
            throw new BenchException("the disk baseline cannot be measured: " + Failures.reason(ex), ex);
        }
        slices(Baseline.RING_ROUND_TRIP).endRun(ring.histogram());
        slices(Baseline.JITTER).endRun(jitter.histogram());
        for (final FsyncBaseline.Method method : FsyncBaseline.Method.values()) {
            slices(name(method)).endRun(fsync.histogram(method));
        }
    }

    private BaselineRuns slices(final String name) {
        return slices.computeIfAbsent(name, ignored -> new BaselineRuns());
    }

    /** Returns the baselines, each aggregated over all slices, and with each slice as a run. */
    public List<Baseline> results() {
        final Map<String, Object> methods = new LinkedHashMap<>();
        for (final FsyncBaseline.Method method : FsyncBaseline.Method.values()) {
            methods.put(name(method), Latency.fromHistogram(fsync.histogram(method)).toJson());
        }
        final List<Baseline> baselines = new ArrayList<>();
        baselines.add(Baseline.of(Baseline.RING_ROUND_TRIP, ring.histogram(), "messageBytes", RING_MESSAGE_BYTES));
        final String fastest = name(fsync.fastest());
        baselines.add(
            Baseline.of(Baseline.FSYNC, fsync.histogram(fsync.fastest()), "method", fastest, "recordBytes", fsync.recordBytes(), "methods", methods));
        if (concurrentFsync != null) {
            baselines.add(
                Baseline.of(Baseline.CONCURRENT_FSYNC, concurrentFsync.histogram(), "threads", concurrentFsync.threads(), "method", fastest));
        }
        baselines.replaceAll(baseline -> slices(Baseline.FSYNC.equals(baseline.name()) ? fastest : baseline.name()).addTo(baseline));
        baselines.addAll(groupCommits.results());
        baselines.add(slices(Baseline.JITTER).addTo(jitter(Baseline.JITTER, jitter)));
        return baselines;
    }

    public static Baseline jitter(final String name, final JitterMeter meter) {
        return Baseline.of(name, meter.histogram(), "gapsOver100MicrosPerSecond", meter.hiccupsPerSecond());
    }

    private static String name(final FsyncBaseline.Method method) {
        return Figures.name(method).replace('_', '+');
    }

    @Override
    public void close() {
        CloseHelper.closeAll(groupCommits, fsync, concurrentFsync);
    }
}

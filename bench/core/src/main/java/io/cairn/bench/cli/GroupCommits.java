package io.cairn.bench.cli;

import io.cairn.bench.baseline.GroupCommitBaseline;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Measures the plain group commit beside fsynced writes, run by run, at each rate that a benchmark uses. Not thread-safe. */
public final class GroupCommits implements AutoCloseable {
    private static final long DURATION_NS_MAX = TimeUnit.SECONDS.toNanos(30);

    private final Path directory;
    private final int recordBytes;
    /** The key of the closed loop is null. */
    private final Map<Long, GroupCommitRuns> byRate = new LinkedHashMap<>();

    private record GroupCommitRuns(GroupCommitBaseline baseline, List<Latency> runs) {
    }

    GroupCommits(final Path directory, final int recordBytes) {
        this.directory = directory;
        this.recordBytes = recordBytes;
    }

    /** Creates the file for {@link #measure} ahead of time, so that the disk is idle again before the first run. */
    void prepare(final Long ratePerSecond, final long durationNs) {
        if (byRate.containsKey(ratePerSecond) || ratePerSecond != null && ratePerSecond > Baselines.RATE_MAX) {
            return;
        }
        try {
            byRate.put(ratePerSecond, new GroupCommitRuns(new GroupCommitBaseline(
                directory, recordBytes, ratePerSecond == null ? 0 : ratePerSecond, Math.min(durationNs, DURATION_NS_MAX)),
                new ArrayList<>()));
        } catch (final IOException ex) {
            throw new BenchException("the plain group commit cannot be prepared in " + directory + ": " + Failures.reason(ex), ex);
        }
    }

    /**
     * Measures one run of the plain group commit, for at most 30 s.
     *
     * @param ratePerSecond null for a closed loop. Nothing is measured above a million a second.
     */
    public void measure(final Long ratePerSecond, final long durationNs) {
        prepare(ratePerSecond, durationNs);
        final GroupCommitRuns groupCommit = byRate.get(ratePerSecond);
        try {
            if (groupCommit != null) {
                groupCommit.runs.add(Latency.fromHistogram(groupCommit.baseline.measure()));
            }
        } catch (final IOException ex) {
            throw new BenchException("the plain group commit failed in " + directory + ": " + Failures.reason(ex), ex);
        }
    }

    /**
     * Measures one run for each rate at which one of the series writes with fsync.
     *
     * @param durability that of a series that does not name its own.
     */
    public void measureAtRatesOf(final List<Result> series, final String durability, final long durationNs) {
        series.stream().filter(one -> one.latency() != null && one.waitsForFsync(durability)).map(Result::rate).distinct()
            .forEach(ratePerSecond -> measure(ratePerSecond, durationNs));
    }

    List<Baseline> results() {
        final List<Baseline> baselines = new ArrayList<>();
        byRate.forEach((ratePerSecond, groupCommit) -> {
            final Latency all = Latency.merge(groupCommit.runs);
            final Map<String, Object> more = Json.object("count", all.histogram().getTotalCount(), "rate", ratePerSecond);
            final boolean isFirst = baselines.stream().noneMatch(baseline -> Baseline.GROUP_COMMIT.equals(baseline.name()));
            final String name = Baseline.GROUP_COMMIT + (ratePerSecond == null ? "Closed" : isFirst ? "" : "At" + ratePerSecond);
            baselines.add(new Baseline(name, all, more).withRuns(groupCommit.runs));
        });
        return baselines;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(byRate.values().stream().map(GroupCommitRuns::baseline).toList());
    }
}

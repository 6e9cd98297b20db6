package io.cairn.bench.cli;

import io.cairn.bench.floor.ForceFloor;
import io.cairn.bench.floor.ForcesTogether;
import io.cairn.bench.floor.JitterMeter;
import io.cairn.bench.floor.RingFloor;
import io.cairn.bench.report.Floor;
import io.cairn.bench.report.Latency;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.SystemNanoClock;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the baselines ("floors") of a benchmark. A short slice is measured before each run, so that baselines and runs see the same machine
 * conditions.
 */
public final class Floors implements AutoCloseable {
    private static final int RING_MESSAGE_BYTES = 64;
    private static final int FORCES_PER_SLICE = 300;
    private static final long RING_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long RATE_SLICE_NS = TimeUnit.SECONDS.toNanos(1);
    /** Highest rate per second for the fixed-rate baselines. At higher rates the ring's two threads are never idle between messages. */
    static final long RATE_MAX = 1_000_000;
    private static final long JITTER_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(700);

    private final RingFloor ring = new RingFloor(RING_MESSAGE_BYTES);
    private final JitterMeter jitter = new JitterMeter(SystemNanoClock.INSTANCE);
    private final ForceFloor force;
    private final ForcesTogether together;
    private final GroupCommits groupCommits;
    private long rate;

    public Floors(final Path directory, final int recordBytes) {
        this(directory, recordBytes, 1);
    }

    /** With two or more members, also measures the baseline for concurrent fsyncs by all members. */
    Floors(final Path directory, final int recordBytes, final int members) {
        groupCommits = new GroupCommits(directory, recordBytes);
        try {
            force = new ForceFloor(directory, recordBytes);
            together = members < 2 ? null : new ForcesTogether(directory, recordBytes, members);
        } catch (final IOException ex) {
            throw new BenchException("the disk baseline cannot be measured in " + directory + ": " + Failures.reason(ex), ex);
        }
    }

    /** Measures the ring round trip at the rate of the open loop. */
    void measureRate(final long ratePerSecond) {
        if (ratePerSecond <= RATE_MAX) {
            rate = ratePerSecond;
            ring.measureAtRate(ratePerSecond, RATE_SLICE_NS);
        }
    }

    public GroupCommits groupCommits() {
        return groupCommits;
    }

    /** Measures one slice of the ring, jitter and fsync baselines. The engine must be idle. */
    public void measureSlice() {
        ring.measure(RING_SLICE_NS);
        jitter.measure(JITTER_SLICE_NS);
        try {
            force.measure(FORCES_PER_SLICE);
            if (together != null) {
                together.measure(force.fastest(), FORCES_PER_SLICE);
            }
        } catch (final IOException ex) {
            throw new BenchException("the disk baseline cannot be measured: " + Failures.reason(ex), ex);
        }
    }

    /** Returns the baselines, each aggregated over all slices. */
    public List<Floor> results() {
        final Map<String, Object> methods = new LinkedHashMap<>();
        for (final ForceFloor.Method method : ForceFloor.Method.values()) {
            methods.put(name(method), Latency.of(force.histogram(method)).toJson());
        }
        final Map<String, Object> forceMore = facts(force.histogram(force.fastest()));
        forceMore.put("method", name(force.fastest()));
        forceMore.put("recordBytes", force.recordBytes());
        forceMore.put("methods", methods);
        final Map<String, Object> ringMore = facts(ring.histogram());
        ringMore.put("messageBytes", RING_MESSAGE_BYTES);
        final List<Floor> floors = new ArrayList<>();
        floors.add(new Floor(Floor.RING_ROUND_TRIP, Latency.of(ring.histogram()), ringMore));
        if (rate > 0) {
            final Map<String, Object> rateMore = facts(ring.histogramAtRate());
            rateMore.put("rate", rate);
            floors.add(new Floor(Floor.RING_AT_RATE, Latency.of(ring.histogramAtRate()), rateMore));
        }
        floors.add(new Floor(Floor.FORCE, Latency.of(force.histogram(force.fastest())), forceMore));
        if (together != null) {
            final Map<String, Object> togetherMore = facts(together.histogram());
            togetherMore.put("threads", together.threads());
            togetherMore.put("method", name(force.fastest()));
            floors.add(new Floor(Floor.FORCES_TOGETHER, Latency.of(together.histogram()), togetherMore));
        }
        floors.addAll(groupCommits.results());
        floors.add(jitter(Floor.JITTER, jitter));
        return floors;
    }

    public static Floor jitter(final String name, final JitterMeter meter) {
        final Map<String, Object> more = facts(meter.histogram());
        more.put("gapsOver100MicrosPerSecond", meter.hiccupsPerSecond());
        return new Floor(name, Latency.of(meter.histogram()), more);
    }

    private static Map<String, Object> facts(final Histogram histogram) {
        final Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("count", histogram.getTotalCount());
        return facts;
    }

    private static String name(final ForceFloor.Method method) {
        return method.name().toLowerCase(Locale.ROOT).replace('_', '+');
    }

    @Override
    public void close() {
        try {
            groupCommits.close();
            force.close();
            if (together != null) {
                together.close();
            }
        } catch (final IOException ex) {
            throw new BenchException("the files of the fsync baseline could not be deleted: " + Failures.reason(ex), ex);
        }
    }
}

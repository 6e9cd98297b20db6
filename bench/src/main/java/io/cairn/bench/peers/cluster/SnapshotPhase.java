package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.SnapshotPause;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Result;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.YieldingIdleStrategy;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Measures put latency, at a fraction of the plan's rate, while every member writes a full snapshot. It starts its own members and fills them to the
 * plan's snapshot size, using large values so that loading is quick. Owned by the generator thread.
 */
final class SnapshotPhase {
    /** The name of this phase's series in the report. */
    static final String NAME = "longest put during snapshots";
    private static final int VALUE_BYTES = 1_000;
    private static final OperationMix PUTS = OperationMix.only(LoadOperation.PUT);
    /** Scales the timeouts: the load and the snapshot each get one minute per this many bytes of state, rounded up. */
    private static final long BYTES_PER_MINUTE = 256L << 20;

    /**
     * Divisor of the plan's rate, which is meant for small values. With large values the full rate would overload the members, and the phase would
     * measure their backlog.
     */
    private static final int RATE_SHARE = 5;

    private final PeersPlan plan;
    private final long rate;
    private final MemberSettings settings;
    private final long stateBytes;
    private final long timeoutNs;
    private final JitterMeter jitter = new JitterMeter(SystemNanoClock.INSTANCE);

    SnapshotPhase(final PeersPlan plan, final Path directory) {
        this.plan = plan;
        rate = Math.max(1, plan.rate() / RATE_SHARE);
        final int entryBytes = plan.keyBytes() + VALUE_BYTES;
        final int keys = Math.toIntExact((plan.snapshotBytes() + entryBytes - 1) / entryBytes);
        settings = new MemberSettings(directory, false, keys, plan.keyBytes(), VALUE_BYTES, ClusterPeer.IN_FLIGHT_MAX);
        stateBytes = (long) keys * entryBytes;
        timeoutNs = TimeUnit.MINUTES.toNanos(1 + (stateBytes - 1) / BYTES_PER_MINUTE);
    }

    /** Starts the members, loads them, and returns the put latencies during the snapshot. Throws if a put or a snapshot fails or times out. */
    Result measure(final Function<MemberSettings, Members> launcher) {
        SnapshotResources.measure(settings.directory()).check(stateBytes);
        try (Members members = launcher.apply(settings)) {
            try {
                return measure(members);
            } catch (final IllegalStateException ex) {
                throw ClusterPeer.withLastFailure(ex, members);
            }
        }
    }

    private Result measure(final Members members) {
        final LoadSession session = new LoadSession(members.target(), settings.inFlightMax(), jitter, YieldingIdleStrategy.INSTANCE);
        final long startNs = System.nanoTime();
        fill(session);
        final KeyChooser keys = KeyChooser.draw(KeyChooser.Distribution.UNIFORM, settings.keys(), plan.seed());
        final long compileNs = members.isNewJvm() ? plan.compileNs() - (System.nanoTime() - startNs) : 0;
        session.openLoop(PUTS, keys, rate, Math.max(plan.warmUpNs(), compileNs)).requireSuccess("before the snapshots");
        final SnapshotWatch watch = new SnapshotWatch(members);
        jitter.reset();
        final PhaseOutcome outcome = session.openLoopWhile(PUTS, keys, rate, timeoutNs, watch);
        outcome.requireSuccess("during the snapshots");
        if (!watch.isWritten()) {
            throw new IllegalStateException("not every member had written its snapshot of " + Figures.bytes(stateBytes) + " after " + timeoutText());
        }
        final Map<String, Object> fields = SnapshotPause.fields(stateBytes, watch.durationNs(), jitter.histogram().getMaxValue());
        return new Series(NAME, LoadOperation.PUT, rate, fields).add(outcome).withoutThreads();
    }

    /** Puts every key once. */
    private void fill(final LoadSession session) {
        final PhaseOutcome outcome = session.putAll(settings.keys(), ClusterPeer.THROUGHPUT_WINDOW, timeoutNs);
        outcome.requireSuccess("before the state had its size");
        final long completed = outcome.tally().completed();
        if (completed < settings.keys()) {
            throw new IllegalStateException("the state had " + Figures.bytes((double) completed * (settings.keyBytes() + settings.valueBytes()))
                + " after " + timeoutText() + ", not " + Figures.bytes(stateBytes) + ", and no snapshot was taken");
        }
    }

    private String timeoutText() {
        return TimeUnit.NANOSECONDS.toSeconds(timeoutNs) + " s";
    }
}

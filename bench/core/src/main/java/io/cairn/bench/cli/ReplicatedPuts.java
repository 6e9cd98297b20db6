package io.cairn.bench.cli;

import io.cairn.bench.cluster.ClusterRig;
import io.cairn.bench.cluster.RigTarget;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.LatencyConclusion;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** The replicated row of {@code latency}: the default cluster of {@code cluster}, and Aeron's round trip. Owned by the generator thread. */
final class ReplicatedPuts implements AutoCloseable {
    private static final int LOAD_WINDOW = 100;
    private static final int WARM_UP_WINDOW = 16;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);

    private final ClusterOptions cluster = new ClusterOptions();
    private final Histogram roundTrips = LatencyRecorder.newHistogram();
    private final BaselineRuns roundTripRuns = new BaselineRuns();
    private final int inFlight;
    private final ClusterRig rig;
    private EmbeddedTarget target;
    private LoadSession session;

    /**
     * Starts the members. They take only the profile and the durability from the options, because other settings can name a directory.
     *
     * @throws RuntimeException if they cannot start, for example without UDP or shared memory.
     */
    ReplicatedPuts(final Path directory, final EngineOptions engine, final DataOptions data, final long inFlight, final CommandLine commandLine) {
        this.inFlight = (int) inFlight;
        // Without arguments, this sets the defaults.
        new CommandLine(cluster).setCaseInsensitiveEnumValuesAllowed(true).parseArgs();
        cluster.profile = engine.profile;
        cluster.durability = engine.durability == null ? cluster.durability : engine.durability;
        cluster.keys = Math.min(cluster.keys, data.keys);
        cluster.keyBytes = data.keyBytes;
        cluster.valueBytes = data.valueBytes;
        cluster.seed = data.seed;
        cluster.check(commandLine, inFlight);
        // If datagrams do not arrive, this fails much sooner than an election.
        ClusterCommand.measureAeron(cluster.transport, 1, LatencyRecorder.newHistogram());
        rig = cluster.launch(directory);
    }

    /** Loads the keys, and returns the session that all later puts use. */
    LoadSession load(final boolean detectsPauses) {
        target = new EmbeddedTarget(rig.client().newClient(), cluster.data().bytes(), (int) cluster.keys, cluster.inFlightMax(), 1);
        session = new LoadSession(new RigTarget(rig, target), cluster.inFlightMax(), null, rig.generatorIdle());
        session.detectPauses(detectsPauses);
        rig.resume();
        target.requireSuccess(session.putAll((int) cluster.keys, LOAD_WINDOW, LOAD_TIMEOUT_NS), "loading the cluster failed");
        return session;
    }

    Series newSeries() {
        return new Series(LatencyConclusion.REPLICATED_PUT, LoadOperation.PUT, null, Json.object(
            "inFlight", (long) inFlight, "durability", Figures.name(cluster.durability), "members", cluster.members, "keys", cluster.keys));
    }

    PhaseOutcome run(final long durationNs, final long operationsMax) {
        return target.requireSuccess(
            session.closedLoop(OperationMix.only(LoadOperation.PUT), cluster.data().chooser(), inFlight, durationNs, operationsMax),
            LatencyConclusion.REPLICATED_PUT);
    }

    /** Sends several puts at a time, which gets their code compiled much sooner. */
    void runMany(final long durationNs) {
        target.requireSuccess(
            session.closedLoop(OperationMix.only(LoadOperation.PUT), cluster.data().chooser(), WARM_UP_WINDOW, durationNs, Long.MAX_VALUE),
            "warming up the cluster failed");
    }

    void measureBaseline(final long durationNs) {
        rig.pause();
        ClusterCommand.measureAeron(cluster.transport, durationNs, roundTrips);
        roundTripRuns.endRun(roundTrips);
        rig.resume();
    }

    Baseline baseline() {
        return roundTripRuns.addTo(ClusterCommand.aeronBaseline(cluster.transport, roundTrips));
    }

    @Override
    public void close() {
        try (rig) {
            if (target != null) {
                target.close();
            }
        }
    }
}

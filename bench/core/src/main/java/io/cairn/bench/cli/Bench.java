package io.cairn.bench.cli;

import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.Result;
import io.cairn.engine.cli.command.Progress;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.wal.layout.RecordDescriptor;
import org.HdrHistogram.Histogram;
import org.agrona.BitUtil;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.YieldingIdleStrategy;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** Shared code of the commands that benchmark an embedded engine: creates the client, loads the keys and builds the report. Not thread-safe. */
final class Bench implements AutoCloseable {
    private static final int LOAD_WINDOW = 4_096;
    private static final int LOAD_STEP = 100_000;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.HOURS.toNanos(2);

    private final EmbeddedEngine engine;
    private final DataOptions data;
    private final Progress progress;
    private final EmbeddedTarget target;
    private final LoadSession session;
    private final JitterMeter jitter;
    private Histogram jitterBefore = LatencyRecorder.newHistogram();
    private BaselineRuns jitterRuns = new BaselineRuns();
    private double loadRate;

    Bench(final EmbeddedEngine engine, final DataOptions data, final Progress progress, final int batchSize) {
        this.engine = engine;
        this.data = data;
        this.progress = progress;
        target = engine.newTarget(data.bytes(), (int) data.keys, batchSize);
        // Jitter cannot be measured if the generator thread also runs the engine, because the engine's work would count as jitter.
        final boolean isAtWork = engine.threading() == ThreadingMode.INVOKER || engine.threading() == ThreadingMode.CALLERS;
        jitter = isAtWork ? null : new JitterMeter(SystemNanoClock.INSTANCE);
        // On a single core the generator must yield, or the engine's threads cannot run.
        final boolean isAlone = Runtime.getRuntime().availableProcessors() == 1;
        session = new LoadSession(
            target, engine.inFlightMax(), jitter, isAlone ? YieldingIdleStrategy.INSTANCE : BusySpinIdleStrategy.INSTANCE);
    }

    LoadSession session() {
        return session;
    }

    /** Discards the jitter recorded during the warm-up. */
    void resetJitter() {
        if (jitter != null) {
            jitter.reset();
            jitterBefore.reset();
            jitterRuns = new BaselineRuns();
        }
    }

    /** Keeps the jitter since the last call or {@link #resetJitter} as that of one run. */
    void endRun() {
        if (jitter != null) {
            jitterRuns.endRun(jitter.histogram());
        }
    }

    /** Returns the jitter that the generator thread saw since the last call or {@link #resetJitter}, or null if that thread also runs the engine. */
    Histogram drainJitter() {
        if (jitter == null) {
            return null;
        }
        final Histogram now = jitter.histogram().copy();
        final Histogram since = now.copy();
        since.subtract(jitterBefore);
        jitterBefore = now;
        return since;
    }

    /** Returns true if a put is acknowledged only after an fsync. */
    boolean isSynced() {
        return engine.durability() == Durability.GROUP;
    }

    EmbeddedTarget target() {
        return target;
    }

    /** Throws if {@code --in-flight} exceeds the engine's {@code client.inflight.max}. */
    static void checkWindow(final EmbeddedEngine engine, final long window) {
        if (window > engine.inFlightMax()) {
            throw new BenchException("--in-flight " + window + " is more than client.inflight.max " + engine.inFlightMax()
                + " of this configuration: add --set client.inflight.max=" + (Long.highestOneBit(window - 1) << 1));
        }
    }

    /** Puts every key once and returns the rate in puts per second. */
    double load() {
        final KeyChooser keys = KeyChooser.draw(KeyChooser.Distribution.SEQUENTIAL, (int) data.keys, data.seed);
        final long startNs = System.nanoTime();
        for (long loaded = 0; loaded < data.keys; loaded += LOAD_STEP) {
            progress.show("loading " + Figures.count(data.keys) + " keys: " + 100 * loaded / data.keys + " %");
            final PhaseOutcome outcome = session.closedLoop(
                OperationMix.only(LoadOperation.PUT), keys, LOAD_WINDOW, LOAD_TIMEOUT_NS, Math.min(LOAD_STEP, data.keys - loaded));
            target.requireSuccess(outcome, "loading failed");
        }
        loadRate = data.keys * 1e9 / Math.max(1, System.nanoTime() - startNs);
        return loadRate;
    }

    /** Sets the load rate to report, which may have been measured by another client. */
    void loadRate(final double putsPerSecond) {
        loadRate = putsPerSecond;
    }

    /** Returns the length of one put's log record, including padding. */
    static int recordBytes(final KeyBytes bytes) {
        final UnsafeBuffer scratch = new UnsafeBuffer(new byte[KeyValueCommands.lengthBound(bytes.keyBytes() + bytes.valueBytes())]);
        final int length = new KeyValueCommands().encodePut(scratch, 0, KeyValueCommands.DEFAULT_TABLE,
            bytes.key(0), 0, bytes.keyBytes(), bytes.value(0, 0), 0, bytes.valueBytes(), NO_EXPIRY);
        return BitUtil.align(RecordDescriptor.HEADER_LENGTH + length, Long.BYTES);
    }

    Document document(
        final String command,
        final DataDirectory directory,
        final Map<String, Object> configuration,
        final List<Series> series,
        final List<Baseline> baselines,
        final List<List<Result>> runs,
        final List<String> findings) {
        final Map<String, Object> all = new LinkedHashMap<>(engine.describe());
        data.describe(all);
        all.putAll(configuration);
        all.put("loadRate", Math.round(loadRate));
        final Map<String, Object> more = new LinkedHashMap<>();
        more.put("durabilityMeaning", EngineSettings.durabilityMeaning(engine.configuration(), ""));
        final List<String> noted = new ArrayList<>(findings);
        ThreadChoice.of(engine.configuration(), false, true).warning().ifPresent(warning -> noted.add(0, warning));
        more.put("findings", noted);
        more.put(Document.ENGINE_SETTINGS, Map.of("cairn", EngineSettings.valuesInEffect(engine.configuration())));
        more.put("warnings", engine.engine().warnings());
        final List<Baseline> machine = new ArrayList<>(baselines);
        if (jitter != null) {
            machine.add(jitterRuns.addTo(Baselines.jitter(Baseline.JITTER_UNDER_LOAD, jitter)));
        }
        return new Document(
            command, engine.profile(), Figures.name(engine.durability()), all, MachineFacts.collect(directory.path()),
            series.stream().map(Series::result).toList(), machine, runs, more);
    }

    /** Returns exit code 0 if every operation succeeded, and otherwise throws a {@link BenchException} that describes the failure. */
    static int exitCode(final List<Series> series, final EmbeddedTarget target) {
        for (final Series one : series) {
            if (one.failure() != null) {
                throw new BenchException(one.failure() + " (last status: " + ReplyStatus.name(target.lastFailedStatus()) + ")");
            }
        }
        return 0;
    }

    @Override
    public void close() {
        target.close();
    }
}

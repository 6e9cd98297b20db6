package io.cairn.bench.tune;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.bench.embedded.EmbeddedEngine;
import io.cairn.bench.embedded.EmbeddedTarget;
import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.load.OperationMix;
import io.cairn.bench.load.PhaseOutcome;
import io.cairn.bench.load.Series;
import io.cairn.bench.report.Result;
import io.cairn.engine.config.Durability;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures one value of a setting by opening an embedded engine and sending puts in an open loop. All values of a setting reuse the same data
 * directory, so they start from the same state. Owned by the generator thread.
 */
public final class EngineTurns implements TuneRun.Turns {
    private static final int KEY_BYTES = 16;
    private static final int LOAD_WINDOW = 1_024;
    private static final long LOAD_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);
    /** Limit on the state size if a setting is measured with longer values than the plan specifies. */
    private static final long LONG_VALUES_BYTES_MAX = 64L << 20;
    private static final long SEED = 1;
    private static final String OVERLOADED = "a turn failed, so try a lower --rate";
    /** The snapshot triggers, which are disabled. A snapshot during only one turn would be mistaken for an effect of the setting. */
    private static final List<String> TRIGGERS = List.of(
        "snapshot.trigger.entries", "snapshot.trigger.bytes", "snapshot.trigger.ratio", "snapshot.trigger.interval");

    private final TunePlan plan;
    private final String profile;
    private final Durability durability;
    private final Path directory;
    private final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private Tunable loadedTunable;
    private boolean isWarmedUp;

    /**
     * Prepares the measurements without opening an engine.
     *
     * @param profile the base profile of every engine.
     * @param directory an empty directory on the disk to measure.
     */
    public EngineTurns(final TunePlan plan, final String profile, final Durability durability, final Path directory) {
        this.plan = plan;
        this.profile = profile;
        this.durability = durability;
        this.directory = directory;
    }

    @Override
    public Sample runTurn(final Tunable tunable, final String value, final Map<String, String> settings, final int run) {
        final Map<String, String> overrides = new LinkedHashMap<>(settings);
        TRIGGERS.forEach(trigger -> overrides.put(trigger, "0"));
        final int keys = tunable.valueBytes() == plan.valueBytes() ? plan.keys() :
            (int) Math.max(1, Math.min(plan.keys(), LONG_VALUES_BYTES_MAX / tunable.valueBytes()));
        try (EmbeddedEngine engine = EmbeddedEngine.open(
                directory.resolve(tunable.key().name()), new EngineSettings(profile, durability, null, overrides));
            EmbeddedTarget target = engine.newTarget(new KeyBytes(KEY_BYTES, tunable.valueBytes()), keys, 1)) {
            final LoadSession session = new LoadSession(target, engine.inFlightMax());
            final OperationMix puts = OperationMix.only(LoadOperation.PUT);
            final KeyChooser chooser = KeyChooser.draw(KeyChooser.Distribution.UNIFORM, keys, SEED + run);
            if (loadedTunable != tunable) {
                target.requireSuccess(session.putAll(keys, LOAD_WINDOW, LOAD_TIMEOUT_NS), "loading failed");
                loadedTunable = tunable;
            }
            if (!isWarmedUp) {
                target.requireSuccess(session.openLoop(puts, chooser, plan.rate(), plan.compileNs()), OVERLOADED);
                isWarmedUp = true;
            }
            target.requireSuccess(session.openLoop(puts, chooser, plan.rate(), plan.warmUpNs()), OVERLOADED);
            return run == 0 ? null : record(tunable.label(value), session, target, chooser);
        }
    }

    private Sample record(final String variant, final LoadSession session, final EmbeddedTarget target, final KeyChooser keys) {
        final long startNs = System.nanoTime();
        final long busyBeforeNs = engineTimeNs();
        final PhaseOutcome outcome = session.openLoop(OperationMix.only(LoadOperation.PUT), keys, plan.rate(), plan.durationNs());
        final double cores = Math.max(0, engineTimeNs() - busyBeforeNs) / (double) Math.max(1, System.nanoTime() - startNs);
        target.requireSuccess(outcome, OVERLOADED);
        return new Sample(new Series("put", LoadOperation.PUT, plan.rate(), Map.of(Result.VARIANT, variant)).add(outcome), cores);
    }

    /** Returns the CPU time of all threads except the generator thread, which busy-spins to send on schedule. */
    private long engineTimeNs() {
        return system.getProcessCpuTime() - ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }
}

package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Selects the settings and values that are worth trying on this machine, at the given durability and rate. */
public final class Tunables {
    private static final List<ThreadingMode> THREADINGS =
        List.of(ThreadingMode.CALLERS, ThreadingMode.SINGLE, ThreadingMode.SHARED, ThreadingMode.DEDICATED);
    /** Spinning idle strategies are tried only with more cores than this, because the generator and the engine already need one each. */
    private static final int FEW_CORES = 2;
    private static final List<String> SPINNING_STRATEGIES = List.of("yield", "busy-spin");
    /** Largest value size used to fill segments. Larger values would measure disk bandwidth instead of segment preallocation. */
    private static final int FILLING_VALUE_BYTES_MAX = 8 << 10;

    private final EffectiveConfiguration configuration;
    private final TunePlan plan;
    private final int cores;
    private final Durability durability;

    private Tunables(final EffectiveConfiguration configuration, final TunePlan plan, final int cores) {
        this.configuration = configuration;
        this.plan = plan;
        this.cores = cores;
        durability = configuration.choice(ConfigKeys.DURABILITY, Durability.class);
    }

    /**
     * Returns one question per setting, in the order in which they are tried. A setting that is skipped has no alternative values, and its remark
     * gives the reason.
     *
     * @param cores the number of cores available to the process.
     */
    public static List<Tunable> select(final EffectiveConfiguration configuration, final TunePlan plan, final int cores) {
        final Tunables questions = new Tunables(configuration, plan, cores);
        return List.of(questions.threading(), questions.idleStrategy(), questions.syncMethod(), questions.segmentsAhead(), questions.hugePages());
    }

    private Tunable threading() {
        final ThreadingMode configured = configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class);
        final ThreadingMode current = effectiveMode(configured);
        final List<String> others = THREADINGS.stream().filter(mode -> effectiveMode(mode) == mode && mode != current).map(Figures::name).toList();
        return tunable(ConfigKeys.THREADING_MODE, others,
            current == configured ? "" : configuration.text(ConfigKeys.THREADING_MODE) + " is " + Figures.name(current) + " here");
    }

    /** Resolves the effective threading mode. {@code SINGLE} behaves like {@code SHARED} unless the durability is {@code group}. */
    private ThreadingMode effectiveMode(final ThreadingMode mode) {
        final ThreadingMode choice = ThreadChoice.of(mode, durability, cores, false, true);
        return choice == ThreadingMode.SINGLE && durability != Durability.GROUP ? ThreadingMode.SHARED : choice;
    }

    private Tunable idleStrategy() {
        if (cores > FEW_CORES) {
            return tunable(ConfigKeys.IDLE_SEQUENCER, List.of("backoff", "yield", "busy-spin"),
                String.join(" and ", SPINNING_STRATEGIES) + " take a whole core, busy or not");
        }
        final String current = configuration.text(ConfigKeys.IDLE_SEQUENCER);
        final boolean isSpinning = SPINNING_STRATEGIES.contains(current);
        return tunable(ConfigKeys.IDLE_SEQUENCER, List.of("backoff"), isSpinning ?
            current + " takes a whole core, busy or not, and there are no more than " + cores :
            String.join(
            " and ", SPINNING_STRATEGIES) + " take a whole core, busy or not, and are not tried where there are no more than " + FEW_CORES);
    }

    private Tunable syncMethod() {
        if (durability != Durability.GROUP) {
            return tunable(ConfigKeys.WAL_FORCE_METHOD, List.of(), "no acknowledgement waits for it unless durability=group");
        }
        final boolean isAuto = "auto".equals(configuration.text(ConfigKeys.WAL_FORCE_METHOD));
        return tunable(ConfigKeys.WAL_FORCE_METHOD, isAuto ? List.of("msync", "fdatasync") : List.of("msync", "fdatasync", "pwrite"),
            isAuto ? "auto is pwrite where durability=group" : "");
    }

    /** Preallocation matters only when segments fill up, so this setting is measured with values large enough to fill a segment in every turn. */
    private Tunable segmentsAhead() {
        final long segmentBytes = configuration.sizeBytes(ConfigKeys.WAL_SEGMENT_SIZE);
        final double puts = Math.max(1, plan.rate() * (double) plan.durationNs() / TimeUnit.SECONDS.toNanos(1));
        final long valueBytes = Math.max(plan.valueBytes(), (long) (1.25 * segmentBytes / puts));
        if (valueBytes > Math.max(plan.valueBytes(), FILLING_VALUE_BYTES_MAX)) {
            return tunable(ConfigKeys.WAL_SEGMENTS_AHEAD, List.of(), "a turn at this rate fills no segment of "
                + Figures.bytes(segmentBytes) + "; a longer --duration or a higher --rate does");
        }
        return new Tunable(ConfigKeys.WAL_SEGMENTS_AHEAD, values(ConfigKeys.WAL_SEGMENTS_AHEAD, List.of("2", "8")), (int) valueBytes,
            "put were values of " + Figures.bytes(valueBytes) + ", which fill a segment in each turn");
    }

    private Tunable hugePages() {
        return tunable(ConfigKeys.STATE_HUGE_PAGES, List.of("false", "true"), "");
    }

    private Tunable tunable(final ConfigKey key, final List<String> candidates, final String remark) {
        return new Tunable(key, values(key, candidates), plan.valueBytes(), remark);
    }

    private List<String> values(final ConfigKey key, final List<String> candidates) {
        return Stream.concat(Stream.of(configuration.text(key)), candidates.stream()).distinct().toList();
    }
}

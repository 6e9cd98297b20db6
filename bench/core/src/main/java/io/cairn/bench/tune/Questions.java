package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.config.ThreadingMode;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Selects the settings and values that are worth trying on this machine, at the given durability and rate. */
public final class Questions {
    private static final List<ThreadingMode> THREADINGS =
        List.of(ThreadingMode.CALLERS, ThreadingMode.SINGLE, ThreadingMode.SHARED, ThreadingMode.DEDICATED);
    /** Spinning idle strategies are tried only with more cores than this, because the generator and the engine already need one each. */
    private static final int FEW_CORES = 2;
    private static final List<String> RESTLESS = List.of("yield", "busy-spin");
    /** Largest value size used to fill segments. Larger values would measure disk bandwidth instead of segment preallocation. */
    private static final int FILLING_VALUE_BYTES_MAX = 8 << 10;

    private final EffectiveConfiguration configuration;
    private final TunePlan plan;
    private final int cores;
    private final Durability durability;

    private Questions(final EffectiveConfiguration configuration, final TunePlan plan, final int cores) {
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
    public static List<Question> of(final EffectiveConfiguration configuration, final TunePlan plan, final int cores) {
        final Questions questions = new Questions(configuration, plan, cores);
        return List.of(questions.threading(), questions.idle(), questions.force(), questions.segmentsAhead(), questions.hugePages());
    }

    private Question threading() {
        final ThreadingMode configured = configuration.choice(ConfigKeys.THREADING_MODE, ThreadingMode.class);
        final ThreadingMode present = comesTo(configured);
        final List<String> others = new ArrayList<>();
        for (final ThreadingMode mode : THREADINGS) {
            if (comesTo(mode) == mode && mode != present) {
                others.add(mode.name().toLowerCase(Locale.ROOT));
            }
        }
        return question(ConfigKeys.THREADING_MODE, others,
            present == configured ? "" : configuration.text(ConfigKeys.THREADING_MODE) + " is " + present.name().toLowerCase(Locale.ROOT) + " here");
    }

    /** Resolves the effective threading mode. {@code SINGLE} behaves like {@code SHARED} unless the durability is {@code group}. */
    private ThreadingMode comesTo(final ThreadingMode mode) {
        final ThreadingMode choice = ThreadChoice.of(mode, durability, cores, false, true);
        return choice == ThreadingMode.SINGLE && durability != Durability.GROUP ? ThreadingMode.SHARED : choice;
    }

    private Question idle() {
        if (cores > FEW_CORES) {
            return question(ConfigKeys.IDLE_SEQUENCER, List.of("backoff", "yield", "busy-spin"),
                String.join(" and ", RESTLESS) + " take a whole core, busy or not");
        }
        final String present = configuration.text(ConfigKeys.IDLE_SEQUENCER);
        final boolean isRestless = RESTLESS.contains(present);
        return question(ConfigKeys.IDLE_SEQUENCER, List.of("backoff"), isRestless ?
            present + " takes a whole core, busy or not, and there are no more than " + cores :
            String.join(" and ", RESTLESS) + " take a whole core, busy or not, and are not tried where there are no more than " + FEW_CORES);
    }

    private Question force() {
        if (durability != Durability.GROUP) {
            return question(ConfigKeys.WAL_FORCE_METHOD, List.of(), "no acknowledgement waits for it unless durability=group");
        }
        final boolean isAuto = "auto".equals(configuration.text(ConfigKeys.WAL_FORCE_METHOD));
        return question(ConfigKeys.WAL_FORCE_METHOD, isAuto ? List.of("msync", "fdatasync") : List.of("msync", "fdatasync", "pwrite"),
            isAuto ? "auto is pwrite where durability=group" : "");
    }

    /** Preallocation matters only when segments fill up, so this setting is measured with values large enough to fill a segment in every turn. */
    private Question segmentsAhead() {
        final long segmentBytes = configuration.sizeBytes(ConfigKeys.WAL_SEGMENT_SIZE);
        final double puts = Math.max(1, plan.rate() * (double) plan.durationNs() / TimeUnit.SECONDS.toNanos(1));
        final long valueBytes = Math.max(plan.valueBytes(), (long) (1.25 * segmentBytes / puts));
        if (valueBytes > Math.max(plan.valueBytes(), FILLING_VALUE_BYTES_MAX)) {
            return question(ConfigKeys.WAL_SEGMENTS_AHEAD, List.of(), "a turn at this rate fills no segment of "
                + Figures.bytes(segmentBytes) + "; a longer --duration or a higher --rate does");
        }
        return new Question(ConfigKeys.WAL_SEGMENTS_AHEAD, values(ConfigKeys.WAL_SEGMENTS_AHEAD, List.of("2", "8")), (int) valueBytes,
            "put were values of " + Figures.bytes(valueBytes) + ", which fill a segment in each turn");
    }

    private Question hugePages() {
        return question(ConfigKeys.STATE_HUGE_PAGES, List.of("false", "true"), "");
    }

    private Question question(final ConfigKey key, final List<String> candidates, final String remark) {
        return new Question(key, values(key, candidates), plan.valueBytes(), remark);
    }

    private List<String> values(final ConfigKey key, final List<String> candidates) {
        final List<String> values = new ArrayList<>(List.of(configuration.text(key)));
        candidates.stream().filter(value -> !values.contains(value)).forEach(values::add);
        return List.copyOf(values);
    }
}

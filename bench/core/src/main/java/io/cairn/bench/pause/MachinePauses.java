package io.cairn.bench.pause;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.PauseEffect;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The pauses that a CPU quota has imposed on one measurement, and their effect on its calls. */
public final class MachinePauses {
    /** The result of a measurement that nobody watched. */
    public static final MachinePauses UNKNOWN = new MachinePauses(0, 0, 0, wakeUp -> null, List.of());

    /** Pauses decide a percentile only if they raise it by more than this factor. */
    private static final double RAISED_MIN = 1.25;
    /** What a percentile has beyond this multiple of {@link #longestNs} is the store's own. */
    private static final int PAUSES_PER_CALL_MAX = 3;
    /** A smaller share of the calls is a remnant, such as the first moments of a load, and says nothing of the rest. */
    private static final double BETWEEN_SHARE_MIN = 0.05;
    private static final int WEIGHT_STEPS = 16;

    private final long startNs;
    private final long endNs;
    private final double cores;
    private final List<LateWakeUp> wakeUps;
    private final List<Pause> pauses;
    /** If control groups have caused most of the pauses, the limit in cores of the one that has caused the most. Otherwise 0. */
    private final double limitCores;
    /** The due times of calls that a pause may have delayed: the end of each stretch, by its start. */
    private final NavigableMap<Long, Long> reaches = new TreeMap<>();
    private final NavigableMap<Long, Long> pauseEndsByStart = new TreeMap<>();
    /** The longest pause. Pauses count as one if each begins before the backlog of the last has drained. */
    private final long longestNs;

    /** @param cause returns the limit that has throttled a wake-up. */
    MachinePauses(
        final long startNs, final long endNs, final double cores, final Function<LateWakeUp, CpuLimit> cause, final List<LateWakeUp> wakeUps) {
        this.startNs = startNs;
        this.endNs = endNs;
        this.cores = cores;
        this.wakeUps = wakeUps;
        final Map<CpuLimit, List<Pause>> byLimit = wakeUps.stream().filter(wakeUp -> wakeUp.throttledNs() > 0).collect(Collectors.groupingBy(
            cause, LinkedHashMap::new, Collectors.mapping(wakeUp -> throttledPause(wakeUp, cause.apply(wakeUp)), Collectors.toList())));
        final List<Pause> throttled = byLimit.values().stream().flatMap(List::stream).toList();
        final List<Pause> outside = PeriodicPauses.find(wakeUps.stream().filter(wakeUp -> wakeUp.throttledNs() == 0).toList());
        limitCores = totalNs(throttled) > totalNs(outside) ?
            Collections.max(byLimit.keySet(), Comparator.comparingLong(limit -> totalNs(byLimit.get(limit)))).cores() : 0;
        pauses = join(Stream.concat(throttled.stream(), outside.stream()));
        join(pauses.stream().map(pause -> new Pause(pause.reachStartNs(), pause.reachEndNs())))
            .forEach(reach -> reaches.put(reach.startNs(), reach.endNs()));
        pauses.forEach(pause -> pauseEndsByStart.put(pause.startNs(), pause.endNs()));
        longestNs = pauses.stream()
            .collect(Collectors.groupingBy(pause -> reaches.floorKey(pause.startNs()), Collectors.summingLong(Pause::lengthNs)))
            .values().stream().reduce(0L, Math::max);
    }

    private static Pause throttledPause(final LateWakeUp wakeUp, final CpuLimit limit) {
        return new Pause(wakeUp.wokeNs() - limit.pauseNs(wakeUp.throttledNs(), wakeUp.wokeNs() - wakeUp.dueNs()), wakeUp.wokeNs());
    }

    /** Returns the stretches of time in order, with those that overlap as one. */
    private static List<Pause> join(final Stream<Pause> stretches) {
        final List<Pause> joined = new ArrayList<>();
        stretches.sorted(Comparator.comparingLong(Pause::startNs)).forEachOrdered(next -> {
            final int last = joined.size() - 1;
            if (last >= 0 && next.startNs() <= joined.get(last).endNs()) {
                joined.set(last, new Pause(joined.get(last).startNs(), Math.max(joined.get(last).endNs(), next.endNs())));
            } else {
                joined.add(next);
            }
        });
        return joined;
    }

    private static long totalNs(final List<Pause> pauses) {
        return pauses.stream().mapToLong(Pause::lengthNs).sum();
    }

    /** Returns the pauses in order. */
    public List<Pause> pauses() {
        return pauses;
    }

    /** Returns all late wake-ups in order, whatever their cause. */
    public List<LateWakeUp> wakeUps() {
        return wakeUps;
    }

    /** Returns true if a call that was due at this time met neither a pause nor its backlog. This is the one rule for all stores. */
    boolean isBetweenPauses(final long dueNs) {
        final Map.Entry<Long, Long> before = reaches.floorEntry(dueNs);
        final boolean wasWatched = dueNs >= startNs && dueNs < endNs;
        return wasWatched && (before == null || dueNs >= before.getValue());
    }

    /**
     * Returns what the pauses did to one series, or null if nobody watched.
     *
     * @param all the latency of all its calls.
     * @param samples the calls of each thread. There may be none, if only their percentiles are known.
     * @param isOfSeries selects the calls by the series with which they were recorded.
     */
    public PauseEffect effectOn(final Latency all, final List<CallSample> samples, final IntPredicate isOfSeries) {
        if (this == UNKNOWN) {
            return null;
        }
        final double share = Math.min(1, (double) totalNs(pauses) / Math.max(1, endNs - startNs));
        if (pauses.isEmpty()) {
            return new PauseEffect(0, 0, cores, Map.of(), List.of());
        }
        final Calls calls = new Calls();
        samples.forEach(sample -> calls.add(sample, isOfSeries));
        // In a closed loop a pause meets only one call of each thread, which is far less than its share of the time.
        final double pausedShare = calls.weight == 0 ? share : (double) calls.pausedWeight / calls.weight;
        final Map<String, Long> between = calls.percentilesBetween();
        final List<String> decided = PauseEffect.PERCENTILES.stream()
            .filter(key -> PauseEffect.canDecide(pausedShare, key) && explains(all.percentile(key), between.getOrDefault(key, 0L))).toList();
        return new PauseEffect(share, limitCores, cores, between, decided);
    }

    /** Returns true if the pauses explain why a percentile is higher than between them, where it is 0 if it is unknown. */
    private boolean explains(final long allNs, final long betweenNs) {
        final long shortestNs = pauses.stream().mapToLong(Pause::lengthNs).min().orElse(0);
        final boolean isRaised = betweenNs == 0 ? 2 * allNs > shortestNs : allNs > RAISED_MIN * betweenNs;
        return isRaised && allNs - betweenNs <= PAUSES_PER_CALL_MAX * longestNs;
    }

    /** A quick call has met no pause, even if it lies within one, because the start of a pause is only estimated. */
    private boolean hasMetPause(final long dueNs, final long latencyNs) {
        final Map.Entry<Long, Long> before = pauseEndsByStart.lowerEntry(dueNs + latencyNs);
        return latencyNs >= PauseDetector.LATE_NS_MIN && before != null && before.getValue() > dueNs;
    }

    /** The sampled calls of one series. Each has a weight for the calls that it stands for. */
    private final class Calls {
        private final Histogram between = new Histogram(Latency.DIGITS);
        private long betweenCount;
        private long weight;
        /** Of the calls that were open during a pause. */
        private long pausedWeight;

        void add(final CallSample sample, final IntPredicate isOfSeries) {
            final long each = Math.round(WEIGHT_STEPS * sample.weight());
            sample.forEach(startNs, (series, dueNs, latencyNs) -> {
                if (isOfSeries.test(series)) {
                    add(dueNs, latencyNs, each);
                }
            });
        }

        private void add(final long dueNs, final long latencyNs, final long each) {
            weight += each;
            pausedWeight += hasMetPause(dueNs, latencyNs) ? each : 0;
            if (isBetweenPauses(dueNs)) {
                between.recordValueWithCount(latencyNs, each);
                betweenCount++;
            }
        }

        /** Leaves out the percentiles for which too few calls were due between the pauses. */
        Map<String, Long> percentilesBetween() {
            final Map<String, Long> percentiles = new LinkedHashMap<>();
            if (between.getTotalCount() > BETWEEN_SHARE_MIN * weight) {
                PauseEffect.PERCENTILES.stream().filter(key -> betweenCount >= MetricComparison.callsNeeded(key))
                    .forEach(key -> percentiles.put(key, between.getValueAtPercentile(Latency.LEVELS.get(Latency.KEYS.indexOf(key)))));
            }
            return percentiles;
        }
    }
}

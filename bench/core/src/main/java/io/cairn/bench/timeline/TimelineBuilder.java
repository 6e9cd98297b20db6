package io.cairn.bench.timeline;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Timeline;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Builds the timeline of one phase. It first selects the latency spikes, then accepts events in any order and keeps only those that the report shows.
 * Not thread-safe.
 */
final class TimelineBuilder {
    static final int SPIKES_MAX = 10;


    private final String label;
    private final boolean isSynced;
    private final boolean hasEngineEvents;
    private final boolean isPaced;
    private final LatencyTrace trace;
    private final List<Attribution> spikes = new ArrayList<>();
    private final Map<EventKind, Span[]> longestByInterval = new EnumMap<>(EventKind.class);
    private final long[] counts = new long[EventKind.values().length];

    TimelineBuilder(final String label, final boolean isSynced, final boolean hasEngineEvents, final PhaseTrace phase) {
        this.label = label;
        this.isSynced = isSynced;
        this.hasEngineEvents = hasEngineEvents;
        isPaced = phase.isPaced();
        trace = LatencyTrace.merge(phase.traces());
        pickSpikes();
    }

    /** Selects the slowest operations. An operation that overlaps a slower one is skipped, because it belongs to the same stall or its backlog. */
    private void pickSpikes() {
        final List<Integer> slow = IntStream.range(0, trace.length()).filter(i -> trace.worstNs(i) >= Timeline.SPIKE_NS_MIN).boxed()
            .sorted(Comparator.comparingLong(i -> -trace.worstNs(i))).toList();
        for (int rank = 0; rank < slow.size() && spikes.size() < SPIKES_MAX; rank++) {
            final long startNs = worstStartNs(slow.get(rank));
            final long endNs = trace.worstEndNs(slow.get(rank));
            if (!isBacklog(slow.get(rank))
                && slow.subList(0, rank).stream().noneMatch(slower -> worstStartNs(slower) < endNs && startNs < trace.worstEndNs(slower))) {
                spikes.add(new Attribution(trace.worstOperation(slow.get(rank)), trace.worstThreadId(slow.get(rank)), startNs, endNs));
            }
        }
    }

    /**
     * Returns true if the interval's slowest operation is part of a backlog that is still draining. The overlap test misses this case, because the
     * trace keeps only each interval's slowest operation, and those of different intervals may not overlap.
     */
    private boolean isBacklog(final int interval) {
        return interval > 0 && trace.worstNs(interval - 1) > trace.worstNs(interval)
            && worstStartNs(interval) < trace.originNs() + interval * trace.intervalNs();
    }

    private long worstStartNs(final int interval) {
        return trace.worstEndNs(interval) - trace.worstNs(interval);
    }

    boolean isEmpty() {
        return trace.length() == 0;
    }

    long maxNs() {
        return IntStream.range(0, trace.length()).mapToLong(trace::worstNs).max().orElse(0);
    }

    void add(final Span span) {
        if (!isMeasured(span.kind()) || !span.overlaps(trace.originNs(), trace.originNs() + trace.length() * trace.intervalNs())) {
            return;
        }
        counts[span.kind().ordinal()]++;
        final Span[] longest = longestByInterval.computeIfAbsent(span.kind(), kind -> new Span[trace.length()]);
        final int interval = (int) (Math.max(0, span.startNs() - trace.originNs()) / trace.intervalNs());
        if (longest[interval] == null || span.durationNs() > longest[interval].durationNs()) {
            longest[interval] = span;
        }
        spikes.forEach(spike -> spike.add(span, isSynced, isPaced));
    }

    private boolean isMeasured(final EventKind kind) {
        return hasEngineEvents || !kind.isFromEngine();
    }

    Timeline build() {
        return new Timeline(label, trace.intervalNs(),
            IntStream.range(0, trace.length()).mapToObj(i -> Latency.rounded(trace.worstNs(i))).toList(),
            IntStream.range(0, trace.length()).mapToObj(trace::meanNs).toList(),
            Arrays.stream(EventKind.values()).map(this::lane).toList(), spikes.stream().map(spike -> spike.toSpike(trace.originNs())).toList());
    }

    private Timeline.Lane lane(final EventKind kind) {
        return new Timeline.Lane(kind.label, counts[kind.ordinal()], Arrays.stream(longestByInterval.getOrDefault(kind, new Span[0]))
            .filter(Objects::nonNull).map(span -> new Timeline.Event(span.startNs() - trace.originNs(), span.durationNs(), span.detail())).toList(),
            isMeasured(kind));
    }
}

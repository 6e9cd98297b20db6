package io.cairn.bench.timeline;

import io.cairn.bench.pause.Pause;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Timeline;
import io.cairn.bench.timeline.EventKind.Effect;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Infers the cause of one slow operation from the events that overlap it. Each moment of its latency is charged to one event that could have blocked
 * it, with priority in the order of {@link EventKind}. The kind with the most time is the cause, provided that blocking events cover at least half of
 * the latency.
 */
final class Attribution {
    /** Tolerated clock error between event timestamps and operation timestamps. */
    private static final long SLACK_NS = 200_000;
    /**
     * An event is ignored if it lies within an I/O or stall that is this many times longer. For example, a short GC pause does not prolong an fsync.
     */
    private static final int MINOR_FACTOR = 4;

    /** Name prefixes of the engine's background threads, whose I/O never blocks an operation. */
    private static final List<String> BACKGROUND_THREADS = List.of("cairn-snapshot", "cairn-backup", "cairn-digest", "segment-allocator");

    private final TracedOperation operation;
    private final long threadId;
    private final long startNs;
    private final long endNs;
    private final List<Span> blocking = new ArrayList<>();
    private final List<Span> background = new ArrayList<>();

    Attribution(final TracedOperation operation, final long threadId, final long startNs, final long endNs) {
        this.operation = operation;
        this.threadId = threadId;
        this.startNs = startNs;
        this.endNs = endNs;
    }

    /**
     * Considers an event as a possible cause.
     *
     * @param isSynced true if a write is acknowledged only after an fsync.
     * @param isPaced true if operations are due at a fixed rate.
     */
    void add(final Span span, final boolean isSynced, final boolean isPaced) {
        if (isPaced && isInBacklogOf(span)) {
            // The operations ahead of this one take at most as long as the pause that has held them up.
            final String detail = span.detail().isEmpty() ? "with its backlog" : span.detail() + ", with its backlog";
            final long drainedNs = Math.max(startNs, span.endNs()) + span.durationNs();
            blocking.add(new Span(span.kind(), span.startNs(), drainedNs, detail).clip(startNs, endNs));
        } else if (span.overlaps(startNs, endNs)) {
            final boolean canBlock = switch (span.kind().effect) {
                case PAUSE -> true;
                case STALL -> operation.isWrite() || span.kind() != EventKind.WRITE_STALL;
                // An operation that completed before the I/O ended cannot have waited for it.
                case IO -> isOnPath(span, isSynced) && span.endNs() <= endNs + SLACK_NS;
                case BACKGROUND -> false;
            };
            (canBlock ? blocking : background).add(span.clip(startNs, endNs));
        }
    }

    /** Returns true if the operation was due between shortly before a pause and the end of its backlog, and was answered after that pause. */
    private boolean isInBacklogOf(final Span span) {
        final boolean isDueBehind = startNs > span.startNs() - span.durationNs() && startNs < span.endNs() + Pause.BACKLOG_FACTOR * span.durationNs();
        return span.kind().effect == Effect.PAUSE && isDueBehind && endNs > span.endNs();
    }

    /** Returns true if the operation can wait for this I/O. Only a write waits for an fsync that its own thread does not make. */
    private boolean isOnPath(final Span io, final boolean isSynced) {
        if (io.threadId() == threadId) {
            return true;
        }
        final boolean waitsForFsync = isSynced && operation.isWrite();
        if (io.kind() == EventKind.FSYNC && !waitsForFsync) {
            return false;
        }
        return BACKGROUND_THREADS.stream().noneMatch(io.threadName()::startsWith);
    }

    Timeline.Spike toSpike(final long originNs) {
        final Map<EventKind, Long> shares = shares();
        final List<EventKind> ranked = shares.keySet().stream().sorted(Comparator.comparing(shares::get, Comparator.reverseOrder())).toList();
        final boolean isExplained = 2 * coveredNs(blocking) >= endNs - startNs;
        final List<Timeline.Overlap> overlaps = new ArrayList<>();
        final Map<EventKind, List<Span>> byKind = byKind(blocking);
        ranked.forEach(kind -> overlaps.add(overlap(byKind.get(kind), false)));
        byKind(background).values().forEach(spans -> overlaps.add(overlap(spans, true)));
        return new Timeline.Spike(operation.name(), startNs - originNs, Latency.rounded(endNs - startNs),
            isExplained ? ranked.get(0).label : Timeline.UNEXPLAINED, overlaps);
    }

    /** Returns the time charged to each kind of event, excluding time already charged to a kind with higher priority. */
    private Map<EventKind, Long> shares() {
        final Predicate<Span> isMinor = blocking.stream().filter(span -> span.kind().effect != Effect.PAUSE)
            .max(Comparator.comparingLong(Span::durationNs)).map(Attribution::isMinorWithin).orElse(span -> false);
        final Map<EventKind, Long> shares = new EnumMap<>(EventKind.class);
        final List<Span> counted = new ArrayList<>();
        byKind(blocking).forEach((kind, spans) -> {
            final long beforeNs = coveredNs(counted);
            spans.stream().filter(isMinor.negate()).forEach(counted::add);
            shares.put(kind, coveredNs(counted) - beforeNs);
        });
        return shares;
    }

    private static Predicate<Span> isMinorWithin(final Span wait) {
        return span -> span.startNs() >= wait.startNs() && span.endNs() <= wait.endNs() && span.durationNs() * MINOR_FACTOR < wait.durationNs();
    }

    private static Map<EventKind, List<Span>> byKind(final List<Span> spans) {
        return spans.stream().collect(Collectors.groupingBy(Span::kind, () -> new EnumMap<>(EventKind.class), Collectors.toList()));
    }

    private static Timeline.Overlap overlap(final List<Span> spans, final boolean isBackground) {
        final Span longest = spans.stream().max(Comparator.comparingLong(Span::durationNs)).orElseThrow();
        return new Timeline.Overlap(longest.kind().label, spans.size(), coveredNs(spans), longest.detail(), isBackground);
    }

    /** Returns the total time covered by the spans, counting overlaps once. */
    private static long coveredNs(final List<Span> spans) {
        long totalNs = 0;
        long reachedNs = Long.MIN_VALUE;
        for (final Span span : spans.stream().sorted(Comparator.comparingLong(Span::startNs)).toList()) {
            totalNs += Math.max(0, span.endNs() - Math.max(reachedNs, span.startNs()));
            reachedNs = Math.max(reachedNs, span.endNs());
        }
        return totalNs;
    }
}

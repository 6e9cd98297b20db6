package io.cairn.bench.report;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What is known of a comparison that the machine's pauses decide.
 *
 * @param ownNs the own side's percentile between the pauses, or 0 if too few calls were due there. The same holds for {@code otherNs}.
 */
public record PausedComparison(long ownNs, long otherNs) {
    static final String FIELD = "betweenPauses";

    /** Returns null unless the pauses decide the metric of either side. */
    static PausedComparison of(final String metric, final List<Result> own, final List<Result> other) {
        final boolean isDecided = Stream.of(own, other).map(PauseEffect::ofRuns).anyMatch(effect -> effect != null && effect.decides(metric));
        return isDecided ? new PausedComparison(betweenNs(metric, own), betweenNs(metric, other)) : null;
    }

    /** Like {@link #of}, against a baseline that nobody watched. */
    static PausedComparison of(final String metric, final List<Result> own) {
        final PauseEffect effect = PauseEffect.ofRuns(own);
        return effect != null && effect.decides(metric) ? new PausedComparison(betweenNs(metric, own), 0) : null;
    }

    private static long betweenNs(final String metric, final List<Result> runs) {
        final PauseEffect effect = PauseEffect.ofRuns(runs);
        if (effect == null) {
            return 0;
        }
        return effect.betweenNs().getOrDefault(metric, effect.share() > 0 ? 0 : Math.round(Spread.summarize(runs, metric).median()));
    }

    String describe() {
        final String own = ownNs == 0 ? "too few calls were due between them" : "between them " + Figures.nanos(ownNs);
        return "the machine's pauses decide it: " + own + (ownNs == 0 || otherNs == 0 ? "" : " against " + Figures.nanos(otherNs));
    }

    Map<String, Object> toJson() {
        return Json.object("cairn", ownNs == 0 ? null : ownNs, "peer", otherNs == 0 ? null : otherNs);
    }

    static PausedComparison fromJson(final Object value) {
        return value instanceof final Map<?, ?> json ? new PausedComparison(nanos(json.get("cairn")), nanos(json.get("peer"))) : null;
    }

    private static long nanos(final Object value) {
        return value instanceof final Number number ? number.longValue() : 0;
    }
}

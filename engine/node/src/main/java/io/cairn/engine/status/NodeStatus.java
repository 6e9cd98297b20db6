package io.cairn.engine.status;

import java.util.List;
import java.util.Objects;

/**
 * An immutable copy of an engine's counters, with the health and readiness derived from them. The values were at most about 100 ms old when
 * copied, or half a second on an idle engine. There, what only others change, such as the volume's free space, can be half a minute old.
 *
 * @param counters the counters, in the order of {@link EngineCounter}.
 * @param histograms the histograms, in the order of {@link EngineHistogram}.
 */
public record NodeStatus(List<CounterSample> counters, List<HistogramSample> histograms) {
    /** Copies the lists. */
    public NodeStatus {
        counters = List.copyOf(counters);
        histograms = List.copyOf(histograms);
    }

    /** Returns false after a fatal error, which requires a restart. {@code /health} reports the same. */
    public boolean isHealthy() {
        return Readiness.unhealthyReason(counters) == null;
    }

    /** Returns true if the engine is serving and, in a cluster, has a leader and is keeping up. {@code /ready} reports the same. */
    public boolean isReady() {
        return Readiness.notReadyReason(counters) == null;
    }

    /** Returns why the engine is not ready, or an empty string if it is ready. */
    public String reason() {
        return Objects.toString(Readiness.notReadyReason(counters), "");
    }
}

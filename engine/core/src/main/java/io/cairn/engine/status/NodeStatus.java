package io.cairn.engine.status;

import java.util.List;
import java.util.Objects;

/**
 * The counters of an engine at one moment, and what they say about its health. They are at most a tenth of a second old. Immutable.
 *
 * @param counters   in the order of {@link EngineCounter}.
 * @param histograms in the order of {@link EngineHistogram}.
 */
public record NodeStatus(List<CounterSample> counters, List<HistogramSample> histograms) {
    /** Copies the lists. */
    public NodeStatus {
        counters = List.copyOf(counters);
        histograms = List.copyOf(histograms);
    }

    /** @return false after a fatal error, when only a restart helps. This is what {@code /health} answers. */
    public boolean isHealthy() {
        return Readiness.notHealthy(counters) == null;
    }

    /** @return true if the engine serves requests and, as a member, has a leader and keeps up. This is what {@code /ready} answers. */
    public boolean isReady() {
        return Readiness.notReady(counters) == null;
    }

    /** @return why it is not ready, as a sentence; empty if it is. */
    public String reason() {
        return Objects.toString(Readiness.notReady(counters), "");
    }
}

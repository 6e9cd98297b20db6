package io.cairn.bench.election;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Trials alike, and what came of them.
 *
 * @param isEngine   on real engines; otherwise on virtual time.
 * @param leaderless from the death of a leader until all others have heard another.
 * @param silent     from the death of a leader until a write of a client is acknowledged; null on virtual time, where there is none.
 */
public record ElectionSeries(TimeoutRange range, boolean isPreVote, boolean isEngine, Distribution leaderless, Distribution silent) {
    /** As in a document. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("timeoutMs", range.label());
        json.put("preVote", isPreVote);
        json.put("on", isEngine ? "engine" : "virtual time");
        json.put("trials", leaderless.count());
        json.put("leaderlessNs", leaderless.toJson());
        if (silent != null) {
            json.put("withoutWriteNs", silent.toJson());
        }
        final Map<String, Object> paper = new LinkedHashMap<>();
        final List<Double> figures = range.paperFigures();
        for (int i = 0; i < figures.size(); i++) {
            paper.put(Distribution.NAMES.get(i), figures.get(i));
        }
        json.put("paperNs", paper);
        return json;
    }
}

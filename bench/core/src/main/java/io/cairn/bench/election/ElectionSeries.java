package io.cairn.bench.election;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The results of all election trials with one configuration.
 *
 * @param isEngine true for real engines, false for the simulation on virtual time.
 * @param leaderless time from the leader's crash until all survivors have heard from a new leader.
 * @param writeOutage time from the leader's crash until a client's write is acknowledged; null on virtual time, which has no client.
 */
public record ElectionSeries(TimeoutRange range, boolean isPreVote, boolean isEngine, Distribution leaderless, Distribution writeOutage) {
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("timeoutMs", range.label());
        json.put("preVote", isPreVote);
        json.put("on", isEngine ? "engine" : "virtual time");
        json.put("trials", leaderless.count());
        json.put("leaderlessNs", leaderless.toJson());
        if (writeOutage != null) {
            json.put("withoutWriteNs", writeOutage.toJson());
        }
        json.put("paperNs", Distribution.toJson(range.paperFigures()));
        return json;
    }
}

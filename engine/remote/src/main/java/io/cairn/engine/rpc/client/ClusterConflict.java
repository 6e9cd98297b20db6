package io.cairn.engine.rpc.client;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Formats the error that a client reports when its endpoints belong to different clusters. */
public final class ClusterConflict {
    private ClusterConflict() {
    }

    /** Returns a one-line error for the given cluster ids by endpoint, or null if they name at most one cluster. */
    public static String describe(final Map<String, Long> clusterIds) {
        final Map<Long, List<String>> endpoints = new LinkedHashMap<>();
        clusterIds.forEach((endpoint, id) -> endpoints.computeIfAbsent(id, any -> new ArrayList<>()).add(endpoint));
        if (endpoints.size() < 2) {
            return null;
        }
        final StringJoiner clusters = new StringJoiner("; ");
        endpoints.forEach((id, members) -> clusters.add("cluster " + Long.toHexString(id) + " at " + String.join(", ", members)));
        return "the endpoints belong to different clusters (" + clusters + "): stop the members of the wrong one, or name only those of one cluster";
    }
}

package io.cairn.bench.peers;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Result;

import java.util.List;
import java.util.Map;

/**
 * The extra result fields of a put series that was measured while every member wrote a snapshot. Such a series is judged by its maximum and 99.9th
 * percentile latency.
 */
public final class SnapshotPause {
    private static final String STATE = "stateBytes";
    private static final String DURATION = Result.SNAPSHOT_DURATION;
    private static final String JITTER = "jitterNsMax";

    private SnapshotPause() {
    }

    /**
     * Returns the fields to add to {@link Result#extraFields}.
     *
     * @param stateBytes the total size of each member's keys and values.
     * @param durationNs the time from the snapshot request until the last member finished.
     * @param jitterNsMax the generator thread's longest stall during that time.
     */
    public static Map<String, Object> fields(final long stateBytes, final long durationNs, final long jitterNsMax) {
        return Json.object(STATE, stateBytes, DURATION, durationNs, JITTER, jitterNsMax);
    }

    static boolean appliesTo(final Result result) {
        return result.extraFields().containsKey(DURATION);
    }

    /**
     * Returns a report line for each series that was measured during a snapshot.
     *
     * @param results the results of all peers, each of all runs together.
     */
    public static List<String> findings(final List<Result> results) {
        return results.stream().filter(SnapshotPause::appliesTo).map(SnapshotPause::finding).toList();
    }

    private static String finding(final Result result) {
        return result.extraFields().get(Result.VARIANT) + ": puts waited for at most " + Figures.nanos(result.latency().max()) + " (99.9 %: "
            + Figures.nanos(result.latency().p999()) + ") while every member wrote a snapshot of " + Figures.bytes(number(result, STATE))
            + ", for a median of " + Figures.nanos(number(result, DURATION)) + "; longest jitter meanwhile: "
            + Figures.nanos(number(result, JITTER));
    }

    private static double number(final Result result, final String field) {
        return ((Number) result.extraFields().get(field)).doubleValue();
    }
}

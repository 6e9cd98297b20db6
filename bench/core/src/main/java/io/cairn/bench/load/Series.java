package io.cairn.bench.load;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Accumulates the results of one series (an operation under one load pattern) over all runs. */
public final class Series {
    /** JSON field that holds the generator's jitter during a phase. */
    static final String JITTER = "jitterMeanwhileNs";

    private final String operation;
    private final String mode;
    private final Long rate;
    private final Map<String, Object> extraFields;
    private final int operationId;
    private final Histogram total = LatencyRecorder.newHistogram();
    private final Map<String, Long> allocatedBytes = new LinkedHashMap<>();
    private final List<Result> runs = new ArrayList<>();
    private Histogram jitter;
    private long completed;
    private long failed;
    private long unanswered;
    private long backPressured;
    private long sendDelayNsMax;
    private long elapsedNs;
    private long allCompleted;
    private long compilerNs;

    /** Creates a series of an open loop at the given rate, or of a closed loop if that is null. */
    public Series(final String operation, final int operationId, final Long rate, final Map<String, Object> extraFields) {
        this.operation = operation;
        this.operationId = operationId;
        mode = rate == null ? "closed" : "open";
        this.rate = rate;
        this.extraFields = extraFields;
    }

    /** Adds one run's outcome to the total and returns the result of that run alone. */
    public Result add(final PhaseOutcome outcome) {
        return add(outcome, null);
    }

    /** Like {@link #add(PhaseOutcome)}, and also records the generator's jitter during the phase unless {@code meanwhile} is null. */
    public Result add(final PhaseOutcome outcome, final Histogram meanwhile) {
        final Series single = new Series(operation, operationId, rate, extraFields);
        single.accumulate(outcome, meanwhile);
        accumulate(outcome, meanwhile);
        final Result run = PauseEffect.addTo(single.result(), outcome.pauses().get(operationId));
        runs.add(run);
        return run;
    }

    private void accumulate(final PhaseOutcome outcome, final Histogram meanwhile) {
        if (meanwhile != null) {
            jitter = jitter == null ? LatencyRecorder.newHistogram() : jitter;
            jitter.add(meanwhile);
        }
        final Histogram histogram = outcome.histogram(operationId);
        total.add(histogram);
        completed += histogram.getTotalCount();
        allCompleted += outcome.tally().completed();
        failed += outcome.failed();
        compilerNs += outcome.compilerNs();
        unanswered += outcome.tally().unanswered;
        backPressured += outcome.tally().backPressured;
        sendDelayNsMax = Math.max(sendDelayNsMax, outcome.tally().sendDelayNsMax);
        elapsedNs += outcome.tally().elapsedNs();
        outcome.allocatedBytes().forEach((thread, bytes) -> allocatedBytes.merge(thread, bytes, Long::sum));
    }

    /** Returns the result aggregated over all runs. */
    public Result result() {
        final Map<String, Object> fields = new LinkedHashMap<>(extraFields);
        fields.put("backPressured", backPressured);
        fields.put("failed", failed);
        fields.put("unanswered", unanswered);
        fields.put("sendDelayNsMax", sendDelayNsMax);
        fields.put(Result.COMPILER_CORES, (double) compilerNs / Math.max(1, elapsedNs));
        final Map<String, Object> byThread = new LinkedHashMap<>();
        long bytes = 0;
        for (final Map.Entry<String, Long> entry : allocatedBytes.entrySet()) {
            bytes += entry.getValue();
            byThread.put(entry.getKey(), perOperation(entry.getValue()));
        }
        fields.put(Result.BY_THREAD, byThread);
        if (jitter != null) {
            fields.put(JITTER, Latency.fromHistogram(jitter).toJson());
        }
        final Result result = new Result(operation, mode, rate, elapsedNs <= 0 ? 0 : completed * 1e9 / elapsedNs, completed,
            Latency.fromHistogram(total), perOperation(bytes), fields);
        return PauseEffect.addTo(result, PauseEffect.ofRuns(runs));
    }

    private double perOperation(final long bytes) {
        return allCompleted == 0 ? 0 : (double) bytes / allCompleted;
    }

    public String name() {
        return result().label();
    }

    /** Returns a one-line description of failed or unanswered operations, or null if there were none. */
    public String failure() {
        if (failed == 0 && unanswered == 0) {
            return null;
        }
        return operation + ' ' + mode + ": " + failed + " operations failed, " + unanswered + " were never answered";
    }
}

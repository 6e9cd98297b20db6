package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.report.PipelineCounts;
import org.agrona.concurrent.NanoClock;

/**
 * Measures the time spent applying entries, for the counters and the estimate of the replay time. Two clock reads cost as much as a small command, so
 * small batches are sampled, and untimed entries are charged at the rate of the latest sample. A longer average would lag a change of workload, such
 * as from a bulk load to single puts. Owner: the Applier.
 *
 * <p>A batch is small if it has fewer than {@link PipelineCounts#APPLY_SAMPLE} entries, and one in that many small batches is timed.
 */
final class ApplyTimer {
    /**
     * A longer sample may include a pause of the thread. Extrapolating it would make the estimate jump, and snapshots with it. So every batch is
     * timed until this many in a row have been short, which also counts a machine's rare slow commands exactly.
     */
    private static final long SAMPLE_MAX_NS = 250_000;
    private static final int TIMED_BATCHES = 16_384;

    private final NanoClock clock;
    private final PipelineCounts counts;
    /** True if the current batch is timed, from {@link #startNs} on. */
    private boolean isTimed;
    private long startNs;
    /** Counts small batches, to choose those that are timed. While it is negative, all are. */
    private long batchCount;
    /** The time per entry in the last small batch that was timed. */
    private long sampleNsPerEntry;
    /** The small batches since that one. They become the weight of the next sample. */
    private long smallBatchesSinceSample;

    ApplyTimer(final NanoClock clock, final PipelineCounts counts) {
        this.clock = clock;
        this.counts = counts;
    }

    void beginBatch(final long entriesMax) {
        isTimed = entriesMax >= PipelineCounts.APPLY_SAMPLE || batchCount++ % PipelineCounts.APPLY_SAMPLE == 0 || batchCount < 1;
        startNs = isTimed ? clock.nanoTime() : 0;
    }

    void endBatch(final long entries) {
        if (entries == 0) {
            return;
        }
        final long measuredNs = isTimed ? clock.nanoTime() - startNs : 0;
        smallBatchesSinceSample += entries < PipelineCounts.APPLY_SAMPLE ? 1 : 0;
        if (entries >= PipelineCounts.APPLY_SAMPLE) {
            counts.applyTimes.record(measuredNs, 1);
        } else if (isTimed) {
            counts.applyTimes.record(measuredNs, smallBatchesSinceSample);
            smallBatchesSinceSample = 0;
            sampleNsPerEntry = measuredNs / entries;
            batchCount = measuredNs > SAMPLE_MAX_NS ? -TIMED_BATCHES : batchCount;
        }
        addToTotal(isTimed ? measuredNs : sampleNsPerEntry * entries);
    }

    /** Adds the duration of work that was timed outside a batch. */
    void add(final long durationNs) {
        counts.applyTimes.record(durationNs, 1);
        addToTotal(durationNs);
    }

    private void addToTotal(final long durationNs) {
        counts.applyTimeNs.set(counts.applyTimeNs.getPlain() + durationNs);
        if (durationNs > counts.applyTimeMaxNs.getPlain()) {
            counts.applyTimeMaxNs.set(durationNs);
        }
    }
}

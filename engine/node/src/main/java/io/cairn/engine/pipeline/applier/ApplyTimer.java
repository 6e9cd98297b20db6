package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.snapshot.plan.WriteLimit;
import org.agrona.concurrent.NanoClock;

/**
 * Measures the time spent applying entries, for the counters, the estimate of the replay time and the length of a batch. Owner: the Applier.
 *
 * <p>An entry that may be slow is always timed, because no sample could stand for it. But two clock reads cost as much as a small command, so small
 * batches of other entries are sampled, and untimed entries are charged at the rate of the latest sample. A longer average would lag a change of
 * workload, such as from a bulk load to single puts. A batch is small if it has fewer than {@link PipelineCounts#APPLY_SAMPLE} entries, and one in
 * that many small batches is timed.
 */
final class ApplyTimer {
    /**
     * A longer sample may include a pause of the thread. Extrapolating it would make the estimate jump, and snapshots with it. So every batch is
     * timed until this many in a row have been short.
     */
    private static final long SAMPLE_MAX_NS = 250_000;
    private static final int TIMED_BATCHES = 16_384;
    /** A batch ends after this time, so that heartbeats, queries and snapshots wait for at most one slow entry. */
    static final long BATCH_NS = 10_000_000;
    /**
     * A long batch that follows no other closely may be a pause of the process, or its first use of some code. It is not counted as work. The
     * throttle could do nothing against such batches anyway, because the distance exceeds its longest pause.
     */
    private static final long LONG_BATCH_NS = 50_000_000;
    private static final long LONG_BATCH_DISTANCE_NS = 2 * Allowance.PAUSE_MAX_NS;

    private final NanoClock clock;
    private final PipelineCounts counts;
    /** True if the current batch is timed, from {@link #startNs} on, after this many entries that were not. */
    private boolean isTimed;
    private long startNs;
    private long untimedEntries;
    /** True if the clock is read after every entry of the batch, after some, and after the current one. */
    private boolean timesAll;
    private boolean timesSome;
    private boolean timesEntry;
    /** The time from {@link #startNs} to the last of those reads. */
    private long elapsedNs;
    /** Counts small batches, to choose those that are timed. While it is negative, all are. */
    private long batchCount;
    /** The time per entry in the last small batch that was a sample. */
    private long sampleNsPerEntry;
    /** The small batches since that one. They become the weight of the next sample. */
    private long smallBatchesSinceSample;
    /** When the last long batch ended, if there was one. */
    private boolean hadLongBatch;
    private long longBatchEndNs;
    /** The total time, without the pauses. */
    private long runningNs;

    ApplyTimer(final NanoClock clock, final PipelineCounts counts) {
        this.clock = clock;
        this.counts = counts;
    }

    /** @param timesEachEntry true to treat every entry as one that may be slow. */
    void beginBatch(final long entriesMax, final boolean timesEachEntry) {
        isTimed = timesEachEntry || entriesMax >= PipelineCounts.APPLY_SAMPLE || batchCount++ % PipelineCounts.APPLY_SAMPLE == 0 || batchCount < 1;
        startNs = isTimed ? clock.nanoTime() : 0;
        untimedEntries = 0;
        elapsedNs = 0;
        timesAll = timesEachEntry;
        timesSome = false;
        timesEntry = false;
    }

    void beginEntry(final boolean mayBeSlow) {
        timesEntry = timesAll || mayBeSlow;
        timesSome |= timesEntry;
        if (timesEntry && !isTimed) {
            isTimed = true;
            startNs = clock.nanoTime();
        }
        untimedEntries += isTimed ? 0 : 1;
    }

    /** Returns true if the batch has used up its time. */
    boolean endEntry() {
        elapsedNs = timesEntry ? clock.nanoTime() - startNs : elapsedNs;
        return elapsedNs >= BATCH_NS;
    }

    void endBatch(final long entries) {
        final long measuredNs = isTimed && !timesEntry && entries > 0 ? clock.nanoTime() - startNs : elapsedNs;
        final boolean wasTimed = isTimed;
        isTimed = false;
        elapsedNs = 0;
        if (entries == 0) {
            return;
        }
        final long durationNs = measuredNs + sampleNsPerEntry * untimedEntries;
        if (timesSome || entries >= PipelineCounts.APPLY_SAMPLE) {
            counts.applyTimes.record(durationNs, 1);
        } else if (wasTimed) {
            counts.applyTimes.record(measuredNs, smallBatchesSinceSample + 1);
            smallBatchesSinceSample = 0;
            sampleNsPerEntry = measuredNs / entries;
            batchCount = measuredNs > SAMPLE_MAX_NS ? -TIMED_BATCHES : batchCount;
        } else {
            smallBatchesSinceSample++;
        }
        addToTotal(durationNs, isPause(startNs, measuredNs));
    }

    /** Adds work that began at the given time, and is no entry. Within a timed batch, it is counted with that. */
    void addSince(final long beginNs) {
        if (isTimed) {
            return;
        }
        final long durationNs = clock.nanoTime() - beginNs;
        counts.applyTimes.record(durationNs, 1);
        addToTotal(durationNs, isPause(beginNs, durationNs));
    }

    /** Returns the position that the {@link WriteLimit} bounds, including what has been measured of the current batch. */
    long workNs(final long logBytes) {
        return WriteLimit.workNs(logBytes, runningNs + elapsedNs);
    }

    private boolean isPause(final long beginNs, final long durationNs) {
        if (durationNs < LONG_BATCH_NS) {
            return false;
        }
        final boolean isAlone = !hadLongBatch || beginNs - longBatchEndNs >= LONG_BATCH_DISTANCE_NS;
        hadLongBatch = true;
        longBatchEndNs = beginNs + durationNs;
        return isAlone;
    }

    private void addToTotal(final long durationNs, final boolean isPause) {
        if (isPause) {
            counts.applyPauseNs.set(counts.applyPauseNs.getPlain() + durationNs);
        } else {
            runningNs += durationNs;
        }
        counts.applyTimeNs.set(counts.applyTimeNs.getPlain() + durationNs);
        if (durationNs > counts.applyTimeMaxNs.getPlain()) {
            counts.applyTimeMaxNs.set(durationNs);
        }
    }
}

package io.cairn.engine.pipeline.sequencer;

import io.cairn.telemetry.LatencyHistogram;
import org.agrona.concurrent.NanoClock;

/**
 * Measures the time from appending entries to committing them. Each sample times the last entry of a batch, and is weighted by the number of entries
 * since the previous sample. Many samples can be pending, so a stall counts for every entry that it delays. Owner: the Sequencer.
 */
final class CommitTimer {
    /** Entries per sample if commits wait for no fsync. Two clock reads would then cost as much as a put. */
    static final int UNSYNCED_SAMPLE_ENTRIES = 64;
    static final int CAPACITY = 1024;

    private final NanoClock clock;
    private final LatencyHistogram histogram;
    private final long sampleEntries;
    private final long[] indices = new long[CAPACITY];
    private final long[] startsNs = new long[CAPACITY];
    private final long[] weights = new long[CAPACITY];

    /**
     * The pending samples have the sequence numbers from {@link #head} up to, but excluding, {@link #tail}. There are at most
     * {@link #CAPACITY}, in index order.
     */
    private long head;
    private long tail;
    /** The term in which all pending samples were taken. */
    private long pendingTerm;
    /** The entries appended since the last sample; below {@link #sampleEntries} between calls. */
    private long unsampledEntries;

    /** @param sampleEntries the least number of entries between two samples. */
    CommitTimer(final NanoClock clock, final LatencyHistogram histogram, final long sampleEntries) {
        this.clock = clock;
        this.histogram = histogram;
        this.sampleEntries = sampleEntries;
    }

    void onAppended(final long term, final long lastIndex, final long entries) {
        unsampledEntries += entries;
        if (unsampledEntries >= sampleEntries) {
            sample(term, lastIndex);
        }
    }

    private void sample(final long term, final long lastIndex) {
        dropIfTermChanged(term);
        if (tail - head < CAPACITY) {
            startsNs[slot(tail)] = clock.nanoTime();
            weights[slot(tail)] = 0;
            tail++;
        }
        // If the queue is full, these entries join the newest sample, which overstates their latency.
        indices[slot(tail - 1)] = lastIndex;
        weights[slot(tail - 1)] += unsampledEntries;
        unsampledEntries = 0;
    }

    void onCommitted(final long term, final long commitIndex) {
        if (isDue(commitIndex)) {
            record(term, commitIndex);
        }
    }

    private void record(final long term, final long commitIndex) {
        dropIfTermChanged(term);
        final long nowNs = clock.nanoTime();
        while (isDue(commitIndex)) {
            histogram.record(nowNs - startsNs[slot(head)], weights[slot(head)]);
            head++;
        }
    }

    private boolean isDue(final long commitIndex) {
        return head != tail && indices[slot(head)] <= commitIndex;
    }

    /** Drops the pending samples if the term has changed, because another leader may have replaced their entries. */
    private void dropIfTermChanged(final long term) {
        if (term != pendingTerm) {
            pendingTerm = term;
            head = tail;
        }
    }

    private static int slot(final long sequence) {
        return (int)sequence & CAPACITY - 1;
    }
}

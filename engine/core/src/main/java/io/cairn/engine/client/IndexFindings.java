package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/** What one table object has found out about its recorded indexes, by their numbers. Nothing of it is stored. Thread-safe. */
final class IndexFindings {
    private static final long TURN_WAIT_S = 60;

    private final Map<Integer, Mismatch> mismatches = new ConcurrentHashMap<>();
    /** The indexes that were there at the open, or that this object builds. Another may have been begun with another function. */
    private final Set<Integer> adopted = ConcurrentHashMap.newKeySet();
    /** The table's setting under which each index was compared with all rows. It stands in for the header on a store that takes no writes. */
    private final Map<Integer, Optional<byte[]>> comparedUnder = new ConcurrentHashMap<>();
    private final ReentrantLock comparing = new ReentrantLock();

    /** @param isOtherFunction false if a write without a note may be the cause. */
    record Mismatch(String message, boolean isOtherFunction) {
    }

    /** @param mismatch null if the sample fits the index. */
    void onSampled(final Recorded index, final Mismatch mismatch) {
        mismatches.compute(index.number(), (number, before) -> mismatch);
    }

    boolean hasOtherFunction(final Recorded index) {
        final Mismatch mismatch = mismatches.get(index.number());
        return mismatch != null && mismatch.isOtherFunction();
    }

    void requireNoMismatch(final Recorded index) {
        final Mismatch mismatch = mismatches.get(index.number());
        if (mismatch != null) {
            throw new IllegalStateException(mismatch.message());
        }
    }

    void adopt(final Recorded index) {
        adopted.add(index.number());
    }

    /** Returns true for an incomplete index that another program has begun, whose function no sample can test yet. */
    boolean isInDoubt(final Recorded index) {
        return !index.isComplete() && !adopted.contains(index.number());
    }

    boolean wasCompared(final Recorded index, final byte[] setting) {
        final Optional<byte[]> under = comparedUnder.get(index.number());
        return under != null && Arrays.equals(under.orElse(null), setting);
    }

    /** Runs a comparison with all rows, unless that has been done. Threads take turns for a while, so that they do not all read the table. */
    void compareOnce(final Recorded index, final byte[] setting, final Runnable comparison) {
        boolean hasTurn = false;
        try {
            hasTurn = comparing.tryLock(TURN_WAIT_S, TimeUnit.SECONDS);
            if (!wasCompared(index, setting)) {
                comparison.run();
                comparedUnder.put(index.number(), Optional.ofNullable(setting));
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited for an index; it changed no row");
        } finally {
            if (hasTurn) {
                comparing.unlock();
            }
        }
    }
}

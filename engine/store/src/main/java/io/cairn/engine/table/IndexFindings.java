package io.cairn.engine.table;

import io.cairn.engine.table.IndexRecord.Recorded;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/** What one table object has found out about its recorded indexes, by their numbers. Nothing of it is stored. Thread-safe. */
final class IndexFindings {
    private final Map<Integer, Mismatch> mismatches = new ConcurrentHashMap<>();
    /** The indexes that were there at the open, or that this object builds. Another may have been begun with another function. */
    private final Set<Integer> adopted = ConcurrentHashMap.newKeySet();
    /** The table's setting under which each index was compared with all rows. It stands in for the header on a store that takes no writes. */
    private final Map<Integer, Optional<byte[]>> comparedUnder = new ConcurrentHashMap<>();
    private final Map<Integer, byte[]> sweptUpTo = new ConcurrentHashMap<>();
    private final Map<String, IndexHead> heads = new ConcurrentHashMap<>();
    private final Map<Integer, CertifyingSweep> certifyingSweeps = new ConcurrentHashMap<>();
    private final NavigableMap<Integer, DueSweep> dueSweeps = new ConcurrentSkipListMap<>();

    /** The arguments of {@link IndexSweep#advance}. */
    record DueSweep(Recorded index, long noteCount, byte[] start) {
    }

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

    /** Runs a comparison with all rows, unless that has been done. */
    void compareOnce(final Recorded index, final byte[] setting, final Runnable comparison) {
        if (!wasCompared(index, setting)) {
            comparison.run();
            comparedUnder.put(index.number(), Optional.ofNullable(setting));
        }
    }

    /** Returns the entry after which the {@link IndexSweep} of each index continues. The caller updates the map. */
    Map<Integer, byte[]> sweptUpTo() {
        return sweptUpTo;
    }

    /** Returns the last head that was found for the name of each index. The caller updates the map. */
    Map<String, IndexHead> heads() {
        return heads;
    }

    CertifyingSweep certifyingSweep(final Recorded index) {
        return certifyingSweeps.computeIfAbsent(index.number(), number -> new CertifyingSweep());
    }

    void addSweep(final Recorded index, final long noteCount, final byte[] start) {
        dueSweeps.compute(index.number(), (number, due) -> new DueSweep(index, noteCount + (due == null ? 0 : due.noteCount()), start));
    }

    void drainSweeps(final Consumer<DueSweep> sweep) {
        List.copyOf(dueSweeps.keySet()).stream().map(dueSweeps::remove).filter(Objects::nonNull).forEach(sweep);
    }
}

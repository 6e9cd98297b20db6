package io.cairn.engine.sim;

import java.util.Map;
import java.util.TreeMap;

/**
 * What one call or transaction read and wrote, and when. Keys are small numbers, and no value is written twice. A scan reads every key that it
 * passes, also the absent ones, so a phantom is a wrong read like any other.
 */
final class Observation {
    static final long ABSENT = 0;
    /** The end of a call with an unknown outcome. It takes effect at any time after its start, or never. */
    static final long UNKNOWN = Long.MAX_VALUE;

    final String form;
    final long start;
    /** The values from before its own writes. */
    final Map<Integer, Long> reads = new TreeMap<>();
    final Map<Integer, Long> writes = new TreeMap<>();
    long end = UNKNOWN;
    /** True if a read differed from an earlier read or write of the same transaction. */
    boolean isContradictory;

    Observation(final String form, final long start) {
        this.form = form;
        this.start = start;
    }

    Observation read(final int key, final long value) {
        final Long known = writes.containsKey(key) ? writes.get(key) : reads.putIfAbsent(key, value);
        isContradictory |= known != null && known != value;
        return this;
    }

    Observation write(final int key, final long value) {
        writes.put(key, value);
        return this;
    }

    Observation endingAt(final long time) {
        end = time;
        return this;
    }

    @Override
    public String toString() {
        return form + " [" + start + ", " + (end == UNKNOWN ? "?" : end) + "] read " + reads + " wrote " + writes;
    }
}

package io.cairn.bench.pause;

import org.agrona.CloseHelper;

import java.util.List;

/** Follows the throttled time of every control group that limits this process, without allocating. Owned by one thread. */
final class Throttling implements AutoCloseable {
    private final List<CpuLimit> limits;
    private final KernelCounter[] counters;
    private final long[] readings;
    private int limitIndex;

    Throttling(final List<CpuLimit> limits) {
        this.limits = limits;
        counters = limits.stream().map(CpuLimit::openThrottledTime).toArray(KernelCounter[]::new);
        readings = new long[counters.length];
        poll();
    }

    /** Returns the most by which a group's time has grown since the last call, in nanoseconds. Pauses that end together overlap, so none is added. */
    long poll() {
        long mostNs = 0;
        for (int i = 0; i < counters.length; i++) {
            final long reading = Math.max(readings[i], counters[i].read());
            final long grownNs = (reading - readings[i]) * limits.get(i).throttledUnitNs();
            readings[i] = reading;
            if (grownNs > mostNs) {
                mostNs = grownNs;
                limitIndex = i;
            }
        }
        return mostNs;
    }

    /** Returns the position of the limit whose growth {@link #poll} has last returned. */
    int limitIndex() {
        return limitIndex;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(counters);
    }
}

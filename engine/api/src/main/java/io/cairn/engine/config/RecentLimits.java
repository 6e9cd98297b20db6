package io.cairn.engine.config;

import java.util.concurrent.TimeUnit;

/** The limits of this process as read within the last second. That takes a dozen files, which stores that open together need not each read. */
record RecentLimits(ProcessLimits limits, long readNs) {
    private static final long AGE_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    private static volatile RecentLimits last;

    static ProcessLimits get() {
        final long nowNs = System.nanoTime();
        RecentLimits recent = last;
        if (recent == null || nowNs - recent.readNs > AGE_MAX_NS) {
            recent = new RecentLimits(ProcessLimits.current(), nowNs);
            last = recent;
        }
        return recent.limits;
    }
}

package io.cairn.wal.io;

import java.util.concurrent.TimeUnit;

/**
 * Suspends polling where it does not pay: most polls time out because the device is slow, or one in sixteen yields the core to other work for a
 * whole time slice. The JIT compiler, a snapshot or a busy host cause that for up to one in twenty-five, and polling still gains then.
 * <p>
 * Any thread; a lost update costs one poll more or less.
 */
final class PollBackoff {
    static final long TIMEOUT_NS = TimeUnit.MICROSECONDS.toNanos(250);

    private static final int SKIPS_MIN = 256;
    private static final int SKIPS_MAX = 8192;
    private static final long DESCHEDULED_NS = TimeUnit.MICROSECONDS.toNanos(1_500);
    private static final int DESCHEDULED_COST = 16;
    private static final int CREDIT_INITIAL = 32;
    private static final int CREDIT_RECOVERED = 128;
    private static final int CREDIT_MAX = 512;

    private int credit = CREDIT_INITIAL;
    private int skips;
    private int nextSkips = SKIPS_MIN;

    /** Once for each read. */
    boolean allows() {
        if (skips <= 0) {
            return true;
        }
        skips--;
        return false;
    }

    void onPolled(final long elapsedNs) {
        onPolled(elapsedNs, elapsedNs > TIMEOUT_NS);
    }

    void onPolled(final long elapsedNs, final boolean hasTimedOut) {
        final int gain = elapsedNs > DESCHEDULED_NS ? -DESCHEDULED_COST : hasTimedOut ? -1 : 1;
        credit = Math.min(CREDIT_MAX, credit + gain);
        if (credit < 0) {
            credit = CREDIT_INITIAL;
            skips = nextSkips;
            nextSkips = Math.min(SKIPS_MAX, 2 * nextSkips);
        } else if (credit > CREDIT_RECOVERED) {
            nextSkips = SKIPS_MIN;
        }
    }
}

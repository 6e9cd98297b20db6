package io.cairn.snapshot;

import io.cairn.snapshot.pace.Pacer;

/**
 * Spaces out bytes on a clock that is an argument: after n bytes, nothing for n / rate. Who comes a little late, because a thread does not wake to
 * the microsecond, catches up; more than that is not saved up, so a slice never follows a burst.
 *
 * <p>Owner: the Snapshotter.
 */
public final class RateLimit {
    private final Pacer pacer;

    /**
     * Nothing was spent yet.
     *
     * @param bytesPerSecond 0 for no limit.
     */
    public RateLimit(final long bytesPerSecond) {
        pacer = new Pacer(bytesPerSecond, null, System::nanoTime);
    }

    /**
     * May more go now?
     *
     * @param nowNs monotonic time.
     * @return false while what was spent is still being waited for.
     */
    public boolean allows(final long nowNs) {
        return pacer.allows(nowNs);
    }

    /**
     * Bytes went.
     *
     * @param bytes of them.
     * @param nowNs monotonic time.
     */
    public void spent(final long bytes, final long nowNs) {
        pacer.spent(bytes, nowNs);
    }
}

package io.cairn.snapshot.pace;

/**
 * Limits a byte rate, using times supplied by the caller: after n bytes, nothing is allowed for n / rate seconds. A caller that wakes late
 * makes up for at most 0.1 s, which bounds a burst. Not thread-safe.
 */
public final class RateLimit {
    private final Pacer pacer;

    /** Creates a limit of {@code bytesPerSecond}; 0 means unlimited. */
    public RateLimit(final long bytesPerSecond) {
        pacer = new Pacer(bytesPerSecond, null, System::nanoTime);
    }

    /** Returns true if more bytes may be transferred at the given monotonic time. */
    public boolean allows(final long nowNs) {
        return pacer.allows(nowNs);
    }

    /** Records that {@code bytes} were transferred at the given monotonic time. */
    public void spent(final long bytes, final long nowNs) {
        pacer.recordBytesWithCredit(bytes, nowNs);
    }
}

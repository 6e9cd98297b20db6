package io.cairn.engine.net.tls;

import org.agrona.concurrent.NanoClock;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Counts the peers and operations that a member refuses, and logs them at a bounded rate: the same line once a minute, and at most
 * {@value #LINES_MAX} lines a minute. Thread safe.
 */
public final class RefusalLog {
    private static final int LINES_MAX = 20;
    private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

    private final Consumer<String> log;
    private final NanoClock clock;
    private final Set<String> logged = new HashSet<>();
    private final LongAdder count = new LongAdder();
    private long windowStartNs;
    private long skipped;

    /** @param log receives the log lines, and must not block. */
    public RefusalLog(final Consumer<String> log, final NanoClock clock) {
        this.log = log;
        this.clock = clock;
    }

    /** Counts a refusal and logs it, subject to the rate limit. The line should say what was refused, to whom, and why. */
    public synchronized void refuse(final String line) {
        count.increment();
        final long nowNs = clock.nanoTime();
        if (logged.isEmpty() || nowNs - windowStartNs >= WINDOW_NS) {
            windowStartNs = nowNs;
            logged.clear();
        }
        if (logged.size() < LINES_MAX && logged.add(line)) {
            log.accept(skipped == 0 ? line : line + " (" + skipped + " earlier refusals were not logged)");
            skipped = 0;
        } else {
            skipped++;
        }
    }

    /** Counts a repeated refusal without logging or allocating. */
    public void count() {
        count.increment();
    }

    /** Returns the number of refusals so far, logged or not. */
    public long total() {
        return count.sum();
    }
}

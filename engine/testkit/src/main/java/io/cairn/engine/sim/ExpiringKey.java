package io.cairn.engine.sim;

import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * A key with a time to live that only one client uses. It checks against true simulated time that the key expires neither too early nor too late.
 * Single-threaded.
 */
final class ExpiringKey {
    private static final long NS_PER_MS = 1_000_000L;
    private static final int TTL_MAX_MS = 3_000;
    /** How much earlier a key may expire because of a leader change or a restart. */
    private static final long EARLY_MS = 500;
    /** How much later a key may expire because of leader changes, restarts, and the time to commit the entry that expires it. */
    private static final long LATE_MS = 5_000;

    private final int client;
    private final SplittableRandom random;
    private final LongSupplier clock;
    private final Coverage coverage;
    private int count;
    private long ttlMs;
    private long putNs;
    private long putReplyNs;
    private long requestNs;
    private boolean isPresent;

    ExpiringKey(final int client, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        this.client = client;
        this.random = random;
        this.clock = clock;
        this.coverage = coverage;
    }

    /** Chooses the next operation. Returns true to put a new key, or false to read the current one. */
    boolean next() {
        requestNs = clock.getAsLong();
        final boolean isPut = !isPresent || random.nextInt(16) == 0;
        if (isPut) {
            count++;
            ttlMs = 1 + random.nextInt(random.nextInt(2) == 0 ? TTL_MAX_MS / 10 : TTL_MAX_MS);
            putNs = requestNs;
            isPresent = false;
        }
        return isPut;
    }

    String name() {
        return "t" + client + "." + count;
    }

    long ttlMs() {
        return ttlMs;
    }

    /** Stops tracking the current key, because a restore from backup may have rolled it back. */
    void reset() {
        isPresent = false;
    }

    void onPut() {
        putReplyNs = clock.getAsLong();
        isPresent = true;
    }

    /**
     * Checks the result of a read against the key's age. Runs with drifting monotonic clocks skip the check, because expiry follows the leader's
     * clock.
     */
    void onRead(final boolean isFound) {
        if (!isPresent) {
            return;
        }
        isPresent = isFound;
        coverage.add(isFound ? Coverage.Event.KEY_FOUND_ALIVE : Coverage.Event.KEY_FOUND_EXPIRED);
        if (coverage.count(Coverage.Event.CLOCK_DRIFT) > 0) {
            return;
        }
        final long youngestMs = (requestNs - putReplyNs) / NS_PER_MS;
        final long oldestMs = (clock.getAsLong() - putNs) / NS_PER_MS;
        if (isFound ? youngestMs > ttlMs + LATE_MS : oldestMs < ttlMs - EARLY_MS) {
            throw new AssertionError("time to live: " + name() + " was put for " + ttlMs + " ms and is " + (isFound ? "still there " : "gone ") +
                (isFound ? youngestMs : oldestMs) + " ms later");
        }
    }
}

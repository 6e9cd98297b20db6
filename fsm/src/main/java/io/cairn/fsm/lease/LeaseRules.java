package io.cairn.fsm.lease;

/**
 * The constants of leases. They affect replicated behaviour, so changing one needs a new feature level.
 *
 * <p>A lease id is also a log time, more than 200 million years from now. A key belongs to a lease if its expiry time equals the id. So the expiry
 * index lists the keys of each lease, and every reader sees a key that does not expire by itself.
 */
public final class LeaseRules {
    /** The shortest time to live. A third of it must exceed {@link #STEP_MAX_MS}, for the client's warning to come in time. */
    public static final long TTL_MIN_MS = 2_000;
    /** The longest time to live: 365 days. */
    public static final long TTL_MAX_MS = 365 * 24 * 3_600_000L;
    /** Lease time advances with the first entry that is at least this much later than its previous step. */
    public static final long STEP_MS = 200;
    /** The most that lease time advances in one step. The rest of a longer interval without entries was an outage. */
    public static final long STEP_MAX_MS = 400;
    /** The lowest lease id. */
    public static final long FIRST_ID = 0x6000_0000_0000_0000L;

    private static final long RANDOM_MASK = (1L << 60) - 1;

    private LeaseRules() {
    }

    /** Returns true if a number, such as a key's expiry time, lies in the range of lease ids. */
    public static boolean isId(final long number) {
        return (number & ~RANDOM_MASK) == FIRST_ID;
    }

    /** Makes a lease id of 60 random bits. */
    public static long idOf(final long random) {
        return FIRST_ID | random & RANDOM_MASK;
    }

    /** Returns how long after sending a successful grant or renewal a client may rely on the lease, by its own monotonic clock. */
    public static long certainMs(final long ttlMs) {
        return ttlMs * 2 / 3;
    }

    /**
     * Returns the fencing token of an entry. It grows strictly along a log. It also grows across a restore, which lowers the index, because each
     * millisecond of log time outweighs a million entries.
     */
    public static long token(final long timestampMs, final long index) {
        return (timestampMs << 20) + index;
    }
}

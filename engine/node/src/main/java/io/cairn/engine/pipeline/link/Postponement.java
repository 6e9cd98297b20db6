package io.cairn.engine.pipeline.link;

import java.util.concurrent.TimeUnit;

/**
 * Decides which time does not count against clients, because their messages may be waiting in this member. The timeouts of connections, sessions and
 * leases are postponed by that much.
 *
 * <p>A flood can keep a member behind for ever, so postponing uses up a credit, which time that counts earns back. Without credit, every other step
 * counts. So a timeout takes at most twice its length plus {@link #CREDIT_MAX_NS} of the member's running time. Owner: the Sequencer.
 */
public final class Postponement {
    /** A sound member reads a message within this time, even if it was idle or a CPU limit stopped it for one period. */
    public static final long LAG_MAX_NS = TimeUnit.MILLISECONDS.toNanos(250);
    public static final long CREDIT_MAX_NS = TimeUnit.SECONDS.toNanos(60);

    /** A longer step was a pause of this member, and no client's doing. It costs or earns no more than this. */
    private static final long CHARGE_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    private long creditNs = CREDIT_MAX_NS;

    /**
     * Returns how much of a step of time does not count.
     *
     * @param lagNs for how long, at the end of the step, a message may have waited.
     */
    public long onStep(final long stepNs, final long lagNs) {
        final long postponedNs = creditNs > 0 ? Math.max(0, Math.min(stepNs, lagNs - LAG_MAX_NS)) : 0;
        creditNs = Math.min(CREDIT_MAX_NS, creditNs + Math.min(CHARGE_MAX_NS, stepNs - postponedNs) - Math.min(CHARGE_MAX_NS, postponedNs));
        return postponedNs;
    }
}

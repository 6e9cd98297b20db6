package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ChangesReply;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers why each member last failed to serve one watch, and decides when the watch gives up. That happens only after all members have been tried,
 * and never because members are merely down or leaderless. Owned by the client's network thread.
 *
 * <ul>
 * <li>If one has compacted the entry, the watch ends at once, so that the application can read the state instead.
 * <li>If one refuses the request, the watch ends at once, or after the timeout if another member may still serve it.
 * <li>If one rejects the connection, the fault may be in that member alone, and certificates may be replaced at any time. So the watch ends only
 * after no member has admitted it for the timeout.
 * <li>If one lags, the watch ends after the timeout.
 * </ul>
 */
final class WatchRefusals {
    /** Why a member did not serve the watch, in ascending order of the precedence with which it is reported. */
    enum Cause {
        /** The member does not answer, or belongs to no cluster yet. */
        DOWN,
        /** The member admits the client, but cannot serve it now, for example because it knows no leader. */
        BUSY,
        LAGGING,
        /** The member and the client failed to authenticate each other. */
        REJECTED,
        /** The member will never serve this request. */
        REFUSED,
        COMPACTED;

        static Cause of(final ChangesReply reply) {
            return switch (reply.code()) {
                case ChangesReply.ELSEWHERE -> BUSY;
                case ChangesReply.LAGGING -> LAGGING;
                case ChangesReply.COMPACTED -> COMPACTED;
                default -> REFUSED;
            };
        }

        private boolean isRefusal() {
            return compareTo(REJECTED) >= 0;
        }
    }

    /** @param text the explanation for the application. */
    record Refusal(Cause cause, String text) {
        static final Refusal DOWN = new Refusal(Cause.DOWN, "");
    }

    private final Map<String, Refusal> byTarget = new HashMap<>();
    private boolean isTimerRunning;
    private long timerStartNs;

    /** Forgets everything, because a member has served the watch. */
    void clear() {
        byTarget.clear();
        isTimerRunning = false;
    }

    /** Returns the number of members that have failed the watch since it was last served. */
    int count() {
        return byTarget.size();
    }

    boolean hasTried(final List<String> targets) {
        return byTarget.keySet().containsAll(targets);
    }

    /** Records a member's failure. Returns the refusal that ends the watch, or null if the watch continues. */
    Refusal add(final String target, final Refusal refusal, final List<String> targets, final long timeoutNs, final long nowNs) {
        if (refusal.cause.isRefusal() && byTarget.values().stream().noneMatch(earlier -> earlier.cause.isRefusal())) {
            // This is the first refusal, so retry the members skipped earlier. They were down and may be back.
            byTarget.clear();
        }
        byTarget.put(target, refusal);
        byTarget.keySet().retainAll(targets);
        final Refusal worst = hasTried(targets) ? mostDefinite() : null;
        if (worst == null) {
            isTimerRunning = false;
            return null;
        }
        timerStartNs = isTimerRunning ? timerStartNs : nowNs;
        isTimerRunning = true;
        final boolean isFinal = worst.cause == Cause.COMPACTED || worst.cause == Cause.REFUSED && !isAnyReachable();
        return isFinal || nowNs - timerStartNs > timeoutNs ? worst : null;
    }

    /** Returns the most definite reason to give up, or null if there is none. */
    private Refusal mostDefinite() {
        Refusal worst = null;
        for (final Refusal refusal : byTarget.values()) {
            final boolean isReason = refusal.cause == Cause.REJECTED ? !isAnyReachable() : refusal.cause.compareTo(Cause.LAGGING) >= 0;
            worst = isReason && (worst == null || refusal.cause.compareTo(worst.cause) > 0) ? refusal : worst;
        }
        return worst;
    }

    private boolean isAnyReachable() {
        return hasCause(Cause.BUSY) || hasCause(Cause.LAGGING);
    }

    private boolean hasCause(final Cause cause) {
        return byTarget.values().stream().anyMatch(refusal -> refusal.cause == cause);
    }
}

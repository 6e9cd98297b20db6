package io.cairn.engine.rpc.client;

import io.cairn.engine.net.tls.TlsService;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the members with which this client has failed to authenticate, or that had no room for it after a TLS handshake. Each attempt occupies one
 * of the member's slots for unauthenticated streams, which the operator needs too. So attempts use exponential backoff, and only one is made after
 * each pause, however many connections the application wants. The others fail immediately with the last refusal. Reloaded certificates end the
 * backoff. Owned by the client's network thread.
 */
final class RefusedTargets {
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(4);
    private static final long FULL_PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    /** A member may have room for commands and none for auxiliary connections, so the two are tracked apart. */
    record Target(String endpoint, boolean isAuxiliary) {
    }

    /** @param reason a {@link CloseReason}. */
    record Refusal(int reason, String explanation) {
    }

    /** @param isRetried true if an attempt was allowed at {@code sinceNs}. */
    private record Backoff(Refusal refusal, Object credentials, long sinceNs, long pauseNs, boolean isRetried) {
    }

    private final Map<Target, Backoff> backoffs = new HashMap<>();
    private final TlsService tls;

    /** @param tls the client's TLS service, or null if it does not use TLS. */
    RefusedTargets(final TlsService tls) {
        this.tls = tls;
    }

    /** Returns null if a connection may be attempted now, and otherwise the member's last refusal. */
    Refusal beginAttempt(final Target target, final long nowNs) {
        final Backoff backoff = current(target);
        if (backoff != null && nowNs - backoff.sinceNs < backoff.pauseNs) {
            return backoff.refusal;
        }
        if (backoff != null) {
            backoffs.put(target, new Backoff(backoff.refusal, backoff.credentials, nowNs, backoff.pauseNs, true));
        }
        return null;
    }

    void onRefused(final Target target, final Refusal refusal, final long nowNs) {
        final Backoff last = current(target);
        if (last == null || last.isRetried) {
            final long pauseMaxNs = refusal.reason == CloseReason.FULL ? FULL_PAUSE_MAX_NS : PAUSE_MAX_NS;
            final long pauseNs = last == null ? PAUSE_MIN_NS : Math.min(pauseMaxNs, 2 * last.pauseNs);
            backoffs.put(target, new Backoff(refusal, credentials(), nowNs, pauseNs, false));
        }
    }

    /** Records that an attempt has failed for another reason. A backoff continues, and reports that reason from now on. */
    void onFailed(final Target target, final Refusal failure) {
        backoffs.computeIfPresent(target, (any, last) -> new Backoff(failure, last.credentials, last.sinceNs, last.pauseNs, last.isRetried));
    }

    /** Ends the backoff, because the member has admitted or redirected the client. */
    void onNotRefused(final Target target) {
        backoffs.remove(target);
    }

    private Backoff current(final Target target) {
        final Backoff backoff = backoffs.get(target);
        return backoff != null && backoff.credentials == credentials() ? backoff : null;
    }

    private Object credentials() {
        return tls == null ? null : tls.version();
    }
}

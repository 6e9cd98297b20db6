package io.cairn.engine.rpc.client;

import io.cairn.engine.net.tls.TlsService;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the members with which this client has failed to authenticate. Each attempt occupies one of the member's slots for unauthenticated streams
 * for a few seconds, so attempts use exponential backoff. A connection during the backoff fails immediately with the last explanation. Reloaded
 * certificates end the backoff. Owned by the client's network thread.
 */
final class RefusedTargets {
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(4);

    private record Refusal(String explanation, Object credentials, long refusedNs, long pauseNs) {
    }

    private final Map<String, Refusal> refusals = new HashMap<>();
    private final TlsService tls;

    /** @param tls the client's TLS service, or null if it does not use TLS. */
    RefusedTargets(final TlsService tls) {
        this.tls = tls;
    }

    /** Returns the member's last refusal while its backoff lasts, or null if a connection may be attempted. */
    String explanation(final String target, final long nowNs) {
        final Refusal refusal = refusals.get(target);
        return refusal != null && refusal.credentials == credentials() && nowNs - refusal.refusedNs < refusal.pauseNs ? refusal.explanation : null;
    }

    void onRefused(final String target, final String explanation, final long nowNs) {
        if (explanation(target, nowNs) == null) {
            final Refusal last = refusals.get(target);
            final long pauseNs = last == null || last.credentials != credentials() ? PAUSE_MIN_NS : Math.min(PAUSE_MAX_NS, 2 * last.pauseNs);
            refusals.put(target, new Refusal(explanation, credentials(), nowNs, pauseNs));
        }
    }

    void onAdmitted(final String target) {
        refusals.remove(target);
    }

    private Object credentials() {
        return tls == null ? null : tls.version();
    }
}

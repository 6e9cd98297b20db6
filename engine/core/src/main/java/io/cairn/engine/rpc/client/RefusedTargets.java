package io.cairn.engine.rpc.client;

import io.cairn.engine.net.tls.TlsService;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The members that have refused to authenticate this client. Each attempt takes one of the member's slots for unauthenticated streams for a few
 * seconds, so attempts are spaced with exponential backoff, and a connection that comes too early fails at once with the last explanation. New
 * certificates end the backoff. Owner: the client's thread.
 */
final class RefusedTargets {
    private static final long PAUSE_MIN_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(4);

    private record Refusal(String explanation, Object credentials, long refusedNs, long pauseNs) {
    }

    private final Map<String, Refusal> refusals = new HashMap<>();
    private final TlsService tls;

    /** @param tls null without TLS. */
    RefusedTargets(final TlsService tls) {
        this.tls = tls;
    }

    /** @return why no connection to that member is attempted now; null if one may be. */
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

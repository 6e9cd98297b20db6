package io.cairn.engine.client;

/**
 * Told when a remote client loses and regains contact with a leader of its cluster, whether or not it has requests.
 *
 * <p>The calls alternate, beginning with {@link #onLeaderLost}. They run one at a time on a thread of their own, and may use the client. In invoker
 * mode they run within the client's duty cycle, and must not block. An exception becomes the client's {@code lastError()}.
 *
 * <p>Use it for readiness or to shed load. It says nothing about the outcome of a request, or about whether a lease is still valid.
 */
public interface LeaderListener {
    /** Called when the client has reached no leader for its liveness timeout. A failover that takes less is not reported. */
    void onLeaderLost();

    /** Called when the client reaches a leader again. */
    void onLeaderRegained();
}

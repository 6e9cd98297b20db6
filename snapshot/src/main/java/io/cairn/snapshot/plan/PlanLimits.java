package io.cairn.snapshot.plan;

/**
 * The settings of the {@link Planner}. A value of 0 disables a trigger.
 *
 * @param entries triggers a snapshot after this many entries.
 * @param logBytes triggers a snapshot after this many bytes of log.
 * @param ratioPercent triggers a snapshot when the new log reaches this percentage of the chain's size.
 * @param ratioBytesMin the minimum bytes of log for the ratio trigger.
 * @param intervalNs triggers a snapshot when the newest one reaches this age.
 * @param replayNs the limit on the estimated replay time after a crash.
 * @param unitBytes the least amount of log or dirty pages that is worth a snapshot. Other small thresholds are multiples of it.
 * @param fallback for how long a fallback snapshot is kept.
 * @param boundsLogByCopy true if the ratio trigger also fires once a copy of the state is clearly smaller than the new log.
 * @param backoffMinNs the pause after a failed snapshot, which doubles with each further failure up to {@code backoffMaxNs}.
 */
public record PlanLimits(
    long entries, long logBytes, int ratioPercent, long ratioBytesMin, long intervalNs, long replayNs, long unitBytes, FallbackMode fallback,
    boolean boundsLogByCopy, long backoffMinNs, long backoffMaxNs) {

    /** Returns the least replay time that can be worth a snapshot, which has a fixed cost of its own: that of a unit of small puts. */
    long unitNs() {
        return unitBytes * WriteLimit.REPLAY_NS_PER_LOG_BYTE;
    }

    public boolean mustKeepFallback() {
        return fallback == FallbackMode.MANDATORY;
    }
}

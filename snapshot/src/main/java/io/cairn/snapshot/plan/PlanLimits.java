package io.cairn.snapshot.plan;

/**
 * The settings that the {@link Planner} obeys. A trigger of 0 is off.
 *
 * @param entries         since the newest snapshot.
 * @param logBytes        since the newest snapshot.
 * @param ratioPercent    that log in relation to the size of the chain.
 * @param ratioFloorBytes the ratio does not fire below this much log.
 * @param intervalNs      age of the newest snapshot.
 * @param replayNs        bound on the replay after a crash.
 * @param unitBytes       less log or fewer changed pages than this are not worth a snapshot; the other small sizes are multiples of it.
 * @param mayDropFallback whether the fallback may be given up on a short volume.
 * @param hasFallback     whether more than the newest snapshot is kept while there is room.
 */
public record PlanLimits(
    long entries, long logBytes, int ratioPercent, long ratioFloorBytes, long intervalNs, long replayNs, long unitBytes, boolean mayDropFallback,
    boolean hasFallback) {
}

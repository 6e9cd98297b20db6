package io.cairn.bench.pause;

/**
 * A time at which the {@link PauseDetector} woke late. Times are those of {@link System#nanoTime}.
 *
 * @param queuedNs for how long of that it waited for a processor, or -1 if the kernel does not tell.
 * @param throttledNs by how much a control group's throttled time grew meanwhile. If it did, the wake-up need not be late.
 * @param hasCollection true if the garbage collector ran meanwhile.
 */
public record LateWakeUp(long dueNs, long wokeNs, long queuedNs, long throttledNs, boolean hasCollection) {
    /** Returns when the thread became ready to run. Any lateness up to then was not caused by other threads. */
    public long readyNs() {
        return Math.max(dueNs, wokeNs - Math.max(0, queuedNs));
    }
}

package io.cairn.engine.rpc.client;

import java.util.concurrent.TimeUnit;

/** Measures how long a client has heard from no leader, leaving out its own pauses. Owned by the client's network thread. */
final class LeaderAbsence {
    /** The most that one duty cycle adds. A longer gap means that the client itself was paused. */
    private static final long CYCLE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final long heartbeatNs;
    private final long livenessNs;
    private long contactCount;
    private long updatedNs;
    private long absentNs;

    LeaderAbsence(final long heartbeatNs, final long livenessNs, final long nowNs) {
        this.heartbeatNs = heartbeatNs;
        this.livenessNs = livenessNs;
        updatedNs = nowNs;
    }

    /** @param contacts a number that grows with the messages of leaders. */
    void update(final long contacts, final long nowNs) {
        absentNs = contacts == contactCount ? absentNs + Math.min(CYCLE_MAX_NS, nowNs - updatedNs) : 0;
        contactCount = contacts;
        updatedNs = nowNs;
    }

    /** Returns true if a leader's heartbeat is clearly late. */
    boolean isOverdue() {
        return absentNs > heartbeatNs + CYCLE_MAX_NS;
    }

    /** The leader may have lived until its next heartbeat was due, so the timeout starts then. */
    boolean isLost() {
        return absentNs - heartbeatNs > livenessNs;
    }
}

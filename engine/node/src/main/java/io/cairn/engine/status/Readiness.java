package io.cairn.engine.status;

import io.cairn.engine.raft.MemberCondition;

import java.util.List;

/** Derives the results of liveness and readiness probes from a node's counters. */
final class Readiness {
    private static final long NO_LEADER = -1;

    private Readiness() {
    }

    /** Returns why the process must be restarted, or null if it is healthy. */
    static String unhealthyReason(final List<CounterSample> samples) {
        return value(samples, EngineCounter.NODE_STATE) == EngineCounter.STATE_FAILED ?
            "the node stopped on a fatal error: see its error log (cairn stat), and restart it" : null;
    }

    /**
     * Returns why the node is not ready, or null if it is. A ready node serves requests, and the cluster can rely on it while another member
     * restarts.
     */
    static String notReadyReason(final List<CounterSample> samples) {
        final String notHealthy = unhealthyReason(samples);
        if (notHealthy != null) {
            return notHealthy;
        }
        if (value(samples, EngineCounter.NODE_STATE) != EngineCounter.STATE_RUNNING) {
            return "the node is starting, or has been closed";
        }
        final MemberCondition condition = MemberCondition.values()[(int)value(samples, EngineCounter.MEMBER_CONDITION)];
        if (condition != MemberCondition.READY) {
            return condition.text();
        }
        return value(samples, EngineCounter.LEADER) == NO_LEADER ? MemberCondition.NO_LEADER.text() : null;
    }

    private static long value(final List<CounterSample> samples, final EngineCounter counter) {
        return samples.stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).findFirst().orElse(0);
    }
}

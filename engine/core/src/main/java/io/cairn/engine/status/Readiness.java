package io.cairn.engine.status;

import io.cairn.engine.raft.MemberCondition;

import java.util.List;

/**
 * What an orchestrator asks of a node, answered from its counters.
 */
final class Readiness {
    private static final long NOBODY = -1;

    private Readiness() {
    }

    /**
     * Is it worth while to let the process go on?
     *
     * @return null where it is, else why not.
     */
    static String notHealthy(final List<CounterSample> samples) {
        return value(samples, EngineCounter.NODE_STATE) == EngineCounter.STATE_FAILED ?
            "the node stopped on a fatal error: see its error log (cairn stat), and restart it" : null;
    }

    /**
     * Can it serve requests, and can the cluster count on it while another member is restarted?
     *
     * @return null where it does, else why not.
     */
    static String notReady(final List<CounterSample> samples) {
        final String notHealthy = notHealthy(samples);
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
        return value(samples, EngineCounter.LEADER) == NOBODY ? MemberCondition.NO_LEADER.text() : null;
    }

    private static long value(final List<CounterSample> samples, final EngineCounter counter) {
        return samples.stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).findFirst().orElse(0);
    }
}

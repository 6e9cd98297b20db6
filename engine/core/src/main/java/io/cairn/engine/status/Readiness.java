package io.cairn.engine.status;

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
     * Does a command that is sent to it reach a leader?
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
        return value(samples, EngineCounter.LEADER) == NOBODY ? "this member knows no leader" : null;
    }

    private static long value(final List<CounterSample> samples, final EngineCounter counter) {
        return samples.stream().filter(sample -> sample.counter() == counter).mapToLong(CounterSample::value).findFirst().orElse(0);
    }
}

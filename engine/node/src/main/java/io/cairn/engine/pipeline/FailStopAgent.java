package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.status.AgentKind;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.NanoClock;

/**
 * Runs an agent until any agent of the engine fails. The first exception is recorded as the engine's failure, and every agent terminates at its next
 * duty cycle. Also tracks the longest duty cycle that did work.
 */
final class FailStopAgent implements Agent {
    private final Agent delegate;
    private final EngineFailure failure;
    private final EngineStatistics statistics;
    private final AgentKind role;
    private final NanoClock clock;
    private final int timedEvery;
    /** Preallocated, because the failure may be a full heap. */
    private final AgentTerminationException termination = new AgentTerminationException("the engine has failed");
    /** The duty cycles since the last timed one; always below {@link #timedEvery}. */
    private int untimedCount;
    /** The longest timed duty cycle that did work. It never decreases. */
    private long cycleMaxNs;

    /** @param timedEvery one in this many duty cycles is timed. Sampling spares application threads the cost of reading the clock. */
    FailStopAgent(final Agent delegate, final AgentReports reports, final AgentKind role, final NanoClock clock, final int timedEvery) {
        this.delegate = delegate;
        this.role = role;
        this.clock = clock;
        this.timedEvery = timedEvery;
        failure = reports.failure();
        statistics = reports.statistics();
    }

    @Override
    public void onStart() {
        delegate.onStart();
    }

    @Override
    public int doWork() {
        if (failure.isFailed()) {
            throw termination;
        }
        try {
            return isTimed() ? timedWork() : delegate.doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
            throw termination;
        }
    }

    /** Writes no field if every cycle is timed, to avoid false sharing with another thread's instance. */
    private boolean isTimed() {
        if (timedEvery == 1) {
            return true;
        }
        untimedCount = untimedCount + 1 < timedEvery ? untimedCount + 1 : 0;
        return untimedCount == 0;
    }

    private int timedWork() throws Exception {
        final long startNs = clock.nanoTime();
        final int work = delegate.doWork();
        if (work > 0) {
            final long cycleNs = clock.nanoTime() - startNs;
            if (cycleNs > cycleMaxNs) {
                cycleMaxNs = cycleNs;
                statistics.onDutyCycleMax(role, cycleNs);
            }
        }
        return work;
    }

    @Override
    public void onClose() {
        delegate.onClose();
    }

    @Override
    public String roleName() {
        return delegate.roleName();
    }
}

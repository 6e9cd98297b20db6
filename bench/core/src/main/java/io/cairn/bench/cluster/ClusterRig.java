package io.cairn.bench.cluster;

import io.cairn.engine.CairnClient;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;

/** A cluster started for a benchmark, together with a connected client. Not thread-safe. */
public interface ClusterRig extends AutoCloseable {
    /** Returns the client for the generator thread. It runs in invoker mode, so polling one of its key-value clients drives it. */
    CairnClient client();

    /** Enters idle mode between measurements: a background thread keeps the cluster and client alive with little CPU. */
    void pause();

    /** Leaves idle mode before a measurement. From now on the generator thread must call {@link #doWork()} continuously. */
    void resume();

    /** Runs one duty cycle of the members if they have no threads of their own, and returns the work count. */
    int doWork();

    /** Returns a stateless idle strategy for the generator thread. The default yields, because the members' threads compete for the same cores. */
    default IdleStrategy generatorIdle() {
        return YieldingIdleStrategy.INSTANCE;
    }

    @Override
    void close();
}

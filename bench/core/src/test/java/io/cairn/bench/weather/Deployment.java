package io.cairn.bench.weather;

import io.cairn.engine.client.KeyValueStore;

import java.io.IOException;
import java.util.List;

import static java.util.concurrent.TimeUnit.SECONDS;

/** The running store of a trial. Its methods throw an unchecked exception if the store fails. */
interface Deployment {
    long TIMEOUT_NS = SECONDS.toNanos(120);

    KeyValueStore store();

    /** Returns the processes that run nodes. */
    List<ProcessHandle> processes();

    /** Moves all rows from the log into a snapshot. */
    void compact() throws IOException;

    /** Starts the nodes that have stopped, as a supervisor would. */
    void restartStopped();

    void requireRunning();

    /** Has the store show that it keeps what it has acknowledged: a single node is reopened, and all members must catch up. */
    void settle();
}

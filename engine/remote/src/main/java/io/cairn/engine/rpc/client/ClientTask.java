package io.cairn.engine.rpc.client;

/** An exchange with one or more members that the client's network thread drives until it is done. */
interface ClientTask {
    /** Advances the task, and returns the amount of work done. */
    int doWork(long nowNs);

    /** Returns true once the task has finished and can be closed. */
    boolean isDone();

    /** Called when the media driver or Aeron client has failed, which ends all connections. */
    void onNetworkLost();

    /** Closes the task's connections and releases any waiting caller. */
    void close();
}

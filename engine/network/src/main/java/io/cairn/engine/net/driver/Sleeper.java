package io.cairn.engine.net.driver;

/** Lets a thread that runs the media driver in invoker mode sleep until a datagram arrives or another thread wakes it. */
public interface Sleeper {
    /** Sleeps for at most about {@code maxNs}. Only the thread that invokes the driver may call this. */
    void sleep(long maxNs);

    /** Ends the current sleep, or the next one if the thread is awake. Any thread may call this. */
    void wake();
}

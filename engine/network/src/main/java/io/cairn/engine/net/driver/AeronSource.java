package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.cairn.engine.net.auth.AdmissionControl;

/**
 * Supplies the current Aeron client. If the media driver or the client fails, there is no client for a while, and then a new one. Users must check in
 * every duty cycle whether the client has changed, and if so discard their publications and subscriptions. The source and all its users run on one
 * thread.
 */
public interface AeronSource {
    /** Returns the current client, or null while there is none. It changes only in {@link #invoke}, or when {@link #subscribe} fails. */
    Aeron current();

    /**
     * Adds a subscription to the current client, and waits until the driver has registered it.
     *
     * @throws AeronException if the driver refuses. The client is then discarded, and replaced later.
     */
    Subscription subscribe(String channel, int streamId);

    /**
     * Runs the client's conductor and, in invoker mode, the driver. Call this first in every duty cycle.
     *
     * @param driverTurns the maximum number of driver duty cycles; fewer run unless the driver is busy.
     * @return the amount of work done.
     */
    int invoke(int driverTurns);

    /** Returns the admission control for incoming streams, which must be notified when a peer authenticates. */
    AdmissionControl admission();

    /** Returns true if publications can send through {@linkplain SharedSockets shared sockets}, which requires an embedded driver. */
    boolean sharesSockets();

    /** Returns the record of network paths that drop long datagrams, or null if this source does not detect them. */
    PathFaults pathFaults();

    /** Returns the means by which the owning thread can sleep until a datagram arrives, or null if the driver does not run on that thread. */
    Sleeper sleeper();

    /** Returns what the driver knows of a client's publications, or null unless the current driver is embedded. */
    RequestStreams requestStreams();

    /** Returns the streams that outlast the driver's timeout, or null unless the current driver is embedded. */
    default HeldImages heldImages() {
        return null;
    }

    /**
     * Returns how often the current driver has read all that waited at the member's client port. Returns -1 if the driver is external, or clients use
     * shared memory.
     */
    default long clientPortPasses() {
        return -1;
    }

    /** Wakes the owning thread if it is sleeping on the sockets; otherwise it is polling anyway. Any thread may call this. */
    default void wake() {
        final Sleeper sleeper = sleeper();
        if (sleeper != null) {
            sleeper.wake();
        }
    }

    /** Allocates the memory that a client's publication has done without until it connected. Throws an AeronException if there is no room. */
    default void allocate(final ExclusivePublication publication) {
    }
}

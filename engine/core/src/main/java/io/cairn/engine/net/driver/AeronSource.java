package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.cairn.engine.net.auth.Gate;

/**
 * The client of a media driver that links are made with: another one, after none for a while, where the driver or the client came to its end. Whoever
 * has links looks in every cycle whether it is still the same; where it is not, everything that was made with the one before is gone. Owner: one
 * thread, that of all who have links.
 */
public interface AeronSource {
    /** @return the client; null while there is none. The same until the next {@link #invoke}, unless it refuses a subscription. */
    Aeron current();

    /**
     * Listen, and wait until the driver does.
     *
     * @param channel  where.
     * @param streamId on which stream.
     * @return the subscription, made with the current client.
     * @throws AeronException when the driver refuses: a client that cannot listen is of no use, and there is another one later.
     */
    Subscription subscribe(String channel, int streamId);

    /**
     * Run what has no thread of its own: the client's conductor, and the driver where it is an invoked one. Once a cycle, before anything else.
     *
     * @param driverTurns most turns of an invoked driver; fewer where there is nothing to do.
     * @return amount of work done.
     */
    int invoke(int driverTurns);

    /** @return what judges who gets a stream here, and is to be told who has proven itself. */
    Gate gate();

    /** @return whether publications can send through {@linkplain SharedSockets shared sockets}, which takes an embedded driver. */
    default boolean sharesSockets() {
        return false;
    }

    /** @return the paths that drop long datagrams; null where nobody looks for them. */
    default PathFaults pathFaults() {
        return null;
    }

    /** @return how that thread waits so that messages wake it; null where nobody but it looks for them. */
    default Sleeper sleeper() {
        return null;
    }

    /** @return null unless the current driver is embedded. */
    default PendingSetups pendingSetups() {
        return null;
    }

    /** Any thread: ends the owner's sleep on the sockets. An owner that does not sleep there polls. */
    default void wake() {
        final Sleeper sleeper = sleeper();
        if (sleeper != null) {
            sleeper.wake();
        }
    }
}

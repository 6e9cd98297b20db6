package io.cairn.engine.net.driver;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.DataTransportPoller;
import io.cairn.wal.io.Fallbacks;
import org.agrona.concurrent.Agent;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.util.concurrent.TimeUnit;

/**
 * Reads the datagrams that wait at a member's client port. A duty cycle of the driver reads only one, and visits the streams of every client. The
 * cost of heartbeats would thus grow with the square of the clients, until the socket overflows. Owned by the thread that invokes the driver.
 */
final class ClientBacklog implements Agent {
    /** One further read is allowed for this many clients, so that a member with few of them makes no system call in vain. */
    private static final int CLIENTS_PER_READ = 4;

    /** A datagram that opens a stream takes milliseconds, and Raft must not wait for many of those. */
    private static final long DURATION_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final DriverSockets sockets;
    /** Null if this Aeron version gives no access to it. */
    private final DataTransportPoller poller;

    /** @param context that of a driver which has been launched in invoker mode. */
    ClientBacklog(final MediaDriver.Context context, final DriverSockets sockets) {
        this.sockets = sockets;
        poller = pollerOf(context);
    }

    private static DataTransportPoller pollerOf(final MediaDriver.Context context) {
        try {
            final Method accessor = MediaDriver.Context.class.getDeclaredMethod("dataTransportPoller");
            accessor.setAccessible(true);
            return (DataTransportPoller)accessor.invoke(context);
        } catch (final ReflectiveOperationException | InaccessibleObjectException ex) {
            Fallbacks.report("aeron-backlog", "a member can serve only dozens of clients; put the supported Aeron version on the class path");
            return null;
        }
    }

    @Override
    public int doWork() {
        final ReceivingSocket port = poller == null ? null : sockets.clientPort();
        final int readsMax = port == null ? 0 : port.peerCount() / CLIENTS_PER_READ;
        final long startNs = readsMax == 0 ? 0 : System.nanoTime();
        int work = 0;
        for (int i = 0; i < readsMax && port.takeReceived() && System.nanoTime() - startNs < DURATION_MAX_NS; i++) {
            work += poller.pollTransports();
        }
        return work;
    }

    @Override
    public String roleName() {
        return "client-backlog";
    }
}

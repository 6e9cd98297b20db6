package io.cairn.engine.net.driver;

import io.cairn.engine.client.EngineException;
import org.agrona.ErrorHandler;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Records the network paths that were recently found to drop long datagrams. A new fault is reported to the error handler, and expires unless it is
 * confirmed again. The driver's sender and receiver threads write, and any thread may read. Times come from {@link System#nanoTime}.
 */
public final class PathFaults {
    /** How long a fault is remembered. This is longer than a stalled link between members takes to be rebuilt and stall again. */
    private static final long MEMORY_NS = TimeUnit.SECONDS.toNanos(20);
    private static final int PATHS_MAX = 256;

    /** Whether a path connects two members or a member and a client, which determines the remedy. */
    enum Kind {
        MEMBER_TO_MEMBER("lower cluster.mtu on all members"),
        WITH_CLIENT("lower the client's MTU (--mtu, CairnClientContext.mtu)");

        private final String remedy;

        Kind(final String remedy) {
            this.remedy = remedy;
        }
    }

    private record Fault(Kind kind, String text, long confirmedNs) {
    }

    private final Map<InetSocketAddress, Fault> faults = new ConcurrentHashMap<>();
    private final ErrorHandler errorHandler;

    PathFaults(final ErrorHandler errorHandler) {
        this.errorHandler = errorHandler;
    }

    void onDropped(final InetSocketAddress peer, final Kind kind, final int length, final long nowNs) {
        faults.values().removeIf(fault -> nowNs - fault.confirmedNs > MEMORY_NS);
        final String text = "the network path between this machine and " + peer.getAddress().getHostAddress() + " drops UDP datagrams of " +
            length + " bytes and delivers short ones: " + kind.remedy + "; cairn doctor --cluster finds the value";
        if ((faults.size() < PATHS_MAX || faults.containsKey(peer)) && faults.put(peer, new Fault(kind, text, nowNs)) == null) {
            errorHandler.onError(new EngineException(text));
        }
    }

    void onDelivered(final InetSocketAddress peer) {
        faults.remove(peer);
    }

    /**
     * Returns the cause and remedy if the path to the peer was found to drop long datagrams after {@code sinceNs}, otherwise null. Does not allocate.
     */
    public String find(final InetSocketAddress peer, final long sinceNs) {
        final Fault fault = faults.get(peer);
        return fault != null && fault.confirmedNs - sinceNs > 0 ? fault.text : null;
    }

    /** Returns the cause and remedy of a faulty path to another member, or an empty string if there is none. */
    public String betweenMembers(final long nowNs) {
        return faults.values().stream()
            .filter(fault -> fault.kind == Kind.MEMBER_TO_MEMBER && nowNs - fault.confirmedNs <= MEMORY_NS)
            .map(Fault::text).sorted().findFirst().orElse("");
    }
}

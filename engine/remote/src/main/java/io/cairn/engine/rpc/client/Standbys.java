package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Idle connections to the members that none of this client's links use. Each member reports a new leader as soon as it learns of one, so a link need
 * not wait for its own member to time out. The link then takes over the standby connection to the new leader, which saves a handshake.
 *
 * <p>A standby never causes a second connection to a member. Links that wait for a slow member would otherwise all make it allocate one.
 *
 * <p>Standbys are opened only after a client has been active for a while, so a program that sends one command does not pay for them. Owned by the
 * client's network thread.
 */
final class Standbys implements MemberConnection.Listener {
    /** Enough for a cluster of five. In a larger cluster, these connections still report the new leader. */
    private static final int CONNECTIONS_MAX = 4;
    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    /** Retry delay for a member that refused the connection, for example because it is full. */
    private static final long RETRY_REFUSED_NS = TimeUnit.SECONDS.toNanos(10);

    private final RemoteAgent agent;
    private final ClusterView view;
    private final Subchannel[] connections = new Subchannel[Long.SIZE];
    private final long[] retryAtNs = new long[Long.SIZE];
    private final long[] retryNs = new long[Long.SIZE];
    /** Bit set of the members that have a standby connection, open or not. */
    private long connectedMembers;

    Standbys(final RemoteAgent agent, final ClusterView view, final long nowNs) {
        this.agent = agent;
        this.view = view;
        Arrays.fill(retryAtNs, nowNs);
    }

    /**
     * Opens, polls and drops standby connections. Returns the amount of work done.
     *
     * @param isWanted true if any link wants standby connections.
     * @param serving the bit set of the members that links are connected to.
     */
    int doWork(final boolean isWanted, final long serving, final long nowNs) {
        final long wanted = isWanted ? view.members() : 0;
        int work = 0;
        for (long rest = wanted | connectedMembers; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if ((wanted & ~serving & 1L << id) == 0) {
                drop(id);
                retryAtNs[id] = nowNs + RETRY_MIN_NS;
            } else if (connections[id] != null) {
                work += poll(id, nowNs);
            } else if (nowNs - retryAtNs[id] >= 0 && Long.bitCount(connectedMembers) < CONNECTIONS_MAX) {
                open(id, nowNs);
            }
        }
        return work;
    }

    private void open(final int id, final long nowNs) {
        if (agent.lacksRing(view.targetOf(id))) {
            retryAtNs[id] = nowNs + RETRY_MIN_NS;
        } else {
            connections[id] = agent.connect(view.targetOf(id), ClientMessage.FLAG_STANDBY, true, this, nowNs);
            connectedMembers |= connections[id] == null ? 0 : 1L << id;
        }
    }

    /** Closes the standby of a member if a link needs its ring. */
    void makeRoom(final int id) {
        if ((connectedMembers & ClusterView.maskOf(id)) != 0 && agent.lacksRing(connections[id].target())) {
            drop(id);
        }
    }

    private int poll(final int id, final long nowNs) {
        final Subchannel connection = connections[id];
        final int work = connection.doWork(nowNs);
        if (connection.isOpen()) {
            retryNs[id] = 0;
        } else if (connection.isClosed()) {
            final boolean isRefused = connection.closeReason() == CloseReason.NOT_LEADER || connection.hasSpecificCause();
            retryNs[id] = Math.max(RETRY_MIN_NS, Math.min(RETRY_MAX_NS, 2 * retryNs[id]));
            retryAtNs[id] = nowNs + (isRefused ? RETRY_REFUSED_NS : retryNs[id]);
            drop(id);
        }
        return work;
    }

    /**
     * Returns the connection that reports the leader of the highest term above the given one, or null if there is none. Only members of the given
     * history count, because terms of different histories are not comparable.
     */
    Subchannel newerLeader(final long historyId, final long term) {
        Subchannel newest = null;
        for (long rest = connectedMembers; rest != 0; rest &= rest - 1) {
            final Subchannel connection = connections[Long.numberOfTrailingZeros(rest)];
            if (connection.isOpen() && connection.historyId() == historyId && connection.leaderId() >= 0 &&
                connection.leaderTerm() > (newest == null ? term : newest.leaderTerm())) {
                newest = connection;
            }
        }
        return newest;
    }

    /** Hands the open connection to the member over to the caller. Returns null if there is none. */
    Subchannel take(final int id) {
        return isOpen(id) ? remove(id) : null;
    }

    boolean isAnyOpen() {
        for (long rest = connectedMembers; rest != 0; rest &= rest - 1) {
            if (isOpen(Long.numberOfTrailingZeros(rest))) {
                return true;
            }
        }
        return false;
    }

    private boolean isOpen(final int id) {
        return (connectedMembers & ClusterView.maskOf(id)) != 0 && connections[id].isOpen();
    }

    private Subchannel remove(final int id) {
        final Subchannel connection = connections[id];
        connections[id] = null;
        connectedMembers &= ~(1L << id);
        return connection;
    }

    private void drop(final int id) {
        if (connections[id] != null) {
            remove(id).close();
        }
    }

    /** Closes all standby connections. {@link #doWork} reopens them. */
    void close() {
        while (connectedMembers != 0) {
            drop(Long.numberOfTrailingZeros(connectedMembers));
        }
    }
}

package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Idle connections to the members that serve none of this client's links. Each member says at once when it learns of another leader, so a link need
 * not wait for its own member to time out; and the link takes over the connection to the new leader, which saves it a handshake.
 *
 * <p>They are opened only for a client that goes on for a while: a program that sends one command is spared them. Owner: the client's thread.
 */
final class Standbys implements MemberConnection.Listener {
    /** Enough for five members. In a larger cluster these still name the new leader. */
    private static final int CONNECTIONS_MAX = 4;
    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    /** For a member that is full, or of a release that admits clients only while it leads. */
    private static final long RETRY_REFUSED_NS = TimeUnit.SECONDS.toNanos(10);

    private final RemoteAgent agent;
    private final ClusterView view;
    private final MemberConnection[] connections = new MemberConnection[Long.SIZE];
    private final long[] retryAtNs = new long[Long.SIZE];
    private final long[] retryNs = new long[Long.SIZE];
    /** Mask of the members that have a connection, open or not. */
    private long present;

    Standbys(final RemoteAgent agent, final ClusterView view, final long nowNs) {
        this.agent = agent;
        this.view = view;
        Arrays.fill(retryAtNs, nowNs);
    }

    /**
     * @param isWanted whether any link wants standby connections.
     * @param serving  mask of the members that links are connected to.
     * @return amount of work done.
     */
    int doWork(final boolean isWanted, final long serving, final long nowNs) {
        final long wanted = isWanted ? view.members() : 0;
        int work = 0;
        for (long rest = wanted | present; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if ((wanted & ~serving & 1L << id) == 0) {
                drop(id);
                retryAtNs[id] = nowNs + RETRY_MIN_NS;
            } else if (connections[id] != null) {
                work += poll(id, nowNs);
            } else if (nowNs - retryAtNs[id] >= 0 && Long.bitCount(present) < CONNECTIONS_MAX) {
                connections[id] = agent.connectStandby(view.targetOf(id), this, nowNs);
                present |= connections[id] == null ? 0 : 1L << id;
            }
        }
        return work;
    }

    private int poll(final int id, final long nowNs) {
        final MemberConnection connection = connections[id];
        final int work = connection.doWork(nowNs);
        if (connection.isOpen()) {
            retryNs[id] = 0;
        } else if (connection.isClosed()) {
            final boolean isRefused = connection.closeReason() == CloseReason.NOT_LEADER || connection.hasCause();
            retryNs[id] = Math.max(RETRY_MIN_NS, Math.min(RETRY_MAX_NS, 2 * retryNs[id]));
            retryAtNs[id] = nowNs + (isRefused ? RETRY_REFUSED_NS : retryNs[id]);
            drop(id);
        }
        return work;
    }

    /**
     * Terms of different histories cannot be compared, so only members of one are listened to.
     *
     * @return the connection whose member names the leader of the highest term above the given one; null if there is none.
     */
    MemberConnection newerLeader(final long historyId, final long term) {
        MemberConnection newest = null;
        for (long rest = present; rest != 0; rest &= rest - 1) {
            final MemberConnection connection = connections[Long.numberOfTrailingZeros(rest)];
            if (connection.isOpen() && connection.historyId() == historyId && connection.leaderId() >= 0 &&
                connection.leaderTerm() > (newest == null ? term : newest.leaderTerm())) {
                newest = connection;
            }
        }
        return newest;
    }

    /** @return the open connection to that member, which is the caller's from now on; null if there is none. */
    MemberConnection take(final int id) {
        return isOpen(id) ? remove(id) : null;
    }

    boolean isAnyOpen() {
        for (long rest = present; rest != 0; rest &= rest - 1) {
            if (isOpen(Long.numberOfTrailingZeros(rest))) {
                return true;
            }
        }
        return false;
    }

    private boolean isOpen(final int id) {
        return (present & ClusterView.maskOf(id)) != 0 && connections[id].isOpen();
    }

    private MemberConnection remove(final int id) {
        final MemberConnection connection = connections[id];
        connections[id] = null;
        present &= ~(1L << id);
        return connection;
    }

    private void drop(final int id) {
        if (connections[id] != null) {
            remove(id).close();
        }
    }

    /** Closes all; {@link #doWork} opens them again. */
    void close() {
        while (present != 0) {
            drop(Long.numberOfTrailingZeros(present));
        }
    }
}

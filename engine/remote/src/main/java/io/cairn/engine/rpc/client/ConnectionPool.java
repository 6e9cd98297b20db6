package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Keeps one connection to each member for the users of a client that can share it. An attempt to connect outlasts the user that gives it up,
 * and the next user continues it. Owned by the client's network thread.
 */
final class ConnectionPool {
    /** An unused connection stays open this long, so that a survey, a store and a standby that follow each other need one handshake. */
    private static final long LINGER_NS = TimeUnit.SECONDS.toNanos(2);
    /** A connection whose member is slow is kept longer than any user pauses between its attempts. */
    private static final long SLOW_LINGER_NS = TimeUnit.SECONDS.toNanos(5);

    /** Starts connections, which have no listener yet. */
    @FunctionalInterface
    interface Connector {
        MemberConnection connect(String target, int flags, long nowNs);
    }

    /** A connection that is not shared, and whose user timed out at {@code sinceNs} before it opened. */
    private record Attempt(MemberConnection connection, int flags, long sinceNs) {
    }

    private final Connector connector;
    private final ClusterView view;
    private final List<SharedConnection> connections = new ArrayList<>();
    private final List<Attempt> attempts = new ArrayList<>();
    private long polledNs;

    ConnectionPool(final Connector connector, final ClusterView view) {
        this.connector = connector;
        this.view = view;
    }

    /** Puts the subchannel on the shared connection to its member, if possible. */
    void share(final Subchannel subchannel, final long nowNs) {
        if (!connectionTo(subchannel.target(), nowNs).tryAdd(subchannel, nowNs)) {
            connectAlone(subchannel, nowNs);
        }
    }

    /** Returns true if a subchannel for requests would need a connection of its own, because others have the rings of the shared one. */
    boolean lacksRing(final String target) {
        return connections.stream().anyMatch(shared -> shared.leadsTo(target) && !shared.connection().isClosed() && !shared.hasFreeRing());
    }

    /** Gives the subchannel a connection of its own. An unused shared one is closed first, because the member may have room for only one. */
    void connectAlone(final Subchannel subchannel, final long nowNs) {
        for (final SharedConnection shared : connections) {
            if (shared.leadsTo(subchannel.target()) && shared.users().isEmpty() && shared.connection().isResponsive()) {
                shared.connection().close();
            }
        }
        subchannel.own(
            resumeOrConnect(subchannel.target(), subchannel.flags(), nowNs), left -> attempts.add(new Attempt(left, subchannel.flags(), polledNs)));
    }

    private MemberConnection resumeOrConnect(final String target, final int flags, final long nowNs) {
        for (int i = 0; i < attempts.size(); i++) {
            final MemberConnection connection = attempts.get(i).connection;
            if (attempts.get(i).flags == flags && connection.target().equals(target)) {
                attempts.remove(i);
                connection.timeouts().restartWait(nowNs);
                return connection;
            }
        }
        return connector.connect(target, flags, nowNs);
    }

    private int pollAttempts(final long nowNs) {
        int work = 0;
        for (int i = attempts.size() - 1; i >= 0; i--) {
            final Attempt attempt = attempts.get(i);
            work += poll(attempt.connection, nowNs);
            if (attempt.connection.isClosed() || nowNs - attempt.sinceNs > SLOW_LINGER_NS) {
                attempts.remove(i).connection.close();
            }
        }
        return work;
    }

    private SharedConnection connectionTo(final String target, final long nowNs) {
        for (final SharedConnection shared : connections) {
            if (shared.leadsTo(target) && !shared.connection().isClosed() && !isMisdirected(shared.connection(), target)) {
                return shared;
            }
        }
        final SharedConnection added = new SharedConnection(connector.connect(target, ClientMessage.FLAG_ANY_MEMBER, nowNs));
        connections.add(added);
        return added;
    }

    /** Returns true if the target's name has led to another member or cluster, so that it must be resolved again. */
    private boolean isMisdirected(final MemberConnection connection, final String target) {
        final boolean isOtherCluster = connection.historyId() != 0 && view.clusterId() != 0 && connection.historyId() != view.clusterId();
        return connection.isOpen() && (isOtherCluster || view.isOtherMember(target, connection.historyId(), connection.memberId()));
    }

    /** Polls the shared connections, which passes replies to their users. Returns the amount of work done. */
    int doWork(final long nowNs) {
        polledNs = nowNs;
        int work = pollAttempts(nowNs);
        for (int i = connections.size() - 1; i >= 0; i--) {
            final SharedConnection shared = connections.get(i);
            final MemberConnection connection = shared.connection();
            final boolean wasOpen = connection.isOpen();
            work += connection.isClosed() ? 0 : poll(connection, nowNs);
            final boolean isSlow = !connection.isOpen() || connection.timeouts().count() > 0;
            if (connection.isClosed() || shared.isUnusedFor(isSlow ? SLOW_LINGER_NS : LINGER_NS, nowNs)) {
                connections.remove(i).connection().close();
            } else if (connection.isOpen() && !wasOpen && twinOf(shared) != null) {
                merge(connections.remove(i), nowNs);
            } else {
                work += shared.announce(nowNs);
            }
        }
        return work;
    }

    private static int poll(final MemberConnection connection, final long nowNs) {
        try {
            return connection.doWork(nowNs);
        } catch (final RuntimeException ex) {
            // An invalid target must not stop the network thread, which serves the other members too.
            connection.fail("member " + connection.target() + " cannot be reached: " + ex.getMessage());
            return 1;
        }
    }

    /** Returns an open connection that reaches the same member under another name, or null. */
    private SharedConnection twinOf(final SharedConnection shared) {
        final MemberConnection opened = shared.connection();
        for (final SharedConnection other : connections) {
            final MemberConnection known = other.connection();
            final boolean isSameMember = known.historyId() == opened.historyId() && known.memberId() == opened.memberId();
            if (other != shared && known.isResponsive() && isSameMember && known.hasSameAddress(opened)) {
                return other;
            }
        }
        return null;
    }

    private void merge(final SharedConnection redundant, final long nowNs) {
        final SharedConnection twin = twinOf(redundant);
        twin.addTarget(redundant.connection().target());
        for (final Subchannel user : redundant.users()) {
            if (!twin.tryAdd(user, nowNs)) {
                connectAlone(user, nowNs);
            }
        }
        redundant.connection().close();
    }

    /** Closes the shared connections, and with them their subchannels. The pool can be used again. */
    void close() {
        attempts.forEach(attempt -> attempt.connection.close());
        attempts.clear();
        while (!connections.isEmpty()) {
            connections.remove(connections.size() - 1).connection().close();
        }
    }
}

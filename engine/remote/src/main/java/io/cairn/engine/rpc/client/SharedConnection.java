package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A connection to a member and the subchannels that share it. No user can stop the others from receiving, because the member only answers requests,
 * and every answer is taken off the stream at once. Owned by the client's network thread.
 */
final class SharedConnection implements MemberConnection.Listener {
    private final MemberConnection connection;
    /** The endpoints that are known to lead to this connection's address. */
    private final Set<String> targets = new HashSet<>();
    private final List<Subchannel> subchannels = new ArrayList<>();
    private int lastId;
    private long lastUsedNs;

    SharedConnection(final MemberConnection connection) {
        this.connection = connection;
        targets.add(connection.target());
        connection.listener(this);
        connection.timeouts().onShared();
    }

    MemberConnection connection() {
        return connection;
    }

    boolean leadsTo(final String target) {
        return targets.contains(target);
    }

    void addTarget(final String target) {
        targets.add(target);
    }

    /** Returns the subchannels that have not ended. */
    List<Subchannel> users() {
        return subchannels.stream().filter(subchannel -> !subchannel.isClosed()).toList();
    }

    /** Returns true if the member would accept one more subchannel that carries requests. */
    boolean hasFreeRing() {
        return users().stream().filter(Subchannel::carriesRequests).count() < ClientMessage.REQUEST_SUBCHANNELS_MAX;
    }

    /** Adds a subchannel, or returns false if the member would not accept one more. Ids are not reused, so a late reply reaches no other user. */
    boolean tryAdd(final Subchannel added, final long nowNs) {
        final List<Subchannel> users = users();
        if (added.carriesRequests() && !hasFreeRing() || users.size() >= ClientMessage.SUBCHANNELS_MAX || lastId == Integer.MAX_VALUE) {
            return false;
        }
        if (users.isEmpty()) {
            connection.timeouts().restartWait(nowNs);
        }
        added.share(connection, ++lastId, nowNs);
        subchannels.add(added);
        lastUsedNs = nowNs;
        return true;
    }

    /** Tells the member of ended subchannels and only then of new ones, so that it never counts too many. Returns the amount of work done. */
    int announce(final long nowNs) {
        boolean mayOpen = connection.isResponsive();
        int work = 0;
        for (int i = subchannels.size() - 1; i >= 0; i--) {
            if (!subchannels.get(i).isClosed()) {
                lastUsedNs = nowNs;
            } else {
                if (subchannels.get(i).withdraw()) {
                    subchannels.remove(i);
                    work++;
                } else {
                    mayOpen = false;
                }
            }
        }
        for (int i = 0; mayOpen && i < subchannels.size(); i++) {
            work += subchannels.get(i).request();
        }
        return work;
    }

    boolean isUnusedFor(final long durationNs, final long nowNs) {
        return nowNs - lastUsedNs >= durationNs && users().isEmpty();
    }

    @Override
    public void onSubchannelMessage(final ClientMessage message) {
        final Subchannel receiver = find(message.subchannel());
        if (receiver != null && receiver.assemble(message)) {
            receiver.onMessage(message);
        }
        if (message.type == ClientMessage.OPENED || message.type == ClientMessage.CLOSED) {
            connection.onSubchannelNotice();
        }
    }

    private Subchannel find(final int id) {
        for (int i = 0; i < subchannels.size(); i++) {
            if (subchannels.get(i).id() == id) {
                return subchannels.get(i);
            }
        }
        return null;
    }
}

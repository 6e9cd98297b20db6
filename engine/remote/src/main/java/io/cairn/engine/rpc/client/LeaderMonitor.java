package io.cairn.engine.rpc.client;

import io.cairn.engine.client.LeaderListener;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.threads.Threads;
import org.agrona.ErrorHandler;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Calls a {@link LeaderListener}. It keeps the shared connection to every member open, and sends no requests: a member's heartbeats say whether it
 * leads, and a leader without a quorum steps down. Owned by the client's network thread.
 */
final class LeaderMonitor implements ClientTask, MemberConnection.Listener {
    /** How often missing connections are tried while a leader is heard, and while none is. */
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long SEARCH_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final RemoteAgent agent;
    private final LeaderAbsence absence;
    private final LeaderListener listener;
    private final ErrorHandler errorHandler;
    /** Null in invoker mode. */
    private final ThreadPoolExecutor thread;
    private final List<Subchannel> connections = new ArrayList<>();
    private long triedNs;
    private boolean isLost;
    /** When a report that found no thread is tried again. */
    private long reportDueNs;

    LeaderMonitor(final RemoteAgent agent, final RemoteSettings settings, final LeaderListener listener, final boolean isInvoker,
        final ErrorHandler errorHandler, final long nowNs) {
        this.agent = agent;
        this.listener = listener;
        this.errorHandler = errorHandler;
        absence = new LeaderAbsence(settings.idleHeartbeatNs(), settings.livenessNs(), nowNs);
        thread = isInvoker ? null :
            new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> Threads.daemon(task, "cairn-leader-listener"));
        triedNs = nowNs - RETRY_NS;
        // An outage is when an application's threads pile up, so the thread starts now.
        hasThread(nowNs);
    }

    private boolean hasThread(final long nowNs) {
        reportDueNs = nowNs;
        try {
            if (thread != null) {
                thread.prestartCoreThread();
            }
            return true;
        } catch (final OutOfMemoryError noThread) {
            reportDueNs = nowNs + SEARCH_NS;
            return false;
        }
    }

    @Override
    public int doWork(final long nowNs) {
        int work = 0;
        for (int i = connections.size() - 1; i >= 0; i--) {
            final Subchannel connection = connections.get(i);
            work += connection.doWork(nowNs);
            if (connection.isClosed() || isOutdated(connection, nowNs)) {
                connections.remove(i).close();
            }
        }
        absence.update(agent.view().leaderContactCount(), nowNs);
        if (nowNs - triedNs >= (absence.isOverdue() ? SEARCH_NS : RETRY_NS)) {
            triedNs = nowNs;
            connectMissing(nowNs);
        }
        if (isLost != absence.isLost() && nowNs - reportDueNs >= 0 && hasThread(nowNs)) {
            isLost = !isLost;
            report(isLost ? listener::onLeaderLost : listener::onLeaderRegained);
        }
        return work;
    }

    /** Only a new subchannel reveals that its member has since joined a cluster, or starts another survey if it belongs to a different one. */
    private boolean isOutdated(final Subchannel connection, final long nowNs) {
        final boolean isForeign = !agent.survey().isOwnCluster(connection) && !agent.survey().isPending(nowNs);
        return connection.isOpen() && (connection.historyId() == 0 || isForeign);
    }

    private void connectMissing(final long nowNs) {
        final List<String> targets = agent.targets();
        for (int i = 0; i < targets.size(); i++) {
            final Subchannel added = has(targets.get(i)) ? null : agent.connect(targets.get(i), ClientMessage.FLAG_ANY_MEMBER, true, this, nowNs);
            if (added != null) {
                connections.add(added);
            }
        }
    }

    private boolean has(final String target) {
        for (int i = 0; i < connections.size(); i++) {
            if (connections.get(i).target().equals(target)) {
                return true;
            }
        }
        return false;
    }

    private void report(final Runnable call) {
        if (thread == null) {
            RunningBodies.runOutside(() -> run(call));
        } else {
            thread.execute(() -> run(call));
        }
    }

    private void run(final Runnable call) {
        try {
            if (!agent.isClosed()) {
                call.run();
            }
        } catch (final RuntimeException ex) {
            errorHandler.onError(ex);
        }
    }

    @Override
    public boolean isDone() {
        return false;
    }

    @Override
    public void onNetworkLost() {
        while (!connections.isEmpty()) {
            connections.remove(connections.size() - 1).close();
        }
    }

    @Override
    public void close() {
        onNetworkLost();
        if (thread != null) {
            thread.shutdown();
        }
    }
}

package io.cairn.engine.rpc.client;

import org.agrona.DirectBuffer;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** Carries the requests of watches over a client's {@link SharedChannels}. Owned by the client's network thread. */
final class WatchChannels implements WatchNetwork {
    private static final long REPLY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private final RemoteAgent agent;

    WatchChannels(final RemoteAgent agent) {
        this.agent = agent;
    }

    @Override
    public List<String> targets() {
        return agent.targets();
    }

    @Override
    public boolean isCurrent(final String target) {
        return agent.view().candidates(0).contains(target);
    }

    @Override
    public String targetAfter(final String failed, final int failureCount) {
        return agent.view().targetAfter(failed, failureCount);
    }

    @Override
    public void enqueue(final String target, final boolean isTail, final Caller caller, final long nowNs) {
        final Turn turn = new Turn(caller);
        turn.channel = agent.channels().enqueue(target, isTail ? SharedChannel.Purpose.TAIL : SharedChannel.Purpose.CATCH_UP, turn, nowNs);
    }

    @Override
    public void signal() {
        agent.signal();
    }

    private final class Turn implements SharedChannel.Caller {
        private final Caller caller;
        private SharedChannel channel;

        Turn(final Caller caller) {
            this.caller = caller;
        }

        @Override
        public byte[] request(final Subchannel connection, final long nowNs) {
            final ClusterSurvey survey = agent.survey();
            return caller.request(new Connection(connection.historyId(), survey.isOwnCluster(connection), survey.isPending(nowNs),
                survey.conflict(), connection.messageBytesMax(), channel.windowBytes()), nowNs);
        }

        @Override
        public long replyTimeoutNs() {
            return REPLY_TIMEOUT_NS;
        }

        @Override
        public boolean gainsFromBulk() {
            return caller.gainsFromBulk();
        }

        @Override
        public boolean isReady() {
            return caller.isReady();
        }

        @Override
        public void onReply(final DirectBuffer reply, final long nowNs) {
            caller.onReply(reply, nowNs);
        }

        @Override
        public void onLost(final String reason, final boolean isRejected, final long nowNs) {
            caller.onLost(reason, isRejected, nowNs);
        }
    }
}

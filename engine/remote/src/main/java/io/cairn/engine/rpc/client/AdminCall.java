package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.rpc.protocol.ClientMessage;
import org.agrona.DirectBuffer;

import java.util.concurrent.CompletableFuture;

/** One administrative request to one member, over its own connection. Owned by the client's network thread; any thread may wait for the answer. */
final class AdminCall implements ClientTask {
    private static final int BRIEF_BYTES_MAX = 4 << 10;

    private final RemoteAgent agent;
    private final String target;
    private final AdminChannel channel;
    private final byte[] request;
    private final boolean requiresOwnCluster;
    private final long deadlineNs;
    private final CompletableFuture<byte[]> answer = new CompletableFuture<>();
    private String explanation;

    /**
     * @param context {@code ClientMessage.TO_APPLICATION} or {@code ClientMessage.TO_ENGINE}.
     * @param requiresOwnCluster true if the member must belong to the client's cluster.
     */
    AdminCall(
        final RemoteAgent agent, final String target, final long context, final byte[] request, final boolean requiresOwnCluster,
        final long deadlineNs) {
        this.requiresOwnCluster = requiresOwnCluster;
        this.agent = agent;
        this.target = target;
        this.request = request;
        this.deadlineNs = deadlineNs;
        // Each end allocates a connection's buffers on the thread that also carries commands.
        final boolean isBrief = context == ClientMessage.TO_ENGINE && request.length <= BRIEF_BYTES_MAX;
        channel = new AdminChannel(agent, target, context, isBrief ? ClientMessage.FLAGS_BRIEF : ClientMessage.FLAG_ANY_MEMBER, false);
        explanation = "member " + target + " " + RemoteAgent.NO_RESPONSE_TEXT;
    }

    CompletableFuture<byte[]> answer() {
        return answer;
    }

    /** Catches exceptions, so that an invalid target fails only this call and not the shared network thread. */
    @Override
    public int doWork(final long nowNs) {
        try {
            return advance(nowNs);
        } catch (final RuntimeException ex) {
            answer.completeExceptionally(new EngineException("member " + target + " cannot be reached: " + ex.getMessage(), ex));
            return 1;
        }
    }

    private int advance(final long nowNs) {
        int work = channel.doWork(nowNs);
        if (channel.isOpen() && agent.historyId() == 0) {
            agent.onHistory(channel.connection().historyId());
        }
        final DirectBuffer reply = channel.takeReply();
        if (reply != null) {
            answer.complete(reply.byteArray());
        } else if (channel.canSend() && requiresOwnCluster && !agent.survey().isOwnCluster(channel.connection())) {
            if (!agent.survey().isPending(nowNs)) {
                answer.completeExceptionally(new EngineException("member " + target + " does not belong to this client's cluster"));
            }
        } else if (channel.canSend()) {
            channel.send(request, 0);
            work++;
        } else if (channel.isClosed()) {
            onLost(channel.isRejected());
            work++;
        } else if (channel.connection() == null) {
            explanation = "this client has no network";
        }
        if (!answer.isDone() && nowNs - deadlineNs > 0) {
            final String last = channel.connection() == null ? explanation : channel.connection().explanation();
            answer.completeExceptionally(new EngineException(last.endsWith(RemoteAgent.NO_RESPONSE_TEXT) ? explanation : last));
        }
        return work;
    }

    /**
     * Handles a lost connection. A request that was already sent may have taken effect, so the call fails and the caller decides whether to retry.
     */
    private void onLost(final boolean isFinal) {
        explanation = channel.connection().explanation();
        if (channel.isWaiting() || isFinal) {
            answer.completeExceptionally(new EngineException(explanation));
        }
        channel.close();
    }

    @Override
    public void onNetworkLost() {
        if (channel.connection() != null) {
            onLost(false);
        }
    }

    @Override
    public boolean isDone() {
        return answer.isDone();
    }

    /** Fails the call because the client is closed. Any thread may call this. */
    void failAsClosed() {
        answer.completeExceptionally(new EngineException("the client is closed"));
    }

    @Override
    public void close() {
        channel.close();
        failAsClosed();
    }
}

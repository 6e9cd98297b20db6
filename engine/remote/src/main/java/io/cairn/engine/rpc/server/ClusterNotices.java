package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.ConnectionBody;
import io.cairn.engine.rpc.protocol.HeartbeatInterval;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Sends the messages that tell one client the leader, the members and their addresses, and remembers what it knows. Owned by the Sequencer. */
final class ClusterNotices {
    private static final int TEXT_BYTES_MAX = 512;
    /** Divides the usual intervals. */
    private static final long ROUND_NS = TimeUnit.MILLISECONDS.toNanos(125);
    private static final DirectBuffer NO_BODY = new UnsafeBuffer(0, 0);

    private final GatewaySettings settings;
    private final ReplyPublisher publisher;
    private long heartbeatNs = HeartbeatInterval.MIN_NS;
    private int sentLeaderId;
    private long sentTerm;
    private ClusterConfiguration sentConfiguration;
    private Map<String, String> sentAddresses;

    ClusterNotices(final GatewaySettings settings, final ReplyPublisher publisher) {
        this.settings = settings;
        this.publisher = publisher;
    }

    void heartbeatNs(final long value) {
        heartbeatNs = value;
    }

    /** Sends a heartbeat if the connection is idle or there is news. Returns the amount of work done. */
    int keepInformed(final ReplyPublisher.Sender sender, final RequestSource.Sink sink, final long nowNs) {
        final boolean isListChanged = sentConfiguration != sink.configuration() || sentAddresses != settings.addresses().get();
        if (isListChanged && !publisher.isBlocked()) {
            return sendWithMembers(sender, sender.begin(ClientMessage.HEARTBEAT), new byte[0], sink, nowNs) ? 1 : 0;
        }
        final boolean isDue = isHeartbeatDue(nowNs) || sentLeaderId != leaderId(sink) || sentTerm != sink.term();
        return isDue && sendWithLeader(sender, sender.begin(ClientMessage.HEARTBEAT), NO_BODY, sink, nowNs) ? 1 : 0;
    }

    /** Idle clients get their heartbeats in rounds, so that their acknowledgements wake this member once and not one by one. */
    private boolean isHeartbeatDue(final long nowNs) {
        final long lateNs = nowNs - publisher.lastSentNs() - heartbeatNs;
        if (heartbeatNs == HeartbeatInterval.MIN_NS || lateNs < -ROUND_NS / 2) {
            return lateNs > 0;
        }
        return lateNs + ROUND_NS / 2 >= Math.floorMod(nowNs, ROUND_NS);
    }

    /** @param isTrusted true if the client may know the member list. */
    boolean sendClosed(
        final ReplyPublisher.Sender sender, final int reason, final String why, final boolean isTrusted, final RequestSource.Sink sink,
        final long nowNs) {
        final byte[] text = why.substring(0, Math.min(why.length(), TEXT_BYTES_MAX)).getBytes(StandardCharsets.UTF_8);
        final ClientMessage closed = sender.begin(ClientMessage.CLOSED);
        closed.status = reason;
        return isTrusted ? sendWithMembers(sender, closed, text, sink, nowNs) :
            sendWithLeader(sender, closed, new UnsafeBuffer(ConnectionBody.encode(text, null)), sink, nowNs);
    }

    /** Completes and sends a message that the sender has begun. Returns false if it is back pressured. */
    boolean sendWithMembers(
        final ReplyPublisher.Sender sender, final ClientMessage message, final byte[] first, final RequestSource.Sink sink, final long nowNs) {
        final ClusterConfiguration configuration = sink.configuration();
        final Map<String, String> addresses = settings.addresses().get();
        if (!sendWithLeader(sender, message, new UnsafeBuffer(ConnectionBody.encode(first, configuration, addresses)), sink, nowNs)) {
            return false;
        }
        sentConfiguration = configuration;
        sentAddresses = addresses;
        return true;
    }

    private boolean sendWithLeader(
        final ReplyPublisher.Sender sender, final ClientMessage message, final DirectBuffer body, final RequestSource.Sink sink, final long nowNs) {
        message.leaderId = leaderId(sink);
        message.term = sink.term();
        if (!sender.send(body, 0, body.capacity(), nowNs)) {
            return false;
        }
        sentLeaderId = message.leaderId;
        sentTerm = message.term;
        return true;
    }

    /** Returns the leader to report to the client, or -1. This member names itself only while it accepts commands. */
    private int leaderId(final RequestSource.Sink sink) {
        return sink.acceptsCommands() ? settings.memberId() : sink.leaderId() == settings.memberId() ? -1 : sink.leaderId();
    }
}

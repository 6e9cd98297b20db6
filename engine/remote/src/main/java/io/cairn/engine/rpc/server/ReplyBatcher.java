package io.cairn.engine.rpc.server;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.ReplyEntry;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Moves one client's replies from its ring to the network, batching as many as fit in a datagram. A longer reply is sent alone, straight from the
 * ring. Created by the {@link ReplyRingAllocator}, and then owned by the Sequencer thread.
 */
final class ReplyBatcher implements ControlledMessageHandler {
    private static final int REPLIES_LIMIT = 256;
    private static final int FRAMES_LIMIT = 16;

    private final UnsafeBuffer frame;
    private final ClientChannel channel;
    private final ReplyPublisher.Sender sender;
    private int frameLength;
    private int inFlight;
    private boolean isLongReplySent;
    private boolean hasSeenNotLeader;
    private long nowNs;

    ReplyBatcher(final UnsafeBuffer frame, final ClientChannel channel, final ReplyPublisher.Sender sender) {
        this.frame = frame;
        this.channel = channel;
        this.sender = sender;
    }

    static UnsafeBuffer newFrame(final int length) {
        return new UnsafeBuffer(BufferUtil.allocateDirectAligned(length, 64));
    }

    ClientChannel channel() {
        return channel;
    }

    void onRequestAccepted() {
        inFlight++;
    }

    /** Returns the number of accepted requests whose replies have not yet been read from the ring. */
    int inFlight() {
        return inFlight;
    }

    /** Returns true if a batch of replies has been read from the ring but is back pressured. */
    boolean hasUnsentReplies() {
        return frameLength > 0;
    }

    /** Returns true if every accepted request has been answered. Reading the empty ring would cost a cache miss. */
    boolean isIdle() {
        return inFlight == 0 && frameLength == 0;
    }

    /** Returns true if a request was refused because this member is not the leader. */
    boolean hasSeenNotLeader() {
        return hasSeenNotLeader;
    }

    /** Sends batches of replies, and returns the number of messages sent. */
    int sendReplies(final long timeNs) {
        if (isIdle()) {
            return 0;
        }
        nowNs = timeNs;
        int work = 0;
        for (int i = 0; i < FRAMES_LIMIT; i++) {
            if (frameLength == 0) {
                isLongReplySent = false;
                channel.replies().controlledRead(this, REPLIES_LIMIT);
                if (frameLength == 0 && !isLongReplySent) {
                    break;
                }
            }
            if (frameLength > 0 && !send(frame, 0, frameLength)) {
                break;
            }
            frameLength = 0;
            work++;
        }
        return work;
    }

    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        final int entryLength = ReplyEntry.alignedLength(length - ReplyEntry.HEADER_LENGTH);
        if (frameLength > 0 && frameLength + entryLength > frame.capacity()) {
            return Action.ABORT;
        }
        final boolean isLong = entryLength > frame.capacity();
        if (isLong) {
            ReplyEntry.completeInPlace(buffer, offset, length);
            if (!send(buffer, offset, entryLength)) {
                return Action.ABORT;
            }
            isLongReplySent = true;
        } else {
            ReplyEntry.copy(frame, frameLength, buffer, offset, length);
            frameLength += entryLength;
        }
        inFlight--;
        hasSeenNotLeader |= ReplyDescriptor.status(buffer, offset) == ReplyStatus.NOT_LEADER;
        return isLong || frameLength >= frame.capacity() ? Action.BREAK : Action.CONTINUE;
    }

    private boolean send(final DirectBuffer replies, final int offset, final int length) {
        sender.begin(ClientMessage.REPLIES);
        return sender.send(replies, offset, length, nowNs);
    }
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.ring.LongMessages;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.pipeline.ring.RingRewind;
import io.cairn.engine.pipeline.signal.LoadGauge;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.ringbuffer.RecordDescriptor;
import org.agrona.concurrent.ringbuffer.RingBuffer;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The engine's side of a client connection, including the reply ring. The Sequencer writes refusals to the ring, the Applier writes results, and the
 * client reads both.
 */
public final class ClientChannel implements LocalWrite.Channel {
    /** The most padding that a small reply can waste when the ring wraps. */
    private static final int WRAP_BYTES = 128;

    private final int id;
    private final RingBuffer replies;
    private final int smallReservedBytes;
    private final int bodyBytesMax;

    /** The index of this client's last appended command. The client's later queries wait for it, so it reads its own writes. Owner: the Sequencer. */
    private long lastAppendedIndex;
    /** Null until the client sets it. */
    private volatile Runnable listener;
    /** Why a member refused this remote client, or null. */
    private volatile String cause;
    private volatile int recordBytesMax;
    /** True while requests of this client wait in the ingress ring for their turn. Owner: the Sequencer. */
    private volatile boolean hasBacklog;
    /** Set by the registry before the channel is published. Null if the channel was created outside a registry. */
    private ClientRegistry registry;
    /** Never changes after construction. */
    private boolean isSignalled = true;
    /** This and the next two may be null, and do not change once the channel is published. */
    private CycleArbiter groupCommitArbiter;
    private LoadGauge loadGauge;
    private RequestDeadlines deadlines;
    /** Both are null for a remote client, and do not change once the channel is published. */
    private LongMessages longCommands;
    private LongMessages longReplies;

    private final AtomicLong backPressured = new AtomicLong();

    /** Creates a channel outside a registry. Its producer is not required to call {@link #signal()}. */
    public ClientChannel(final int id, final RingBuffer replies, final int smallReservedBytes) {
        this(id, replies, smallReservedBytes, Integer.MAX_VALUE);
        isSignalled = false;
    }

    /**
     * Creates a channel whose producer calls {@link #signal()} after writing replies.
     *
     * @param smallReservedBytes how much of the ring is reserved for small replies.
     * @param carriedBytesMax the longest reply body that the transport can deliver to the client.
     */
    public ClientChannel(final int id, final RingBuffer replies, final int smallReservedBytes, final int carriedBytesMax) {
        this.id = id;
        this.replies = replies;
        this.smallReservedBytes = smallReservedBytes;
        bodyBytesMax = Math.min(carriedBytesMax, replies.maxMsgLength() - ReplyDescriptor.HEADER_LENGTH);
    }

    /** The longest reply body that this client can receive. */
    public int bodyBytesMax() {
        return bodyBytesMax;
    }

    public int id() {
        return id;
    }

    public RingBuffer replies() {
        return replies;
    }

    /** Frees the ring's memory after the client has disconnected. A late writer or reader safely sees an empty ring. */
    public void release() {
        RingMemory.release(replies.buffer());
        if (longReplies != null) {
            longReplies.release();
        }
    }

    /**
     * Lets commands be longer than the ingress ring carries. Call before the channel is published.
     *
     * @param hasLongReplies true to let the answers to queries exceed {@link #bodyBytesMax} too.
     */
    public void allowLongMessages(final boolean hasLongReplies) {
        longCommands = registry.longCommands();
        longReplies = hasLongReplies ? new LongMessages() : null;
    }

    /** Returns null if every command must fit in the ingress ring. */
    public LongMessages longCommands() {
        return longCommands;
    }

    /** Returns null if every reply must fit in the reply ring. */
    public LongMessages longReplies() {
        return longReplies;
    }

    /** Counts a request that was rejected because the ingress ring or the in-flight window was full. Any thread may call this. */
    @Override
    public void onBackPressured() {
        backPressured.getAndIncrement();
    }

    long backPressuredCount() {
        return backPressured.get();
    }

    public boolean hasBacklog() {
        return hasBacklog;
    }

    public void hasBacklog(final boolean value) {
        hasBacklog = value;
    }

    public long lastAppendedIndex() {
        return lastAppendedIndex;
    }

    @Override
    public void lastAppendedIndex(final long index) {
        lastAppendedIndex = index;
    }

    /**
     * Returns true if a body of this many bytes fits without using the space reserved for small replies. A record can take up to twice its length,
     * because a record that does not fit at the end of the ring leaves padding there.
     */
    public boolean admitsBody(final int bodyLength) {
        if (bodyLength <= ReplyDescriptor.SMALL_BODY_MAX) {
            return true;
        }
        final int messageLength = ReplyDescriptor.HEADER_LENGTH + bodyLength;
        final long recordLength = BitUtil.align(messageLength + RecordDescriptor.HEADER_LENGTH, RecordDescriptor.ALIGNMENT);
        if (bodyLength > bodyBytesMax) {
            return false;
        }
        if (hasRoomFor(recordLength)) {
            return true;
        }
        // The ring may only have looked full; see RingRewind.
        synchronized (replies) {
            return hasRoomFor(recordLength);
        }
    }

    private boolean hasRoomFor(final long recordLength) {
        return (long)replies.capacity() - replies.size() - 2 * recordLength - WRAP_BYTES >= smallReservedBytes;
    }

    private int claim(final int type, final int length) {
        final int claim = replies.tryClaim(type, length);
        if (claim >= 0) {
            return claim;
        }
        synchronized (replies) {
            return replies.tryClaim(type, length);
        }
    }

    /** The client calls this after it has read replies. */
    public void onRepliesRead() {
        if (registry != null) {
            RingRewind.rewind(replies);
        }
    }

    /** Returns the longest command of the node, or of the last member that a command was too long for; 0 if it is unknown. */
    public int recordBytesMax() {
        return recordBytesMax;
    }

    public void recordBytesMax(final int value) {
        recordBytesMax = value;
    }

    /**
     * Writes a reply, whose body {@link #admitsBody} must have admitted. Returns false if the ring is full, which cannot happen while the client
     * respects its in-flight limit.
     */
    public boolean offerReply(
        final long correlationId, final long index, final int status, final DirectBuffer body, final int offset, final int length) {
        final int claim = claim(ReplyDescriptor.REPLY, ReplyDescriptor.HEADER_LENGTH + length);
        if (claim < 0) {
            return false;
        }
        ReplyDescriptor.encodeHeader(replies.buffer(), claim, correlationId, index, status);
        if (length > 0) {
            replies.buffer().putBytes(claim + ReplyDescriptor.HEADER_LENGTH, body, offset, length);
        }
        replies.commit(claim);
        return true;
    }

    /** Like {@link #offerReply}, for a body that has been added to {@link #longReplies}. */
    boolean offerLongReply(final long correlationId, final long index, final int status, final long bodyId) {
        final int claim = claim(ReplyDescriptor.LONG_REPLY, ReplyDescriptor.HEADER_LENGTH + Long.BYTES);
        if (claim < 0) {
            longReplies.remove(bodyId);
            return false;
        }
        ReplyDescriptor.encodeHeader(replies.buffer(), claim, correlationId, index, status);
        replies.buffer().putLong(claim + ReplyDescriptor.HEADER_LENGTH, bodyId);
        replies.commit(claim);
        return true;
    }

    /** Sets the callback that {@link #signal()} runs on the producer's thread. It must not block or run application code. */
    public void listener(final Runnable value) {
        listener = value;
        if (registry != null) {
            registry.addListening(this);
        }
    }

    /** Call before the channel is published. With null, the client's callers poll for replies under any load. */
    public void loadGauge(final LoadGauge value) {
        loadGauge = value;
    }

    /** Returns true if a caller should park instead of polling during an fsync or a round trip. */
    public boolean isLoadLight() {
        return loadGauge != null && loadGauge.isLight();
    }

    /** Returns false for a channel created by the application, whose producer may never call {@link #signal()}. */
    public boolean isSignalled() {
        return isSignalled;
    }

    /** Returns where a blocking command waits if the client's threads run the group commit, and otherwise null. */
    public CycleArbiter groupCommitArbiter() {
        return groupCommitArbiter;
    }

    /** Call before the channel is published. */
    public void groupCommitArbiter(final CycleArbiter value) {
        groupCommitArbiter = value;
    }

    /** Returns null unless this is the client's end of a remote link. */
    public RequestDeadlines deadlines() {
        return deadlines;
    }

    /** Call before the channel is published. */
    public void deadlines(final RequestDeadlines value) {
        deadlines = value;
    }

    void registry(final ClientRegistry value) {
        registry = value;
    }

    /** Returns the reason that a member gave for refusing this remote client, or null if there is none. */
    public String cause() {
        return cause;
    }

    /** Explains the last {@code NO_SPACE}. A client in the node's process learns the sizes. */
    public String explainNoSpace() {
        return registry == null || registry.space() == null ? ReplyStatus.explain(ReplyStatus.NO_SPACE) : registry.space().explainRefusal();
    }

    public void cause(final String value) {
        cause = value;
    }

    /** Notifies the listener that replies are available or that the engine has stopped. The producer calls this between duty cycles. */
    public void signal() {
        final Runnable current = listener;
        if (current != null) {
            current.run();
        }
    }
}

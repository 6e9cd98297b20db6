package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import org.agrona.BitUtil;
import org.agrona.concurrent.ringbuffer.RecordDescriptor;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * The engine's end of one client: where its replies go. Sequencer (refusals) and Applier (outcomes) write, the client reads.
 */
public final class ClientChannel {
    /** A small reply may leave this much unused at the end of the ring. */
    private static final int WRAP_BYTES = 128;

    private final int id;
    private final RingBuffer replies;
    private final int smallReservedBytes;
    private final int bodyBytesMax;

    /** Owner: Sequencer. Index of the last command of this client that was appended: a later query of the same client sees it. */
    private long lastAppendedIndex;
    private volatile Runnable listener;
    private volatile String cause;
    /** Set by the registry before the channel is handed out; null for the channel of a remote client. */
    private ClientRegistry registry;
    private boolean isSignalled = true;
    private DirectCommand direct;
    private BlockedCallers blockedCallers;
    private LoadGauge loadGauge;

    private final Position backPressured = new Position(0);

    /**
     * @param id                 slot in the registry.
     * @param replies            the ring the client polls.
     * @param smallReservedBytes of it, kept for small replies.
     */
    public ClientChannel(final int id, final RingBuffer replies, final int smallReservedBytes) {
        this(id, replies, smallReservedBytes, Integer.MAX_VALUE);
        isSignalled = false;
    }

    /**
     * @param id                 slot in the registry.
     * @param replies            the ring the client polls.
     * @param smallReservedBytes of it, kept for small replies.
     * @param carriedBytesMax    longest body that gets from the ring to the client.
     */
    public ClientChannel(final int id, final RingBuffer replies, final int smallReservedBytes, final int carriedBytesMax) {
        this.id = id;
        this.replies = replies;
        this.smallReservedBytes = smallReservedBytes;
        bodyBytesMax = Math.min(carriedBytesMax, replies.maxMsgLength() - ReplyDescriptor.HEADER_LENGTH);
    }

    /** @return the longest body that this client can ever be given. */
    public int bodyBytesMax() {
        return bodyBytesMax;
    }

    /** @return slot in the registry. */
    public int id() {
        return id;
    }

    /** @return the ring the client polls. */
    public RingBuffer replies() {
        return replies;
    }

    /** The client has left. A reply that is written now, and a look for one, find an empty ring. */
    public void release() {
        RingMemory.release(replies.buffer());
    }

    /** Client: a request was turned away because the ring or the window was full. */
    public void onBackPressured() {
        backPressured.set(backPressured.getPlain() + 1);
    }

    long backPressuredCount() {
        return backPressured.get();
    }

    public long lastAppendedIndex() {
        return lastAppendedIndex;
    }

    public void lastAppendedIndex(final long index) {
        lastAppendedIndex = index;
    }

    /**
     * @return true when a body this long may be sent without taking the room that small replies were promised. A record that does not fit
     * before the end of the ring leaves up to its own length there unused and goes to the start, so that it may take twice its length.
     *
     * @param bodyLength in bytes.
     */
    public boolean admitsBody(final int bodyLength) {
        if (bodyLength <= ReplyDescriptor.SMALL_BODY_MAX) {
            return true;
        }
        final int messageLength = ReplyDescriptor.HEADER_LENGTH + bodyLength;
        final long recordLength = BitUtil.align(messageLength + RecordDescriptor.HEADER_LENGTH, RecordDescriptor.ALIGNMENT);
        return bodyLength <= bodyBytesMax &&
            (long)replies.capacity() - replies.size() - 2 * recordLength - WRAP_BYTES >= smallReservedBytes;
    }

    /** @param value run by the producer's thread on {@link #signal()}; must neither block nor run application code. */
    public void listener(final Runnable value) {
        listener = value;
        if (registry != null) {
            registry.addListening(this);
        }
    }

    /** @param value set before the channel is handed out; null if the client's callers poll for replies under any load. */
    public void loadGauge(final LoadGauge value) {
        loadGauge = value;
    }

    /** @return true if a caller should park instead of polling through an fsync or a round trip. */
    public boolean isLoadLight() {
        return loadGauge != null && loadGauge.isLight();
    }

    /** @return false for a channel that the application built, whose producer may never call {@link #signal()}. */
    public boolean isSignalled() {
        return isSignalled;
    }

    /** @return null unless the client's threads may run the engine. */
    public DirectCommand direct() {
        return direct;
    }

    /** Before the channel is handed out. */
    public void direct(final DirectCommand value) {
        direct = value;
    }

    /** @return null unless the client's threads run the fsync, and group commit waits for them. */
    public BlockedCallers blockedCallers() {
        return blockedCallers;
    }

    /** Before the channel is handed out. */
    public void blockedCallers(final BlockedCallers value) {
        blockedCallers = value;
    }

    void registry(final ClientRegistry value) {
        registry = value;
    }

    /** @return why the members do not serve this remote client, if one of them said so; else null. */
    public String cause() {
        return cause;
    }

    public void cause(final String value) {
        cause = value;
    }

    /** Producer, between two duty cycles: replies were written, or none will be any more. */
    public void signal() {
        final Runnable current = listener;
        if (current != null) {
            current.run();
        }
    }
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.ring.LongMessages;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.pipeline.ring.RingRewind;
import io.cairn.engine.pipeline.space.SpaceLedger;
import org.agrona.BitUtil;
import org.agrona.collections.ArrayUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.RingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A bounded table of connected clients. Any thread may register or unregister a client; the Sequencer and the Applier look one up for each message. A
 * client id combines a slot with a generation, so a late reply never reaches the next client in the same slot.
 */
public final class ClientRegistry {
    /** The most clients of any registry. */
    public static final int SLOTS = 1 << 10;

    private static final int SLOT_BITS = Integer.numberOfTrailingZeros(SLOTS);
    private static final int SMALL_RING_BYTES = 1 << 20;
    private static final int SLOT_MASK = (1 << SLOT_BITS) - 1;
    private static final int SMALL_SLOT_BYTES = 128;

    private final AtomicReferenceArray<ClientChannel> channels;
    private final LongMessages longCommands = new LongMessages();
    private final int replyRingBytes;
    private final boolean isSingleProducer;
    private final boolean isSizeSetByUser;
    /** The channels that have a listener. The array is replaced under the monitor and never modified, so readers need no lock. */
    private volatile ClientChannel[] listeningChannels = new ClientChannel[0];
    /** Set once, before any client registers; null in a registry without an engine. */
    private SpaceLedger space;
    /** The generation in the last client id. It wraps at 21 bits, so that ids are never negative. Guarded by the monitor. */
    private int generation;
    /** The back-pressured requests of the clients that have unregistered. Guarded by the monitor. */
    private long formerBackPressured;
    /** Changed under the monitor. */
    private volatile int count;

    /**
     * Creates an empty registry.
     *
     * @param clientsMax the most clients connected at once, up to 1,024.
     * @param replyRingBytes the size of each reply ring, a power of two.
     * @param isSingleProducer true if the Sequencer and the Applier share a thread, which allows cheaper single-producer rings.
     */
    public ClientRegistry(final int clientsMax, final int replyRingBytes, final boolean isSingleProducer) {
        this(clientsMax, replyRingBytes, isSingleProducer, true);
    }

    /** @param isSizeSetByUser see {@link RingMemory#allocate(int, String, boolean)}. */
    public ClientRegistry(final int clientsMax, final int replyRingBytes, final boolean isSingleProducer, final boolean isSizeSetByUser) {
        if (clientsMax < 1 || clientsMax > 1 << SLOT_BITS) {
            throw new IllegalArgumentException("clients must be 1 to " + (1 << SLOT_BITS) + ": " + clientsMax);
        }
        this.channels = new AtomicReferenceArray<>(clientsMax);
        this.replyRingBytes = replyRingBytes;
        this.isSingleProducer = isSingleProducer;
        this.isSizeSetByUser = isSizeSetByUser;
    }

    /** Sets the ledger that explains {@code NO_SPACE} to the clients in this process. Called before any client registers. */
    void space(final SpaceLedger ledger) {
        space = ledger;
    }

    SpaceLedger space() {
        return space;
    }

    /** Returns the commands that are too long for the ingress ring. Like those in the ring, they outlast their clients. */
    public LongMessages longCommands() {
        return longCommands;
    }

    /** Registers a client in this process. See {@link #register(int, int)}. */
    public ClientChannel register(final int inFlightMax) {
        return register(inFlightMax, Integer.MAX_VALUE);
    }

    /**
     * Registers a client and allocates its reply ring.
     *
     * @param inFlightMax the most requests that the client keeps in flight; the ring reserves a small reply for each.
     * @param transportBytesMax the longest reply body that the transport can deliver to the client.
     * @throws EngineException if the table is full.
     * @throws IllegalArgumentException if the reply ring is too small for {@code inFlightMax}.
     */
    public ClientChannel register(final int inFlightMax, final int transportBytesMax) {
        return register(inFlightMax, transportBytesMax, replyRingBytes);
    }

    /** Like {@link #register(int, int)}, but with a small ring, for a client whose replies are short. */
    public ClientChannel registerSmall(final int inFlightMax, final int transportBytesMax) {
        final long neededBytes = BitUtil.findNextPositivePowerOfTwo(2L * inFlightMax * SMALL_SLOT_BYTES);
        return register(inFlightMax, transportBytesMax, (int)Math.min(replyRingBytes, Math.max(SMALL_RING_BYTES, neededBytes)));
    }

    private synchronized ClientChannel register(final int inFlightMax, final int transportBytesMax, final int ringBytes) {
        final long reserved = (long)inFlightMax * SMALL_SLOT_BYTES;
        if (reserved > replyRingBytes / 2) {
            throw new IllegalArgumentException(
                inFlightMax + " requests in flight need a reply ring of at least " + reserved * 2 +
                    " bytes, reply.ring.size is " + replyRingBytes);
        }
        for (int slot = 0; slot < channels.length(); slot++) {
            if (channels.get(slot) == null) {
                generation = (generation + 1) & 0x1FFFFF;
                final UnsafeBuffer buffer = RingMemory.allocate(
                    ringBytes + RingBufferDescriptor.TRAILER_LENGTH, ConfigKeys.REPLY_RING_SIZE.name(), isSizeSetByUser);
                final RingBuffer replies = RingRewind.newRing(buffer, isSingleProducer);
                final ClientChannel channel = new ClientChannel(generation << SLOT_BITS | slot, replies, (int)reserved, transportBytesMax);
                channel.registry(this);
                channels.setRelease(slot, channel);
                count++;
                return channel;
            }
        }
        throw new EngineException("all " + channels.length() + " clients of this engine are in use: close one first");
    }

    /** Removes a client and frees its reply ring. Its outstanding replies are dropped. */
    public synchronized void unregister(final ClientChannel channel) {
        final int slot = channel.id() & SLOT_MASK;
        if (channels.get(slot) == channel) {
            formerBackPressured += channel.backPressuredCount();
            channels.setRelease(slot, null);
            count--;
            if (listeningChannels.length > 0) {
                listeningChannels = Arrays.stream(listeningChannels).filter(other -> other != channel).toArray(ClientChannel[]::new);
            }
            channel.release();
        }
    }

    /** Returns the number of connected clients. Any thread may call this. */
    public int count() {
        return count;
    }

    /** Returns the unread bytes in all reply rings. Any thread may call this. */
    public long replyDepthBytes() {
        long bytes = 0;
        for (int slot = 0; slot < channels.length(); slot++) {
            final ClientChannel channel = channels.getAcquire(slot);
            bytes += channel == null ? 0 : channel.replies().size();
        }
        return bytes;
    }

    /** Returns how many requests of current and former clients were back-pressured. Any thread may call this. */
    public synchronized long backPressuredCount() {
        long sum = formerBackPressured;
        for (int slot = 0; slot < channels.length(); slot++) {
            final ClientChannel channel = channels.getAcquire(slot);
            sum += channel == null ? 0 : channel.backPressuredCount();
        }
        return sum;
    }

    /** Returns a number below {@link #SLOTS} that no other connected client has. */
    public static int slotOf(final int clientId) {
        return clientId & SLOT_MASK;
    }

    public ClientChannel find(final int clientId) {
        final ClientChannel channel = clientId < 0 ? null : channels.getAcquire(clientId & SLOT_MASK);
        return channel != null && channel.id() == clientId ? channel : null;
    }

    synchronized void addListening(final ClientChannel channel) {
        listeningChannels = ArrayUtil.add(listeningChannels, channel);
    }

    /** Notifies the listeners of clients with unread replies. Called after a duty cycle, on any thread. */
    public void signalReplies() {
        for (final ClientChannel channel : listeningChannels) {
            if (channel.replies().size() > 0) {
                channel.signal();
            }
        }
    }

    /** Notifies every listener that the engine has stopped or failed. Any thread may call this. */
    public void signalEnd() {
        for (final ClientChannel channel : listeningChannels) {
            channel.signal();
        }
    }
}

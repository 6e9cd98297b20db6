package io.cairn.engine.sim;

import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.net.peer.MessageCodec;
import io.cairn.engine.net.peer.RecordRun;
import io.cairn.engine.net.peer.TransferChannel;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * The network between simulated members. Raft messages pass through the production codec. They may be lost, duplicated, delayed, reordered or
 * corrupted, and links may be cut in one direction. A message arrives only if its sender has the receiver's present address.
 *
 * <p>In a run with a {@linkplain Variant#bandwidth bandwidth}, messages cross a {@link SimulatedLink}, which keeps each stream in order. Gaps and
 * stray duplicates remain, as when an Aeron session is replaced. In other runs any message may overtake any other. Single-threaded; one seed
 * determines all faults.
 */
final class SimulatedNetwork {
    private static final int QUEUE_MAX = 256;
    private static final int RESTORED_MOVE_COUNT = 128;
    private static final int BUFFER_LENGTH = 20 * 1024;

    private final SplittableRandom random;
    private final FaultMix mix;
    private final LongSupplier clock;
    private final Coverage coverage;
    private final SimulatedTransport[] transports;
    /** Bit {@code to} of {@code setLinkDown[from]} is set while messages from member {@code from} to member {@code to} are dropped. */
    private final long[] downLinks;
    /** How often each member has moved. It listens at the new address from its next start on. */
    private final int[] moveCounts;
    /** The bytes per second of each member's links. A link has the lower value of its two ends. */
    private final long[] bandwidths;
    private final boolean isOrdered;
    private final ArrayDeque<UnsafeBuffer> freeBuffers = new ArrayDeque<>();
    private final Listener listener;
    private boolean isHealed;
    private long quietUntilNs;
    private long sequence;

    /** Observes every Raft message as it is sent. */
    @FunctionalInterface
    interface Listener {
        /** Returns false to reject the send, as a back-pressured link would. */
        boolean onSent(Message message);
    }

    SimulatedNetwork(
        final int members,
        final FaultMix mix,
        final SplittableRandom random,
        final LongSupplier clock,
        final Coverage coverage,
        final Listener listener) {
        this.random = random;
        this.mix = mix;
        this.clock = clock;
        this.coverage = coverage;
        this.listener = listener;
        transports = new SimulatedTransport[members];
        downLinks = new long[members];
        moveCounts = new int[members];
        bandwidths = new long[members];
        java.util.Arrays.fill(bandwidths, mix.variant().bandwidth());
        isOrdered = mix.variant().bandwidth() != 0;
    }

    /** Changes the bandwidth of a member's links, in a run that has one. */
    void setBandwidth(final int id, final long bytesPerSecond) {
        bandwidths[id] = bytesPerSecond;
    }

    /** Returns the address with which the member is started, and at which an operator adds it. */
    String endpoint(final int id) {
        return "127.0.0." + (1 + moveCounts[id]) + ":" + (20_000 + 10 * id);
    }

    void move(final int id) {
        moveCounts[id]++;
    }

    /** If the run moves members, gives each another address than it had in the cluster that was backed up. */
    void onRestored() {
        if (mix.variant().isMoving()) {
            java.util.Arrays.fill(moveCounts, RESTORED_MOVE_COUNT);
            coverage.add(Coverage.Event.RESTORED_AT_NEW_ADDRESSES);
        }
    }

    /** Returns a new transport for a starting member. Messages still in flight to its previous process are dropped. */
    Transport connect(final int id) {
        disconnect(id);
        transports[id] = new SimulatedTransport(id);
        return transports[id];
    }

    void disconnect(final int id) {
        if (transports[id] != null) {
            transports[id].inbox.forEach(this::recycle);
            transports[id].inbox.clear();
            transports[id] = null;
        }
    }

    /** Cuts or restores the link in one direction between two members. */
    void setLinkDown(final int from, final int to, final boolean isCut) {
        downLinks[from] = isCut ? downLinks[from] | 1L << to : downLinks[from] & ~(1L << to);
    }

    /** Restores all links. Messages that were dropped are not redelivered. */
    void restoreLinks() {
        java.util.Arrays.fill(downLinks, 0);
    }

    /** Restores all links and stops injecting message faults. */
    void heal() {
        restoreLinks();
        isHealed = true;
    }

    /** Suppresses message faults until the given time. */
    void quietUntil(final long ns) {
        quietUntilNs = ns;
    }

    private boolean shouldInject(final double probability, final Coverage.Event event) {
        final boolean isQuiet = isHealed || quietUntilNs > 0 && clock.getAsLong() < quietUntilNs;
        if (isQuiet || probability <= 0 || random.nextDouble() >= probability) {
            return false;
        }
        coverage.add(event);
        return true;
    }

    private UnsafeBuffer takeBuffer(final int length) {
        if (length > BUFFER_LENGTH) {
            return new UnsafeBuffer(ByteBuffer.allocateDirect(length));
        }
        final UnsafeBuffer buffer = freeBuffers.poll();
        return buffer != null ? buffer : new UnsafeBuffer(ByteBuffer.allocateDirect(BUFFER_LENGTH));
    }

    private void recycle(final Packet packet) {
        if (packet.bytes() != null && packet.bytes().capacity() == BUFFER_LENGTH) {
            freeBuffers.add(packet.bytes());
        }
    }

    /** Returns the destination's transport, or null if that member is down, the link is cut, or the sender has another address for it. */
    private SimulatedTransport receiver(final SimulatedTransport from, final int to) {
        final SimulatedTransport receiver = to < transports.length && (downLinks[from.self] & 1L << to) == 0 ? transports[to] : null;
        if (receiver != null && !receiver.endpoint.equals(from.peerEndpoints[to])) {
            coverage.add(Coverage.Event.SENT_TO_AN_OLD_ADDRESS);
            return null;
        }
        return receiver;
    }

    /** Builds a packet with its delivery time, possibly corrupting or delaying it. */
    private Packet newPacket(final UnsafeBuffer bytes, final int length, final Hello handshake) {
        if (bytes != null && shouldInject(mix.corruption(), Coverage.Event.MESSAGE_CORRUPTED)) {
            final int at = random.nextInt(length);
            bytes.putByte(at, (byte)(bytes.getByte(at) ^ 1 << random.nextInt(8)));
        }
        long latencyNs = mix.latencyNs();
        if (shouldInject(mix.delay(), Coverage.Event.MESSAGE_DELAYED)) {
            latencyNs += random.nextLong(mix.delayMaxNs());
        }
        return new Packet(clock.getAsLong() + latencyNs, sequence++, bytes, length, handshake);
    }

    private static boolean isFull(final SimulatedLink.Stream stream) {
        return stream.inFlight.size() + stream.destination.size() >= QUEUE_MAX;
    }

    private void enqueue(final SimulatedLink.Stream stream, final Packet packet, final boolean isDuplicate) {
        if (isOrdered && !isDuplicate) {
            coverage.add(Coverage.Event.MESSAGE_WAITED_IN_ITS_STREAM, stream.partialBytes > 0 ? 1 : 0);
            stream.inFlight.add(packet);
        } else {
            stream.destination.add(packet);
        }
    }

    private final class SimulatedTransport implements Transport {
        private final int self;
        private final PriorityQueue<Packet> inbox = new PriorityQueue<>();
        /** Apart from the other messages, so that entries which the member cannot take yet do not hold those up. */
        private final PriorityQueue<Packet> logInbox = new PriorityQueue<>();
        /** The link from each member to this one. */
        private final SimulatedLink[] links = new SimulatedLink[transports.length];
        private final Message message = new Message();
        private final RecordRun records = new RecordRun();
        private final SimulatedTransfers transfers;
        private final MessageCodec codec = new MessageCodec(0);
        private final String endpoint;
        /** The address to which this member sends each peer's messages, by the rules of {@link Transport#linkNonMember}. */
        private final String[] peerEndpoints = new String[Membership.MEMBERS_MAX];
        private long peers;
        private long nonMemberPeers;

        SimulatedTransport(final int self) {
            this.self = self;
            endpoint = endpoint(self);
            transfers = new SimulatedTransfers(this);
            java.util.Arrays.setAll(links, from -> new SimulatedLink(inbox, isOrdered ? logInbox : inbox, transfers.inbox));
        }

        private void carry() {
            if (isOrdered) {
                final long nowNs = clock.getAsLong();
                for (int from = 0; from < links.length; from++) {
                    links[from].carry(nowNs, Math.min(bandwidths[from], bandwidths[self]));
                }
            }
        }

        @Override
        public long partialBytes(final int member) {
            return logInbox.isEmpty() ? links[member].log.partialBytes : 0;
        }

        @Override
        public int poll(final Receiver receiver, final int limit) {
            carry();
            final int bound = 1 + random.nextInt(limit);
            return poll(inbox, receiver, bound) + poll(logInbox, receiver, bound);
        }

        private int poll(final PriorityQueue<Packet> arrived, final Receiver receiver, final int bound) {
            int count = 0;
            while (count < bound && !arrived.isEmpty() && arrived.peek().atNs() <= clock.getAsLong()) {
                final Packet packet = arrived.peek();
                if (packet.handshake() != null) {
                    receiver.onHello(packet.handshake());
                } else if (codec.decode(packet.bytes(), 0, packet.length(), message, records) && !receiver.onMessage(message, records)) {
                    break;
                }
                arrived.remove(packet);
                recycle(packet);
                count++;
            }
            return count;
        }

        @Override
        public boolean send(final Message out, final RecordRun run) {
            if (shouldInject(mix.refusal(), Coverage.Event.SEND_REFUSED)) {
                return false;
            }
            if (!listener.onSent(out)) {
                return false;
            }
            final SimulatedTransport to = receiver(this, out.to);
            if (to == null) {
                // The peer is down or unreachable. Sometimes report success anyway, because Aeron accepts messages for a while before it notices.
                return random.nextBoolean();
            }
            final SimulatedLink.Stream stream = Transport.usesLogStream(out, run) ? to.links[self].log : to.links[self].control;
            if (isFull(stream)) {
                return false;
            }
            if (!shouldInject(mix.loss(), Coverage.Event.MESSAGE_LOST)) {
                enqueue(stream, encode(out, run), false);
                if (shouldInject(mix.duplication(), Coverage.Event.MESSAGE_DUPLICATED)) {
                    enqueue(stream, encode(out, run), true);
                }
            }
            return true;
        }

        private Packet encode(final Message out, final RecordRun run) {
            final int length = MessageCodec.PREFIX_LENGTH + run.length();
            final UnsafeBuffer bytes = takeBuffer(length);
            codec.encodePrefix(out, run, bytes, 0);
            bytes.putBytes(MessageCodec.PREFIX_LENGTH, run.buffer(), 0, run.length());
            return newPacket(bytes, length, null);
        }

        @Override
        public boolean carriesHellos() {
            return true;
        }

        @Override
        public boolean send(final Hello out) {
            final SimulatedTransport to = receiver(this, out.to);
            if (to != null && !isFull(to.links[self].control) && !shouldInject(mix.loss(), Coverage.Event.MESSAGE_LOST)) {
                enqueue(to.links[self].control, newPacket(null, 0, out.copy()), false);
                coverage.add(Coverage.Event.INTRODUCTION);
            }
            return true;
        }

        @Override
        public void linkNonMember(final int id, final String claimed) {
            if (id != self && id < transports.length) {
                peerEndpoints[id] = (peers & 1L << id) != 0 && peerEndpoints[id] != null ? peerEndpoints[id] : claimed;
                nonMemberPeers |= 1L << id;
            }
        }

        @Override
        public void setClusterId(final long clusterId) {
            codec.clusterId(clusterId);
        }

        @Override
        public TransferChannel transferChannel() {
            return transfers;
        }

        @Override
        public void configure(final ClusterConfiguration configuration) {
            if (configuration.clusterId() != 0) {
                codec.clusterId(configuration.clusterId());
            }
            peers = configuration.membership().members() & ~(1L << self) & (1L << Membership.MEMBERS_MAX) - 1;
            for (long rest = peers; rest != 0; rest &= rest - 1) {
                final int id = Long.numberOfTrailingZeros(rest);
                peerEndpoints[id] = configuration.endpoint(id) == null ? peerEndpoints[id] : configuration.endpoint(id);
            }
        }

        @Override
        public long reachableMembers() {
            return peers | nonMemberPeers;
        }

        @Override
        public int recordsBytesMax() {
            return mix.bounds().messageBytesMax();
        }

        @Override
        public int doWork() {
            return 0;
        }

        @Override
        public void close() {
            if (transports[self] == this) {
                disconnect(self);
            }
        }
    }

    /** The channel that carries snapshot transfers between members. */
    private final class SimulatedTransfers implements TransferChannel {
        private final SimulatedTransport self;
        private final PriorityQueue<Packet> inbox = new PriorityQueue<>();

        SimulatedTransfers(final SimulatedTransport self) {
            this.self = self;
        }

        @Override
        public int poll(final Receiver receiver, final int limit) {
            self.carry();
            int count = 0;
            while (count < limit && !inbox.isEmpty() && inbox.peek().atNs() <= clock.getAsLong()) {
                final Packet packet = inbox.poll();
                receiver.onTransfer(packet.bytes(), 0, packet.length());
                recycle(packet);
                count++;
            }
            return count;
        }

        @Override
        public boolean send(
            final int member,
            final DirectBuffer prefix,
            final int prefixLength,
            final DirectBuffer data,
            final int dataOffset,
            final int dataLength) {
            if (shouldInject(mix.refusal(), Coverage.Event.SEND_REFUSED)) {
                return false;
            }
            final SimulatedTransport to = receiver(self, member);
            if (to == null || isFull(to.links[self.self].transfer)) {
                return false;
            }
            coverage.add(Coverage.Event.SNAPSHOT_MESSAGE);
            for (int copies = shouldInject(mix.duplication(), Coverage.Event.MESSAGE_DUPLICATED) ? 2 : 1; copies > 0; copies--) {
                if (!shouldInject(mix.loss(), Coverage.Event.MESSAGE_LOST)) {
                    final UnsafeBuffer bytes = takeBuffer(prefixLength + dataLength);
                    bytes.putBytes(0, prefix, 0, prefixLength);
                    bytes.putBytes(prefixLength, data, dataOffset, dataLength);
                    enqueue(to.links[self.self].transfer, newPacket(bytes, prefixLength + dataLength, null), copies > 1);
                }
            }
            return true;
        }

        @Override
        public void release(final int member) {
            // A simulated connection holds no resources.
        }
    }
}

package io.cairn.bench.election;

import io.cairn.engine.net.peer.MessageCodec;
import io.cairn.engine.net.peer.RecordRun;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Message;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;

/**
 * An in-memory transport between real engines that delays each message according to {@link Delays}. Messages between a pair of members stay in order.
 * Vote responses are also delayed by the disk write time, because to the candidate a slow disk looks like a slow message.
 *
 * <p>Used only by the thread that drives the engines.
 */
final class DelayedNetwork {
    static final int MEMBERS = 5;
    private static final int QUEUE_MAX = 1_024;
    private static final int MESSAGE_BYTES_MAX = 1 << 20;
    /** Limits each message to one log entry, so that a member can be sent only some of the entries. */
    private static final int RECORDS_BYTES_MAX = 64;

    private final Random random;
    private final Endpoint[] endpoints = new Endpoint[MEMBERS];
    private final long[] deliveryLimit = new long[MEMBERS];
    private final long[][] lastArrivalNs = new long[MEMBERS][MEMBERS];
    private final long[] sentIndex = new long[MEMBERS];
    private Delays delays = new Delays(0, 0);
    private long nextSequence;
    private int isolatedId = -1;
    private long leaderTerm;
    private long followerMask;
    private int leaderId = -1;
    private int watchedLeader = -1;
    private long appendSentMask;

    /** A message in transit. */
    private record Envelope(long atNs, long sequence, int type, int from, long term, byte[] bytes) {
    }

    DelayedNetwork(final long seed) {
        random = new Random(seed);
        clearDeliveryLimits();
    }

    Transport join(final int id, final long clusterId) {
        endpoints[id] = new Endpoint(id, clusterId);
        return endpoints[id];
    }

    void delay(final Delays by) {
        delays = by;
    }

    /** Isolates a member by dropping all messages to and from it; -1 ends the isolation. Messages that it has already sent are still delivered. */
    void isolate(final int id) {
        isolatedId = id;
        if (id >= 0) {
            endpoints[id].inbox.clear();
        }
    }

    /** Drops messages that would deliver entries after {@code lastIndex} to the member. */
    void limitDelivery(final int id, final long lastIndex) {
        deliveryLimit[id] = lastIndex;
    }

    void clearDeliveryLimits() {
        Arrays.fill(deliveryLimit, Long.MAX_VALUE);
    }

    /** Starts tracking the AppendEntries messages of the given leader, and clears earlier tracking. */
    void watch(final int leader) {
        watchedLeader = leader;
        appendSentMask = 0;
        Arrays.fill(sentIndex, 0);
    }

    /** Returns a bit mask of the members to which the watched leader has sent AppendEntries since {@link #watch}. */
    long appendSentMask() {
        return appendSentMask;
    }

    /** Returns true if the watched leader has sent its log up to {@code index} to every follower, counting dropped messages too. */
    boolean hasSentToAll(final long index) {
        for (int to = 0; to < MEMBERS; to++) {
            if (to != watchedLeader && sentIndex[to] < index) {
                return false;
            }
        }
        return true;
    }

    /** Returns the latest leader if all other members, except an isolated one, have received its AppendEntries. Otherwise returns -1. */
    int establishedLeader() {
        final long others = (1L << MEMBERS) - 1 & ~(leaderId < 0 ? 0 : 1L << leaderId) & ~(isolatedId < 0 ? 0 : 1L << isolatedId);
        return leaderId >= 0 && leaderId != isolatedId && others == (others & followerMask) ? leaderId : -1;
    }

    private void onArrived(final int to, final Envelope envelope) {
        if (envelope.type() == Message.APPEND && envelope.term() >= leaderTerm) {
            followerMask = envelope.term() > leaderTerm ? 1L << to : followerMask | 1L << to;
            leaderTerm = envelope.term();
            leaderId = envelope.from();
        }
    }

    private boolean enqueue(final Message message, final RecordRun records, final byte[] bytes) {
        final int from = message.from;
        final int to = message.to;
        if (from == watchedLeader && message.type == Message.APPEND) {
            appendSentMask |= 1L << to;
            sentIndex[to] = Math.max(sentIndex[to], message.logIndex + records.count());
        }
        final boolean isUnreachable = from == isolatedId || to == isolatedId || endpoints[to] == null;
        if (isUnreachable) {
            return true;
        }
        final boolean isBeyondLimit = records.count() > 0 && message.logIndex + records.count() > deliveryLimit[to];
        if (isBeyondLimit) {
            return true;
        }
        if (endpoints[to].inbox.size() >= QUEUE_MAX) {
            return false;
        }
        final long storeNs = message.type == Message.VOTE_RESPONSE ? Delays.draw(delays.storeNs(), random) : 0;
        final long takesNs = Delays.draw(delays.networkNs(), random) + storeNs;
        lastArrivalNs[from][to] = Math.max(lastArrivalNs[from][to], System.nanoTime() + takesNs);
        endpoints[to].inbox.add(new Envelope(lastArrivalNs[from][to], nextSequence++, message.type, from, message.term, bytes));
        return true;
    }

    /** The transport endpoint of one member. */
    private final class Endpoint implements Transport {
        private final int self;
        private final MessageCodec codec;
        private final Queue<Envelope> inbox = new PriorityQueue<>(
            Comparator.comparingLong(Envelope::atNs).thenComparingLong(Envelope::sequence));
        private final UnsafeBuffer receiveBuffer = new UnsafeBuffer(ByteBuffer.allocateDirect(MESSAGE_BYTES_MAX));
        private final Message message = new Message();
        private final RecordRun recordRun = new RecordRun();
        private long reachable;

        private Endpoint(final int self, final long clusterId) {
            this.self = self;
            codec = new MessageCodec(clusterId);
        }

        @Override
        public int poll(final Receiver receiver, final int limit) {
            final long nowNs = System.nanoTime();
            int count = 0;
            while (count < limit && !inbox.isEmpty() && inbox.peek().atNs() - nowNs <= 0) {
                final Envelope envelope = inbox.peek();
                onArrived(self, envelope);
                receiveBuffer.putBytes(0, envelope.bytes());
                if (codec.decode(receiveBuffer, 0, envelope.bytes().length, message, recordRun) && !receiver.onMessage(message, recordRun)) {
                    return count;
                }
                inbox.remove(envelope);
                count++;
            }
            return count;
        }

        @Override
        public boolean send(final Message out, final RecordRun records) {
            final byte[] bytes = new byte[MessageCodec.PREFIX_LENGTH + records.length()];
            codec.encodePrefix(out, records, new UnsafeBuffer(bytes), 0);
            if (records.length() > 0) {
                records.buffer().getBytes(0, bytes, MessageCodec.PREFIX_LENGTH, records.length());
            }
            return enqueue(out, records, bytes);
        }

        @Override
        public void configure(final ClusterConfiguration configuration) {
            reachable = configuration.membership().members() & ~(1L << self);
        }

        @Override
        public long reachableMembers() {
            return reachable;
        }

        @Override
        public int recordsBytesMax() {
            return RECORDS_BYTES_MAX;
        }

        @Override
        public int recordBytesMax() {
            return MESSAGE_BYTES_MAX - MessageCodec.PREFIX_LENGTH;
        }

        @Override
        public int doWork() {
            return 0;
        }

        @Override
        public void close() {
            inbox.clear();
        }
    }
}

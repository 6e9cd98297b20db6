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
    private static final int LETTERS_MAX = 1_024;
    private static final int LETTER_BYTES_MAX = 1 << 20;
    /** Limits each message to one log entry, so that a member can be sent only some of the entries. */
    private static final int RECORDS_BYTES_MAX = 64;

    private final Random random;
    private final Line[] lines = new Line[MEMBERS];
    private final long[] reachesIndex = new long[MEMBERS];
    private final long[][] arrivesNs = new long[MEMBERS][MEMBERS];
    private final long[] saidIndex = new long[MEMBERS];
    private Delays delays = new Delays(0, 0);
    private long order;
    private int silent = -1;
    private long heardTerm;
    private long heardBy;
    private int heardFrom = -1;
    private int watched = -1;
    private long ledTo;

    /** A message in transit. */
    private record Letter(long atNs, long order, int type, int from, long term, byte[] bytes) {
    }

    DelayedNetwork(final long seed) {
        random = new Random(seed);
        reachEverybody();
    }

    Transport join(final int id, final long clusterId) {
        lines[id] = new Line(id, clusterId);
        return lines[id];
    }

    void delay(final Delays by) {
        delays = by;
    }

    /** Isolates a member by dropping all messages to and from it; -1 ends the isolation. Messages that it has already sent are still delivered. */
    void silence(final int id) {
        silent = id;
        if (id >= 0) {
            lines[id].letters.clear();
        }
    }

    /** Drops messages that would deliver entries after {@code lastIndex} to the member. */
    void reach(final int id, final long lastIndex) {
        reachesIndex[id] = lastIndex;
    }

    void reachEverybody() {
        Arrays.fill(reachesIndex, Long.MAX_VALUE);
    }

    /** Starts tracking the AppendEntries messages of the given leader, and clears earlier tracking. */
    void watch(final int leader) {
        watched = leader;
        ledTo = 0;
        Arrays.fill(saidIndex, 0);
    }

    /** Returns a bit mask of the members to which the watched leader has sent AppendEntries since {@link #watch}. */
    long ledTo() {
        return ledTo;
    }

    /** Returns true if the watched leader has sent its log up to {@code index} to every follower, counting dropped messages too. */
    boolean hasSaid(final long index) {
        for (int to = 0; to < MEMBERS; to++) {
            if (to != watched && saidIndex[to] < index) {
                return false;
            }
        }
        return true;
    }

    /** Returns the latest leader if all other members, except an isolated one, have received its AppendEntries. Otherwise returns -1. */
    int leaderHeard() {
        final long others = (1L << MEMBERS) - 1 & ~(heardFrom < 0 ? 0 : 1L << heardFrom) & ~(silent < 0 ? 0 : 1L << silent);
        return heardFrom >= 0 && heardFrom != silent && others == (others & heardBy) ? heardFrom : -1;
    }

    private void onArrived(final int to, final Letter letter) {
        if (letter.type() == Message.APPEND && letter.term() >= heardTerm) {
            heardBy = letter.term() > heardTerm ? 1L << to : heardBy | 1L << to;
            heardTerm = letter.term();
            heardFrom = letter.from();
        }
    }

    private boolean carry(final Message message, final RecordRun records, final byte[] bytes) {
        final int from = message.from;
        final int to = message.to;
        if (from == watched && message.type == Message.APPEND) {
            ledTo |= 1L << to;
            saidIndex[to] = Math.max(saidIndex[to], message.logIndex + records.count());
        }
        final boolean isUnreachable = from == silent || to == silent || lines[to] == null;
        if (isUnreachable) {
            return true;
        }
        final boolean isBeyondLimit = records.count() > 0 && message.logIndex + records.count() > reachesIndex[to];
        if (isBeyondLimit) {
            return true;
        }
        if (lines[to].letters.size() >= LETTERS_MAX) {
            return false;
        }
        final long storeNs = message.type == Message.VOTE_RESPONSE ? Delays.draw(delays.storeNs(), random) : 0;
        final long takesNs = Delays.draw(delays.networkNs(), random) + storeNs;
        arrivesNs[from][to] = Math.max(arrivesNs[from][to], System.nanoTime() + takesNs);
        lines[to].letters.add(new Letter(arrivesNs[from][to], order++, message.type, from, message.term, bytes));
        return true;
    }

    /** The transport endpoint of one member. */
    private final class Line implements Transport {
        private final int self;
        private final MessageCodec codec;
        private final Queue<Letter> letters = new PriorityQueue<>(
            Comparator.comparingLong(Letter::atNs).thenComparingLong(Letter::order));
        private final UnsafeBuffer arrived = new UnsafeBuffer(ByteBuffer.allocateDirect(LETTER_BYTES_MAX));
        private final Message message = new Message();
        private final RecordRun run = new RecordRun();
        private long reachable;

        private Line(final int self, final long clusterId) {
            this.self = self;
            codec = new MessageCodec(clusterId);
        }

        @Override
        public int poll(final Receiver receiver, final int limit) {
            final long nowNs = System.nanoTime();
            int count = 0;
            while (count < limit && !letters.isEmpty() && letters.peek().atNs() - nowNs <= 0) {
                final Letter letter = letters.peek();
                onArrived(self, letter);
                arrived.putBytes(0, letter.bytes());
                if (codec.decode(arrived, 0, letter.bytes().length, message, run) && !receiver.onMessage(message, run)) {
                    return count;
                }
                letters.remove(letter);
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
            return carry(out, records, bytes);
        }

        @Override
        public void reach(final ClusterConfiguration configuration) {
            reachable = configuration.membership().members() & ~(1L << self);
        }

        @Override
        public long reachable() {
            return reachable;
        }

        @Override
        public int recordsBytesMax() {
            return RECORDS_BYTES_MAX;
        }

        @Override
        public int recordBytesMax() {
            return LETTER_BYTES_MAX - MessageCodec.PREFIX_LENGTH;
        }

        @Override
        public int doWork() {
            return 0;
        }

        @Override
        public void close() {
            letters.clear();
        }
    }
}

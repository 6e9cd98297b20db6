package io.cairn.bench.election;

import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.engine.raft.RaftSettings;
import io.cairn.engine.raft.Role;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;

/**
 * A single-threaded, deterministic simulation of five members, their disks and their network on virtual time. Messages are dropped only when a trial
 * asks for it, and messages between a pair of members stay in order.
 */
final class VirtualCluster {
    static final int MEMBERS = 5;
    /** Interval between a member's ticks once its election timer could have expired. Each member ticks at its own random offset. */
    private static final long TICK_NS = 100_000;
    private static final int IN_FLIGHT_MAX = 16;
    private static final long IN_FLIGHT_BYTES_MAX = 1_000;

    private final Random random;
    private final long timeoutMinNs;
    private final VirtualMember[] members = new VirtualMember[MEMBERS];
    private final long[] nextTickNs = new long[MEMBERS];
    private final long[][] lastArrivalNs = new long[MEMBERS][MEMBERS];
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::atNs).thenComparingLong(Event::sequence));
    private Delays delays = new Delays(0, 0);
    private long nowNs;
    private long nextSequence;
    private long leaderTerm;
    private long followerMask;

    /** A scheduled message delivery or disk completion for one member. */
    private record Event(long atNs, long sequence, VirtualMember member, Runnable action) {
    }

    VirtualCluster(final TimeoutRange range, final boolean isPreVote, final long seed) {
        random = new Random(seed);
        timeoutMinNs = range.minNs();
        for (int id = 0; id < MEMBERS; id++) {
            final RaftSettings settings = new RaftSettings()
                .electionTimeout(range.minNs(), range.maxNs())
                .heartbeat(range.heartbeatNs())
                .inFlight(IN_FLIGHT_MAX, IN_FLIGHT_BYTES_MAX)
                .preVote(isPreVote)
                .seed(random.nextLong());
            members[id] = new VirtualMember(id, Membership.of(0, 1, 2, 3, 4), settings, this);
            nextTickNs[id] = (long) (random.nextDouble() * TICK_NS);
        }
    }

    VirtualMember member(final int id) {
        return members[id];
    }

    long nowNs() {
        return nowNs;
    }

    Random random() {
        return random;
    }

    private void schedule(final long atNs, final VirtualMember member, final Runnable what) {
        events.add(new Event(atNs, nextSequence++, member, what));
    }

    /** Runs the action when a write to the member's disk that starts now has completed. */
    void afterDiskWrite(final VirtualMember member, final Runnable action) {
        schedule(nowNs + Delays.draw(delays.storeNs(), random), member, action);
    }

    void send(final Packet packet) {
        final Message message = packet.message();
        final VirtualMember to = members[message.to];
        if (message.logIndex + packet.count() > to.deliveryLimit && packet.count() > 0) {
            return;
        }
        final long atNs = Math.max(lastArrivalNs[message.from][message.to], nowNs + Delays.draw(delays.networkNs(), random));
        lastArrivalNs[message.from][message.to] = atNs;
        schedule(atNs, to, () -> {
            if (message.type == Message.APPEND) {
                followerMask = message.term > leaderTerm ? 1L << to.id : followerMask | (message.term == leaderTerm ? 1L << to.id : 0);
                leaderTerm = Math.max(leaderTerm, message.term);
            }
            to.receive(packet);
        });
    }

    /** Sets the network and disk delays, which are zero until this is called. */
    void delay(final Delays by) {
        delays = by;
    }

    /** Stops dropping log entries for all members. */
    void clearDeliveryLimits() {
        for (final VirtualMember member : members) {
            member.deliveryLimit = Long.MAX_VALUE;
        }
    }

    /**
     * Advances virtual time until the next member ticks or a leader handles an event.
     *
     * @return a bit mask of the members to which the tick sent AppendEntries, or 0 if there was no tick.
     */
    long step() {
        int next = 0;
        for (int id = 1; id < MEMBERS; id++) {
            next = nextTickNs[id] < nextTickNs[next] ? id : next;
        }
        while (!events.isEmpty() && events.peek().atNs() <= nextTickNs[next]) {
            final Event event = events.remove();
            nowNs = event.atNs();
            if (event.member().isRunning) {
                event.member().core.onTime(nowNs);
                event.action().run();
                event.member().processPending();
                if (event.member().core.role() == Role.LEADER) {
                    nextTickNs[event.member().id] = Math.min(nextTickNs[event.member().id], nowNs + TICK_NS);
                    return 0;
                }
            }
        }
        nowNs = nextTickNs[next];
        final VirtualMember member = members[next];
        if (!member.isRunning) {
            nextTickNs[next] = Long.MAX_VALUE;
            return 0;
        }
        member.core.onTime(nowNs);
        final long ledTo = member.processPending();
        nextTickNs[next] = nowNs + TICK_NS;
        if (member.core.role() != Role.LEADER) {
            nextTickNs[next] = Math.max(nextTickNs[next], member.campaignNs() + timeoutMinNs);
        }
        return ledTo;
    }

    /** Returns the current leader if all other running members have received its AppendEntries, and otherwise null. */
    VirtualMember leader() {
        long others = 0;
        VirtualMember leader = null;
        for (final VirtualMember member : members) {
            if (member.isRunning && member.core.role() == Role.LEADER && member.core.term() == leaderTerm) {
                leader = member;
            } else if (member.isRunning) {
                others |= 1L << member.id;
            }
        }
        return leader != null && others == (others & followerMask) ? leader : null;
    }
}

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
    private static final long LOOK_NS = 100_000;
    private static final int IN_FLIGHT_MAX = 16;
    private static final long IN_FLIGHT_BYTES_MAX = 1_000;

    private final Random random;
    private final long timeoutMinNs;
    private final VirtualMember[] members = new VirtualMember[MEMBERS];
    private final long[] lookNs = new long[MEMBERS];
    private final long[][] arrivedNs = new long[MEMBERS][MEMBERS];
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::atNs).thenComparingLong(Event::order));
    private Delays delays = new Delays(0, 0);
    private long nowNs;
    private long order;
    private long heardTerm;
    private long heardBy;

    /** A scheduled message delivery or disk completion for one member. */
    private record Event(long atNs, long order, VirtualMember member, Runnable what) {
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
            lookNs[id] = (long) (random.nextDouble() * LOOK_NS);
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
        events.add(new Event(atNs, order++, member, what));
    }

    private long disk() {
        return nowNs + Delays.draw(delays.storeNs(), random);
    }

    void store(final VirtualMember member) {
        schedule(disk(), member, member::onStored);
    }

    void cut(final VirtualMember member) {
        schedule(disk(), member, member::onCut);
    }

    void force(final VirtualMember member, final long index, final int generation) {
        schedule(disk(), member, () -> member.onForced(index, generation));
    }

    void send(final Packet packet) {
        final Message message = packet.message();
        final VirtualMember to = members[message.to];
        if (message.logIndex + packet.count() > to.reachesIndex && packet.count() > 0) {
            return;
        }
        final long atNs = Math.max(arrivedNs[message.from][message.to], nowNs + Delays.draw(delays.networkNs(), random));
        arrivedNs[message.from][message.to] = atNs;
        schedule(atNs, to, () -> {
            if (message.type == Message.APPEND) {
                heardBy = message.term > heardTerm ? 1L << to.id : heardBy | (message.term == heardTerm ? 1L << to.id : 0);
                heardTerm = Math.max(heardTerm, message.term);
            }
            to.receive(packet);
        });
    }

    /** Sets the network and disk delays, which are zero until this is called. */
    void delay(final Delays by) {
        delays = by;
    }

    /** Stops dropping log entries for all members. */
    void reachEverybody() {
        for (final VirtualMember member : members) {
            member.reachesIndex = Long.MAX_VALUE;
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
            next = lookNs[id] < lookNs[next] ? id : next;
        }
        while (!events.isEmpty() && events.peek().atNs() <= lookNs[next]) {
            final Event event = events.remove();
            nowNs = event.atNs();
            if (event.member().isRunning) {
                event.member().core.onTime(nowNs);
                event.what().run();
                event.member().act();
                if (event.member().core.role() == Role.LEADER) {
                    lookNs[event.member().id] = Math.min(lookNs[event.member().id], nowNs + LOOK_NS);
                    return 0;
                }
            }
        }
        nowNs = lookNs[next];
        final VirtualMember member = members[next];
        if (!member.isRunning) {
            lookNs[next] = Long.MAX_VALUE;
            return 0;
        }
        member.core.onTime(nowNs);
        final long ledTo = member.act();
        lookNs[next] = nowNs + LOOK_NS;
        if (member.core.role() != Role.LEADER) {
            lookNs[next] = Math.max(lookNs[next], member.stoodNs() + timeoutMinNs);
        }
        return ledTo;
    }

    /** Returns the current leader if all other running members have received its AppendEntries, and otherwise null. */
    VirtualMember leader() {
        long others = 0;
        VirtualMember leader = null;
        for (final VirtualMember member : members) {
            if (member.isRunning && member.core.role() == Role.LEADER && member.core.term() == heardTerm) {
                leader = member;
            } else if (member.isRunning) {
                others |= 1L << member.id;
            }
        }
        return leader != null && others == (others & heardBy) ? leader : null;
    }
}

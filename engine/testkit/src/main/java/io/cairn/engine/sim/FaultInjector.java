package io.cairn.engine.sim;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.raft.Message;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * Injects faults at critical moments: a crash right after a vote or acknowledgement, the loss of a newly elected leader, and a power loss of all
 * members right after a client reply. It also injects request floods and bit flips on running members. Single-threaded.
 */
final class FaultInjector {
    private static final long MS = 1_000_000L;
    private static final long PARTITION_MAX_NS = 1_000 * MS;
    private static final int FLOOD_LINKS = 8;
    private static final int LINK_REQUESTS_MAX = 40;
    private static final int FLOOD_KEYS = 12;
    private static final int FLOOD_VALUE_LENGTH = 600;
    private static final int NONE = -1;

    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final SimulatedNetwork network;
    private final ClusterInvariants invariants;
    private final FaultMix mix;
    private final MachineUnderTest machine;
    private final SplittableRandom random;
    private final SplittableRandom schedule;
    private final Timeline timeline;
    private final RandomStreams streams;
    private final Coverage coverage;
    private final UnsafeBuffer text = new UnsafeBuffer(new byte[16 + FLOOD_VALUE_LENGTH]);
    private final Bytes key = new Bytes();
    private final Bytes value = new Bytes();
    private boolean isStopped;
    /** Message-triggered faults are suppressed until this time. */
    private final long quietUntilNs;
    private int pendingCrashId = NONE;
    private String pendingCrashReason;
    private boolean isPowerLossDue;
    private long powerLossAtNs;
    private long floodAtNs;
    private long bitRotAtNs;
    private long pageFlipAtNs;
    private long readErrorAtNs;
    private long healAtNs = Long.MAX_VALUE;

    FaultInjector(
        final SimulatedCluster.Shared shared, final SimulatedCluster cluster, final SimulatedNetwork network, final SplittableRandom random,
        final long quietUntilNs) {
        this.quietUntilNs = quietUntilNs;
        this.cluster = cluster;
        this.network = network;
        this.random = random;
        schedule = random.split();
        invariants = cluster.invariants;
        mix = cluster.mix;
        members = shared.members();
        timeline = shared.timeline();
        streams = shared.random();
        coverage = shared.coverage();
        powerLossAtNs = nextFaultNs(mix.moments().blackoutMeanNs());
        machine = shared.machine();
        floodAtNs = nextFaultNs(machine.takesExtraLoad() ? mix.bounds().floodMeanNs() : 0);
        bitRotAtNs = nextFaultNs(mix.bounds().rotMeanNs());
        pageFlipAtNs = nextFaultNs(mix.hasPageDamage() ? mix.cache().pageFlipMeanNs() : 0);
        readErrorAtNs = nextFaultNs(mix.hasPageDamage() ? mix.cache().readErrorMeanNs() : 0);
    }

    private long nextFaultNs(final long meanNs) {
        return meanNs == 0 ? Long.MAX_VALUE : timeline.readClock() + 1 + schedule.nextLong(2 * meanNs);
    }

    private boolean shouldInject(final double probability) {
        return !isStopped && pendingCrashId == NONE && probability > 0 && timeline.readClock() >= quietUntilNs && random.nextDouble() < probability;
    }

    /**
     * Inspects a message that a member is about to send, and may schedule the sender's crash. Returns false if the sender crashes before sending it.
     */
    boolean onSent(final Message message) {
        if (pendingCrashId == message.from) {
            return false;
        }
        final boolean isNewLeader = message.type == Message.APPEND && !message.isRepairingLeader && invariants.hardStateChecker().leader(
            message.term) < 0;
        if (isNewLeader && shouldInject(mix.moments().youngLeader())) {
            return onNewLeader(message);
        }
        invariants.onSent(message);
        final boolean isVote = message.type == Message.VOTE || message.type == Message.VOTE_RESPONSE && message.isGranted;
        if (isVote && shouldInject(mix.moments().afterVote())) {
            scheduleCrash(message.from, "dies after a vote", Coverage.Event.DEATH_AFTER_A_VOTE);
        } else if (message.type == Message.APPEND_RESPONSE && shouldInject(mix.moments().afterAcknowledgement())) {
            scheduleCrash(message.from, "dies after an acknowledgement", Coverage.Event.DEATH_AFTER_AN_ACKNOWLEDGEMENT);
        }
        return true;
    }

    /** Crashes or isolates a new leader that has appended its first entry, just before or after it sends that entry (Raft paper, figure 8). */
    private boolean onNewLeader(final Message message) {
        final boolean isHeard = random.nextBoolean();
        if (isHeard) {
            invariants.onSent(message);
        }
        if (random.nextBoolean()) {
            scheduleCrash(message.from, "dies as a young leader", Coverage.Event.DEATH_OF_A_YOUNG_LEADER);
            return isHeard;
        }
        for (int other = 0; other < members.size(); other++) {
            network.setLinkDown(message.from, other, true);
            network.setLinkDown(other, message.from, true);
        }
        healAtNs = timeline.readClock() + random.nextLong(PARTITION_MAX_NS);
        coverage.add(Coverage.Event.CUT_OF_A_YOUNG_LEADER);
        timeline.event("member " + message.from + " is cut off as a young leader of term " + message.term);
        return isHeard;
    }

    private void scheduleCrash(final int id, final String how, final Coverage.Event event) {
        pendingCrashId = id;
        pendingCrashReason = how;
        coverage.add(event);
    }

    /** Called after a member's step. Crashes the member if a message sent during that step triggered a crash. */
    void onWork() {
        if (pendingCrashId != NONE) {
            final int id = pendingCrashId;
            pendingCrashId = NONE;
            if (members.get(id).isUp()) {
                cluster.crash(members.get(id), random.nextBoolean(), pendingCrashReason);
            }
        }
    }

    /** Called after a client receives a reply. Cuts the power to all members if a blackout is pending. */
    void onClientReply() {
        if (isPowerLossDue && !isStopped) {
            isPowerLossDue = false;
            coverage.add(Coverage.Event.BLACKOUT);
            timeline.event("blackout");
            members.stream().filter(SimulatedMember::isUp).forEach(member -> cluster.crash(member, true, "dies with all others"));
        }
    }

    /** Injects all timed faults that are due. */
    void injectDueFaults() {
        final long nowNs = timeline.readClock();
        if (nowNs >= powerLossAtNs) {
            powerLossAtNs = nextFaultNs(mix.moments().blackoutMeanNs());
            isPowerLossDue |= cluster.beginFault() && cluster.isBootstrapped();
        }
        if (nowNs >= healAtNs) {
            healAtNs = Long.MAX_VALUE;
            network.restoreLinks();
            timeline.event("all links are repaired");
        }
        if (nowNs >= floodAtNs) {
            floodAtNs = nextFaultNs(mix.bounds().floodMeanNs());
            if (cluster.beginFault()) {
                flood(members.get(streams.current().nextInt(members.size())), streams.current());
            }
        }
        if (nowNs >= bitRotAtNs) {
            bitRotAtNs = nextFaultNs(mix.bounds().rotMeanNs());
            final boolean isDue = cluster.beginFault();
            final SimulatedMember member = members.get(streams.current().nextInt(members.size()));
            if (isDue && member.isUp() && member.storage().injectBitRot(streams.current())) {
                timeline.event("bits flip on the disk of member " + member.id());
            }
        }
        if (nowNs >= pageFlipAtNs) {
            pageFlipAtNs = nextFaultNs(mix.cache().pageFlipMeanNs());
            damagePages(false);
        }
        if (nowNs >= readErrorAtNs) {
            readErrorAtNs = nextFaultNs(mix.cache().readErrorMeanNs());
            damagePages(true);
        }
    }

    private void damagePages(final boolean isUnreadable) {
        if (cluster.beginFault()) {
            final List<SimulatedMember> weak = members.stream().filter(SimulatedMember::hasUnreliableDisk).toList();
            final SimulatedMember member = weak.get(streams.current().nextInt(weak.size()));
            if (member.isUp() && member.storage().damagePages(streams.current(), isUnreadable)) {
                timeline.event("pages of member " + member.id() + (isUnreadable ? " cannot be read" : " have flipped bits"));
            }
        }
    }

    /** Overloads a member with commands from clients that do not wait for replies. */
    private void flood(final SimulatedMember member, final SplittableRandom faultRandom) {
        if (!member.isAwake() || !member.engine().isServing()) {
            return;
        }
        coverage.add(Coverage.Event.FLOOD);
        for (int link = 0; link < FLOOD_LINKS; link++) {
            try (AsyncKeyValue client = member.engine().newClient()) {
                long correlationId = 0;
                for (int i = 0; i < LINK_REQUESTS_MAX && correlationId >= 0; i++) {
                    correlationId = machine.isKeyValue() ? sendPut(client, faultRandom) : sendCommand(client, faultRandom);
                }
                if (correlationId == ReplyStatus.BACK_PRESSURED) {
                    coverage.add(Coverage.Event.RING_FULL);
                }
            }
        }
        timeline.event("a flood of requests to member " + member.id());
    }

    private long sendPut(final AsyncKeyValue client, final SplittableRandom faultRandom) {
        final int keyLength = text.putStringWithoutLengthAscii(0, "f" + faultRandom.nextInt(FLOOD_KEYS));
        text.putLong(8, faultRandom.nextLong());
        final long ttlMs = mix.variant().isPermanentKeys() ? NO_EXPIRY : 1 + faultRandom.nextInt(2_000);
        return client.put(0, key.wrap(text, 0, keyLength), value.wrap(text, 8, FLOOD_VALUE_LENGTH), ttlMs);
    }

    private long sendCommand(final AsyncKeyValue client, final SplittableRandom faultRandom) {
        final byte[] command = machine.floodCommand(faultRandom);
        return command == null ? ReplyStatus.CLOSED : client.command(new UnsafeBuffer(command), 0, command.length);
    }

    /** Stops injecting message-triggered faults and blackouts. */
    void end() {
        isStopped = true;
    }
}

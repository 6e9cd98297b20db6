package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RunningTime;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The control and log publications to every member of the configuration, and to every peer outside the configuration that has
 * introduced itself. If a member's name resolves to a new address, its links are reopened there. Owned by the Sequencer thread.
 */
final class PeerLinks {
    private static final long RESOLVE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** A member counts as silent after this long without a hello, which is eight hello intervals. */
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(2);

    private final int selfId;
    private final TransportChannels channels;
    private final IntConsumer onUnlinked;
    private final PeerLink[] control = new PeerLink[Membership.MEMBERS_MAX];
    private final PeerLink[] log = new PeerLink[Membership.MEMBERS_MAX];
    /** For each member, the resolved address that its links use, and the endpoint from which it was resolved. */
    private final String[] linkedAddresses = new String[Membership.MEMBERS_MAX];
    private final String[] linkedEndpoints = new String[Membership.MEMBERS_MAX];
    /** For each member, the time of its last hello, and of its last hello that confirmed that it receives this member's messages. */
    private final long[] lastHelloNs = new long[Membership.MEMBERS_MAX];
    private final long[] lastConfirmedNs = new long[Membership.MEMBERS_MAX];
    /** Null while there is no media driver. */
    private Aeron aeron;
    private final RunningTime runningTime;
    private long nowNs;
    private long resolvedNs;
    private long linkedMembers;
    private long members;
    private long nonMembers;
    private long heardMembers;
    /** Immutable, and replaced only when it changes. */
    private Map<String, String> reachedAddresses = Map.of();

    /** @param onUnlinked receives the id of each member whose links are closed. */
    PeerLinks(final int selfId, final TransportChannels channels, final IntConsumer onUnlinked, final long nowNs) {
        this.selfId = selfId;
        this.channels = channels;
        this.onUnlinked = onUnlinked;
        this.nowNs = nowNs;
        runningTime = new RunningTime(SILENCE_NS / 4, nowNs);
        resolvedNs = nowNs;
        Arrays.fill(lastHelloNs, nowNs);
        Arrays.fill(lastConfirmedNs, nowNs);
    }

    /** Closes all links and reopens them with the given Aeron client, unless it is null. */
    void attach(final Aeron client) {
        link(0);
        aeron = client;
        relink();
    }

    void configure(final ClusterConfiguration configuration) {
        long wanted = 0;
        for (long rest = configuration.membership().members() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (isReachable(id, configuration.endpoint(id))) {
                wanted |= 1L << id;
            }
        }
        members = wanted;
        relink();
    }

    /** See {@link Transport#linkNonMember}. */
    void linkNonMember(final int id, final String endpoint) {
        if (id == selfId || isConfigured(id)) {
            return;
        }
        final String address = endpoint == null || endpoint.isEmpty() ? null : endpoint;
        final boolean isKnown = (nonMembers & 1L << id) != 0 && (address == null || address.equals(channels.endpoint(id)));
        if (!isKnown && isReachable(id, address)) {
            nonMembers |= 1L << id;
            relink();
        }
    }

    /** Sets the member's endpoint, or returns false if it is unusable. It comes from a peer or an operator, so it may be malformed. */
    private boolean isReachable(final int id, final String endpoint) {
        try {
            return channels.endpoint(id, endpoint);
        } catch (final IllegalArgumentException ex) {
            return false;
        }
    }

    private void relink() {
        if (aeron != null) {
            link(members | nonMembers);
        }
    }

    private void link(final long wanted) {
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final long bit = 1L << id;
            final String address = (wanted & bit) == 0 ? null : addressOf(id);
            if ((linkedMembers & bit) != 0 && !linkedAddresses[id].equals(address)) {
                control[id].close();
                log[id].close();
                control[id] = null;
                log[id] = null;
                onUnlinked.accept(id);
                linkedMembers &= ~bit;
            }
            if (address != null && (linkedMembers & bit) == 0) {
                linkedAddresses[id] = address;
                linkedEndpoints[id] = channels.endpoint(id);
                control[id] = new PeerLink(aeron, channels.controlChannel(id), channels.controlStreamId(id));
                log[id] = new PeerLink(aeron, channels.logChannel(id), channels.logStreamId(id));
                linkedMembers |= bit;
            }
        }
    }

    /**
     * Returns the address to link to. A member that confirms receiving this member's messages keeps its address, whatever DNS says; otherwise its
     * name is resolved again. A connected publication does not prove enough, because another member may now listen at that address.
     */
    private String addressOf(final int id) {
        return isReached(id) && Objects.equals(linkedEndpoints[id], channels.endpoint(id)) ? linkedAddresses[id] : channels.resolvedAddress(id);
    }

    private boolean isReached(final int id) {
        return isConnected(id) && nowNs - lastConfirmedNs[id] < SILENCE_NS;
    }

    private boolean isReachedByName(final int id) {
        return !channels.isSharedMemory() && isConfigured(id) && isReached(id) && !linkedAddresses[id].equals(linkedEndpoints[id]);
    }

    /** Allocates only if an address has changed. */
    private void updateReachedAddresses() {
        int count = 0;
        boolean isChanged = false;
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            if (isReachedByName(id)) {
                count++;
                isChanged |= !linkedAddresses[id].equals(reachedAddresses.get(linkedEndpoints[id]));
            }
        }
        if (isChanged || count != reachedAddresses.size()) {
            reachedAddresses = IntStream.range(0, Membership.MEMBERS_MAX).filter(this::isReachedByName).boxed()
                .collect(Collectors.toUnmodifiableMap(id -> linkedEndpoints[id], id -> linkedAddresses[id], (first, second) -> first));
        }
    }

    Map<String, String> reachedAddresses() {
        return reachedAddresses;
    }

    /** Refreshes addresses and maintains the publications. Returns the amount of work done. */
    int doWork(final long timeNs) {
        nowNs = runningTime.advance(timeNs);
        if (nowNs - resolvedNs > RESOLVE_INTERVAL_NS) {
            resolvedNs = nowNs;
            relink();
            updateReachedAddresses();
        }
        int work = 0;
        for (long rest = linkedMembers; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final boolean hasFallenSilent = (heardMembers & 1L << id) != 0 && isSilent(id);
            control[id].setPeerSilent(hasFallenSilent);
            log[id].setPeerSilent(hasFallenSilent);
            work += control[id].doWork(nowNs) + log[id].doWork(nowNs);
        }
        return work;
    }

    void onHello(final Hello hello) {
        heardMembers |= 1L << hello.from;
        lastHelloNs[hello.from] = nowNs;
        lastConfirmedNs[hello.from] = hello.isReceiverSilent ? lastConfirmedNs[hello.from] : nowNs;
    }

    /** Returns true if no hello has arrived from the member within {@link #SILENCE_NS}. */
    boolean isSilent(final int id) {
        return nowNs - lastHelloNs[id] >= SILENCE_NS;
    }

    boolean isConfigured(final int id) {
        return (members & 1L << id) != 0;
    }

    boolean isConnected(final int id) {
        return log[id] != null && log[id].isConnected() && control[id].isConnected();
    }

    /** Returns the bit set of the members that have links. */
    long linkedMembers() {
        return linkedMembers;
    }

    /** Returns the live array of control links, indexed by member id, with null for members without a link. */
    PeerLink[] control() {
        return control;
    }

    /** Returns the live array of log links, indexed by member id, with null for members without a link. */
    PeerLink[] log() {
        return log;
    }

    TransportChannels channels() {
        return channels;
    }
}

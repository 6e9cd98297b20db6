package io.cairn.bench.election;

import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.engine.raft.Outcome;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.RaftLog;
import io.cairn.engine.raft.RaftSettings;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;

/**
 * A simulated member that drives the production Raft core on virtual time. Its log stores only the entries' terms, which are all that an election
 * depends on. Disk operations complete after a delay scheduled by {@link VirtualCluster}.
 */
final class VirtualMember implements RaftLog {
    private static final int ENTRIES_MAX = 4_096;

    final int id;
    final RaftCore core;
    boolean isRunning = true;
    /** The network drops messages that would deliver entries after this index to this member. */
    long deliveryLimit = Long.MAX_VALUE;
    private final VirtualCluster cluster;
    private final Membership membership;
    private final Message outgoing = new Message();
    private final Queue<Packet> deferredPackets = new ArrayDeque<>();
    private long[] terms = new long[16];
    private int lastLogIndex;
    private int generation;
    private long campaignNs;
    private boolean isStoring;
    private boolean isTruncating;

    VirtualMember(final int id, final Membership membership, final RaftSettings settings, final VirtualCluster cluster) {
        this.id = id;
        this.cluster = cluster;
        this.membership = membership;
        core = new RaftCore(id, settings, this);
        core.start(0, RaftCore.NONE, 0, 0, 0, 0, 0);
    }

    @Override
    public Membership configuration() {
        return membership;
    }

    @Override
    public long configurationIndex() {
        return 0;
    }

    @Override
    public long firstIndex() {
        return 1;
    }

    @Override
    public long termAt(final long index) {
        return index < 0 || index > lastLogIndex ? UNKNOWN : terms[(int) index];
    }

    @Override
    public long termStart(final long index) {
        long start = index;
        while (start > 0 && terms[(int) start - 1] == terms[(int) index]) {
            start--;
        }
        return start;
    }

    private void append(final long term) {
        if (lastLogIndex + 1 == ENTRIES_MAX) {
            throw new IllegalStateException("a trial with more than " + ENTRIES_MAX + " entries: it should have been over");
        }
        lastLogIndex++;
        terms = lastLogIndex < terms.length ? terms : Arrays.copyOf(terms, terms.length * 2);
        terms[lastLogIndex] = term;
    }

    /** Appends an entry as leader and starts its fsync. */
    void propose() {
        append(core.term());
        core.log().onAppended(lastLogIndex);
        startSync(lastLogIndex, generation);
    }

    void receive(final Packet packet) {
        if (!deferredPackets.isEmpty() || !tryDeliver(packet)) {
            deferredPackets.add(packet);
        }
    }

    /** Passes a message to the Raft core. Returns false if the message must be retried later. */
    private boolean tryDeliver(final Packet packet) {
        final int outcome = core.onMessage(packet.message(), packet);
        if (outcome == Outcome.APPEND) {
            for (long index = core.log().appendFrom(); index <= core.log().appendTo(); index++) {
                append(packet.term((int) (index - packet.message().logIndex - 1)));
            }
            core.log().onEntriesAppended(lastLogIndex, terms[lastLogIndex], termStart(lastLogIndex));
            startSync(lastLogIndex, generation);
        } else if (outcome == Outcome.TRUNCATE && !isTruncating) {
            isTruncating = true;
            cluster.afterDiskWrite(this, this::onTruncated);
        }
        return outcome != Outcome.BUSY && outcome != Outcome.TRUNCATE;
    }

    private void deliverDeferred() {
        while (!deferredPackets.isEmpty() && tryDeliver(deferredPackets.peek())) {
            deferredPackets.remove();
        }
    }

    /** Called when the hard state (term and vote) has been persisted. */
    void onStored() {
        isStoring = false;
        core.onHardStatePersisted(core.term(), core.vote());
        deliverDeferred();
    }

    /** Starts an fsync of the log up to {@code index}. */
    private void startSync(final long index, final int ofGeneration) {
        cluster.afterDiskWrite(this, () -> core.log().onDurable(index, ofGeneration));
    }

    /** Called when the truncation of the log's tail has completed. */
    void onTruncated() {
        isTruncating = false;
        generation++;
        lastLogIndex = (int) core.log().truncateFrom() - 1;
        core.log().onTruncated(lastLogIndex, terms[lastLogIndex], generation);
        deliverDeferred();
    }

    /** Returns when this member last campaigned. Its election timer restarted then, and cannot expire before the minimum timeout has passed. */
    long campaignNs() {
        return campaignNs;
    }

    /**
     * Starts the disk writes and sends the messages that the Raft core has pending. Returns a bit mask of the members that were sent AppendEntries.
     */
    long processPending() {
        if (core.isHardStatePending() && !isStoring) {
            isStoring = true;
            campaignNs = id == core.vote() ? cluster.nowNs() : campaignNs;
            cluster.afterDiskWrite(this, this::onStored);
        }
        if (core.isNoOpDue()) {
            propose();
        }
        long led = 0;
        for (int to = 0; to < VirtualCluster.MEMBERS; to++) {
            while (core.nextMessage(to, outgoing)) {
                led |= outgoing.type == Message.APPEND ? 1L << to : 0;
                campaignNs = outgoing.type == Message.PRE_VOTE ? cluster.nowNs() : campaignNs;
                final boolean hasEntry = outgoing.type == Message.APPEND && core.sendableIndex() > outgoing.logIndex;
                core.onSent(outgoing, outgoing.logIndex + (hasEntry ? 1 : 0), hasEntry ? 1 : 0);
                final Message copy = new Message().copyFrom(outgoing);
                cluster.send(hasEntry ? new Packet(copy, terms[(int) outgoing.logIndex + 1]) : new Packet(copy));
            }
        }
        return led;
    }
}

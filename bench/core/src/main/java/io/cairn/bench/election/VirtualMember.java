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
    long reachesIndex = Long.MAX_VALUE;
    private final VirtualCluster cluster;
    private final Membership membership;
    private final Message out = new Message();
    private final Queue<Packet> waiting = new ArrayDeque<>();
    private long[] terms = new long[16];
    private int last;
    private int generation;
    private long stoodNs;
    private boolean isStoring;
    private boolean isCutting;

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
        return index < 0 || index > last ? UNKNOWN : terms[(int) index];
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
        if (last + 1 == ENTRIES_MAX) {
            throw new IllegalStateException("a trial with more than " + ENTRIES_MAX + " entries: it should have been over");
        }
        last++;
        terms = last < terms.length ? terms : Arrays.copyOf(terms, terms.length * 2);
        terms[last] = term;
    }

    /** Appends an entry as leader and starts its fsync. */
    void propose() {
        append(core.term());
        core.log().onAppended(last);
        cluster.force(this, last, generation);
    }

    void receive(final Packet packet) {
        if (!waiting.isEmpty() || !isTaken(packet)) {
            waiting.add(packet);
        }
    }

    /** Passes a message to the Raft core. Returns false if the message must be retried later. */
    private boolean isTaken(final Packet packet) {
        final int outcome = core.onMessage(packet.message(), packet);
        if (outcome == Outcome.APPEND) {
            for (long index = core.log().appendFrom(); index <= core.log().appendTo(); index++) {
                append(packet.term((int) (index - packet.message().logIndex - 1)));
            }
            core.log().onEntriesAppended(last, terms[last], termStart(last));
            cluster.force(this, last, generation);
        } else if (outcome == Outcome.TRUNCATE && !isCutting) {
            isCutting = true;
            cluster.cut(this);
        }
        return outcome != Outcome.BUSY && outcome != Outcome.TRUNCATE;
    }

    private void takeWaiting() {
        while (!waiting.isEmpty() && isTaken(waiting.peek())) {
            waiting.remove();
        }
    }

    /** Called when the hard state (term and vote) has been persisted. */
    void onStored() {
        isStoring = false;
        core.onPromiseStored(core.term(), core.vote());
        takeWaiting();
    }

    /** Called when an fsync of the log up to {@code index} has completed. */
    void onForced(final long index, final int ofGeneration) {
        core.log().onDurable(index, ofGeneration);
    }

    /** Called when the truncation of the log's tail has completed. */
    void onCut() {
        isCutting = false;
        generation++;
        last = (int) core.log().truncateFrom() - 1;
        core.log().onTruncated(last, terms[last], generation);
        takeWaiting();
    }

    /** Returns when this member last campaigned. Its election timer restarted then, and cannot expire before the minimum timeout has passed. */
    long stoodNs() {
        return stoodNs;
    }

    /**
     * Starts the disk writes and sends the messages that the Raft core has pending. Returns a bit mask of the members that were sent AppendEntries.
     */
    long act() {
        if (core.isPromisePending() && !isStoring) {
            isStoring = true;
            stoodNs = id == core.vote() ? cluster.nowNs() : stoodNs;
            cluster.store(this);
        }
        if (core.isNoOpDue()) {
            propose();
        }
        long led = 0;
        for (int to = 0; to < VirtualCluster.MEMBERS; to++) {
            while (core.fill(to, out)) {
                led |= out.type == Message.APPEND ? 1L << to : 0;
                stoodNs = out.type == Message.PRE_VOTE ? cluster.nowNs() : stoodNs;
                final boolean hasEntry = out.type == Message.APPEND && core.sendableIndex() > out.logIndex;
                core.sent(out, out.logIndex + (hasEntry ? 1 : 0), hasEntry ? 1 : 0);
                final Message copy = new Message().copyFrom(out);
                cluster.send(hasEntry ? new Packet(copy, terms[(int) out.logIndex + 1]) : new Packet(copy));
            }
        }
        return led;
    }
}

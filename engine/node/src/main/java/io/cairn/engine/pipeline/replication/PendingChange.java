package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.MemberChange;

import java.util.List;
import java.util.function.ObjIntConsumer;

/** A requested membership change that has not been proposed or rejected yet. Owned by the Sequencer's thread. */
public final class PendingChange {
    /** The result code for an invalid or unsafe change. It differs from all {@link io.cairn.engine.raft.Proposal} constants. */
    public static final int REFUSED = -1;

    private final List<Edit> edits;
    private final boolean force;
    private final ObjIntConsumer<String> callback;
    /** Until this time the change may wait for members to respond. Set when the change is queued. */
    private long deadlineNs;

    /**
     * One addition, removal or promotion within a membership change.
     *
     * @param action one of the constants of {@link MemberChange}.
     * @param endpoint the HOST:PORT of a new member; empty for other actions.
     */
    public record Edit(int action, int id, String endpoint) {
    }

    /**
     * @param force true to proceed even if a new member does not respond or the change would lose the quorum.
     * @param callback receives a message for the operator and a result code: a {@link io.cairn.engine.raft.Proposal} constant or {@link #REFUSED}.
     */
    public PendingChange(final List<Edit> edits, final boolean force, final ObjIntConsumer<String> callback) {
        this.edits = List.copyOf(edits);
        this.force = force;
        this.callback = callback;
    }

    List<Edit> edits() {
        return edits;
    }

    boolean isForced() {
        return force;
    }

    /** Returns true if this change may replace an uncommitted one. */
    boolean mayWithdraw() {
        return force || edits.stream().anyMatch(edit -> edit.action() == MemberChange.ABANDON);
    }

    void deadlineNs(final long value) {
        deadlineNs = value;
    }

    long deadlineNs() {
        return deadlineNs;
    }

    void answer(final int code, final String text) {
        callback.accept(text, code);
    }
}

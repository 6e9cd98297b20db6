package io.cairn.engine.admin;

import java.util.List;

/**
 * An administrative request to one member.
 *
 * @param operation one of the constants of this class.
 * @param member the target of a leadership transfer; −1 for the most up-to-date member.
 * @param force true to add members even if they do not respond.
 */
public record AdminRequest(int operation, int member, long index, boolean force, List<Edit> edits) {
    /** Requests the member's status and log positions. */
    public static final int STATUS = 1;
    /** Asks the leader to log a marker entry, at which every member computes its digest. */
    public static final int MARK = 2;
    /** Requests the member's digest at a marker entry. The reply is sent once the digest is computed. */
    public static final int DIGEST = 3;
    /** Asks the leader to change the membership. */
    public static final int CHANGE = 4;
    /** Asks the leader to transfer leadership. */
    public static final int TRANSFER = 5;
    /** Requests a snapshot. The reply is sent once the snapshot is published. */
    public static final int SNAPSHOT = 6;
    /** Starts a compaction. The reply is immediate, and has the same form as for {@link #COMPACTION}. */
    public static final int COMPACT = 7;
    /**
     * Requests the progress of a compaction. While it runs, the reply is {@code TRY_AGAIN}, with the bytes written in {@code index} and the expected
     * total in {@code digest}. Afterwards it is {@code OK}, with the disk usage before in {@code index} and after in {@code digest}.
     */
    public static final int COMPACTION = 8;

    /**
     * One step of a membership change.
     *
     * @param action a constant of {@link io.cairn.engine.cluster.membership.MemberChange}.
     * @param endpoint the HOST:PORT of a new member; otherwise empty.
     */
    public record Edit(int action, int id, String endpoint) {
    }

    public static AdminRequest withOperation(final int operation) {
        return new AdminRequest(operation, -1, 0, false, List.of());
    }

    public static AdminRequest digest(final long index) {
        return new AdminRequest(DIGEST, -1, index, false, List.of());
    }

    /** Returns a request to transfer leadership to the given member; −1 selects the most up-to-date one. */
    public static AdminRequest transfer(final int member) {
        return new AdminRequest(TRANSFER, member, 0, false, List.of());
    }

    /**
     * Returns a request to change the membership.
     *
     * @param force true to add members even if they do not respond.
     */
    public static AdminRequest change(final List<Edit> edits, final boolean force) {
        return new AdminRequest(CHANGE, -1, 0, force, List.copyOf(edits));
    }
}

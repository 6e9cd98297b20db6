package io.cairn.engine.raft;

/**
 * Lets the leader detect a follower whose data directory was reverted to an older copy. Such a follower has the same incarnation and an intact log,
 * but lacks entries that it has acknowledged in this term. Its rejections look stale, so replication to it would never resume.
 *
 * <p>The proof is a rejection with three properties:
 * <ol>
 * <li>It has {@link Message#lacksEntry}: when it was sent, the follower lacked the entry, and neither damage nor an unclean stop explained that.</li>
 * <li>The follower has acknowledged that entry.</li>
 * <li>It echoes a ReadIndex round that began after that acknowledgement had arrived. So it was sent after the acknowledgement, however long any
 * message was delayed.</li>
 * </ol>
 *
 * <p>The leader then forgets the follower's progress, which is always safe. It cannot undo what the follower has forgotten: an entry that was
 * committed with its acknowledgement is on one disk fewer until it is sent again.
 */
final class RevertedPeers {
    /** A round is started only after this many suspicious rejections in a row, because single ones are usually just delayed. */
    private static final int REJECTIONS_MIN = 3;

    private final Reads reads;
    /** By member id, the suspicious rejections since the member last confirmed its match index. That index has not changed since. */
    private final int[] rejectionCounts = new int[Membership.MEMBERS_MAX];
    /** By member id, the first round that proves a rejection to be recent. Valid once there are {@link #REJECTIONS_MIN} rejections. */
    private final long[] proofRounds = new long[Membership.MEMBERS_MAX];
    /** Bit mask of the members that were detected since the last {@link #take}. */
    private long detected;

    RevertedPeers(final Reads reads) {
        this.reads = reads;
    }

    /** Called when a member acknowledges its match index or a later one, and when its progress is reset. */
    void clear(final int id) {
        rejectionCounts[id] = 0;
    }

    /** Returns true if the rejection proves that its sender has lost acknowledged entries. */
    boolean onRejected(final Message rejection, final long matchIndex) {
        final int id = rejection.from;
        if (!rejection.lacksEntry || rejection.rejectedIndex > matchIndex) {
            return false;
        }
        if (rejectionCounts[id] < REJECTIONS_MIN) {
            rejectionCounts[id]++;
            proofRounds[id] = reads.round() + 1;
        }
        if (rejectionCounts[id] < REJECTIONS_MIN) {
            return false;
        }
        if (rejection.readRound < proofRounds[id]) {
            reads.requestRound(proofRounds[id]);
            return false;
        }
        detected |= 1L << id;
        return true;
    }

    long take() {
        final long taken = detected;
        detected = 0;
        return taken;
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.raft.Membership;

import java.util.concurrent.TimeUnit;

/**
 * Tracks from which index each advancing peer needs the log. Every step of a peer, in a snapshot transfer or in the log, renews its claim for a
 * bounded time. Nothing here is durable: a claim that is lost costs the peer a snapshot. Owned by the Snapshotter.
 */
final class CatchUpRetention {
    private static final long STALL_MAX_NS = TimeUnit.SECONDS.toNanos(60);
    /** A receiver reports no progress while it verifies and restores a snapshot. It is given the time that this takes at 1 MB/s. */
    private static final long RESTORE_NS_PER_BYTE = 1_000;

    /** For each peer, the first index that it needs, or 0, and when that claim expires. */
    private final long[] neededIndex = new long[Membership.MEMBERS_MAX];
    private final long[] expiryNs = new long[Membership.MEMBERS_MAX];
    /** For each peer, the match index and the position in a transfer that were seen last. */
    private final long[] seenMatchIndex = new long[Membership.MEMBERS_MAX];
    private final long[] seenPosition = new long[Membership.MEMBERS_MAX];

    void onTransferBegun(final int peer, final long snapshotIndex, final long nowNs) {
        neededIndex[peer] = snapshotIndex + 1;
        expiryNs[peer] = nowNs + STALL_MAX_NS;
        seenPosition[peer] = -1;
    }

    /** @param stateBytes the size of the state that the peer will restore. */
    void onTransferAcknowledged(final int peer, final long position, final long stateBytes, final long nowNs) {
        if (position != seenPosition[peer]) {
            seenPosition[peer] = position;
            expiryNs[peer] = nowNs + STALL_MAX_NS + stateBytes * RESTORE_NS_PER_BYTE;
        }
    }

    /** The claim also outlasts a failed transfer, which may resume, or of which only the last answer was lost. */
    void onTransferEnded(final int peer, final long nowNs) {
        expiryNs[peer] = nowNs + STALL_MAX_NS;
    }

    /**
     * Follows a peer to which no snapshot is being sent. It may stall for twice as long as it has been behind, up to the limit. So a long catch-up
     * survives an outage, while a peer that fails when it is up to date has only the trailing log.
     *
     * @param matchIndex 0 if it is unknown.
     * @param behindNs for how long the peer has lacked committed entries without a break.
     */
    void onReplicated(final int peer, final long matchIndex, final long behindNs, final long nowNs) {
        if (matchIndex != 0 && matchIndex != seenMatchIndex[peer]) {
            seenMatchIndex[peer] = matchIndex;
            neededIndex[peer] = matchIndex + 1;
            expiryNs[peer] = nowNs + Math.min(STALL_MAX_NS, 2 * behindNs);
        }
    }

    /** Returns the lowest index of at least {@code indexMin} from which a peer needs the log, or {@link Long#MAX_VALUE} if there is none. */
    long neededFrom(final long indexMin, final long nowNs) {
        long from = Long.MAX_VALUE;
        for (int peer = 0; peer < neededIndex.length; peer++) {
            if (neededIndex[peer] >= Math.max(1, indexMin) && nowNs - expiryNs[peer] < 0) {
                from = Math.min(from, neededIndex[peer]);
            }
        }
        return from;
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.LogRetention;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a peer that could catch up from the log gets a snapshot, because that is cheaper. Replication continues beside the transfer, so a
 * failed one loses nothing. Each transfer replaces several times its size in entries, so transfers repeat only while the peer is slower than the
 * writes. Nothing here is durable. Owned by the Snapshotter.
 *
 * <p>A peer is slow if it ends two rounds of a second in a row lacking more than twice what it received in the round. A slow peer gets a snapshot if
 * the entries that it lacks exceed four times the state, plus {@link #IN_FLIGHT_BYTES}. Within the trailing log, it gets one only if commits have
 * waited for a whole round.
 */
final class CatchUpChoice {
    private static final long ROUND_NS = TimeUnit.SECONDS.toNanos(1);
    /** One slow round may be a pause of the peer. */
    private static final int SLOW_ROUNDS_MIN = 2;
    private static final int ROUNDS_AFTER_FAILURE = 30;
    /** A snapshot must also be written and restored, and shares the path with the entries. */
    private static final int SNAPSHOT_COST_FACTOR = 4;
    /** This much of the log may be on its way already. */
    private static final long IN_FLIGHT_BYTES = 4 << 20;

    private final EffectiveConfiguration configuration;
    private final NodeStorage storage;
    private final WriteAheadLog log;
    private final SnapshotStore store;
    private final PipelinePositions positions;
    /** For each peer, when its round began, and its match index and the log's last index then. The match index is 0 before the first round. */
    private final long[] roundStartNs = new long[Membership.MEMBERS_MAX];
    private final long[] roundMatchIndex = new long[Membership.MEMBERS_MAX];
    private final long[] roundLastIndex = new long[Membership.MEMBERS_MAX];
    /** For each peer, the rounds in a row after which it lacked more than twice what it had received in them. Negative after a failure. */
    private final int[] slowRounds = new int[Membership.MEMBERS_MAX];
    /** For each peer, the index that its snapshot must include, or 0 if it is to get none. */
    private final long[] wantedIndex = new long[Membership.MEMBERS_MAX];

    CatchUpChoice(final EffectiveConfiguration configuration, final NodeStorage storage, final PipelinePositions positions) {
        this.configuration = configuration;
        this.storage = storage;
        this.positions = positions;
        log = storage.log();
        store = storage.snapshots();
    }

    /**
     * Follows a peer to which no snapshot is being sent. A round ends only if the peer has advanced, so one that is down gets no snapshot.
     *
     * @param matchIndex 0 unless this member is replicating its log to the peer.
     * @return true if a snapshot must now be taken for the peer.
     */
    boolean onReplicated(final int peer, final long matchIndex, final long nowNs) {
        if (matchIndex == 0 || roundMatchIndex[peer] == 0) {
            wantedIndex[peer] = 0;
            slowRounds[peer] = Math.min(0, slowRounds[peer]);
            beginRound(peer, matchIndex, nowNs);
        }
        if (matchIndex == roundMatchIndex[peer] || nowNs - roundStartNs[peer] < ROUND_NS) {
            return false;
        }
        final long committed = positions.committed.get();
        final boolean isSlow = committed - matchIndex > 2 * (matchIndex - roundMatchIndex[peer]);
        final boolean doCommitsWait = committed < roundLastIndex[peer];
        slowRounds[peer] = isSlow ? slowRounds[peer] + 1 : 0;
        beginRound(peer, matchIndex, nowNs);

        final long stateIndex = positions.stateIndex();
        if (wantedIndex[peer] != 0 || slowRounds[peer] < SLOW_ROUNDS_MIN || !isSnapshotCheaper(matchIndex, stateIndex)) {
            return false;
        }
        // A snapshot leaves a gap in the peer's change streams. Within the trailing log, only writes that wait are worth that.
        wantedIndex[peer] = doCommitsWait || isBeforeTrailingLog(matchIndex + 1) ? stateIndex : 0;
        return wantedIndex[peer] > store.newestIndex();
    }

    /** Returns true if the newest snapshot is to be sent. The costs are compared again, as only now is the size of a machine's own storage known. */
    boolean isSnapshotDue(final int peer, final long matchIndex) {
        if (wantedIndex[peer] == 0 || store.newestIndex() < wantedIndex[peer]) {
            return false;
        }
        if (!isSnapshotCheaper(matchIndex, store.newestIndex())) {
            wantedIndex[peer] = 0;
        }
        return wantedIndex[peer] != 0;
    }

    void onTransferEnded(final int peer, final boolean isDone) {
        roundMatchIndex[peer] = 0;
        slowRounds[peer] = isDone ? 0 : -ROUNDS_AFTER_FAILURE;
    }

    private void beginRound(final int peer, final long matchIndex, final long nowNs) {
        roundStartNs[peer] = nowNs;
        roundMatchIndex[peer] = matchIndex;
        roundLastIndex[peer] = positions.appended.get();
    }

    private boolean isSnapshotCheaper(final long matchIndex, final long snapshotIndex) {
        final long bytesMax = (log.recordBytesAfter(matchIndex) - log.recordBytesAfter(snapshotIndex) - IN_FLIGHT_BYTES) / SNAPSHOT_COST_FACTOR;
        final long liveBytes = (long)storage.state().tables().arena().pageSize() * positions.space.charges.livePages;
        return liveBytes < bytesMax && store.newest().map(store::chainBytes).orElse(0L) < bytesMax;
    }

    private boolean isBeforeTrailingLog(final long index) {
        final long compactableIndex = LogRetention.compactableIndex(configuration, log, store.releasableIndex(), store.newestIndex());
        return log.sizeBytesBefore(compactableIndex) - log.sizeBytesBefore(index) > configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES);
    }
}

package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.clock.LogClock;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.mailbox.TransferMailbox;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.MemberHealth;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.pipeline.replication.Replicator;
import io.cairn.engine.pipeline.replication.SnapshotInstallation;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.PeerProgress;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.Role;
import io.cairn.engine.storage.NodeState;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/** Runs replication, snapshot installation and health checks within the duty cycle of a cluster member. Owner: the Sequencer. */
record ClusterPeers(
    MemberCore member,
    Replicator replicator,
    SnapshotInstallation installations,
    MemberHealth health,
    UpgradeEntries upgrades,
    DivergenceEntries divergence,
    TransferMailbox transfers,
    SyncerRequests syncer,
    HardStateWriter hardState,
    LogTail tail,
    LogClock logClock,
    QueryForwarder queries)
    implements Peers {
    private static final int LONG_BATCH_ENTRIES = 16;
    /** A leader that is short of disk space stops retaining log entries for a follower that lags by more than this. */
    private static final long FOLLOWER_LAG_MAX_NS = TimeUnit.SECONDS.toNanos(10);

    @Override
    public int advanceInstallation() {
        return installations.doWork();
    }

    @Override
    public NodeState takeInstalled(final long committed) {
        final NodeState installed = installations.takeInstalled();
        if (installed != null && committed == 0 && installations.wasLogReset()) {
            replicator.resetLogTime();
        }
        return installed;
    }

    @Override
    public boolean isLogBusy() {
        return installations.isLogBusy();
    }

    @Override
    public int runNetwork() {
        return replicator.runNetwork();
    }

    @Override
    public int receive() {
        int work = replicator.receive();
        tail.refresh();
        work += hardState.doWork();
        if (!member.core.acceptsCommands()) {
            logClock.advanceTo(replicator.repairedTimestampMs());
            tail.timestampMs(logClock.timestampMs());
        }
        queries.publishReads();
        final Membership due = configurationDue();
        return due == null ? work : work + appendConfiguration(due);
    }

    @Override
    public int send(final long committed, final Position applied) {
        final int sent = replicator.send();
        return sent > 0 && committed - applied.get() >= LONG_BATCH_ENTRIES ? sent + replicator.runNetwork() : sent;
    }

    @Override
    public int onTime(final long nowNs) {
        return replicator.onTime(nowNs);
    }

    @Override
    public void publishStatus(final long nowNs, final long runningNs) {
        final RaftCore core = member.core;
        final int selfId = member.settings.selfId();
        transfers.exchange(core, selfId, runningNs);
        health.onTime(runningNs, nowNs);
        long index = Long.MAX_VALUE;
        long closeIndex = Long.MAX_VALUE;
        for (long rest = core.role() == Role.LEADER ? core.membership().members() & ~(1L << selfId) : 0; rest != 0; rest &= rest - 1) {
            final PeerProgress peer = core.peer(Long.numberOfTrailingZeros(rest));
            index = Math.min(index, peer.match() + 1);
            closeIndex = peer.hasCaughtUpSince(runningNs - FOLLOWER_LAG_MAX_NS) ? Math.min(closeIndex, peer.match() + 1) : closeIndex;
        }
        syncer.followersNeedFrom(index);
        syncer.currentFollowersNeedFrom(closeIndex);
    }

    @Override
    public int appendDue(final long nowNs) {
        return upgrades.appendDue(replicator.machines(), nowNs) + divergence.onTime(nowNs);
    }

    @Override
    public boolean hasDamageChanged() {
        return replicator.hasDamageChanged();
    }

    @Override
    public long bulkTrafficCount() {
        return replicator.bulkTrafficCount();
    }

    @Override
    public String notice() {
        return health.notice();
    }

    @Override
    public MemberCondition condition() {
        return health.condition();
    }

    @Override
    public boolean isChangeBlocked() {
        return health.isChangeBlocked();
    }

    @Override
    public void changeMembership(final PendingChange change) {
        replicator.queueChange(change);
    }

    @Override
    public void close() {
        replicator.close();
    }

    /**
     * Returns the membership to log, or null. Besides membership changes, the first leader logs the bootstrap configuration so that all members agree
     * on it. It is logged again if a sole member's address has changed or the feature level can be raised.
     */
    private Membership configurationDue() {
        final boolean mustLogCurrent = member.core.servesReads() && (member.configurations.index() == 0 || replicator.isConfigurationOutdated());
        return mustLogCurrent ? member.configurations.current().membership() : member.core.configurationDue();
    }

    private int appendConfiguration(final Membership membership) {
        final ClusterConfiguration configuration = replicator.completeConfiguration(member.configurations.current().withMembership(membership));
        final UnsafeBuffer bytes = new UnsafeBuffer(ConfigurationCodec.encode(configuration));
        if (tail.appendControl(RecordDescriptor.CONFIGURATION, 0, bytes, bytes.capacity()) == 0) {
            return 0;
        }
        replicator.adoptConfiguration(tail.lastIndex(), configuration);
        return 1;
    }
}

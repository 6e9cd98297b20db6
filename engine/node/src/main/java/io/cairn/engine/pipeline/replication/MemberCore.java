package io.cairn.engine.pipeline.replication;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.WriteAheadLog;

/**
 * Creates this member's Raft core from the recovered log and snapshot, and bundles it with the member's settings, storage and configuration. Owned by
 * the Sequencer's thread once that has started.
 */
public final class MemberCore {
    public final MemberSettings settings;
    public final NodeStorage storage;
    public final WriteAheadLog log;
    final LogTerms logTerms;
    public final Configurations configurations;
    public final RaftCore core;
    public final SyncBarrier syncBarrier;
    /** Unused on a single node. */
    public final PeerRoutes routes;
    /** The monotonic time at which the member started. */
    final long startNs;
    private final ClusterConfiguration restoredConfiguration;
    /** True from an append of this leader that found the disk full until it next publishes an entry. */
    public boolean isLogFull;

    private MemberCore(final MemberSettings settings, final NodeStorage storage, final long startNs) {
        this.settings = settings;
        this.storage = storage;
        this.startNs = startNs;
        log = storage.log();
        syncBarrier = new SyncBarrier(log);
        final ClusterConfiguration ofSnapshot = snapshotConfiguration();
        final ClusterConfiguration stored = ofSnapshot == null ? settings.initial() : ofSnapshot;
        restoredConfiguration = settings.transport() == null ? withSingleNodeSettings(stored) : stored;
        configurations = new Configurations(log, restoredConfiguration, ofSnapshot == null ? 0 : storage.appliedIndex());
        if (settings.transport() == null) {
            // The log of a member's checkpoint ends with a configuration at the level of its source.
            configurations.adopt(configurations.index(), withSingleNodeSettings(configurations.current()));
        }
        if (storage.needsSnapshot()) {
            configurations.onGap();
        }
        if (keepsJoinedClusterId(configurations.current().membership())) {
            configurations.joinCluster(settings.initial().clusterId());
        }
        checkOwner(configurations.current().membership());
        if (storage.needsSnapshot() && configurations.current().membership().members() == 1L << settings.selfId()) {
            // Either there is no peer to send a snapshot, or the missing entries added members, in which case this one must not elect itself.
            throw new EngineException(storage.describeGap() + "; if this member has peers, start it with an empty directory instead");
        }
        logTerms = new LogTerms(log, configurations, storage.appliedIndex(), storage.state().term());
        core = new RaftCore(settings.selfId(), settings.raftSettings(), logTerms);
        routes = new PeerRoutes(core, configurations, settings);
    }

    /**
     * Starts the Raft core as a follower, from the state on disk.
     *
     * @param storage must be open and recovered.
     * @throws EngineException if the data directory belongs to another member.
     */
    public static MemberCore start(final MemberSettings settings, final NodeStorage storage, final long startNs) {
        final MemberCore member = new MemberCore(settings, storage, startNs);
        member.start();
        return member;
    }

    /**
     * Adds a single node's history id and feature level to the configuration that its snapshots record. They come from the data directory, because a
     * single node logs no configuration entries.
     */
    private ClusterConfiguration withSingleNodeSettings(final ClusterConfiguration stored) {
        return stored.withSingleHistoryId(storage.singleHistoryId())
            .withFeatureLevel(Math.max(stored.featureLevel(), storage.singleFeatureLevel()));
    }

    private void start() {
        core.repair().setEndLost(log.repairs().isEndLost());
        final long lastIndex = log.lastIndex();
        final long lastTerm = lastIndex == storage.appliedIndex() ? storage.state().term() : log.lastTerm();
        core.start(
            Math.max(log.stableStore().term(), lastTerm),
            log.stableStore().vote(),
            lastIndex,
            lastTerm,
            storage.knownCommitIndex(),
            WriteAheadLog.generation(log.appendedPosition()),
            startNs);
        // Verifying a log, and marking the votes of an unverified one, are features of a level.
        final boolean isSupported = configurations.current().featureLevel() >= FeatureLevel.RULES || !configurations.isKnown();
        if (settings.transport() != null && isSupported && log.repairs().isUnverified()) {
            core.markLogUnverified();
        }
    }

    /** Returns the encoded configuration as of the restored state, for the next snapshot, or null if the directory belongs to no cluster yet. */
    public byte[] stateConfiguration() {
        return settings.bootstrap() == null ? ConfigurationCodec.encode(restoredConfiguration) : null;
    }

    /**
     * Returns true if this member joined with an empty directory and must keep the cluster id stored at that time, because its log may still carry an
     * older one. Once the newest configuration lists this incarnation, its id applies instead, because the cluster may have been recovered since.
     */
    private boolean keepsJoinedClusterId(final Membership newest) {
        return settings.incarnation() != 0 && settings.initial().clusterId() != 0 &&
            settings.initial().membership().incarnation(settings.selfId()) == 0 &&
            newest.incarnation(settings.selfId()) != settings.incarnation();
    }

    /**
     * Returns the configuration in the restored snapshot, or null if there is none. A member also gets null for a snapshot from before the bootstrap,
     * such as a single node's. The first configuration is then in the bootstrap file, or the cluster is not bootstrapped yet.
     */
    private ClusterConfiguration snapshotConfiguration() {
        return storage.snapshotConfiguration()
            .filter(configuration -> configuration.clusterId() != 0 || settings.incarnation() == 0)
            .orElse(null);
    }

    /** Refuses to run a member's data directory under another member id, or as a single node. */
    private void checkOwner(final Membership membership) {
        final int selfId = settings.selfId();
        if (settings.transport() == null) {
            if (membership.members() != 1L << selfId) {
                throw new EngineException(
                    "the directory belongs to a member of a cluster (" + membership + "): run it with 'cairn node', or ask the cluster");
            }
            return;
        }
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            if (settings.incarnation() != 0 && id != selfId && membership.incarnation(id) == settings.incarnation()) {
                throw new EngineException("the directory belongs to member " + id + " and not to member " + selfId + ": start it as that one");
            }
        }
    }
}

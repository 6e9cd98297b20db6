package io.cairn.engine.cluster.replication;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftCore;
import io.cairn.wal.WriteAheadLog;

/**
 * The protocol core of this member, with what it was started from: who the member is, its log, and the configuration that log and snapshot say.
 * Owner: the Sequencer's thread, once that runs.
 */
public final class MemberCore {
    public final MemberSettings settings;
    public final NodeStorage storage;
    public final WriteAheadLog log;
    final LogTerms logTerms;
    public final Configurations configurations;
    public final RaftCore core;
    public final SyncBarrier syncBarrier;
    /** Monotonic time. */
    final long startNs;
    private final ClusterConfiguration ofState;

    private MemberCore(final MemberSettings settings, final NodeStorage storage, final long startNs) {
        this.settings = settings;
        this.storage = storage;
        this.startNs = startNs;
        log = storage.log();
        syncBarrier = new SyncBarrier(log);
        final ClusterConfiguration ofSnapshot = ofSnapshot();
        final ClusterConfiguration stored = ofSnapshot == null ? settings.initial() : ofSnapshot;
        ofState = settings.transport() == null ? ofSingleNode(stored) : stored;
        configurations = new Configurations(log, ofState, ofSnapshot == null ? 0 : storage.appliedIndex());
        if (storage.needsSnapshot()) {
            configurations.onGap();
        }
        if (isTakenUp(configurations.current().membership())) {
            configurations.belongTo(settings.initial().clusterId());
        }
        checkOwner(configurations.current().membership());
        if (storage.needsSnapshot() && configurations.current().membership().members() == 1L << settings.selfId()) {
            // Either nobody can send a snapshot, or the missing entries added members and this one must not elect itself.
            throw new EngineException(storage.describeGap() + "; if this member has peers, start it with an empty directory instead");
        }
        logTerms = new LogTerms(log, configurations);
        core = new RaftCore(settings.selfId(), settings.raftSettings(), logTerms);
    }

    /**
     * @param settings who this node is among others.
     * @param storage  opened, and restored.
     * @param startNs  monotonic time.
     * @return a follower that goes on from what is on disk.
     * @throws EngineException where the directory is another member's.
     */
    public static MemberCore start(final MemberSettings settings, final NodeStorage storage, final long startNs) {
        final MemberCore member = new MemberCore(settings, storage, startNs);
        member.start();
        return member;
    }

    /** A single node logs no configuration entries: its directory says what its snapshots are to record. */
    private ClusterConfiguration ofSingleNode(final ClusterConfiguration stored) {
        return stored.withSingleHistoryId(storage.singleHistoryId())
            .withFeatureLevel(Math.max(stored.featureLevel(), storage.singleFeatureLevel()));
    }

    private void start() {
        core.repair().endLost(log.repairs().isEndLost());
        final long lastIndex = log.lastIndex();
        final long lastTerm = lastIndex == storage.appliedIndex() ? storage.state().term() : log.lastTerm();
        core.start(
            Math.max(log.stableStore().term(), lastTerm),
            log.stableStore().vote(),
            lastIndex,
            lastTerm,
            storage.committedFloor(),
            WriteAheadLog.generation(log.appendedPosition()),
            startNs);
        // Older releases can neither verify a log nor tell the votes of an unverified one from others.
        final boolean isSupported = configurations.current().featureLevel() >= FeatureLevel.RULES || !configurations.isKnown();
        if (settings.transport() != null && isSupported && log.repairs().isUnverified()) {
            core.distrustLog();
        }
    }

    /** @return who the members are as of the restored state, for the next snapshot; null where the directory belongs to no cluster yet. */
    public byte[] stateConfiguration() {
        return settings.bootstrap() == null ? ConfigurationCodec.encode(ofState) : null;
    }

    /**
     * A cluster took this directory up, and its log may name another one so far. Where its newest configuration knows this very directory, that says
     * it: it was recovered since.
     */
    private boolean isTakenUp(final Membership newest) {
        return settings.incarnation() != 0 && settings.initial().clusterId() != 0 &&
            settings.initial().membership().incarnation(settings.selfId()) == 0 &&
            newest.incarnation(settings.selfId()) != settings.incarnation();
    }

    /**
     * A snapshot from before the cluster was founded, one of a single node for example, names none: what it was founded with stands in a file of its
     * own then, or it is still to be founded.
     */
    private ClusterConfiguration ofSnapshot() {
        return storage.restoreReport().loaded()
            .map(loaded -> ConfigurationCodec.decode(loaded.manifest().configuration()))
            .filter(configuration -> configuration.clusterId() != 0 || settings.incarnation() == 0)
            .orElse(null);
    }

    /** A directory of one member must not be run as another, nor on its own. */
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

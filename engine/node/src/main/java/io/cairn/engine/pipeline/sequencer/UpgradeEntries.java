package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.Configurations;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.PeerMachines;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.raft.RaftCore;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Logs the entries that upgrade the rules for applying commands: the state machine version and, on a single node, the feature level. A single node
 * puts them into its term's no-op. A cluster's leader logs a tick once every member implements a newer version. Owner: the Sequencer.
 *
 * <p>Crash argument: the rules change only when such an entry is applied, and they are stored in the state, so snapshots and replays agree on the
 * rules for every entry. A truncated entry has no effect, and the next leader logs its own. A duplicate has no effect either. In a cluster the entry
 * follows the configuration that sets feature level 2, at which older releases stop.
 */
final class UpgradeEntries {
    /** The longest that commands wait for a version upgrade, which normally takes a commit or two. If the log is full, they then get its error. */
    private static final long PENDING_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    private final RaftCore core;
    private final Configurations configurations;
    private final PipelinePositions positions;
    private final LogTail tail;
    private final int ownVersion;
    private final UnsafeBuffer payload = new UnsafeBuffer(new byte[EntryDescriptor.RULES_LENGTH]);
    /** The term and the version of the last upgrade that this member logged as leader; 0 if there was none. */
    private long loggedTerm;
    private int loggedVersion;
    /** True if the last {@link #appendDue} had an upgrade to log and could not. That has been so since {@link #dueSinceNs}. */
    private boolean isDue;
    private long dueSinceNs;
    /** True while {@link #isDue} has been true for less than {@link #PENDING_MAX_NS}. */
    private boolean isPending;

    UpgradeEntries(final MemberCore member, final PipelinePositions positions, final LogTail tail) {
        this.positions = positions;
        this.tail = tail;
        core = member.core;
        configurations = member.configurations;
        ownVersion = member.storage.state().machine().version();
    }

    /** Appends a single node's no-op. Returns 1 on success, and otherwise 0. */
    int appendSingleNodeNoOp() {
        final int level = configurations.current().featureLevel();
        final boolean isRaising = level >= FeatureLevel.RULES && isStateOutdated(level);
        return isRaising ? append(RecordDescriptor.NO_OP, level, ownVersion) : tail.appendControl(RecordDescriptor.NO_OP, 0);
    }

    private boolean isStateOutdated(final int level) {
        return level > positions.stateFeatureLevel.get() || ownVersion > positions.machineVersion.get();
    }

    /** Appends a version upgrade if this member leads and all members support it. Returns 1 if it was appended, and otherwise 0. */
    int appendDue(final PeerMachines peers, final long nowNs) {
        dueSinceNs = isDue ? dueSinceNs : nowNs;
        isDue = false;
        isPending = false;
        if (ownVersion == 0 || !core.acceptsCommands()) {
            return 0;
        }
        final int common = peers.commonVersion(configurations.current().membership().members(), nowNs);
        if (common <= positions.machineVersion.get() || loggedTerm == core.term() && common <= loggedVersion) {
            return 0;
        }
        final int level = configurations.current().featureLevel();
        if (level < FeatureLevel.RULES || append(RecordDescriptor.TICK, level, common) == 0) {
            isDue = true;
            isPending = nowNs - dueSinceNs < PENDING_MAX_NS;
            return 0;
        }
        loggedTerm = core.term();
        loggedVersion = common;
        return 1;
    }

    /** Returns true while commands must wait for a version upgrade to be logged, so that a new cluster applies none under version 0. */
    boolean isPending() {
        return isPending && core.acceptsCommands();
    }

    private int append(final int type, final int level, final int version) {
        final int length = EntryDescriptor.encodeRules(payload, level, version);
        return tail.appendControl(type, EntryDescriptor.FLAG_RULES, payload, length);
    }
}

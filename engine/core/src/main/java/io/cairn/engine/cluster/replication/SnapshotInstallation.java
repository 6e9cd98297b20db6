package io.cairn.engine.cluster.replication;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.storage.NodeState;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.InstallHandover;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.RaftLog;
import io.cairn.engine.raft.Role;
import io.cairn.wal.WriteAheadLog;

/**
 * The Sequencer's part in installing a snapshot of another member: whether it is needed, that nothing is appended while the log is being reset, and
 * what the protocol core is told. Owner: the Sequencer's thread.
 *
 * <p>Two cases (dissertation, figure 5.3). The log holds the snapshot's last entry, index and term: only the state is exchanged, and the suffix
 * stays. Otherwise everything in the log is of another history or behind the snapshot: the log is reset to it. From the moment the Applier is told
 * to exchange the state until the log continues it, the core takes nothing, so what is committed cannot move in between.
 *
 * <p>Order: the state is exchanged before the log is reset, so that the Applier never looks for entries that are gone. A crash anywhere is the
 * matter of the intent that was written before the snapshot was published.
 */
public final class SnapshotInstallation {
    private final RaftCore core;
    private final LogTerms logTerms;
    private final WriteAheadLog log;
    private final Configurations configurations;
    private final InstallHandover handover;
    private final SyncerRequests syncerRequests;
    private final UnappliedCommands unapplied;
    private final PipelinePositions positions;
    private final Replicator replicator;
    private final Wakeup applierWakeup;
    private boolean logBusy;
    private boolean resetRequested;
    private boolean wasLogReset;
    private NodeState installed;

    /**
     * @param member     whose log continues the snapshot.
     * @param replicator rests meanwhile.
     * @param unapplied  what the snapshot covers.
     * @param positions  of the agents.
     * @param syncer     resets the log.
     * @param applier    exchanges the state.
     */
    public SnapshotInstallation(
        final MemberCore member,
        final Replicator replicator,
        final UnappliedCommands unapplied,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final ApplierRequests applier) {
        this.replicator = replicator;
        this.unapplied = unapplied;
        this.positions = positions;
        core = member.core;
        log = member.log;
        logTerms = member.logTerms;
        configurations = member.configurations;
        syncerRequests = syncer;
        handover = applier.install();
        applierWakeup = applier.wakeup();
    }

    /** @return true while nothing may be appended, taken or sent. */
    public boolean isLogBusy() {
        return logBusy;
    }

    /** @return the state that is in use since the last call, or null. */
    public NodeState takeInstalled() {
        final NodeState taken = installed;
        installed = null;
        return taken;
    }

    /** @return whether the last installation discarded the log, instead of keeping the entries after the snapshot. */
    public boolean wasLogReset() {
        return wasLogReset;
    }

    /** @return amount of work done. */
    public int doWork() {
        final long state = handover.state();
        if (state == InstallHandover.OFFERED) {
            return decide(handover.next());
        }
        if (state == InstallHandover.UNNEEDED) {
            logBusy = false;
            handover.declined();
            return 1;
        }
        return state == InstallHandover.SWAPPED ? continueLog(handover.next()) : 0;
    }

    private int decide(final NodeState next) {
        // A log that does not know what it continues takes no entries until it is reset.
        final boolean needsReset = core.lastTerm() == RaftLog.UNKNOWN && next.index() == log.lastIndex();
        if (core.commitIndex() >= next.index() && !needsReset) {
            if (log.firstIndex() > next.index() + 1) {
                handover.declined();
            } else {
                swap();
            }
            return 1;
        }
        if (core.role() == Role.LEADER && !core.repair().isRepairingLeader() || core.isBusy() || core.term() < next.term()) {
            // A leader has what is committed and will know; a promise or a cut under way ends soon; the term comes with the next message.
            return 0;
        }
        logBusy = true;
        swap();
        return 1;
    }

    private void swap() {
        wasLogReset = false;
        handover.swap();
        applierWakeup.signal();
    }

    private int continueLog(final NodeState next) {
        if (!logBusy) {
            unapplied.refuse(handover.appliedBefore() + 1, next.index());
            if (configurations.closeGap(next.index(), ConfigurationCodec.decode(next.manifest().configuration()))) {
                core.log().onConfigurationAppended();
                replicator.onInstalled();
            }
            return finish(next);
        }
        if (resetRequested) {
            if (!syncerRequests.reset.isDone()) {
                return 0;
            }
            resetRequested = false;
        } else if (log.lastIndex() >= next.index() && log.termAt(next.index()) == next.term()) {
            unapplied.refuse(handover.appliedBefore() + 1, next.index());
        } else {
            unapplied.refuse(handover.appliedBefore() + 1, log.lastIndex());
            replicator.releaseCursors();
            resetRequested = true;
            wasLogReset = true;
            syncerRequests.reset.submit(new SyncerRequests.LastIncluded(next.index(), next.term(), next.chain()));
            return 1;
        }
        final long position = log.appendedPosition();
        final long last = WriteAheadLog.index(position);
        core.repair().endLost(log.repairs().isEndLost());
        configurations.installed(next.index(), ConfigurationCodec.decode(next.manifest().configuration()));
        core.log().onSnapshotInstalled(next.index(), last, log.lastTerm(), WriteAheadLog.generation(position));
        positions.appended.set(last);
        replicator.onInstalled();
        logBusy = false;
        return finish(next);
    }

    private int finish(final NodeState next) {
        logTerms.covered(next.index());
        installed = next;
        handover.installed();
        return 1;
    }
}

package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.InstallHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.RaftLog;
import io.cairn.engine.raft.Role;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.WriteAheadLog;

/**
 * The Sequencer's part in installing a snapshot from another member. It decides whether the snapshot is needed, blocks appends while the log is
 * reset, and notifies the Raft core. Owned by the Sequencer's thread.
 *
 * <p>There are two cases (dissertation, figure 5.3). If the log contains the snapshot's last entry with the same term, only the state is replaced and
 * the later entries are kept. Otherwise the log has diverged or ends before the snapshot, and is reset to start after it. The core gets no messages
 * from the request to swap the state until the log continues the snapshot, so the commit index cannot move in between.
 *
 * <p>The state is swapped before the log is reset, so that the Applier never reads entries that are gone. A crash at any step is recovered through
 * the {@code InstallIntent}, which is written before the snapshot is published.
 *
 * <p><b>Discarding the log.</b> A member whose log does not continue its state can neither apply nor compact that log. If it leaves no room for a
 * peer's snapshot, the same two cases are carried out <i>before</i> the snapshot arrives:
 * <ol>
 * <li>If the log contains the snapshot's last entry, only committed entries up to it are deleted. The log's end, which decides votes and
 * acknowledgements, stays as it is.</li>
 * <li>Otherwise the log is reset. Each discarded entry is either in the peer's snapshot or can never commit, and the new end is a committed entry. So
 * the member votes for nobody who lacks a committed entry that it had acknowledged, and acknowledges nothing uncommitted that it does not hold.</li>
 * </ol>
 * Both steps are crash-safe in the log, and need no intent: they leave what damage to an installed snapshot would. The member votes and appends, but
 * applies nothing, and campaigns only if its log names the members. It gives up only its copy of entries that a peer has just offered as a snapshot.
 */
public final class SnapshotInstallation {
    private final RaftCore core;
    private final NodeStorage storage;
    private final LogTerms logTerms;
    private final WriteAheadLog log;
    private final Configurations configurations;
    private final InstallHandover handover;
    private final SyncerRequests syncerRequests;
    private final UnappliedCommands unapplied;
    private final PipelinePositions positions;
    private final Replicator replicator;
    private final Wakeup applierWakeup;
    /** True from requesting a swap that may need a log reset until the log continues the snapshot, or the Applier declines it. */
    private boolean logBusy;
    /** True from submitting a reset to the Syncer until it is seen to be done. It implies {@link #logBusy}. */
    private boolean isResetting;
    /** True from asking the Syncer to discard a prefix of the log until that is seen to be done. */
    private boolean isDiscardingPrefix;
    /** True if the latest installation has requested a reset. */
    private boolean wasLogReset;
    /** The state that was installed and not yet passed on by {@link #takeInstalled}, or null. */
    private NodeState installed;

    /**
     * @param unapplied fails the pending commands whose entries the snapshot replaces.
     * @param syncer resets the log.
     * @param applier swaps the state.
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
        storage = member.storage;
        log = member.log;
        logTerms = member.logTerms;
        configurations = member.configurations;
        syncerRequests = syncer;
        handover = applier.install();
        applierWakeup = applier.wakeup();
    }

    /** Returns true while an installation is in progress, during which the Sequencer must not append entries or exchange Raft messages. */
    public boolean isLogBusy() {
        return logBusy;
    }

    /** Returns the state installed since the last call, or null if there is none. */
    public NodeState takeInstalled() {
        final NodeState taken = installed;
        installed = null;
        return taken;
    }

    /** Returns true if the last installation discarded the log, instead of keeping the entries after the snapshot. */
    public boolean wasLogReset() {
        return wasLogReset;
    }

    /** Advances a pending installation by one step. Returns the amount of work done. */
    public int doWork() {
        final SnapshotManifest missing = handover.discardUpTo;
        if (missing != null) {
            return discardLog(missing);
        }
        final long state = handover.state();
        if (state == InstallHandover.OFFERED) {
            return acceptOrDecline(handover.next());
        }
        if (state == InstallHandover.UNNEEDED) {
            logBusy = false;
            handover.declined();
            return 1;
        }
        return state == InstallHandover.SWAPPED ? continueLog(handover.next()) : 0;
    }

    private int acceptOrDecline(final NodeState next) {
        // A log that has lost the term of its last entry accepts no appends until it is reset, so it needs the snapshot even if that index is
        // committed.
        final boolean needsReset = core.lastTerm() == RaftLog.UNKNOWN && next.index() == log.lastIndex();
        if (core.commitIndex() >= next.index() && !needsReset) {
            if (log.firstIndex() > next.index() + 1) {
                handover.declined();
            } else {
                requestSwap();
            }
            return 1;
        }
        if (!mayReplaceLog(next.manifest())) {
            return 0;
        }
        logBusy = true;
        requestSwap();
        return 1;
    }

    /**
     * Returns false if the caller must try again later. A leader has all committed entries and will soon learn that they are committed; a hard state
     * write or truncation ends soon; and the snapshot's term arrives with the next message.
     */
    private boolean mayReplaceLog(final SnapshotManifest snapshot) {
        final boolean isActiveLeader = core.role() == Role.LEADER && !core.repair().isRepairingLeader();
        return !isActiveLeader && !core.isBusy() && core.term() >= snapshot.term();
    }

    private void requestSwap() {
        wasLogReset = false;
        handover.requestSwap();
        applierWakeup.signal();
    }

    private int continueLog(final NodeState next) {
        if (!logBusy) {
            unapplied.failRange(handover.appliedBefore() + 1, next.index());
            if (configurations.closeGap(next.index(), ConfigurationCodec.decode(next.manifest().configuration()))) {
                core.log().onConfigurationAppended();
                replicator.onInstalled();
            }
            return finish(next);
        }
        if (isResetting) {
            if (!syncerRequests.reset.isDone()) {
                return 0;
            }
        } else if (logContains(next.manifest())) {
            unapplied.failRange(handover.appliedBefore() + 1, next.index());
        } else {
            return beginReset(next.manifest(), handover.appliedBefore());
        }
        onLogContinued(next.manifest());
        return finish(next);
    }

    /** Discards the log up to a peer's snapshot that this member does not have. The class comment says why that is safe. */
    private int discardLog(final SnapshotManifest snapshot) {
        if (isResetting || isDiscardingPrefix) {
            if (!syncerRequests.reset.isDone() || !syncerRequests.discard.isDone()) {
                return 0;
            }
            if (isResetting) {
                onLogContinued(snapshot);
                logTerms.onSnapshotInstalled(snapshot.index(), snapshot.term());
                configurations.onGap();
                // The state stays, but the Sequencer must take over the log's new end.
                installed = storage.state();
            }
            isDiscardingPrefix = false;
            handover.discardUpTo = null;
        } else if (core.commitIndex() >= snapshot.index() || logContains(snapshot)) {
            isDiscardingPrefix = true;
            syncerRequests.discard.submit(Math.min(core.commitIndex(), snapshot.index()) + 1);
        } else if (mayReplaceLog(snapshot)) {
            logBusy = true;
            beginReset(snapshot, positions.applied.get());
        } else {
            return 0;
        }
        return 1;
    }

    private boolean logContains(final SnapshotManifest snapshot) {
        return log.lastIndex() >= snapshot.index() && log.termAt(snapshot.index()) == snapshot.term();
    }

    private int beginReset(final SnapshotManifest snapshot, final long appliedIndex) {
        unapplied.failRange(appliedIndex + 1, log.lastIndex());
        replicator.releaseCursors();
        isResetting = true;
        wasLogReset = true;
        syncerRequests.reset.submit(new SyncerRequests.LastIncluded(snapshot.index(), snapshot.term(), snapshot.walChain()));
        return 1;
    }

    private void onLogContinued(final SnapshotManifest snapshot) {
        final long position = log.appendedPosition();
        final long last = WriteAheadLog.index(position);
        core.repair().setEndLost(log.repairs().isEndLost());
        configurations.onSnapshotInstalled(snapshot.index(), ConfigurationCodec.decode(snapshot.configuration()));
        core.log().onSnapshotInstalled(snapshot.index(), last, log.lastTerm(), WriteAheadLog.generation(position));
        positions.appended.set(last);
        replicator.onInstalled();
        isResetting = false;
        logBusy = false;
    }

    private int finish(final NodeState next) {
        logTerms.onSnapshotInstalled(next.index(), next.term());
        installed = next;
        handover.installed();
        return 1;
    }
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.divergence.OwnHashes;
import io.cairn.engine.pipeline.outcome.Outcomes;
import io.cairn.engine.pipeline.outcome.RecentEntries;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.signal.Sleep;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.WriteStalls;
import io.cairn.snapshot.plan.WriteLimit;

/** The progress and status that the agents publish to each other. Each value has one writer, and is a log index unless stated otherwise. */
public final class PipelinePositions {
    /** The value of {@link #nextTimerMs} when no timer is set. */
    public static final long NO_TIMER = Long.MAX_VALUE;
    /** The value of {@link #nextTimerMs} when a timer is set whose time is unknown. */
    public static final long UNKNOWN_TIMER = NO_TIMER - 1;

    /** The last entry published in the log. Writer: Sequencer. */
    public final Position appended;
    /** The ingress ring position up to which requests are processed and the resulting entries are published. Writer: Sequencer. */
    public final Position ingressConsumed = new Position(0);
    /** The commit index: the last entry that may be applied. Writer: Sequencer. */
    public final Position committed;
    /** 1 while this member is the leader and has committed an entry in its term. Writer: Sequencer. */
    public final Position leading = new Position(0);
    /** The cluster id, or 0 until this member belongs to a cluster. Writer: Sequencer. */
    public final Position clusterId = new Position(0);
    /** The history id of a single node, or 0 on a cluster member. Written before the agents start. */
    public final Position singleHistoryId = new Position(0);
    /**
     * The feature level that the next appended entry may use. It describes the end of the log, so applying must not depend on it. Writer: Sequencer.
     */
    public final Position featureLevel = new Position(0);
    /** The feature level recorded in the state; 0 for levels below 2. Writer: Applier. */
    public final Position stateFeatureLevel = new Position(0);
    /** The state machine version in effect. Writer: Applier. */
    public final Position machineVersion = new Position(0);
    /** The highest read ticket for which a quorum has confirmed leadership. Writer: Sequencer. */
    public final Position readConfirmed = new Position(0);
    /** The index that must be applied before confirmed reads are answered. The Sequencer writes it before {@link #readConfirmed}. */
    public final Position readIndex = new Position(0);
    /** Unconfirmed reads with tickets up to this value have failed, because leadership was lost. Writer: Sequencer. */
    public final Position readAborted = new Position(0);
    /** Owner: the Sequencer. */
    public final ReadIndexWaiters readWaiters = new ReadIndexWaiters();
    /** 1 while a damaged entry can be repaired only by installing another member's snapshot. Writer: Sequencer. */
    public final Position snapshotWanted = new Position(0);
    /** 1 while the cluster has another member, which could send a snapshot. Writer: Sequencer. */
    public final Position hasPeers = new Position(0);
    /** The last applied entry. Writer: Applier. */
    public final Position applied;
    /** While a state is rebuilt after damage and lags {@link #applied}, the last entry that it includes; otherwise -1. Writer: Applier. */
    public final Position rebuiltIndex = new Position(-1);
    /** 1 if the last snapshot failed. Writer: Snapshotter. */
    public final Position snapshotsFailing = new Position(0);
    /** Grows with each step of a snapshot. It is 0 while there is none, or the state machine writes its own files. Writer: Snapshotter. */
    public volatile long snapshotSteps;
    /**
     * True from a snapshot's capture until its old page versions are freed, and while others are being freed. The Snapshotter sets it only while it
     * has a frozen state, and the Applier clears it only while it has none.
     */
    public volatile boolean isFreeingPages;
    /** 1 while the volume is too full for commands that may grow the state. Writer: Snapshotter. */
    public final Position volumeFull = new Position(0);
    /** Why, and for how long, writes have been held back. */
    public final WriteStalls stalls = new WriteStalls();
    /** The bytes that commands may add before the volume counts as full. It is at most 0 while it does. Writer: Snapshotter. */
    public final Position headroomBytes = new Position(0);
    /** Throttles the Applier to bound the replay time. */
    public final WriteLimit writeLimit = new WriteLimit();
    /** The number of unapplied entries from which a client that has one among them must wait. Writer: Applier. */
    public final Position backlogMax = new Position(Integer.MAX_VALUE);

    /** Reserves disk space for each entry. */
    public final SpaceLedger space = new SpaceLedger();
    /** Whether the agents may stop polling. */
    public final Sleep sleep = new Sleep();

    /** The versions of streams, which give way to writers. */
    public final NodeStreams streams = new NodeStreams();
    /** How long the last snapshot took. Writer: Snapshotter. */
    public final Position snapshotDurationNs = new Position(0);
    /** Hashes of a custom state machine's effects, which members compare to detect divergence. Writer: Applier. */
    public final OwnHashes hashes = new OwnHashes();
    /** Whether each applied command took effect, and the details of its changes. Writer: Applier. */
    public final Outcomes outcomes;
    /** Writer: Applier. */
    public final RecentEntries recentEntries = new RecentEntries();
    /** True while a remote subscriber that is up to date waits for entries. Owner: the Sequencer. */
    public boolean hasLiveWatches;
    /** Writer: Applier. */
    public final AppliedTerms appliedTerms = new AppliedTerms();
    /** 0 until this node first serves as leader; then the index that must be applied to complete the replay of its log. Writer: Sequencer. */
    public final Position servingIndex = new Position(0);
    /** The size in the log of all entries applied since startup. Writer: Applier. */
    public final Position appliedBytes = new Position(0);
    /**
     * A lower bound on the log time at which the next session or key expires. It may also be {@link #NO_TIMER} or {@link #UNKNOWN_TIMER}.
     * Writer: Applier.
     */
    public final Position nextTimerMs = new Position(NO_TIMER);
    /** The log time of the last entry, as of the Sequencer's last poll. Writer: Sequencer. */
    public final Position lastEntryMs = new Position(0);
    /** Like {@link #nextTimerMs}, but only for the timers of a custom state machine, which commands need not fire. Writer: Applier. */
    public final Position customTimerMs = new Position(NO_TIMER);
    /** The log time from which the retention of ended session names counts, or {@link Long#MAX_VALUE} if none is kept. Writer: Applier. */
    public final Position namesEndedSinceMs = new Position(Long.MAX_VALUE);
    /** True once a close waits for the log to be applied, which timers that repeat must not prevent. Writer: the closing thread. */
    public volatile boolean isClosing;

    public PipelinePositions(final long lastIndex, final long appliedIndex) {
        appended = new Position(lastIndex);
        committed = new Position(appliedIndex);
        applied = new Position(appliedIndex);
        outcomes = new Outcomes(appliedIndex);
    }

    /** Returns the id of the history that the log indices belong to; 0 on a member that has not joined a cluster yet. Any thread may call this. */
    public long historyId() {
        final long id = clusterId.get();
        return id == 0 ? singleHistoryId.get() : id;
    }

    /** Returns the last entry included in the current state, which lags {@link #applied} during a rebuild. Any thread may call this. */
    public long stateIndex() {
        final long rebuilt = rebuiltIndex.get();
        return rebuilt >= 0 ? rebuilt : applied.get();
    }
}

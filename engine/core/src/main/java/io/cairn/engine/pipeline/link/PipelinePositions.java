package io.cairn.engine.pipeline.link;

import io.cairn.engine.divergence.OwnHashes;

/**
 * The monotone positions that link the agents, each with one writer. All are log indices unless said otherwise.
 */
public final class PipelinePositions {
    /** Nothing waits for log time. */
    public static final long NO_TIMER = Long.MAX_VALUE;

    /** Writer: Sequencer. Last entry published in the log. */
    public final Position appended;
    /** Writer: Sequencer. Position of the ingress ring up to which requests were taken, and what came of them was published. */
    public final Position taken = new Position(0);
    /** Writer: Sequencer. Last entry that may be applied. */
    public final Position committed;
    /** Writer: Sequencer. 1 while this member leads and an entry of its term is committed. */
    public final Position leading = new Position(0);
    /** Writer: Sequencer. Identity of the cluster, 0 while there is none. */
    public final Position clusterId = new Position(0);
    /** Written before the agents start. History id of a single node, 0 on a member. */
    public final Position singleHistoryId = new Position(0);
    /** Writer: Sequencer. Feature level that the next entry may use. It describes the end of the log, so applying must not depend on it. */
    public final Position featureLevel = new Position(0);
    /** Writer: Applier. Feature level that the state has recorded; 0 below level 2. */
    public final Position stateFeatureLevel = new Position(0);
    /** Writer: Applier. Version of the state machine that is in force. */
    public final Position machineVersion = new Position(0);
    /** Writer: Sequencer. Reads with tickets up to this may be answered. */
    public final Position readConfirmed = new Position(0);
    /** Writer: Sequencer, before {@link #readConfirmed}. What must be applied before they are. */
    public final Position readIndex = new Position(0);
    /** Writer: Sequencer. Reads with tickets up to this that are not confirmed never will be. */
    public final Position readAborted = new Position(0);
    /** Writer: Sequencer. 1 while a damaged entry can only come back with a snapshot of another member. */
    public final Position snapshotWanted = new Position(0);
    /** Writer: Sequencer. 1 while the configuration has another member, which could send a snapshot. */
    public final Position hasPeers = new Position(0);
    /** Writer: Applier. Last entry applied. */
    public final Position applied;
    /** Writer: Applier. Last entry in a state that is being rebuilt after damage and has not caught up with {@link #applied}; else -1. */
    public final Position rebuiltIndex = new Position(-1);
    /** Writer: Snapshotter. 1 if the last snapshot has failed. */
    public final Position snapshotsFailing = new Position(0);
    /** Writer: Snapshotter. 1 while the volume has no room for commands that may add to the state. */
    public final Position volumeFull = new Position(0);
    /** Writer: Snapshotter. Bytes that can be written before that, after what the next snapshot needs. */
    public final Position headroomBytes = new Position(0);
    /** Slows the Applier for the sake of the replay time or of the volume. */
    public final WriteLimit writeLimit = new WriteLimit();
    /** Writer: Snapshotter. How long the last snapshot took. */
    public final Position snapshotDurationNs = new Position(0);
    /** Writer: Applier. Hashes of what a custom machine did between marks. */
    public final OwnHashes hashes = new OwnHashes();
    /** Writer: Applier. What it applied in vain. */
    public final Outcomes outcomes;
    /** Writer: Sequencer. 0 until this member serves; then the index that must be applied before it has caught up with its own log. */
    public final Position serving = new Position(0);
    /** Writer: Applier. Bytes of log that the entries applied since the start took. */
    public final Position appliedBytes = new Position(0);
    /**
     * Writer: Applier. Log time at which time alone will change the state next (sessions, times to live), or early; {@link #NO_TIMER} where it will
     * not, one less where it is not known when.
     */
    public final Position nextTimerMs = new Position(NO_TIMER);

    public PipelinePositions(final long lastIndex, final long appliedIndex) {
        appended = new Position(lastIndex);
        committed = new Position(appliedIndex);
        applied = new Position(appliedIndex);
        outcomes = new Outcomes(appliedIndex);
    }

    /** @return the history that the indices belong to; 0 on a member that has not joined a cluster yet. Any thread. */
    public long historyId() {
        final long id = clusterId.get();
        return id == 0 ? singleHistoryId.get() : id;
    }

    /** @return the last entry that the state in use includes. Any thread. */
    public long stateIndex() {
        final long rebuilt = rebuiltIndex.get();
        return rebuilt >= 0 ? rebuilt : applied.get();
    }
}

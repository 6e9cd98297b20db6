package io.cairn.engine.pipeline.report;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.ClockFile;
import io.cairn.telemetry.LatencyHistogram;

import java.util.concurrent.atomic.LongAdder;

/** The agents' counters, for monitoring. Each position has one writer, which publishes it with a release store. */
public final class PipelineCounts {
    /** The current Raft term. Writer: Sequencer. */
    public final Position term = new Position(0);
    /** The ordinal of the current Raft role. Writer: Sequencer. */
    public final Position role = new Position(0);
    /** The id of the known leader, or -1 if there is none. Writer: Sequencer. */
    public final Position leader = new Position(-1);
    public final Position leaderSinceMs = new Position(0);
    /** Client commands appended to the log. Writer: Sequencer. */
    public final Position commands = new Position(0);
    /** Payload bytes of the client commands appended to the log. Writer: Sequencer. */
    public final Position commandBytes = new Position(0);
    /** Requests refused before they were logged. Writer: Sequencer. */
    public final Position refusedRequests = new Position(0);
    /** Appends that found no log segment ready. Writer: Sequencer. */
    public final Position stalledAppends = new Position(0);
    /** Times that sending entries to a follower had to wait for a disk read. Writer: Sequencer. */
    public final Position readWaits = new Position(0);
    /** Messages dropped because the sender was not authenticated as a member. Writer: Sequencer. */
    public final Position memberMessagesRefused = new Position(0);
    /** Raft messages dropped because a length or checksum was wrong. Writer: Sequencer. */
    public final Position raftMessagesDamaged = new Position(0);
    /** Raft messages dropped because their format or a field was invalid. Writer: Sequencer. */
    public final Position raftMessagesMalformed = new Position(0);
    /** Raft messages dropped because they came from another cluster. Writer: Sequencer. */
    public final Position raftMessagesForeign = new Position(0);
    /** Raft messages dropped because their sender or content was impossible. Writer: Sequencer. */
    public final Position raftMessagesRejected = new Position(0);
    /** Datagrams that were filtered out before they reached the media driver. */
    public final Position datagramsRefused = new Position(0);
    /** Connected remote clients. Writer: Sequencer. */
    public final Position remoteClients = new Position(0);
    /** Client messages dropped because they were corrupt, had the wrong schema or cluster id, or belonged to no connection. Writer: Sequencer. */
    public final Position clientMessagesDropped = new Position(0);
    /** Client connections refused for lack of capacity or failed authentication, or closed for a protocol violation. Writer: Sequencer. */
    public final Position clientConnectionsRefused = new Position(0);
    /** Bytes of full snapshots sent to other members. Writer: Snapshotter. */
    public final Position snapshotBytesSent = new Position(0);
    /** Bytes of incremental snapshots sent to other members. Writer: Snapshotter. */
    public final Position incrementalBytesSent = new Position(0);
    /** Bytes of incremental snapshots received from other members. Writer: Snapshotter. */
    public final Position incrementalBytesReceived = new Position(0);
    /** Incremental snapshots that were sent to another member and installed there. Writer: Snapshotter. */
    public final Position incrementalsSent = new Position(0);
    /** Incremental snapshots that were received and installed here. Writer: Snapshotter. */
    public final Position incrementalsInstalled = new Position(0);
    /** Bytes of full snapshots received from other members. Writer: Snapshotter. */
    public final Position snapshotBytesReceived = new Position(0);
    /** Full snapshots that were sent to another member and installed there. Writer: Snapshotter. */
    public final Position snapshotsSent = new Position(0);
    /** Full snapshots that were received and installed here. Writer: Snapshotter. */
    public final Position snapshotsInstalled = new Position(0);
    /** Snapshot transfer messages dropped as misdirected, corrupt or invalid. Writer: Snapshotter. */
    public final Position transferMessagesDropped = new Position(0);
    /** Ranges of damaged entries in the log. Writer: Sequencer. */
    public final Position faultyRanges = new Position(0);
    /** The index of a damaged entry that no member can supply, or 0 if there is none. Writer: Sequencer. */
    public final Position unrepairableEntry = new Position(0);
    /** Log records repaired from other members since startup. Writer: Sequencer. */
    public final Position repairedRecords = new Position(0);
    /** Divergences between the members' state machines that this member has detected. Writer: Sequencer. */
    public final Position divergences = new Position(0);
    /** Entries applied since startup. Writer: Applier. */
    public final Position appliedEntries = new Position(0);
    /** Queries answered. Writer: Applier. */
    public final Position queries = new Position(0);
    /** Requests refused because the state was full. Writer: Sequencer. */
    public final Position stateFullRefusals = new Position(0);
    /** Reads that application threads served directly from the live state. Those threads update this counter. */
    public final LongAdder localReads = new LongAdder();
    /** Retried commands that were answered from the session table. Writer: Applier. */
    public final Position duplicates = new Position(0);
    /** Replies dropped because the client's reply ring was full. Writer: Applier. */
    public final Position repliesDropped = new Position(0);
    /** Total time spent applying entries. For a few commands on single rows it is estimated by sampling. Writer: Applier. */
    public final Position applyTimeNs = new Position(0);
    /** Its value when the state was last captured for a snapshot. Writer: Applier. */
    public final Position capturedApplyTimeNs = new Position(0);
    /** The part of it that may have been pauses of the process. Writer: Applier. */
    public final Position applyPauseNs = new Position(0);
    /** The bytes of the rows that entries have checked by their digests. Writer: Applier. */
    public final Position checkedBytes = new Position(0);
    /** The longest measured time to apply one batch. Writer: Applier. */
    public final Position applyTimeMaxNs = new Position(0);
    /** The time to apply each batch, sampled like {@link #applyTimeNs}. Writer: Applier. */
    public final LatencyHistogram applyTimes = new LatencyHistogram();
    /** The time from appending an entry to committing it. Writer: Sequencer. */
    public final LatencyHistogram commitTimes = new LatencyHistogram();
    /** State pages in use. Writer: Applier. */
    public final Position livePages = new Position(0);
    /** The high-water mark of allocated state pages. Writer: Applier. */
    public final Position allocatedPages = new Position(0);
    /** Open client sessions. Writer: Applier. */
    public final Position sessions = new Position(0);
    /** The leases of the key-value machine. Writer: Applier. */
    public final Position leases = new Position(0);

    /** Log time minus wall-clock time, or {@link ClockFile#UNKNOWN} until log time is established. Writer: Sequencer. */
    public final Position clockOffsetMs = new Position(ClockFile.UNKNOWN);
    /** Log time minus monotonic time. Unlike the wall clock, the monotonic clock cannot jump between two updates. Writer: Sequencer. */
    public final Position monotonicOffsetMs = new Position(ClockFile.UNKNOWN);

    /** How long the machine has been suspended since startup. The monotonic clock omits that time. Writer: Snapshotter. */
    public final Position sleptNs = new Position(0);

    /** Every batch with at least this many entries is timed. Among smaller batches, one in this many is timed. */
    public static final int APPLY_SAMPLE = 64;
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.node.storage.ClockFile;
import io.cairn.telemetry.LatencyHistogram;

import java.util.concurrent.atomic.LongAdder;

/**
 * What the agents count, for those who watch. Each field has one writer, which releases once per duty cycle that did something.
 */
public final class PipelineCounts {
    /** Sequencer: current term. */
    public final Position term = new Position(0);
    /** Sequencer: ordinal of the current role. */
    public final Position role = new Position(0);
    /** Sequencer: id of the member that leads as far as it knows, -1 for none. */
    public final Position leader = new Position(-1);
    public final Position leaderSinceMs = new Position(0);
    /** Sequencer: commands taken from the ingress ring and logged. */
    public final Position commands = new Position(0);
    /** Sequencer: bytes of payload they had. */
    public final Position commandBytes = new Position(0);
    /** Sequencer: requests refused before they were logged. */
    public final Position refused = new Position(0);
    /** Sequencer: times an append found no segment ready. */
    public final Position stalled = new Position(0);
    /** Sequencer: times that entries for a follower were still being read from the disk. */
    public final Position readWaits = new Position(0);
    /** Sequencer: messages of other members whose entries were damaged on the way. */
    public final Position damagedMessages = new Position(0);
    /** Sequencer: messages dropped because nobody proved to have sent them as a member. */
    public final Position memberMessagesRefused = new Position(0);
    /** Datagrams that the gate kept from the media driver. */
    public final Position datagramsRefused = new Position(0);
    /** Sequencer: clients of other processes that are connected. */
    public final Position remoteClients = new Position(0);
    /** Sequencer: messages of clients dropped: damaged, of another schema or cluster, or of nobody who is connected. */
    public final Position clientMessagesDropped = new Position(0);
    /** Sequencer: connections of clients refused for want of room or for a wrong proof, or ended because they did not keep to the rules. */
    public final Position clientConnectionsRefused = new Position(0);
    /** Snapshotter: bytes of snapshots sent to other members, whole ones. */
    public final Position snapshotBytesSent = new Position(0);
    /** Snapshotter: bytes of increments sent to other members. */
    public final Position incrementBytesSent = new Position(0);
    /** Snapshotter: bytes of increments received from other members. */
    public final Position incrementBytesReceived = new Position(0);
    /** Snapshotter: increments that another member has installed. */
    public final Position incrementsSent = new Position(0);
    /** Snapshotter: increments of other members that were installed here. */
    public final Position incrementsInstalled = new Position(0);
    /** Snapshotter: bytes of snapshots received from other members, whole ones. */
    public final Position snapshotBytesReceived = new Position(0);
    /** Snapshotter: whole snapshots that another member has installed. */
    public final Position snapshotsSent = new Position(0);
    /** Snapshotter: whole snapshots of other members that were installed here. */
    public final Position snapshotsInstalled = new Position(0);
    /** Snapshotter: messages of transfers that were foreign, damaged or made no sense. */
    public final Position transferMessagesDropped = new Position(0);
    /** Sequencer: ranges of damaged entries in the log. */
    public final Position faultyRanges = new Position(0);
    /** Sequencer: damaged entry that no member can send, 0 for none. */
    public final Position unrepairableEntry = new Position(0);
    /** Sequencer: records repaired from other members since the start. */
    public final Position repairedRecords = new Position(0);
    /** Sequencer: disagreements between the state machines of members that this one has seen. */
    public final Position divergences = new Position(0);
    /** Applier: entries applied since the start. */
    public final Position appliedEntries = new Position(0);
    /** Applier: queries answered. */
    public final Position queries = new Position(0);
    /** Sequencer: requests refused because the state was full. */
    public final Position stateFullRefusals = new Position(0);
    /** Writers: threads of the application. Reads that they answered from the live state. */
    public final LongAdder localReads = new LongAdder();
    /** Applier: commands answered from the session table. */
    public final Position duplicates = new Position(0);
    /** Applier: replies that found no room. */
    public final Position repliesDropped = new Position(0);
    /** Applier: time spent applying, ns; of batches with fewer entries than {@link #APPLY_SAMPLE} estimated from one in so many. */
    public final Position applyTimeNs = new Position(0);
    /** Applier: longest of the batches that were timed, ns. */
    public final Position applyTimeMaxNs = new Position(0);
    /** Applier: time of each batch, estimated as {@link #applyTimeNs} is. */
    public final LatencyHistogram applyTimes = new LatencyHistogram();
    /** Sequencer: time from appending an entry to committing it. */
    public final LatencyHistogram commitTimes = new LatencyHistogram();
    /** Applier: live pages of the state. */
    public final Position livePages = new Position(0);
    /** Applier: pages of the state ever used. */
    public final Position allocatedPages = new Position(0);
    /** Applier: open sessions. */
    public final Position sessions = new Position(0);

    /** Sequencer: log time minus wall clock, ms; {@link ClockFile#UNKNOWN} while nobody said what log time is. */
    public final Position clockOffsetMs = new Position(ClockFile.UNKNOWN);
    /** Log time minus the monotonic clock, which unlike the wall clock cannot step between two updates. Sequencer. */
    public final Position monotonicOffsetMs = new Position(ClockFile.UNKNOWN);

    /** Snapshotter: time for which this machine has slept since the start, ns, which the monotonic clock does not count. */
    public final Position sleptNs = new Position(0);

    /** One small batch in so many is timed, and each that has so many entries. */
    public static final int APPLY_SAMPLE = 64;
}

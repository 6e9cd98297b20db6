package io.cairn.engine.pipeline.replication;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.Durability;
import io.cairn.engine.net.peer.DropCause;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.net.peer.RecordRun;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.clock.ClockOffsetWriter;
import io.cairn.engine.pipeline.clock.LogClock;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FetchResult;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.engine.raft.Outcome;
import io.cairn.engine.raft.RaftCore;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

/**
 * Connects the Raft core to the log and the network. It passes incoming messages to the core, appends and truncates as the core decides, and sends
 * the messages that are due, with entries taken directly from the mapped segment. Owned by the Sequencer's thread.
 *
 * <p>Crash safety: an entry is acknowledged only after {@code LogEvents.onDurable} has covered it. The Syncer makes a truncation durable before the
 * core is notified, and the core accepts no messages until then. If an entry's chain checksum does not continue the local log, the node stops,
 * because entries with equal index and term must be identical.
 */
public final class Replicator implements Transport.Receiver {
    private static final int RECEIVE_LIMIT = 64;
    private static final int SEND_LIMIT = 16;
    /** An embedded media driver reports bytes as its work count. More than this in one duty cycle indicates bulk traffic rather than heartbeats. */
    private static final int BULK_WORK = 1_024;

    private final RaftCore core;
    private final WriteAheadLog log;
    private final Transport transport;
    private final MembershipController membershipControl;
    private final int selfId;
    private final long incarnation;
    private final Durability durability;
    private final int commitBytesMax;
    private final SyncerRequests syncerRequests;
    private final UnappliedCommands unapplied;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final Wakeup syncerWakeup;
    private final Configurations configurations;
    private final PeerRoutes routes;
    private final LogCursor[] cursors = new LogCursor[Membership.MEMBERS_MAX];
    /**
     * For each peer, the first index of the batch of entries that its cursor has read but not yet sent, or 0. The batch is retried if the network did
     * not accept it.
     */
    private final long[] batchFirstIndex = new long[Membership.MEMBERS_MAX];
    /** For each peer, the last index of that batch. Valid only if its {@link #batchFirstIndex} is not 0. */
    private final long[] batchLastIndex = new long[Membership.MEMBERS_MAX];
    /** For each peer, the first index of the last batch sent. A batch that starts there or earlier is a retransmission. */
    private final long[] sentFirstIndex = new long[Membership.MEMBERS_MAX];
    private final Message outgoing = new Message();
    private final RecordRun run = new RecordRun();
    private final RecordRun noRecords = new RecordRun().empty();
    private final Repairer repairer;
    private final SyncBarrier syncBarrier;
    private final EngineStatistics statistics;
    /** The last entry reported as too large for a message, kept so that the error is logged only once. */
    private long unsendableIndex;
    /** Likewise, the last received entry that was reported as too large for this member's log. */
    private long tooLargeIndex;
    /** Likewise, this member's term when it last reported a message that no correct peer sends, or -1. */
    private long impossibleMessageTerm = -1;
    /** True from submitting a truncation to the Syncer until the Raft core has been told. Nothing is appended meanwhile. */
    private boolean isTruncating;
    private final LogClock logClock;
    private final ClockOffsetWriter offsetWriter;
    /** The time of the last {@link #onTime}. */
    private long nowNs;
    /** The duty cycles in which the transport did more than {@link #BULK_WORK}. */
    private long bulkTrafficCount;
    private long damagedPayloadCount;
    /**
     * @param unapplied fails the pending commands whose entries are truncated.
     * @param syncer performs truncations and repair writes.
     * @param logClock is advanced by the timestamps of received entries.
     * @param offsetWriter can delay received entries until the clock offset is persisted.
     */
    public Replicator(
        final MemberCore member,
        final Durability durability,
        final UnappliedCommands unapplied,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final AgentReports reports,
        final LogClock logClock,
        final ClockOffsetWriter offsetWriter) {
        this.durability = durability;
        this.unapplied = unapplied;
        this.positions = positions;
        this.logClock = logClock;
        this.offsetWriter = offsetWriter;
        core = member.core;
        log = member.log;
        commitBytesMax = member.storage.settings().commitBytesMax();
        syncBarrier = member.syncBarrier;
        configurations = member.configurations;
        routes = member.routes;
        transport = member.settings.transport();
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        syncerRequests = syncer;
        syncerWakeup = syncer.wakeup();
        counts = reports.counts();
        statistics = reports.statistics();
        repairer = new Repairer(member, syncer, counts);
        membershipControl = new MembershipController(member, positions, syncer, statistics, this::onBootstrapped);
        applyConfiguration(configurations.current());
        if (core.lastIndex() == 0) {
            resetLogTime();
        }
    }

    MembershipController membershipControl() {
        return membershipControl;
    }

    public void queueChange(final PendingChange change) {
        membershipControl.queueChange(change);
    }

    public PeerMachines machines() {
        return membershipControl.machines();
    }

    /** Applies a new configuration: updates the peers to connect to, and allows voting only if the configuration lists this member's incarnation. */
    private void applyConfiguration(final ClusterConfiguration configuration) {
        routes.onConfiguration();
        positions.clusterId.set(configuration.clusterId());
        positions.featureLevel.set(configuration.featureLevel());
        core.mayVote(configuration.membership().incarnation(selfId) == incarnation);
    }

    private void onBootstrapped(final ClusterConfiguration configuration) {
        configurations.onBootstrapped(configuration);
        core.log().onConfigurationAppended();
        applyConfiguration(configurations.current());
    }

    /** Runs the timed work of repair and membership. Returns the amount of work done. */
    public int onTime(final long timeNs) {
        nowNs = timeNs;
        if (core.repair().discardAsSoleMember() == Outcome.TRUNCATE) {
            truncate(core.log().truncateFrom());
        }
        return membershipControl.onTime(nowNs);
    }

    /** Adds the known endpoints and the common feature level to a configuration that is about to be appended. */
    public ClusterConfiguration completeConfiguration(final ClusterConfiguration configuration) {
        return membershipControl.completeConfiguration(configuration);
    }

    /**
     * Returns true if the leader should append a new configuration, because the only member's address has changed or the feature level can be raised.
     */
    public boolean isConfigurationOutdated() {
        return membershipControl.hasEndpointChanged() || membershipControl.isUpgradeDue();
    }

    @Override
    public void onHello(final Hello introduction) {
        membershipControl.onHello(introduction);
    }

    /** Processes incoming messages, and the truncations and repairs that the Syncer has finished. Returns the amount of work done. */
    public int receive() {
        int work = transport.doWork();
        bulkTrafficCount += work > BULK_WORK ? 1 : 0;
        if (isTruncating && syncerRequests.truncation.isDone()) {
            isTruncating = false;
            onTruncated();
            work++;
        }
        final long configurationIndex = configurations.index();
        final int repaired = repairer.pollResults();
        if (configurations.index() != configurationIndex) {
            applyConfiguration(configurations.current());
        }
        if (repaired == Outcome.TRUNCATE) {
            truncate(core.log().truncateFrom());
        }
        work += repaired == Outcome.IGNORED ? 0 : 1;
        final int received = transport.poll(this, RECEIVE_LIMIT);
        if (received > 0) {
            counts.memberMessagesRefused.set(transport.refusedCount());
            counts.raftMessagesDamaged.set(transport.droppedCount(DropCause.DAMAGED) + damagedPayloadCount);
            counts.raftMessagesMalformed.set(transport.droppedCount(DropCause.MALFORMED));
            counts.raftMessagesForeign.set(transport.droppedCount(DropCause.FOREIGN));
            counts.raftMessagesRejected.set(core.rejectedMessageCount());
        }
        return work + received;
    }

    /** Returns a counter that increases while entries or snapshots are being transferred. */
    public long bulkTrafficCount() {
        return bulkTrafficCount;
    }

    /** Returns true if damage was found or repaired since the last call, which changes how much of the log can be acknowledged. */
    public boolean hasDamageChanged() {
        return repairer.hasDamageChanged();
    }

    @Override
    public boolean onMessage(final Message message, final RecordRun records) {
        if (machines().runsOtherMachine(message.from) || message.type != Message.FETCH_RESPONSE && membershipControl.isClusterUnknown()) {
            return true;
        }
        if (message.type == Message.APPEND && !membershipControl.ensureJoined()) {
            return false;
        }
        switch (core.onMessage(message, records)) {
            case Outcome.BUSY -> {
                return false;
            }
            case Outcome.TRUNCATE -> {
                truncate(core.log().truncateFrom());
                return false;
            }
            case Outcome.APPEND -> {
                return isClockOffsetStored(message, records) && append(message, records);
            }
            case Outcome.REPAIR -> {
                repairer.submitRecords(message, records);
                return true;
            }
            case Outcome.IMPOSSIBLE -> {
                reportImpossible(message);
                return true;
            }
            default -> {
                return true;
            }
        }
    }

    private void reportImpossible(final Message message) {
        if (impossibleMessageTerm != core.term()) {
            impossibleMessageTerm = core.term();
            statistics.onError(new EngineException("dropped a message of term " + message.term + " from member " + message.from + " that " +
                "contradicts this member's leader, term " + core.term() +
                " or committed log; check that no data directory was copied or rolled back"));
        }
    }

    /**
     * Returns false if a message must be delivered again because the {@link ClockOffsetWriter} has a write pending. An obsolete clock offset must be
     * erased from disk before any entry is appended, and the current one persisted before the log reaches the leader's commit index.
     */
    private boolean isClockOffsetStored(final Message message, final RecordRun records) {
        final boolean isErased = offsetWriter.ensureErased(nowNs);
        if (isErased && core.log().appendTo() < message.commitIndex) {
            return true;
        }
        final int newest = records.seek((int)(core.log().appendTo() - message.logIndex) - 1);
        final long entryMs = records.buffer().getLong(newest + RecordDescriptor.TIMESTAMP_OFFSET);
        if (isErased && offsetWriter.ensureStored(entryMs - logClock.wallMs(), nowNs)) {
            return true;
        }
        core.log().onNoSpace(message);
        return false;
    }

    /** Appends a message's new entries to the log. Returns false if they did not all fit, in which case the message is delivered again. */
    private boolean append(final Message message, final RecordRun records) {
        final long previous = message.logIndex;
        final int last = (int)(core.log().appendTo() - previous) - 1;
        int position = (int)(core.log().appendFrom() - previous) - 1;
        final int first = position;
        long term = core.lastTerm();
        long termStart = 0;
        boolean stopped = false;
        boolean damaged = false;
        while (position <= last && !stopped && !damaged) {
            final int at = records.seek(position);
            final DirectBuffer buffer = records.buffer();
            final long index = previous + 1 + position;
            final int length = buffer.getInt(at) - RecordDescriptor.HEADER_LENGTH;
            checkChain(buffer.getInt(at + RecordDescriptor.PREV_CHAIN_OFFSET), index);
            final int crc = buffer.getInt(at + RecordDescriptor.PAYLOAD_CRC_OFFSET);
            damaged = Crc32c.compute(buffer, at + RecordDescriptor.HEADER_LENGTH, length) != crc;
            damagedPayloadCount += damaged ? 1 : 0;
            if (!damaged) {
                final long entryTerm = buffer.getLong(at + RecordDescriptor.TERM_OFFSET);
                final long timestampMs = buffer.getLong(at + RecordDescriptor.TIMESTAMP_OFFSET);
                final long result = log.append(
                    buffer.getShort(at + RecordDescriptor.TYPE_OFFSET) & 0xFFFF,
                    buffer.getShort(at + RecordDescriptor.FLAGS_OFFSET) & 0xFFFF,
                    index,
                    entryTerm,
                    timestampMs,
                    crc,
                    buffer,
                    at + RecordDescriptor.HEADER_LENGTH,
                    length);
                stopped = result != index;
                if (result == WriteAheadLog.TOO_LARGE) {
                    reportTooLarge(index, length);
                }
                if (!stopped) {
                    termStart = entryTerm != term ? index : termStart;
                    term = entryTerm;
                    // An entry of the current leader's term that was uncommitted when sent was written just now, so its timestamp shows the leader's
                    // current time.
                    logClock.onEntry(timestampMs, entryTerm == message.term && index > message.commitIndex);
                    position++;
                }
            }
        }
        if (position > first) {
            publishAppended(previous, records, first, position, term, termStart);
        }
        if (stopped) {
            core.log().onNoSpace(message);
            counts.stalledAppends.set(counts.stalledAppends.getPlain() + 1);
        }
        return !stopped;
    }

    private void reportTooLarge(final long index, final int length) {
        if (index != tooLargeIndex) {
            tooLargeIndex = index;
            statistics.onError(new EngineException(
                "entry " + index + " has " + length + " bytes, more than this member's wal.record.max: restart it with the leader's value"));
        }
    }

    private void checkChain(final int prevChain, final long index) {
        if (prevChain != log.lastChain()) {
            throw new EngineException(
                "entry " + index + " of the leader does not continue this log: entries of equal index and term differ between members; " +
                    "stop this member, keep its directory for inspection, and let it join again with an empty one");
        }
    }

    private void publishAppended(
        final long previous, final RecordRun records, final int from, final int until, final long term, final long termStart) {
        log.publish();
        final long index = previous + until;
        core.log().onEntriesAppended(index, term, termStart);
        positions.appended.set(index);
        for (int position = from; position < until; position++) {
            final int at = records.seek(position);
            final int type = records.buffer().getShort(at + RecordDescriptor.TYPE_OFFSET);
            final int flags = records.buffer().getShort(at + RecordDescriptor.FLAGS_OFFSET);
            final int length = records.buffer().getInt(at) - RecordDescriptor.HEADER_LENGTH;
            if (SyncBarrier.isSync(type, flags, records.buffer(), at + RecordDescriptor.HEADER_LENGTH, length)) {
                syncBarrier.onAppended(previous + 1 + position);
            } else if (type == RecordDescriptor.CONFIGURATION) {
                adoptConfiguration(previous + 1 + position,
                    ConfigurationCodec.decode(records.buffer(), at + RecordDescriptor.HEADER_LENGTH, length));
            }
        }
        if (durability == Durability.GROUP) {
            syncerWakeup.signal();
        }
    }

    /** Makes a configuration entry take effect after it has been appended at {@code index}. */
    public void adoptConfiguration(final long index, final ClusterConfiguration configuration) {
        // Fsync configuration entries at every durability level. A power loss must not revert a member to an older configuration with a smaller
        // quorum.
        syncBarrier.onAppended(index);
        configurations.adopt(index, configuration);
        core.log().onConfigurationAppended();
        applyConfiguration(configurations.current());
    }

    private void truncate(final long from) {
        releaseCursors();
        unapplied.failRange(from, core.lastIndex());
        isTruncating = true;
        syncerRequests.truncation.submit(from);
    }

    private void onTruncated() {
        final long position = log.appendedPosition();
        final long last = WriteAheadLog.index(position);
        configurations.onTruncated(last);
        core.log().onTruncated(last, log.lastTerm(), WriteAheadLog.generation(position));
        positions.appended.set(last);
        applyConfiguration(configurations.current());
        if (last == 0) {
            resetLogTime();
        }
    }

    /** Resets the log clock after this member has lost or discarded all its entries. The leader that next sends entries determines the log time. */
    public void resetLogTime() {
        logClock.markUnknown();
        offsetWriter.discard();
    }

    /** Applies the current configuration after a snapshot has been installed. */
    void onInstalled() {
        applyConfiguration(configurations.current());
    }

    /** Runs the transport's network I/O without touching the Raft core or the log. Returns the amount of work done. */
    public int runNetwork() {
        return transport.doWork();
    }

    /** Sends the messages that are due, as long as the network accepts them. Returns the number sent. */
    public int send() {
        int work = 0;
        for (long rest = transport.reachableMembers(); rest != 0; rest &= rest - 1) {
            final int peer = Long.numberOfTrailingZeros(rest);
            if (machines().runsOtherMachine(peer)) {
                continue;
            }
            if (membershipControl.isTooOld(peer) && core.leaderId() == selfId) {
                // A peer that does not know the cluster's level gets no entries. In a log that began on a single node, commands it does not
                // support precede the configuration entry that would stop it.
                continue;
            }
            for (int i = 0; i < SEND_LIMIT && core.nextMessage(peer, outgoing); i++) {
                outgoing.fromIncarnation = incarnation;
                if (!send(peer)) {
                    break;
                }
                work++;
            }
        }
        return work;
    }

    private boolean send(final int peer) {
        if (outgoing.type == Message.APPEND_RESPONSE) {
            checkAcknowledgement();
            outgoing.partialBytes(transport.partialBytes(peer));
        }
        if (outgoing.isKeepAlive) {
            // A refused keep-alive counts as lost. If it stayed due, a blocked control stream would hold back the entries.
            transport.send(outgoing, noRecords);
            core.onSent(outgoing, 0, 0);
            return true;
        }
        if (outgoing.type == Message.FETCH_RESPONSE && outgoing.fetchResult == FetchResult.PRESENT) {
            return sendFetched();
        }
        if (outgoing.type != Message.APPEND || core.sendableIndex() <= outgoing.logIndex) {
            if (outgoing.type == Message.APPEND && cursors[peer] != null) {
                // Release the cursor, so that a peer that is accepting no entries does not keep a log segment from being recycled.
                releaseCursor(peer);
            }
            return deliver(noRecords, outgoing.logIndex);
        }
        final long first = outgoing.logIndex + 1;
        if (batchFirstIndex[peer] != first && !readBatch(peer, first)) {
            // The entries may be stuck on a hung disk. Keep sending heartbeats, so that the peer and the leader stay in contact.
            return core.peer(peer).isHeartbeatDue() && deliver(noRecords, outgoing.logIndex);
        }
        final LogCursor cursor = cursors[peer];
        run.wrap(cursor.buffer(), cursor.runOffset(), cursor.runLength(), cursor.runCount(), cursor.segmentId());
        if (!deliver(run, batchLastIndex[peer])) {
            return false;
        }
        batchFirstIndex[peer] = 0;
        sentFirstIndex[peer] = first;
        return true;
    }

    /**
     * Checks that under {@code group} durability a follower acknowledges only what it has fsynced, or what is already committed, such as an installed
     * snapshot. During a truncation the log's durable position falls before the Raft core learns of it, so nothing is checked then.
     */
    private void checkAcknowledgement() {
        if (durability == Durability.GROUP && !isTruncating) {
            final long indexMax = Math.max(WriteAheadLog.index(log.durablePosition()), core.commitIndex());
            Invariants.checkAtMost(outgoing.logIndex, indexMax, "an entry would be acknowledged before its fsync");
        }
    }

    private boolean sendFetched() {
        final RecordRun found = repairer.readRecords(outgoing.logIndex, transport.recordsBytesMax());
        final RecordRun wanted = found == null || isSendable(outgoing.logIndex, found.length()) ? found : null;
        if (wanted == null) {
            outgoing.fetchResult = FetchResult.CORRUPT;
            outgoing.isVerified = false;
        }
        final boolean isSent = deliver(wanted == null ? noRecords : wanted, outgoing.logIndex);
        repairer.releaseCursor();
        return isSent;
    }

    private boolean deliver(final RecordRun records, final long lastSent) {
        if (!transport.send(outgoing, records)) {
            return false;
        }
        core.onSent(outgoing, lastSent, records.length());
        return true;
    }

    private boolean readBatch(final int peer, final long first) {
        if (cursors[peer] == null) {
            cursors[peer] = log.newCursor();
        }
        final LogCursor cursor = cursors[peer];
        final int bytesMax = Math.min(transport.recordsBytesMax(), core.sendableBytesMax(peer));
        final boolean isPositioned = cursor.nextIndex() == first || cursor.seek(first);
        // Old entries may not be in memory. Skip them for now rather than block the Sequencer on a disk read.
        if (!isPositioned || !isInMemory(cursor, bytesMax) || !cursor.nextRun(core.sendableIndex(), bytesMax)) {
            batchFirstIndex[peer] = 0;
            return false;
        }
        if (cursor.runCount() == 1 && cursor.payloadLength() > commitBytesMax && first <= core.commitIndex()) {
            // The log began on a single node, or under a higher limit. A peer with this member's limit would refuse the entry.
            core.onUnsendable(first);
            releaseCursor(peer);
            return false;
        }
        if (first <= sentFirstIndex[peer] && !cursor.verifyRun()) {
            // Verify the checksums before a retransmission: the peer may have rejected the entries because they were corrupted on this disk.
            batchFirstIndex[peer] = 0;
            return false;
        }
        if (!isSendable(first, cursor.runLength())) {
            batchFirstIndex[peer] = 0;
            return false;
        }
        batchFirstIndex[peer] = first;
        batchLastIndex[peer] = cursor.index();
        return true;
    }

    private boolean isInMemory(final LogCursor cursor, final int bytes) {
        if (cursor.isResident(bytes)) {
            return true;
        }
        counts.readWaits.set(counts.readWaits.getPlain() + 1);
        return false;
    }

    /**
     * Returns false and logs an error if an entry is too large for a message, as can happen if it was logged under a larger limit and is not
     * committed. Replication to the peer then stalls.
     */
    private boolean isSendable(final long index, final int length) {
        if (length <= transport.recordBytesMax()) {
            return true;
        }
        if (index != unsendableIndex) {
            unsendableIndex = index;
            statistics.onError(new EngineException("entry " + index + " has " + length + " bytes and cannot be sent to the other members, " +
                transport.recordBytesMax() + " is the limit of a message: start this member with a larger cluster.log.term"));
        }
        return false;
    }

    private void releaseCursor(final int peer) {
        batchFirstIndex[peer] = 0;
        cursors[peer].release();
    }

    /** Releases the peers' log cursors. Called when leadership ends, and before the log is truncated or reset. */
    void releaseCursors() {
        for (int peer = 0; peer < cursors.length; peer++) {
            if (cursors[peer] != null) {
                releaseCursor(peer);
            }
        }
    }

    /** Returns the highest timestamp among the repaired entries, so that a new leader does not assign earlier ones. */
    public long repairedTimestampMs() {
        return repairer.lastTimestampMs();
    }

    public void close() {
        for (final LogCursor cursor : cursors) {
            CloseHelper.close(cursor);
        }
        repairer.close();
        transport.close();
    }
}

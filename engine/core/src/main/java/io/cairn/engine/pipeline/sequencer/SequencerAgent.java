package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.clock.ClockKeeper;
import io.cairn.engine.pipeline.clock.LogClock;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.Invariants;
import io.cairn.engine.pipeline.link.LocalWrite;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.RebuildHandover;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.link.TransferMailbox;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.MemberHealth;
import io.cairn.engine.pipeline.replication.Replicator;
import io.cairn.engine.pipeline.replication.SnapshotInstallation;
import io.cairn.engine.pipeline.replication.SyncBarrier;
import io.cairn.engine.pipeline.replication.UnappliedCommands;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.jit.Outlined;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;

import java.util.concurrent.TimeUnit;

/**
 * The log's single writer. It takes requests from the ingress ring, assigns each command an index, a term and a timestamp, and appends it to the
 * mapped segment. It also drives the Raft core and publishes the commit index. In {@code callers} mode it belongs to the holder of the writer's lock.
 *
 * <p>It never blocks; the Syncer performs blocking I/O. A request that cannot be accepted yet stays in the ring, which creates back pressure. A
 * request that cannot be accepted at all is refused at once.
 *
 * <p>Crash argument: the Applier acknowledges a command only after it is committed. The commit index depends on the position reported to
 * {@code LogEvents.onDurable}, which under {@code group} durability is the fsynced position. An earlier crash leaves an unacknowledged log tail,
 * which recovery may keep or truncate.
 */
public final class SequencerAgent implements Agent {
    private static final int INGRESS_LIMIT = 256;
    private static final long LOOK_NS = 500_000;
    private static final int STANDING_MASK = 15;
    private static final long PARK_MIN_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final Outlined<SequencerAgent> CYCLE = (sequencer, unused) -> sequencer.cycle();
    private static final Outlined<SequencerAgent> READ_INGRESS = (sequencer, limit) -> sequencer.ingress.controlledRead(sequencer.requests, limit);
    private static final Outlined<SequencerAgent> LOOK = (sequencer, unused) -> sequencer.look();

    private final RaftCore core;
    private final boolean isMember;
    private final Peers peers;
    private final HardStateWriter hardState;
    /** Null if the node serves no remote clients. */
    private final RequestSource remoteClients;
    private final MemberControl control;
    private final WriteAheadLog log;
    private final int selfId;
    private final Durability durability;
    private final ManyToOneRingBuffer ingress;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final SyncerRequests syncerRequests;
    private final Wakeup applierWakeup;
    private final RebuildHandover rebuild;
    private final LogClock logClock;
    private final ClockKeeper clockKeeper;
    private final EpochClock epochClock;
    private final NanoClock nanoClock;
    private final TickSchedule ticks;
    private final SyncBarrier syncBarrier;
    private final LogTail tail;
    private final RulesEntries rules;
    private final RequestAdmission requests;
    private final ElectionSpan election;
    private final CommitTimer commitTimer;

    /** The ingress ring position that was last published. The entries of all requests before it are published. */
    private long taken;
    /** The wall-clock time and the monotonic time of the last {@link #look}. */
    private long lastLookMs;
    private long lastLookNs;
    /** Counts the checks that found the wall clock unchanged, so that only every sixteenth reads the monotonic clock. It may overflow. */
    private int cycles;
    /** True once this node has committed an entry as leader. It stays true if leadership is lost. */
    private boolean serving;
    /** The log position last reported to the Raft core as durable; -1 at startup and after an installation, to force a report. */
    private long heldPosition = -1;
    /** The Raft core's commit index as last published. It never exceeds the log's last index. */
    private long committed;
    /** A sum of counters that changes with any traffic other than heartbeats, and when {@link #parkNs} last saw it change. */
    private long seenActivity = -1;
    private long activeNs;

    /** Creates the Sequencer, which takes ownership of the started {@code member}. */
    public SequencerAgent(
        final NodeSettings settings,
        final MemberCore member,
        final CommandPath path,
        final SyncerRequests syncer,
        final ApplierRequests applier,
        final TransferMailbox transfers,
        final AgentReports reports) {
        core = member.core;
        isMember = settings.member();
        hardState = new HardStateWriter(core, syncer.hardState);
        log = member.log;
        syncBarrier = member.syncBarrier;
        selfId = member.settings.selfId();
        ingress = path.ingress();
        remoteClients = path.remote();
        final QueryForwarder queries = new QueryForwarder(core, path, applier.wakeup());
        positions = path.positions();
        syncerRequests = syncer;
        applierWakeup = applier.wakeup();
        rebuild = applier.rebuild();
        counts = reports.counts();
        epochClock = settings.epochClock();
        nanoClock = settings.nanoClock();
        durability = settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class);
        ticks = new TickSchedule(path, TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.LOG_TICK_INTERVAL)));
        final long keptOffsetMs = new ClockFile(settings.storageIo(), settings.dataDirectory()).read();
        clockKeeper = new ClockKeeper(syncer, keptOffsetMs);
        logClock = new LogClock(member.storage.lastTimestampMs(), keptOffsetMs, settings.member());
        commitTimer = new CommitTimer(nanoClock, counts.commitTimes, commitSampleEntries(settings, durability));
        if (isMember) {
            final UnappliedCommands unapplied = new UnappliedCommands(log, path, new ReplyPublisher(path.clients()));
            final Replicator replicator = new Replicator(member, durability, unapplied, positions, syncer, reports, logClock, clockKeeper);
            final SnapshotInstallation installations = new SnapshotInstallation(member, replicator, unapplied, positions, syncer, applier);
            final MemberHealth health = new MemberHealth(settings, member, replicator, syncer, positions, counts);
            control = new MemberControl(member, replicator.membershipControl(), health, positions, applier.digests(), reports);
            tail = new LogTail(member, control, positions, counts, syncer.wakeup(), durability, commitTimer);
            rules = new RulesEntries(member, replicator.machines(), positions, tail);
            final DivergenceEntries divergence = new DivergenceEntries(member, replicator.machines().vote(), positions.hashes, tail, reports);
            peers = new ClusterPeers(member, replicator, installations, health, divergence, transfers, syncer, hardState, tail, logClock, queries);
        } else {
            control = new MemberControl(member, null, null, positions, applier.digests(), reports);
            tail = new LogTail(member, control, positions, counts, syncer.wakeup(), durability, commitTimer);
            rules = new RulesEntries(member, null, positions, tail);
            peers = Peers.NONE;
        }
        requests = new RequestAdmission(settings, member, path, tail, ticks, rules, queries, reports);
        election = new ElectionSpan(selfId);
        lastLookNs = nanoClock.nanoTime() - LOOK_NS;
        publishPeers();
        // Start log time now. Otherwise a change of the wall clock before the first cycle would be mistaken for downtime.
        logClock.update(epochClock.time(), nanoClock.nanoTime() + counts.sleptNs.get(), false);
        committed = core.commitIndex();
    }

    /** Returns the entries per sample of the commit latency. Without background threads no monitor reads the samples, so none are taken. */
    private static long commitSampleEntries(final NodeSettings settings, final Durability durability) {
        if (!settings.backgroundThreads()) {
            return Long.MAX_VALUE;
        }
        return durability == Durability.GROUP ? 1 : CommitTimer.UNSYNCED_SAMPLE_ENTRIES;
    }

    @Override
    public int doWork() {
        return (int)Outlined.call(CYCLE, this, 0);
    }

    private int cycle() {
        int work = peers.install();
        if (work > 0) {
            onInstalled(peers.takeInstalled(committed));
        }
        if (peers.isLogBusy()) {
            return work + peers.runNetwork();
        }
        if (isMember ? isTimeToLook() : isNewMillisecond()) {
            work += (int)Outlined.call(LOOK, this, 0);
        }
        work += peers.receive();
        work += requests.takeLocalWrites();
        work += (int)Outlined.call(READ_INGRESS, this, INGRESS_LIMIT);
        if (remoteClients != null) {
            work += remoteClients.doWork(requests);
        }
        work += appendBurst();
        tail.publish();
        publishTaken();
        work += advanceCommit();
        return work + peers.send(committed, positions.applied);
    }

    /**
     * Admits and appends a write of a single node's store, without publishing it. The caller holds the writer's lock.
     *
     * @return true if the write was appended or refused; false if it is queued, because it or an earlier request cannot be accepted yet.
     */
    public boolean append(final LocalWrite write) {
        if (isNewMillisecond()) {
            Outlined.call(LOOK, this, 0);
        }
        return requests.takeOrQueue(write);
    }

    /** Publishes what {@link #append} has appended, and commits it unless it must wait for an fsync. */
    public void commitAppended() {
        appendBurst();
        tail.publish();
        advanceCommit();
    }

    /**
     * Sends the replies for remote clients without waiting for the next duty cycle. Called after the Applier has run on the same thread.
     *
     * @return the amount of work done.
     */
    public int answer() {
        return remoteClients == null ? 0 : remoteClients.answer();
    }

    private void onInstalled(final NodeState installed) {
        if (installed != null) {
            requests.machine(installed.machine());
            logClock.onState(installed.timestampMs());
            clockKeeper.isKept(logClock.timestampMs() - lastLookMs, lastLookNs);
            tail.refresh();
            heldPosition = -1;
        }
    }

    /**
     * Returns true if a single node's periodic work is due: in every cycle until it serves, and then whenever the wall clock ticks. The monotonic
     * clock is checked occasionally, in case the wall clock is stuck.
     */
    private boolean isNewMillisecond() {
        if (epochClock.time() != lastLookMs || !serving) {
            return true;
        }
        return (++cycles & STANDING_MASK) == 0 && isTimeToLook();
    }

    /** Returns true if a member's periodic work is due. Elections and heartbeats depend only on monotonic time. */
    private boolean isTimeToLook() {
        return nanoClock.nanoTime() - lastLookNs >= LOOK_NS;
    }

    /**
     * Publishes the consumed ingress position, after the resulting entries. Closing waits for this position, because the ring becomes empty before
     * those entries are published.
     */
    private void publishTaken() {
        final long position = ingress.consumerPosition();
        if (position != taken) {
            taken = position;
            positions.taken.set(position);
        }
    }

    /** Performs the periodic work: advances the clocks, persists the hard state, publishes the status, and appends no-ops and ticks. */
    private int look() {
        // Local writes may be unpublished, and the Raft core must learn of them before any entry that is appended here.
        tail.publish();
        lastLookMs = epochClock.time();
        lastLookNs = nanoClock.nanoTime();
        tail.timestampMs(logClock.update(lastLookMs, lastLookNs + counts.sleptNs.get(), core.acceptsCommands()));
        core.onTime(lastLookNs);
        int work = control.runSubmitted() + peers.onTime(lastLookNs) + hardState.doWork();
        peers.publish(lastLookNs);
        // Do not roll the segment while the Syncer may be truncating the log.
        if (!syncerRequests.isAnyPending() && log.rollIfOversized()) {
            syncerRequests.wakeup().signal();
            work++;
        }
        if (rebuild.state() == RebuildHandover.SWAPPED) {
            requests.useCurrentMachine();
            rebuild.adopted();
        }
        counts.term.set(core.term());
        counts.role.set(control.role().ordinal());
        counts.leader.set(core.leaderId());
        election.update(core.term(), core.leaderId());
        tail.endAbandonedStall();
        counts.unrepairableEntry.set(core.repair().unrepairableIndex());
        positions.snapshotWanted.set(core.repair().snapshotSource() == RaftCore.NONE ? 0 : 1);
        positions.leading.set(core.servesReads() ? 1 : 0);
        publishPeers();
        counts.monotonicOffsetMs.set(logClock.monotonicOffsetMs());
        counts.clockOffsetMs.set(logClock.reportedOffsetMs());
        clockKeeper.onTime(logClock.offsetMs(), lastLookNs);
        if (core.isNoOpDue()) {
            work += appendNoOp();
        } else if (core.acceptsCommands() && control.isMarkDue()) {
            work += appendMark();
        } else if (core.acceptsCommands() && ticks.isIdleTickDue(tail.timestampMs(), tail.lastEntryMs(), tail.lastIndex())) {
            work += tail.appendControl(RecordDescriptor.TICK, 0);
        }
        return work + rules.appendDue(lastLookNs) + peers.appendDue(lastLookNs);
    }

    private void publishPeers() {
        positions.hasPeers.set(isMember && core.membership().members() != 1L << selfId ? 1 : 0);
    }

    /** Appends the first entry of a term, which establishes log time. A member stores its clock offset first. */
    private int appendNoOp() {
        final boolean isReady = !isMember || clockKeeper.isKept(tail.timestampMs() - lastLookMs, lastLookNs);
        final int work = isReady ? rules.appendNoOp() : 0;
        if (work > 0) {
            counts.leaderSinceMs.set(lastLookMs);
        }
        return work;
    }

    private int appendBurst() {
        final int due = ticks.burstDue(core.term());
        final int count = due > 0 && core.acceptsCommands() ? tail.appendTicks(due) : 0;
        if (count > 0) {
            ticks.onBurst(tail.lastIndex(), core.term());
        }
        return count;
    }

    /** Appends a tick at which every member computes a digest of its state. */
    private int appendMark() {
        final int work = tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_DIGEST);
        if (work > 0) {
            control.marked(tail.lastIndex());
        }
        return work;
    }

    /** Campaigns immediately. A single node uses this at startup, because its own vote is a majority. */
    public void stand() {
        core.onElectionTimeout();
    }

    /**
     * The park timeout of a member whose Sequencer is woken by messages. Some work arrives without a signal, so an active member parks for one
     * millisecond. An idle member parks for half the time since its last activity, but wakes for its next heartbeat or election timeout.
     */
    public long parkNs() {
        final long nowNs = nanoClock.nanoTime();
        // Heartbeats change none of these.
        final long activity = tail.lastIndex() + committed + taken + core.term() + core.confirmedTicket() + peers.bulkCount() +
            (remoteClients == null ? 0 : remoteClients.activityCount()) + control.submittedCount();
        if (activity != seenActivity) {
            seenActivity = activity;
            activeNs = nowNs;
        }
        return Math.max(PARK_MIN_NS, Math.min(Math.min(PARK_MAX_NS, (nowNs - activeNs) / 2), core.deadlineNs() - nowNs + PARK_MIN_NS));
    }

    /** Returns the interface for administrative requests to this member. */
    public MemberControl control() {
        return control;
    }

    /**
     * Reports the log's durable position to the Raft core, and publishes the resulting commit index.
     *
     * @return the amount of work done.
     */
    public int advanceCommit() {
        final long durable = durability == Durability.GROUP ? log.durablePosition() : syncBarrier.heldPosition(syncerRequests);
        if (durable != heldPosition || peers.hasDamageChanged()) {
            heldPosition = durable;
            core.log().onDurable(WriteAheadLog.index(durable), WriteAheadLog.generation(durable));
        }
        final long commitIndex = core.commitIndex();
        final boolean isToServe = !serving && core.servesReads();
        if (commitIndex == committed && !isToServe) {
            return 0;
        }
        Invariants.checkAtMost(commitIndex, log.lastIndex(), "the commit index is beyond the end of the log");
        committed = commitIndex;
        positions.committed.set(commitIndex);
        if (isToServe) {
            serving = true;
            positions.serving.set(commitIndex);
        }
        applierWakeup.signal();
        commitTimer.onCommitted(core.term(), commitIndex);
        return 1;
    }

    @Override
    public void onClose() {
        control.end();
        if (remoteClients != null) {
            remoteClients.close();
        }
        peers.close();
    }

    @Override
    public String roleName() {
        return "cairn-sequencer";
    }
}

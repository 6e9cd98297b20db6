package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.clock.ClockOffsetWriter;
import io.cairn.engine.pipeline.clock.LogClock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.RebuildHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.mailbox.TransferMailbox;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.MemberHealth;
import io.cairn.engine.pipeline.replication.Replicator;
import io.cairn.engine.pipeline.replication.SnapshotInstallation;
import io.cairn.engine.pipeline.replication.SyncBarrier;
import io.cairn.engine.pipeline.replication.UnappliedCommands;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.RingRewind;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.RunningTime;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.jit.Outlined;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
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
    private static final long POLL_NS = 500_000;
    private static final int CLOCK_CHECK_MASK = 15;
    private static final long PARK_MIN_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final Outlined<SequencerAgent> CYCLE = (sequencer, unused) -> sequencer.cycle();
    private static final Outlined<SequencerAgent> READ_INGRESS = (sequencer, limit) -> sequencer.requests.readIngress(limit);
    private static final Outlined<SequencerAgent> POLL = (sequencer, unused) -> sequencer.poll();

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
    private final ClockOffsetWriter offsetWriter;
    private final EpochClock epochClock;
    private final NanoClock nanoClock;
    /** The time of the Raft core and of the health checks. Log time and the age of a peer's Hello include pauses. */
    private final RunningTime runningTime;
    private final long heartbeatNs;
    private final Waiting waiting;
    private final TickSchedule ticks;
    /** Null if the node serves no remote clients. */
    private final PostponingTicks postponingTicks;
    private final SyncBarrier syncBarrier;
    private final LogTail tail;
    private final UpgradeEntries upgrades;
    private final ForgettingEntries forgetting;
    private final RequestAdmission requests;
    private final ElectionSpan election;
    private final CommitTimer commitTimer;

    /** The ingress ring position that was last published. The entries of all requests before it are published. */
    private long consumedPosition;
    /** The wall-clock time and the monotonic time of the last {@link #poll}. */
    private long lastPollMs;
    private long lastPollNs;
    /** The tasks of {@link #control} that have run. While more are submitted, the periodic work that runs them is due at once. */
    private long finishedTaskCount;
    /** Counts the checks that found the wall clock unchanged, so that only every sixteenth reads the monotonic clock. It may overflow. */
    private int clockCheckCount;
    /** True once this node has committed an entry as leader. It stays true if leadership is lost. */
    private boolean hasServed;
    /** The log position last reported to the Raft core as durable; -1 at startup and after an installation, to force a report. */
    private long durablePosition = -1;
    /** The Raft core's commit index as last published. It never exceeds the log's last index. */
    private long publishedCommit;
    /** A sum of counters that changes with any traffic other than heartbeats, and when {@link #parkNs} last saw it change. */
    private long seenActivity = -1;
    private long lastActiveNs;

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
        final long storedOffsetMs = new ClockFile(settings.storageIo(), settings.dataDirectory()).read();
        offsetWriter = new ClockOffsetWriter(syncer, storedOffsetMs);
        logClock = new LogClock(member.storage.lastTimestampMs(), storedOffsetMs, settings.member());
        logClock.resync(settings.configuration().bool(ConfigKeys.LOG_TIME_RESYNC));
        commitTimer = new CommitTimer(nanoClock, counts.commitTimes, commitSampleEntries(settings, durability));
        tail = new LogTail(member, positions, counts, syncer.wakeup(), durability, commitTimer);
        waiting = new Waiting(positions, nanoClock, () -> core.acceptsCommands() ? core.term() : 0);
        final WriteGate gate = new WriteGate(settings, member, path, tail, waiting, counts);
        ticks = new TickSchedule(
            path, waiting, counts.leases, TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.LOG_TICK_INTERVAL)),
            member.storage.state().machine() instanceof TimedStateMachine);
        postponingTicks = remoteClients == null ? null : new PostponingTicks(remoteClients, positions, waiting, tail);
        upgrades = new UpgradeEntries(member, positions, tail);
        forgetting = new ForgettingEntries(settings, member, path, tail, gate, ticks);
        if (isMember) {
            final UnappliedCommands unapplied = new UnappliedCommands(log, path, new ReplyPublisher(path.clients()));
            final Replicator replicator = new Replicator(member, durability, unapplied, positions, syncer, reports, logClock, offsetWriter);
            final SnapshotInstallation installations = new SnapshotInstallation(member, replicator, unapplied, positions, syncer, applier);
            final MemberHealth health = new MemberHealth(settings, member, replicator, syncer, positions, counts);
            final DivergenceEntries divergence = new DivergenceEntries(member, replicator.machines().vote(), positions, tail, reports);
            peers = new ClusterPeers(
                member, replicator, installations, health, upgrades, divergence, transfers, syncer, hardState, tail, logClock, queries);
        } else {
            peers = Peers.NONE;
        }
        control = new MemberControl(member, peers, positions, applier.digests(), reports);
        requests = new RequestAdmission(settings, member, path, tail, gate, ticks, upgrades, queries, reports);
        election = new ElectionSpan(selfId);
        lastPollNs = nanoClock.nanoTime() - POLL_NS;
        heartbeatNs = member.settings.raftSettings().heartbeatNs();
        runningTime = new RunningTime(2 * heartbeatNs, lastPollNs);
        publishHasPeers();
        // Start log time now. Otherwise a change of the wall clock before the first cycle would be mistaken for downtime.
        logClock.update(epochClock.time(), nanoClock.nanoTime() + counts.sleptNs.get(), false);
        publishedCommit = core.commitIndex();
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
        int work = peers.advanceInstallation();
        if (work > 0) {
            onInstalled(peers.takeInstalled(publishedCommit));
        }
        if (peers.isLogBusy()) {
            return work + peers.runNetwork();
        }
        if (control.submittedCount() > finishedTaskCount || (isMember ? isPollDue() : isNewMillisecond())) {
            work += (int)Outlined.call(POLL, this, 0);
        }
        work += receive();
        requests.beginCycle(lastPollNs);
        work += requests.admitLocalWrites();
        work += (int)Outlined.call(READ_INGRESS, this, INGRESS_LIMIT);
        if (remoteClients != null) {
            work += remoteClients.doWork(requests);
        }
        work += appendExpiryTicks();
        tail.publish();
        publishConsumed();
        work += advanceCommit();
        syncerRequests.onDurable(WriteAheadLog.index(log.durablePosition()));
        return work + peers.send(publishedCommit, positions.applied);
    }

    /**
     * Admits and appends a write of a single node's store, without publishing it. The caller holds the writer's lock.
     *
     * @return true if the write was appended or refused; false if it is queued, because it or an earlier request cannot be accepted yet.
     */
    public boolean append(final LocalWrite write) {
        if (isNewMillisecond()) {
            Outlined.call(POLL, this, 0);
        }
        return requests.admitOrQueue(write);
    }

    /** Returns the index of the last appended entry, published or not. */
    public long lastAssignedIndex() {
        return tail.lastIndex();
    }

    /** Publishes what {@link #append} has appended, and commits it unless it must wait for an fsync. */
    public void commitAppended() {
        appendExpiryTicks();
        tail.publish();
        advanceCommit();
    }

    /**
     * Sends the replies for remote clients without waiting for the next duty cycle. Called after the Applier has run on the same thread.
     *
     * @return the amount of work done.
     */
    public int sendRemoteReplies() {
        return remoteClients == null ? 0 : remoteClients.sendReplies();
    }

    private void onInstalled(final NodeState installed) {
        if (installed != null) {
            requests.machine(installed.machine());
            logClock.onSnapshotInstalled(installed.timestampMs());
            offsetWriter.ensureStored(logClock.timestampMs() - lastPollMs, lastPollNs);
            tail.refresh();
            durablePosition = -1;
        }
    }

    /**
     * Returns true if a single node's periodic work is due: in every cycle until it serves, and then whenever the wall clock ticks. The monotonic
     * clock is checked occasionally, in case the wall clock is stuck.
     */
    private boolean isNewMillisecond() {
        if (epochClock.time() != lastPollMs || !hasServed) {
            return true;
        }
        return (++clockCheckCount & CLOCK_CHECK_MASK) == 0 && isPollDue();
    }

    /** Returns true if a member's periodic work or a timer is due. Elections and heartbeats depend only on monotonic time. */
    private boolean isPollDue() {
        final long intervalNs = ticks.isDeadlineNext(tail.timestampMs()) ? Math.min(POLL_NS, logClock.untilNextMsNs()) : POLL_NS;
        return nanoClock.nanoTime() - lastPollNs >= intervalNs;
    }

    /** A received entry may move log time. A backup that sees the entry committed must see that time too, which the next poll would be late for. */
    private int receive() {
        final int work = peers.receive();
        if (work > 0) {
            counts.monotonicOffsetMs.set(logClock.monotonicOffsetMs());
        }
        return work;
    }

    /**
     * Publishes the consumed ingress position, after the resulting entries. Closing waits for this position, because the ring becomes empty before
     * those entries are published.
     */
    private void publishConsumed() {
        RingRewind.rewind(ingress);
        final long position = ingress.consumerPosition();
        if (position != consumedPosition) {
            consumedPosition = position;
            positions.ingressConsumed.set(position);
        }
    }

    /** Performs the periodic work: advances the clocks, persists the hard state, publishes the status, and appends no-ops and ticks. */
    private int poll() {
        // Local writes may be unpublished, and the Raft core must learn of them before any entry that is appended here.
        tail.publish();
        lastPollMs = epochClock.time();
        final long previousNs = lastPollNs;
        final long runningNs = advanceTime(previousNs);
        tail.timestampMs(logClock.update(lastPollMs, lastPollNs + counts.sleptNs.get(), core.acceptsCommands()));
        int work = postponingTicks != null && core.acceptsCommands() ? postponingTicks.onStep(lastPollNs - previousNs) : 0;
        core.onTime(runningNs);
        core.onSubscribers(positions.hasLiveWatches || positions.outcomes.isAwaited());
        final int taskCount = control.runSubmitted();
        finishedTaskCount += taskCount;
        work += taskCount + peers.onTime(lastPollNs) + hardState.doWork();
        peers.publishStatus(lastPollNs, runningNs);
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
        waiting.poll();
        counts.unrepairableEntry.set(core.repair().unrepairableIndex());
        positions.snapshotWanted.set(core.repair().snapshotSource() == RaftCore.NONE ? 0 : 1);
        positions.leading.set(core.servesReads() ? 1 : 0);
        publishHasPeers();
        counts.monotonicOffsetMs.set(logClock.monotonicOffsetMs());
        counts.clockOffsetMs.set(logClock.reportedOffsetMs());
        offsetWriter.onTime(logClock.offsetMs(), lastPollNs);
        if (core.isNoOpDue()) {
            work += appendNoOp();
        } else if (core.acceptsCommands() && control.isDigestMarkDue()) {
            work += appendDigestMark();
        } else if (core.acceptsCommands() && ticks.isTickDue(tail.timestampMs(), tail.lastEntryMs(), tail.lastIndex(), core.term())) {
            work += appendTick();
        }
        requests.tickAdmission().publish();
        positions.lastEntryMs.set(tail.lastEntryMs());
        positions.sleep.onCommands(counts.commands.getPlain());
        return work + forgetting.appendDue() + peers.appendDue(lastPollNs);
    }

    /** Reads the monotonic clock, and returns the running time. */
    private long advanceTime(final long previousNs) {
        lastPollNs = nanoClock.nanoTime();
        if (lastPollNs - previousNs > heartbeatNs) {
            core.onPause(lastPollNs - previousNs);
        }
        return runningTime.advance(lastPollNs);
    }

    private void publishHasPeers() {
        positions.hasPeers.set(isMember && core.membership().members() != 1L << selfId ? 1 : 0);
    }

    /** Appends the first entry of a term, which establishes log time. A member stores its clock offset first. */
    private int appendNoOp() {
        tail.timestampMs(logClock.beginTerm());
        if (isMember && !offsetWriter.ensureStored(tail.timestampMs() - lastPollMs, lastPollNs)) {
            return 0;
        }
        final int work = isMember ? tail.appendControl(RecordDescriptor.NO_OP, 0) : upgrades.appendSingleNodeNoOp();
        if (work > 0) {
            counts.leaderSinceMs.set(lastPollMs);
        }
        return work;
    }

    private int appendTick() {
        if (!requests.tickAdmission().tryAppend()) {
            return core.acceptsCommands() ? requests.tickAdmission().appendTimeIfDue(ticks.intervalMs()) : 0;
        }
        ticks.onTick(tail.lastIndex(), core.term(), tail.timestampMs());
        return 1;
    }

    private int appendExpiryTicks() {
        final int due = ticks.expiryTicksDue(core.term());
        final int count = due > 0 && core.acceptsCommands() ? requests.tickAdmission().append(due) : 0;
        if (count > 0) {
            ticks.onBurst(tail.lastIndex(), core.term());
        }
        return count;
    }

    /** Appends a tick at which every member computes a digest of its state. */
    private int appendDigestMark() {
        final int work = tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_DIGEST);
        if (work > 0) {
            control.onDigestMarkAppended(tail.lastIndex());
        }
        return work;
    }

    /** Campaigns immediately. A single node uses this at startup, because its own vote is a majority. */
    public void campaign() {
        core.onElectionTimeout();
    }

    /**
     * The park timeout of a member whose Sequencer is woken by messages. Some work arrives without a signal, so an active member parks for one
     * millisecond. An idle member parks for twice the time since its last activity, but wakes for its next heartbeat, election timeout or timer. It
     * parks for one heartbeat interval at most, so that a park is not taken for a pause.
     */
    public long parkNs() {
        final long nowNs = nanoClock.nanoTime();
        // Heartbeats change none of these.
        final long activity =
            tail.lastIndex() + publishedCommit + consumedPosition + core.term() + core.confirmedTicket() + peers.bulkTrafficCount() +
            (remoteClients == null ? 0 : remoteClients.activityCount()) + control.submittedCount();
        if (activity != seenActivity) {
            seenActivity = activity;
            lastActiveNs = nowNs;
        }
        final long idleNs = Math.min(Math.min(PARK_MAX_NS, heartbeatNs), 2 * (nowNs - lastActiveNs));
        final long untilTimerNs = core.acceptsCommands() ? TimeUnit.MILLISECONDS.toNanos(ticks.parkMaxMs(tail.timestampMs())) : Long.MAX_VALUE;
        return Math.max(PARK_MIN_NS, Math.min(Math.min(idleNs, untilTimerNs), core.deadlineNs() + runningTime.pausedNs() - nowNs + PARK_MIN_NS));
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
        final long durable = durability == Durability.GROUP ? log.durablePosition() : syncBarrier.acknowledgeablePosition(syncerRequests);
        if (durable != durablePosition || peers.hasDamageChanged()) {
            durablePosition = durable;
            core.log().onDurable(WriteAheadLog.index(durable), WriteAheadLog.generation(durable));
        }
        final long commitIndex = core.commitIndex();
        final boolean isToServe = !hasServed && core.servesReads();
        if (commitIndex == publishedCommit && !isToServe) {
            return 0;
        }
        Invariants.checkAtMost(commitIndex, log.lastIndex(), "the commit index is beyond the end of the log");
        publishedCommit = commitIndex;
        positions.committed.set(commitIndex);
        if (isToServe) {
            hasServed = true;
            positions.servingIndex.set(commitIndex);
        }
        applierWakeup.signal();
        commitTimer.onCommitted(core.term(), commitIndex);
        return 1;
    }

    @Override
    public void onClose() {
        control.end();
        CloseHelper.close(remoteClients);
        peers.close();
    }

    @Override
    public String roleName() {
        return "cairn-sequencer";
    }
}

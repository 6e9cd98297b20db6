package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.storage.MachineVersions;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeState;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.InstallHandover;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.RebuildHandover;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.link.SnapshotHandover;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.link.ViewMailbox;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.EpochHistory;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SessionTable;
import io.cairn.fsm.StateAdmission;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.jit.Outlined;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Applies committed entries in order, straight from the mapped segment, answers the clients that wait for them, answers queries at the
 * index they asked for, and freezes the state between entries for snapshots and read views.
 *
 * <p>Owner of the state machine, the session table and the tables. An entry that cannot be applied (its payload does not match its CRC, the
 * machine throws) stops the node: nothing continues past it, since the state would differ from that of every other replica.
 *
 * <p>A damaged page stops the Applier alone, until it is given an older state. It applies the log to that one without answering, and serves nothing
 * from it before it has caught up.
 */
public final class ApplierAgent implements Agent {
    private static final int APPLY_LIMIT = 256;
    /** Most ticks that are requested at once for a backlog of expiry: other commands wait for them. */
    private static final int TICK_BURST_MAX = 16;
    /** So many entries wait together: for fewer it is not worth looking ahead. */
    private static final int LOOK_AHEAD_MIN = 3;
    private static final Outlined<ApplierAgent> SERVE = (applier, unused) -> applier.serve();
    private static final Outlined<ApplierAgent> TIDY = (applier, unused) -> applier.flush() + applier.tidy();
    /** Frees retired pages, and so their files, under a load that allocates none. Dropped pages may need reads, and wait for idle time. */
    private static final Outlined<ApplierAgent> RECLAIM =
        (applier, unused) -> applier.tables.arena().hasDroppedPages() ? 0 : applier.tables.arena().tidy();
    private static final Outlined<ApplierAgent> APPLY = (applier, unused) -> applier.applyNext() ? 1 : 0;

    private final NodeStorage storage;
    private final InstallHandover installs;
    private final RebuildHandover rebuild;
    private final WriteThrottle throttle;
    private StateMachine machine;
    private SessionTable sessions;
    private Tables tables;
    private PageMemory memory;
    private final LogCursor cursor;
    /** There are others to repair from. */
    private final boolean isMember;
    private final PendingCommands pending;
    private final ReplyPublisher replies;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final SnapshotHandover handover;
    private final SnapshotHandover incrementHandover;
    private final EpochHistory history = new EpochHistory();
    private ReadViews views;
    private final ViewMailbox viewMailbox;
    private final StateAdmission admission;
    private final NanoClock clock;
    private final long viewIntervalNs;
    private final LookAhead lookAhead;
    private final QueryServer queries;
    private final ApplyTimer timer;
    private final EntryApplication application = new EntryApplication();
    private final DivergenceCheck divergence;
    private final Reply reply = new Reply();
    private final UnsafeBuffer body;

    private long applied;
    /** The highest index ever applied and answered. It exceeds {@link #applied} only while a rebuilt state catches up. */
    private long answered;
    /** True from the replacement of the state until it is published as having caught up. */
    private boolean isRebuilding;
    private long appliedBytes;
    private long frozenIndex = -1;
    private long appliedTerm;
    private long timestampMs;
    private int chain;
    private final SyncerRequests syncerRequests;
    /** Null where the directory belonged to no cluster when the node started, and nothing that was applied says yet who the members are. */
    private byte[] configuration;
    private long lastViewNs;
    private final MarkedDigests digests;
    private final long replayedIndex;
    private long nextTimerMs = PipelinePositions.NO_TIMER;
    /** Entries are missing between the state and the log: only another state helps. */
    private boolean isBlocked;
    private boolean isPositioned = true;
    private long appliedCount;

    /**
     * @param settings      of the node.
     * @param storage       of the node; its state is this agent's from now on.
     * @param configuration who the members are as of that state; null where nobody can say yet.
     * @param path          of queries to this agent, and of answers from it.
     * @param requests      to this agent.
     * @param syncer        looks at what cannot be read, and knows what a cluster was founded with.
     * @param reports       take what is counted, and what a query fails with.
     */
    public ApplierAgent(
        final NodeSettings settings,
        final NodeStorage storage,
        final byte[] configuration,
        final CommandPath path,
        final ApplierRequests requests,
        final SyncerRequests syncer,
        final AgentReports reports) {
        this.storage = storage;
        this.configuration = configuration;
        isMember = settings.member();
        isBlocked = storage.needsSnapshot();
        final NodeState state = storage.state();
        positions = path.positions();
        divergence = new DivergenceCheck(settings, positions.hashes);
        throttle = new WriteThrottle(positions, settings.nanoClock());
        appliedTerm = state.term();
        timestampMs = state.timestampMs();
        chain = state.chain();
        cursor = storage.applierCursor();
        lookAhead = new LookAhead(cursor);
        pending = path.pending();
        admission = path.admission();
        replies = new ReplyPublisher(path.clients());
        applied = positions.applied.get();
        answered = applied;
        replayedIndex = positions.appended.get();
        handover = requests.snapshot();
        incrementHandover = requests.increment();
        installs = requests.install();
        rebuild = requests.rebuild();
        viewMailbox = requests.views();
        digests = new MarkedDigests(requests.digests(), storage);
        syncerRequests = syncer;
        counts = reports.counts();
        clock = settings.nanoClock();
        timer = new ApplyTimer(clock, counts);
        viewIntervalNs = settings.configuration().durationNs(ConfigKeys.READ_VIEW_INTERVAL);
        lastViewNs = clock.nanoTime() - viewIntervalNs;
        final int replyRingBytes = (int)settings.configuration().sizeBytes(ConfigKeys.REPLY_RING_SIZE);
        body = RingMemory.allocate(replyRingBytes / 8 - ReplyDescriptor.HEADER_LENGTH, ConfigKeys.REPLY_RING_SIZE.name());
        queries = new QueryServer(path, replies, reports, divergence, reply, body);
        use(state);
        try {
            shareIfCurrent();
            publishTimers();
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
        }
    }

    @Override
    public int doWork() {
        final PageMemory used = memory;
        used.beginBatch();
        try {
            return used.isDamaged() ? awaitOtherState() : (int)Outlined.call(SERVE, this, 0);
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
            return 1;
        } finally {
            used.endBatch();
        }
    }

    private boolean isCatchingUp() {
        return applied < answered;
    }

    private void rethrowUnlessDamaged(final RuntimeException ex) {
        if (!memory.isDamaged()) {
            throw ex;
        }
    }

    /** The state may hold half an entry: nothing is applied to it, read from it or frozen any more. */
    private int awaitOtherState() {
        positions.applied.set(answered);
        failIfRequested(handover, "a page of the state is damaged");
        failIfRequested(incrementHandover, "a page of the state is damaged");
        if (swapIfOffered() > 0) {
            return 1;
        }
        if (rebuild.state() != RebuildHandover.OFFERED) {
            return 0;
        }
        isBlocked = !rebuild.isLogContinued();
        rebuild.swapped(replaceState(rebuild.offered()));
        onStateReplaced();
        return 1;
    }

    private int serve() {
        int work = 0;
        final long committed = positions.committed.get();
        // While a custom machine's node closes, nothing is applied after its last snapshot.
        final boolean mayApply = !isBlocked && (isCatchingUp() || !handover.isLastExpected());
        if (applied < committed && mayApply && throttle.tryBeginBatch(appliedBytes)) {
            work += applyUpTo(Math.min(committed, applied + APPLY_LIMIT));
            if (views.isBufferFull() || throttle.isPacing()) {
                flush();
            }
            throttle.endBatch(appliedBytes);
            Outlined.call(RECLAIM, this, 0);
        } else if (!views.hasBufferedPuts() || !throttle.hasMissedLately()) {
            cursor.releaseIfDone();
            work += (int)Outlined.call(TIDY, this, 0);
        }
        if (isCatchingUp()) {
            return work + serveWhileCatchingUp();
        }
        if (queries.hasQueries()) {
            // Not inside a query, whose failure is taken to have changed nothing.
            work += flush();
            work += queries.serve(applied, timestampMs);
        }
        work += captureIfRequested();
        if (incrementHandover.isRequested()) {
            captureIncrement();
            work++;
        }
        work += swapIfOffered();
        final long ticket = viewMailbox.due();
        if (ticket != 0) {
            work += serveView(ticket);
        }
        return work;
    }

    /** Timed on its own, because the replay estimate must count it. */
    private int flush() {
        if (!views.hasBufferedPuts()) {
            return 0;
        }
        final long startNs = clock.nanoTime();
        views.flush();
        timer.add(clock.nanoTime() - startNs);
        publishCounts(0);
        return 1;
    }

    private int tidy() {
        final int work = tables.arena().tidy();
        if (work > 0) {
            counts.livePages.set(tables.arena().livePages());
        }
        return work;
    }

    /** Snapshots go on, to bound the dirty pages. */
    private int serveWhileCatchingUp() {
        failIfRequested(incrementHandover, "the state is being rebuilt");
        return swapIfOffered() > 0 ? 1 : captureIfRequested();
    }

    private static void failIfRequested(final SnapshotHandover request, final String reason) {
        if (request.isRequested()) {
            request.fail(new EngineException(reason));
        }
    }

    private int captureIfRequested() {
        if (!handover.isRequested()) {
            return 0;
        }
        captureSnapshot(handover);
        return 1;
    }

    private void use(final NodeState state) {
        machine = state.machine();
        sessions = state.sessions();
        tables = state.tables();
        memory = tables.arena().memory();
        // No snapshot is taken of a state that is rebuilt from nothing, so there is none to wait for.
        throttle.use(isRebuilding && state.manifest() == null ? null : storage.cache());
        views = state.views();
        application.use(machine, sessions, tables.arena());
        divergence.use(state);
        queries.use(state);
        publishRules();
        history.clear();
        if (tables.newest() != null) {
            // Pages keep their epochs in a snapshot, so what changes from here on is known.
            history.add(state.index(), tables.newest().epoch());
        }
    }

    /** Lets other threads read the state, once it has everything that was ever answered. */
    private void shareIfCurrent() {
        if (!isCatchingUp() && views.live() == null && machine instanceof KeyValueStateMachine keyValues) {
            views.share(applied, timestampMs, keyValues, admission.headroomPages());
        }
    }

    /** Another state, restored from a snapshot of another member, takes the place of this one, unless this one has come further. */
    private int swapIfOffered() {
        if (installs.state() != InstallHandover.SWAPPING) {
            return 0;
        }
        final NodeState next = installs.next();
        if (next.index() <= applied) {
            installs.unneeded();
            return 1;
        }
        final long before = answered;
        final NodeState previous = replaceState(next);
        isBlocked = false;
        if (applied > before) {
            positions.outcomes.begin(applied);
        }
        positions.applied.set(answered);
        installs.swapped(previous, before);
        onStateReplaced();
        return 1;
    }

    /** Reads no page. @return the state that was in use. */
    private NodeState replaceState(final NodeState next) {
        isRebuilding = answered > 0;
        final NodeState previous = storage.adopt(next);
        use(next);
        admission.arena(tables.arena());
        cursor.release();
        isPositioned = false;
        frozenIndex = -1;
        applied = next.index();
        answered = Math.max(applied, answered);
        appliedTerm = next.term();
        timestampMs = next.timestampMs();
        chain = next.chain();
        configuration = next.manifest() == null ? configuration : next.manifest().configuration();
        positions.rebuiltIndex.set(isCatchingUp() ? applied : -1);
        return previous;
    }

    private void onStateReplaced() {
        shareIfCurrent();
        publishApplied();
        publishCounts(0);
    }

    private int applyUpTo(final long limit) {
        if (!isPositioned) {
            if (!cursor.seek(applied + 1)) {
                throw new EngineException("the log does not continue the snapshot that was restored at entry " + applied);
            }
            isPositioned = true;
        }
        final long first = applied;
        timer.beginBatch(limit - first);
        long lookedAt = first;
        while (applied < limit) {
            if (applied == lookedAt) {
                final long left = limit - applied;
                // One entry may be a batch of many keys, whose reads from the disk can overlap. A direct command has only one.
                final boolean isWorthIt = left >= LOOK_AHEAD_MIN || throttle.isMissing() && !pending.isDirect(limit);
                lookedAt += isWorthIt && machine.isLookingAhead() ? lookAhead.look(machine, left) : left;
            }
            if (Outlined.call(APPLY, this, 0) == 0 || throttle.isBatchFull(appliedBytes)) {
                break;
            }
        }
        timer.endBatch(applied - first);
        positions.appliedBytes.set(appliedBytes);
        publishApplied();
        publishCounts(applied - first);
        return (int)(applied - first);
    }

    private boolean applyNext() {
        if (!isReadable()) {
            return false;
        }
        applyEntry();
        return true;
    }

    /**
     * An entry that a member cannot read is repaired from the others, and applied then; nothing behind it is before. A node without others stops.
     */
    private boolean isReadable() {
        if (!cursor.next() && !isRepairedMeanwhile()) {
            syncerRequests.wakeup().signal();
            return false;
        }
        // This thread has just computed the checksums of a direct command.
        if (pending.isDirect(cursor.index()) || cursor.verifyRecord()) {
            return true;
        }
        if (!isMember) {
            throw new EngineException(
                "entry " + cursor.index() + " does not match its checksum: run 'cairn wal verify' on the data directory");
        }
        cursor.suspect();
        syncerRequests.wakeup().signal();
        return false;
    }

    /**
     * The Syncer may end a repair between a look at the entry and the question whether it is damaged: (1) the cursor gives nothing, (2) the range is
     * written and gone, (3) nothing is damaged. The entry is whole then, and the second look gives it.
     */
    private boolean isRepairedMeanwhile() {
        if (cursor.isFaulty()) {
            return false;
        }
        if (cursor.next()) {
            return true;
        }
        if (cursor.isFaulty()) {
            return false;
        }
        throw new EngineException("entry " + (applied + 1) + " is committed but cannot be read from the log");
    }

    private void publishCounts(final long entries) {
        appliedCount += entries;
        counts.appliedEntries.set(appliedCount);
        counts.duplicates.set(application.duplicateCount());
        counts.repliesDropped.set(replies.droppedCount());
        counts.livePages.set(tables.arena().livePages());
        counts.allocatedPages.set(tables.arena().pageCount());
        counts.sessions.set(sessions.count());
    }

    private void applyEntry() {
        final long index = cursor.index();
        if (index != applied + 1) {
            throw new EngineException("the log gave entry " + index + " after entry " + applied);
        }
        timestampMs = cursor.timestampMs();
        appliedTerm = cursor.term();
        chain = cursor.chain();
        divergence.erase(reply);
        reply.wrap(body, 0, body.capacity());
        sessions.expire(timestampMs);
        final int type = cursor.type();
        divergence.beforeEntry(index);
        try {
            application.apply(
                type, cursor.flags(), index, appliedTerm, timestampMs, cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength(), reply);
        } catch (final PageStateException | MachineVersions.TooOldException ex) {
            // A full or damaged state, or one that is newer than the code, is not the machine's fault.
            throw ex;
        } catch (final RuntimeException | AssertionError | LinkageError | StackOverflowError ex) {
            throw new EngineException(
                "the state machine " + storage.machineName() + " failed at entry " + index + " with " + ex + "; every start applies this entry " +
                "again: fix the machine (try it with 'cairn wal replay'), or restore a backup from before the entry", ex);
        }
        if (memory.isDamaged()) {
            // The machine may have caught the exception.
            throw new DamagedPageException("a page was found damaged while entry " + index + " was applied");
        }
        divergence.afterEntry(cursor, reply);
        if (type == RecordDescriptor.CONFIGURATION) {
            keepConfiguration();
        }
        if (type != RecordDescriptor.COMMAND) {
            publishRules();
        }
        if (index <= answered) {
            applied = index;
            shareIfCurrent();
            return;
        }
        final ChangeDetails details = application.details();
        positions.outcomes.record(index, type != RecordDescriptor.COMMAND || application.tookEffect(), details.buffer(), details.length());
        final boolean isMark = type == RecordDescriptor.TICK && (cursor.flags() & EntryDescriptor.FLAG_DIGEST) != 0;
        views.publish(index, timestampMs);
        applied = index;
        answered = index;
        // Nobody waits for the digest of a mark that is replayed at startup.
        if (isMark && index > replayedIndex && digests.takes()) {
            freeze();
            digests.take(views, machine, applied);
        }
        appliedBytes += BitUtil.align(RecordDescriptor.HEADER_LENGTH + cursor.payloadLength(), RecordDescriptor.ALIGNMENT);
        final int clientId = pending.clientId(index, appliedTerm);
        final int reserved = pending.reservedPages(index, appliedTerm);
        if (reserved != 0) {
            admission.release(reserved);
        }
        if (pending.isDirect(index) && reply.length() == 0) {
            pending.direct().onReply(application.replyIndex(), reply.status());
        } else if (clientId >= 0) {
            replies.outcome(
                clientId, pending.correlationId(index), application.replyIndex(), reply.status(), body, reply.offset(), reply.length());
        }
    }

    /** The machine does not see it; the next snapshot says it. Rare, so a copy may be made. */
    private void keepConfiguration() {
        configuration = new byte[cursor.payloadLength()];
        cursor.buffer().getBytes(cursor.payloadOffset(), configuration);
    }

    private void publishRules() {
        positions.stateFeatureLevel.set(sessions.featureLevel());
        positions.machineVersion.set(sessions.machineVersion());
    }

    /** Timers first: once the Sequencer sees its ticks applied, it must not see the backlog from before them. */
    private void publishApplied() {
        publishTimers();
        positions.applied.set(answered);
        if (isRebuilding) {
            positions.rebuiltIndex.set(isCatchingUp() ? applied : -1);
            if (!isCatchingUp()) {
                isRebuilding = false;
                throttle.use(storage.cache());
            }
        }
        positions.outcomes.signal();
    }

    /** When time alone will change the state: the Sequencer then logs a tick unless something else is logged. */
    private void publishTimers() {
        final boolean active = sessions.hasTimers() || machine.hasTimers();
        admission.timerPages(machine.timerPagesBound());
        admission.ticksDue(machine.ticksDue(timestampMs, TICK_BURST_MAX));
        final long dueMs = active ?
            Math.min(PipelinePositions.NO_TIMER - 1, Math.min(sessions.nextDeadlineMs(), machine.nextTimerMs())) : PipelinePositions.NO_TIMER;
        if (dueMs != nextTimerMs) {
            nextTimerMs = dueMs;
            positions.nextTimerMs.set(dueMs);
        }
    }

    /** Between two entries. A machine that cannot make a snapshot is no reason to stop applying. */
    private void captureSnapshot(final SnapshotHandover to) {
        // The bootstrap configuration holds until an entry replaces it. It was stored before this member first voted, so it is visible here.
        configuration = configuration == null ? syncerRequests.founding() : configuration;
        if (configuration == null) {
            to.fail(new EngineException("entry " + applied + " is applied, and no entry up to it says who the members of the cluster are"));
            return;
        }
        freeze();
        final Pin pin = tables.newPin();
        try {
            if (!pin.acquire()) {
                throw new EngineException("the state that was just frozen cannot be pinned");
            }
            to.current(!isCatchingUp());
            to.capture(pin, digests.observe(machine.snapshot()), applied, appliedTerm, timestampMs, chain, appliedBytes, configuration);
        } catch (final RuntimeException ex) {
            pin.release();
            to.fail(ex);
        }
    }

    /** As for a snapshot, where it is known what has changed behind the entry that was asked about. */
    private void captureIncrement() {
        final long since = incrementHandover.baseIndex();
        if (history.indexAt(since) < 0) {
            incrementHandover.fail(new EngineException("this member does not know what has changed after entry " + since));
            return;
        }
        incrementHandover.base(history.indexAt(since), history.epochAt(since));
        captureSnapshot(incrementHandover);
    }

    private int serveView(final long ticket) {
        if (frozenIndex != applied) {
            final long nowNs = clock.nanoTime();
            if (nowNs - lastViewNs < viewIntervalNs) {
                return 0;
            }
            lastViewNs = nowNs;
            freeze();
        }
        viewMailbox.serve(ticket);
        return 1;
    }

    private void freeze() {
        history.add(applied, views.freeze(applied, timestampMs).epoch());
        frozenIndex = applied;
    }

    @Override
    public String roleName() {
        return "cairn-applier";
    }
}

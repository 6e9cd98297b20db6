package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.OffHeapRequests;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.mailbox.ViewWaiters;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.pipeline.space.FootprintRequest;
import io.cairn.engine.storage.MachineVersions;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.Reply;
import io.cairn.fsm.jit.Outlined;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Applies committed entries in order, directly from the mapped log segment, and replies to their clients. Between entries it answers queries, and
 * freezes the state for snapshots.
 *
 * <p>It owns the state machine, the session table and the tables. If the state machine throws, or an entry is corrupt and cannot be repaired, the
 * node stops: skipping the entry would make this replica diverge.
 *
 * <p>A damaged page stops only the Applier, until the Snapshotter supplies an older state. The Applier replays the log onto that state without
 * replying, and serves no reads until it has caught up.
 */
public final class ApplierAgent implements Agent {
    /** For {@link #applyCommitted}, if the calling thread has appended no entry of its own. */
    public static final long NO_ENTRY = 0;

    private static final int APPLY_LIMIT = 256;
    /** The most ticks requested at once to work off a backlog of expired keys. Commands queue behind those ticks. */
    private static final int TICK_BURST_MAX = 16;
    /** Commands leave the pages for a custom machine's tick from this long before it is due. */
    private static final long TIMER_NEAR_MS = 1_000;
    /** Prefetching pays off only if at least this many entries are waiting. */
    private static final int LOOK_AHEAD_MIN = 3;
    /**
     * Pages are freed in steps. Each applied entry pays for a few. An idle cycle takes as many, and one more for each idle cycle before it, up to the
     * maximum. So the slices that a caller may have to wait for are long only while calls are rare.
     */
    private static final int FREEING_STEPS_PER_ENTRY = 4;
    private static final int FREEING_STEPS_MAX = 256;
    private static final Outlined<ApplierAgent> FREE_WHEN_IDLE = (applier, steps) ->
        applier.flush() + applier.captures.releaseOldPages() + applier.freePages(steps, true);
    /** Frees pages, and thus their files, even if the load allocates none and leaves no idle time. Disk reads are left for idle time. */
    private static final Outlined<ApplierAgent> RECLAIM = (applier, entries) -> applier.freePages(entries * FREEING_STEPS_PER_ENTRY, false);

    private final NodeStorage storage;
    private final AppliedState state = new AppliedState();
    private final StateCaptures captures;
    private final StateReplacement replacement;
    private final WriteThrottle throttle;
    private final SpaceCheck space;
    private final LogCursor cursor;
    /** True in a cluster, where damaged entries can be fetched from peers. */
    private final boolean isMember;
    /** True on a single node under {@code group} durability. A member may apply what only the others have fsynced. */
    private final boolean appliesOnlySynced;
    private final PendingCommands pending;
    private final LocalWrites localWrites;
    private final OffHeapRequests localRequests;
    private final ReplyPublisher replies;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final SnapshotHandover handover;
    private final ViewWaiters viewWaiters;
    private final SyncerRequests syncerRequests;
    private final StateAdmission admission;
    private final NanoClock clock;
    private final SimulationHooks hooks;
    private final LookAhead lookAhead;
    private final LongEntries longEntries;
    private final StreamPages streamPages;
    private final MachineGuard guard;
    private final QueryServer queries;
    private final ApplyTimer timer;
    private final BacklogLimit backlog;
    private final EntryApplication application = new EntryApplication();
    private final DivergenceCheck divergence;
    private final Reply reply = new Reply();
    private final UnsafeBuffer body;

    /** The time of the next expiry, as last published in {@link #positions}. */
    private long nextTimerMs = PipelinePositions.NO_TIMER;
    /**
     * A session causes ticks until it expires, and a custom machine may rely on those for log time. Its local commands have no session, so each keeps
     * the ticks going for as long, until {@link #localTicksEndMs}. It is 0 for other nodes.
     */
    private final long localTicksMs;
    private long localTicksEndMs;
    private long appliedCount;
    private int idleSteps;

    /**
     * Creates the Applier, which takes ownership of the storage's state.
     *
     * @param configuration the encoded cluster configuration as of that state; null if it is not known yet.
     * @param syncer is woken to examine unreadable entries, and supplies the bootstrap configuration.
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
        state.configuration = configuration;
        isMember = settings.member();
        appliesOnlySynced = !isMember && settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP;
        state.hasLogGap = storage.needsSnapshot();
        positions = path.positions();
        divergence = new DivergenceCheck(settings, positions.hashes);
        throttle = new WriteThrottle(positions, settings.nanoClock());
        cursor = storage.applierCursor();
        guard = new MachineGuard(reports.statistics());
        lookAhead = new LookAhead(cursor);
        longEntries = new LongEntries(state, path.pending(), storage.stateLimit(), positions.appended.get());
        pending = path.pending();
        space = new SpaceCheck(positions, pending, settings, storage);
        localWrites = path.localWrites();
        localRequests = new OffHeapRequests(settings.runsMachineLocally(), path);
        localTicksMs =
            settings.runsMachineLocally() ? TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.SESSION_TIMEOUT)) : 0;
        admission = path.admission();
        streamPages = new StreamPages(positions, storage, admission, requests.wakeup());
        replies = new ReplyPublisher(path.clients());
        handover = requests.snapshot();
        viewWaiters = requests.views();
        captures = new StateCaptures(storage, state, positions, requests, syncer);
        replacement = new StateReplacement(state, storage, positions, requests, throttle, this::useState, this::onStateReplaced);
        syncerRequests = syncer;
        counts = reports.counts();
        clock = settings.nanoClock();
        hooks = settings.hooks();
        timer = new ApplyTimer(clock, counts);
        backlog = new BacklogLimit(settings, positions.backlogMax);
        final int replyRingBytes = (int)settings.configuration().sizeBytes(ConfigKeys.REPLY_RING_SIZE);
        body = RingMemory.allocate(replyRingBytes / 8 - ReplyDescriptor.HEADER_LENGTH, ConfigKeys.REPLY_RING_SIZE.name(), false);
        queries = new QueryServer(path, replies, reports, divergence, reply, body, clock);
        state.use(storage.state(), positions.applied.get());
        positions.appliedTerms.record(state.index, state.term);
        useState(storage.state());
        throttle.useCache(storage.cache());
        try {
            enableLocalReads();
            publishTimers();
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
        }
    }

    @Override
    public int doWork() {
        final int work = applyCommitted(NO_ENTRY);
        return work + serveRequests(work == 0);
    }

    /**
     * Applies one batch of committed entries, unless the throttle demands a pause. Returns the amount of work done.
     *
     * @param ownIndex the entry that this thread has just appended, which needs no verifying.
     */
    public int applyCommitted(final long ownIndex) {
        final long committed = positions.committed.get();
        final PageMemory used = state.memory;
        if (state.index >= committed || !mayApply() || !throttle.tryBeginBatch(timer.workNs(state.logBytes), space.isPaused())) {
            return 0;
        }
        used.beginBatch();
        try {
            // A single node whose state fits in the cache does not buffer puts, because flushing them would dominate its tail latency.
            state.views.bufferPuts(isMember || used.exceedsCache());
            final int work = applyUpTo(Math.min(committed, state.index + APPLY_LIMIT), ownIndex);
            if (state.views.isBufferFull() || throttle.isPacing()) {
                flush();
            }
            throttle.endBatch(timer.workNs(state.logBytes));
            backlog.update(appliedCount, state.logBytes, timer.workNs(state.logBytes));
            idleSteps = FREEING_STEPS_PER_ENTRY;
            Outlined.call(RECLAIM, this, work);
            return work;
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
            return 1;
        } finally {
            used.endBatch();
        }
    }

    /** When a node with a custom state machine closes, no entry may be applied after its last snapshot. */
    private boolean mayApply() {
        if (state.hasLogGap || state.memory.isDamaged()) {
            return false;
        }
        return state.isCatchingUp() || !handover.isFinalExpected();
    }

    /**
     * Answers queries, freezes the state on request, and replaces it if another is offered. Returns the amount of work done.
     *
     * @param isIdle true if there was nothing to apply, so that there is time to free pages.
     */
    public int serveRequests(final boolean isIdle) {
        final PageMemory used = state.memory;
        used.beginBatch();
        try {
            return used.isDamaged() ? awaitReplacement() : serve(isIdle);
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
            return 1;
        } finally {
            used.endBatch();
        }
    }

    /** Answers a caller's own query from the applied state. Returns false if that state cannot be read now. */
    public boolean tryQuery(final LocalWrite query) {
        final PageMemory used = state.memory;
        if (used.isDamaged() || state.isCatchingUp() || localRequests.isLong(query)) {
            return false;
        }
        idleSteps = FREEING_STEPS_PER_ENTRY;
        used.beginBatch();
        try {
            flush();
            return queries.tryAnswerLocal(localRequests.bufferOf(query), query.length(), state.timestampMs) && query.tryAnswer(state.index, reply);
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
            return false;
        } finally {
            used.endBatch();
        }
    }

    private void rethrowUnlessDamaged(final RuntimeException ex) {
        if (!state.memory.isDamaged()) {
            throw ex;
        }
        if (state.hasLostPages) {
            throw new EngineException("entry " + (state.index + 1) + " needs a lost page (" + ex.getMessage() +
                "): check the disk and start the node again, or restore a backup", ex);
        }
    }

    /** Waits for a replacement of the damaged state. That state may hold a partly applied entry, so it must not be updated, read or frozen. */
    private int awaitReplacement() {
        if (state.hasLostPages) {
            throw new DamagedPageException("the state machine has ignored the error");
        }
        positions.applied.set(state.indexMax);
        captures.refuseSnapshots("a page of the state is damaged");
        return replacement.installIfOffered() > 0 ? 1 : replacement.rebuildIfOffered();
    }

    private int serve(final boolean isIdle) {
        if (replacement.rebuildIfOffered() > 0) {
            return 1;
        }
        int work = state.hasLostPages ? 0 : space.takeCensusIfWanted();
        if (isIdle && (!state.views.hasBufferedPuts() || !throttle.hasMissedLately())) {
            cursor.releaseIfDone();
            idleSteps = Math.min(FREEING_STEPS_MAX, idleSteps + 1);
            final long shortages = positions.space.demands.pageShortages;
            work += space.onFreed(shortages, (int)Outlined.call(FREE_WHEN_IDLE, this, idleSteps));
        }
        if (state.isCatchingUp()) {
            return work + serveWhileCatchingUp();
        }
        if (queries.hasQueries()) {
            // Flush buffered puts first: queries must not modify the state, because a failed query is assumed to have changed nothing.
            work += flush();
            idleSteps = FREEING_STEPS_PER_ENTRY;
            work += queries.serve(state.index, state.timestampMs);
        }
        final FootprintRequest batch = space.dueRequest(state.index);
        if (batch != null) {
            work += 1 + flush();
            space.answer(batch, state.timestampMs);
        }
        work += captureIfRequested();
        work += captures.serveIncremental();
        work += replacement.installIfOffered();
        return work + serveViews();
    }

    /** Lets waiting readers pin the state, for one of them that holds the writer's lock. Does nothing if that state cannot be read now. */
    public void tryServeViews() {
        final PageMemory used = state.memory;
        if (used.isDamaged() || state.isCatchingUp()) {
            return;
        }
        used.beginBatch();
        try {
            serveViews();
        } catch (final RuntimeException ex) {
            rethrowUnlessDamaged(ex);
        } finally {
            used.endBatch();
        }
    }

    private int serveViews() {
        final boolean isDue = state.views.hasRequests() && !state.isCatchingUp();
        if (isDue && flush() == 0) {
            state.views.serveRequests();
        }
        viewWaiters.wake();
        return isDue ? 1 : 0;
    }

    /** Writes buffered puts to the tables. This is timed separately, because the estimate of the replay time must include it. */
    private int flush() {
        if (!state.views.hasBufferedPuts()) {
            return 0;
        }
        final long startNs = clock.nanoTime();
        state.views.flush();
        timer.addSince(startNs);
        space.publish();
        publishCounts(0);
        return 1;
    }

    private int freePages(final int stepsMax, final boolean mayRead) {
        // Read before the slice, because a snapshot that ends during it leaves pages that the slice has not seen.
        final boolean isFrozen = handover.isCaptured();
        // Freeing a dropped subtree reads it.
        final int work = state.hasLostPages ? 0 : state.tables.arena().reclaim(stepsMax, mayRead);
        if (work > 0) {
            counts.livePages.set(state.tables.arena().livePages());
        }
        final boolean hasMore = work > 0 && work >= stepsMax;
        if (hasMore != positions.isFreeingPages && (hasMore || !isFrozen)) {
            positions.isFreeingPages = hasMore;
        }
        return streamPages.giveWay(state, !hasMore, isFrozen) ? work + 1 : work;
    }

    /** Serves requests while a rebuilt state catches up. Full snapshots continue, in order to bound the dirty pages. */
    private int serveWhileCatchingUp() {
        captures.refuseIncremental("the state is being rebuilt");
        return replacement.installIfOffered() > 0 ? 1 : captureIfRequested();
    }

    private int captureIfRequested() {
        if (!handover.isRequested()) {
            return 0;
        }
        flush();
        space.onSnapshotCaptured();
        counts.capturedApplyTimeNs.set(counts.applyTimeNs.getPlain());
        captures.captureSnapshot(handover);
        return 1;
    }

    private void useState(final NodeState next) {
        throttle.setDisabled(next.hasLostPages());
        space.useState(next);
        application.useState(state.machine, state.sessions, state.tables.arena());
        divergence.useState(next);
        queries.useState(next);
        captures.useState(next);
        state.publishVersions(positions);
        admission.arena(state.tables.arena());
    }

    /** Lets other threads read the live state, once it includes every entry that was ever answered. */
    private void enableLocalReads() {
        if (state.isCatchingUp()) {
            return;
        }
        if (state.views.live() == null && state.machine instanceof KeyValueStateMachine keyValues) {
            state.views.share(state.index, state.timestampMs, keyValues, admission.headroomPages());
        }
        state.views.beginServing(state.index, state.timestampMs);
    }

    private void onStateReplaced() {
        enableLocalReads();
        publishApplied();
        publishCounts(0);
    }

    private int applyUpTo(final long limit, final long ownIndex) {
        if (appliesOnlySynced) {
            Invariants.checkAtMost(limit, WriteAheadLog.index(storage.log().durablePosition()), "an entry would be applied before its fsync");
        }
        if (!state.isCursorPositioned) {
            if (!cursor.seek(state.index + 1)) {
                throw new EngineException("the log does not continue the snapshot that was restored at entry " + state.index);
            }
            state.isCursorPositioned = true;
        }
        final long first = state.index;
        timer.beginBatch(limit - first, throttle.needsEachEntryTimed());
        long prefetchedTo = first;
        while (state.index < limit) {
            if (state.index == prefetchedTo) {
                final long left = limit - state.index;
                // Even one entry may be a batch of many keys, whose disk reads can overlap.
                final boolean isWorthIt = left >= LOOK_AHEAD_MIN || throttle.hasCacheMisses();
                prefetchedTo += isWorthIt ? prefetch(left) : left;
            }
            if (!isReadable(ownIndex) || cursor.index() != ownIndex && !hasSpace()) {
                break;
            }
            final boolean mayBeSlow = longEntries.mayBeSlow(cursor);
            timer.beginEntry(mayBeSlow);
            final boolean isFrozen = mayBeSlow && longEntries.wouldDelayReads(cursor) && tryFreeze();
            hooks.beforeEntry(storage, cursor);
            applyEntry(isFrozen);
            hooks.afterEntry(storage, cursor);
            if (isFrozen) {
                longEntries.freeOriginals();
            }
            space.onApplied(cursor.payloadLength());
            if (mayBeSlow) {
                counts.checkedBytes.set(counts.checkedBytes.getPlain() + longEntries.checkedBytes(cursor));
            }
            serveViews();
            if (timer.endEntry() || throttle.isBatchFull(timer.workNs(state.logBytes))) {
                break;
            }
        }
        timer.endBatch(state.index - first);
        positions.appliedBytes.set(state.logBytes);
        publishApplied();
        publishCounts(state.index - first);
        return (int)(state.index - first);
    }

    /** Publishes the earlier entries of this batch first, because an iterator waits until the index that it has seen counts as applied. */
    private boolean tryFreeze() {
        flush();
        positions.appliedBytes.set(state.logBytes);
        publishApplied();
        return longEntries.tryFreeze(cursor);
    }

    /** Returns the number of entries to apply before the next call. A command whose hint fails is applied like any other. */
    private long prefetch(final long entries) {
        try {
            return state.machine.isLookingAhead() ? lookAhead.prefetch(state.machine, entries) : entries;
        } catch (final Throwable ex) {
            guard.onFailure(ex, state.memory);
            return entries;
        }
    }

    /**
     * Moves the cursor to the next entry and verifies it. If the entry is damaged, a member returns false and applies nothing until its peers have
     * repaired it. A single node stops.
     */
    private boolean isReadable(final long ownIndex) {
        if (!cursor.next() && !isRepairedMeanwhile()) {
            syncerRequests.wakeup().signal();
            return false;
        }
        if (cursor.index() == ownIndex || cursor.verifyRecord()) {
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

    /** Returns true if the disk has room for what the cursor's entry can cost. Otherwise moves the cursor back before that entry. */
    private boolean hasSpace() {
        final boolean isTimerDue = nextTimerMs <= cursor.timestampMs();
        if (space.fitsWithMargin(cursor, isTimerDue) || !throttle.maySnapshot()) {
            return true;
        }
        flush();
        if (space.fitsOrPause(cursor, isTimerDue)) {
            return true;
        }
        state.isCursorPositioned = false;
        return false;
    }

    /**
     * Rereads an entry whose repair may have raced with the first read: (1) the cursor finds no entry, (2) the Syncer completes the repair, (3) the
     * check for damage finds none. The entry is then intact, and the second read returns it.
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
        throw new EngineException("entry " + (state.index + 1) + " is committed but cannot be read from the log");
    }

    private void publishCounts(final long entries) {
        appliedCount += entries;
        counts.appliedEntries.set(appliedCount);
        counts.duplicates.set(application.duplicateCount());
        counts.repliesDropped.set(replies.droppedCount());
        counts.livePages.set(state.tables.arena().livePages());
        counts.allocatedPages.set(state.tables.arena().pageCount());
        counts.sessions.set(state.sessions.count());
        counts.leases.set(application.leaseCount());
    }

    private void applyEntry(final boolean isFrozen) {
        final long index = cursor.index();
        if (index != state.index + 1) {
            throw new EngineException("the log gave entry " + index + " after entry " + state.index);
        }
        state.timestampMs = cursor.timestampMs();
        state.term = cursor.term();
        state.chain = cursor.chain();
        divergence.eraseReply(reply);
        reply.wrap(body, 0, body.capacity());
        final int type = cursor.type();
        application.expireSessions(state.timestampMs, type, cursor.flags(), cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength());
        divergence.beforeEntry(index);
        try {
            application.apply(
                type, cursor.flags(), index, state.term, state.timestampMs, cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength(), reply);
        } catch (final PageStateException | MachineVersions.TooOldException ex) {
            // Not the state machine's fault: the state is full, damaged, or newer than this code.
            throw ex;
        } catch (final RuntimeException | AssertionError | LinkageError | StackOverflowError ex) {
            throw new EngineException(
                "the state machine " + storage.machineName() + " failed at entry " + index + " with " + ex + "; every start applies this entry " +
                "again: fix the machine (try it with 'cairn wal replay'), or restore a backup from before the entry", ex);
        } finally {
            if (isFrozen) {
                longEntries.unfreeze();
            }
        }
        if (state.memory.isDamaged()) {
            // Check the flag, because the state machine may have caught the exception.
            throw new DamagedPageException("a page was found damaged while entry " + index + " was applied");
        }
        divergence.afterEntry(cursor, reply, application.details());
        if (type == RecordDescriptor.CONFIGURATION) {
            copyConfiguration();
        }
        if (type != RecordDescriptor.COMMAND) {
            state.publishVersions(positions);
        }
        if (index <= state.indexMax) {
            state.index = index;
            enableLocalReads();
            return;
        }
        positions.appliedTerms.record(index, state.term);
        recordOutcome(index, type);
        final boolean isMark = type == RecordDescriptor.TICK && (cursor.flags() & EntryDescriptor.FLAG_DIGEST) != 0;
        state.views.publish(index, state.timestampMs);
        state.index = index;
        state.indexMax = index;
        if (isMark) {
            captures.onDigestMarkApplied();
        }
        state.logBytes += BitUtil.align(RecordDescriptor.HEADER_LENGTH + cursor.payloadLength(), RecordDescriptor.ALIGNMENT);
        final int clientId = pending.clientId(index, state.term);
        if (clientId < 0) {
            localWrites.onApplied(index, reply);
            if (localTicksMs > 0 && type == RecordDescriptor.COMMAND) {
                localTicksEndMs = state.timestampMs + localTicksMs;
            }
        } else {
            replies.send(
                clientId, pending.correlationId(index), application.replyIndex(), reply.status(), body, reply.offset(), reply.length(),
                ReplyStatus.RESULT_DROPPED);
        }
    }

    /** A machine that lacks some rows cannot tell what an entry did, so change streams get a gap. */
    private void recordOutcome(final long index, final int type) {
        if (application.isPartial()) {
            positions.outcomes.skipTo(index);
        } else {
            final ChangeDetails details = application.details();
            positions.recentEntries.record(cursor, type == RecordDescriptor.COMMAND && application.tookEffect(), details);
            positions.outcomes.record(index, type != RecordDescriptor.COMMAND || application.tookEffect(), details.buffer(), details.length());
            if (details.hasEvents()) {
                positions.outcomes.onEvents();
            }
        }
    }

    /** Keeps a configuration entry for the next snapshot. Such entries are rare, so allocating a copy is acceptable. */
    private void copyConfiguration() {
        state.configuration = new byte[cursor.payloadLength()];
        cursor.buffer().getBytes(cursor.payloadOffset(), state.configuration);
    }

    /** Publishes the timers and then the applied index, so that the Sequencer never sees its ticks applied together with a stale expiry backlog. */
    private void publishApplied() {
        publishTimers();
        space.publish();
        space.tickGrowth(application.tickGrowthPages(), application.tickStepPages());
        positions.applied.set(state.indexMax);
        replacement.publishProgress();
        positions.outcomes.signal();
    }

    /** Publishes when the next timer of a session or of the machine is due, so that the Sequencer can log a tick at that time. */
    private void publishTimers() {
        final long machineMs = readMachineTimers();
        final long sessionMs =
            state.sessions.hasTimers() ? Math.min(PipelinePositions.UNKNOWN_TIMER, state.sessions.nextDeadlineMs()) : PipelinePositions.NO_TIMER;
        final boolean isCustom = !(state.machine instanceof KeyValueStateMachine) && !application.isPartial();
        if (isCustom && machineMs != positions.customTimerMs.getPlain()) {
            positions.customTimerMs.set(machineMs);
        }
        if (state.sessions.namesEndedSinceMs() != positions.namesEndedSinceMs.getPlain()) {
            positions.namesEndedSinceMs.set(state.sessions.namesEndedSinceMs());
        }
        final long localMs = state.timestampMs < localTicksEndMs ? localTicksEndMs : PipelinePositions.NO_TIMER;
        final long dueMs = Math.min(machineMs, Math.min(sessionMs, localMs));
        if (dueMs != nextTimerMs) {
            nextTimerMs = dueMs;
            positions.nextTimerMs.set(dueMs);
        }
    }

    /** Returns when the machine's next timer is due. A machine that fails to tell gets a tick at every interval, so that its timers still fire. */
    private long readMachineTimers() {
        try {
            final long timerPages = state.machine.timerPagesBound();
            space.timerPages(timerPages);
            admission.ticksDue(state.machine.ticksDue(state.timestampMs, TICK_BURST_MAX));
            final long timerMs =
                state.machine.hasTimers() ? Math.min(PipelinePositions.UNKNOWN_TIMER, state.machine.nextTimerMs()) : PipelinePositions.NO_TIMER;
            // The key-value machine expires keys in every entry, without admission.
            final boolean isDistant = !(state.machine instanceof KeyValueStateMachine) && timerMs != PipelinePositions.UNKNOWN_TIMER &&
                timerMs > state.timestampMs + TIMER_NEAR_MS;
            admission.timerPages(isDistant ? 0 : timerPages);
            return timerMs;
        } catch (final Throwable ex) {
            guard.onFailure(ex, state.memory);
            admission.ticksDue(0);
            return PipelinePositions.UNKNOWN_TIMER;
        }
    }

    @Override
    public String roleName() {
        return "cairn-applier";
    }
}

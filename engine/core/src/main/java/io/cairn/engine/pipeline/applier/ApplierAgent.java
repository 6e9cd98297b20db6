package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.InstallHandover;
import io.cairn.engine.pipeline.link.Invariants;
import io.cairn.engine.pipeline.link.LocalWrites;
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
import io.cairn.engine.storage.MachineVersions;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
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
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Applies committed entries in order, directly from the mapped log segment, and replies to their clients. Between entries it answers queries, and
 * freezes the state for snapshots and read views.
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
    /** Prefetching pays off only if at least this many entries are waiting. */
    private static final int LOOK_AHEAD_MIN = 3;
    private static final Outlined<ApplierAgent> FREE_WHEN_IDLE = (applier, unused) -> applier.flush() + applier.freePages();
    /**
     * Frees retired pages, and thus their files, even if the load allocates no pages. Dropped pages are left for idle time, because freeing them may
     * need disk reads.
     */
    private static final Outlined<ApplierAgent> RECLAIM =
        (applier, unused) -> applier.tables.arena().hasDroppedPages() ? 0 : applier.tables.arena().reclaim();

    private final NodeStorage storage;
    private final InstallHandover installs;
    private final RebuildHandover rebuild;
    private final WriteThrottle throttle;
    private final SpaceCheck space;
    /** This, {@link #sessions}, {@link #tables}, {@link #memory} and {@link #views} all belong to the current state. */
    private StateMachine machine;
    private SessionTable sessions;
    private Tables tables;
    private PageMemory memory;
    private final LogCursor cursor;
    /** True in a cluster, where damaged entries can be fetched from peers. */
    private final boolean isMember;
    /** True on a single node under {@code group} durability. A member may apply what only the others have fsynced. */
    private final boolean appliesOnlySynced;
    private final PendingCommands pending;
    private final LocalWrites localWrites;
    private final ReplyPublisher replies;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final SnapshotHandover handover;
    private final SnapshotHandover incrementalHandover;
    private final EpochHistory epochs = new EpochHistory();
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

    /** The last entry in the current state. It is committed, and decreases only when a damaged state is replaced. */
    private long applied;
    /** The highest index ever applied and answered. It never decreases, and exceeds {@link #applied} only while a rebuilt state catches up. */
    private long appliedMax;
    /** True from the replacement of the state until it is published as having caught up. */
    private boolean isRebuilding;
    /** The size in the log of the entries applied since startup, without those that a rebuild applies again. */
    private long appliedBytes;
    /** The value of {@link #applied} when the current state was last frozen, or -1. */
    private long frozenIndex = -1;
    /** The term, log time and chain checksum of the entry at {@link #applied}. While an entry is being applied, they are that entry's. */
    private long appliedTerm;
    private long timestampMs;
    private int chain;
    private final SyncerRequests syncerRequests;
    /** The encoded cluster configuration as of the applied index. Null on a new member until its configuration is known. */
    private byte[] configuration;
    /** When the state was last frozen for a read view. */
    private long lastViewNs;
    private final MarkedDigests digests;
    private final long startupLastIndex;
    /** The time of the next expiry, as last published in {@link #positions}. */
    private long nextTimerMs = PipelinePositions.NO_TIMER;
    /** True if entries are missing between the state and the log, so that nothing can be applied until a snapshot is installed. */
    private boolean hasLogGap;
    /** False if {@link #cursor} must seek the entry after {@link #applied} before it reads on. */
    private boolean isPositioned = true;
    private long appliedCount;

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
        this.configuration = configuration;
        isMember = settings.member();
        appliesOnlySynced = !isMember && settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP;
        hasLogGap = storage.needsSnapshot();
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
        space = new SpaceCheck(positions, pending, storage.cache(), state);
        localWrites = path.localWrites();
        admission = path.admission();
        replies = new ReplyPublisher(path.clients());
        applied = positions.applied.get();
        appliedMax = applied;
        startupLastIndex = positions.appended.get();
        handover = requests.snapshot();
        incrementalHandover = requests.incremental();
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
        useState(state);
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
        final PageMemory used = memory;
        if (applied >= committed || !mayApply() || !throttle.tryBeginBatch(appliedBytes, space.isPaused())) {
            return 0;
        }
        used.beginBatch();
        try {
            // A single node whose state fits in the cache does not buffer puts, because flushing them would dominate its tail latency.
            views.bufferPuts(isMember || used.exceedsCache());
            final int work = applyUpTo(Math.min(committed, applied + APPLY_LIMIT), ownIndex);
            if (views.isBufferFull() || throttle.isPacing()) {
                flush();
            }
            throttle.endBatch(appliedBytes);
            Outlined.call(RECLAIM, this, 0);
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
        if (hasLogGap || memory.isDamaged()) {
            return false;
        }
        return isCatchingUp() || !handover.isFinalExpected();
    }

    /**
     * Answers queries, freezes the state on request, and replaces it if another is offered. Returns the amount of work done.
     *
     * @param isIdle true if there was nothing to apply, so that there is time to free pages.
     */
    public int serveRequests(final boolean isIdle) {
        final PageMemory used = memory;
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

    private boolean isCatchingUp() {
        return applied < appliedMax;
    }

    private void rethrowUnlessDamaged(final RuntimeException ex) {
        if (!memory.isDamaged()) {
            throw ex;
        }
    }

    /** Waits for a replacement of the damaged state. That state may hold a partly applied entry, so it must not be updated, read or frozen. */
    private int awaitReplacement() {
        positions.applied.set(appliedMax);
        failIfRequested(handover, "a page of the state is damaged");
        failIfRequested(incrementalHandover, "a page of the state is damaged");
        if (swapIfOffered() > 0) {
            return 1;
        }
        if (rebuild.state() != RebuildHandover.OFFERED) {
            return 0;
        }
        hasLogGap = !rebuild.isLogContinued();
        rebuild.swapped(replaceState(rebuild.offered()));
        onStateReplaced();
        return 1;
    }

    private int serve(final boolean isIdle) {
        int work = space.takeCensusIfWanted();
        if (isIdle && (!views.hasBufferedPuts() || !throttle.hasMissedLately())) {
            cursor.releaseIfDone();
            work += (int)Outlined.call(FREE_WHEN_IDLE, this, 0);
        }
        if (isCatchingUp()) {
            return work + serveWhileCatchingUp();
        }
        if (queries.hasQueries()) {
            // Flush buffered puts first: queries must not modify the state, because a failed query is assumed to have changed nothing.
            work += flush();
            work += queries.serve(applied, timestampMs);
        }
        work += captureIfRequested();
        if (incrementalHandover.isRequested()) {
            captureIncremental();
            work++;
        }
        work += swapIfOffered();
        final long ticket = viewMailbox.dueTicket();
        if (ticket != 0) {
            work += serveView(ticket);
        }
        return work;
    }

    /** Writes buffered puts to the tables. This is timed separately, because the estimate of the replay time must include it. */
    private int flush() {
        if (!views.hasBufferedPuts()) {
            return 0;
        }
        final long startNs = clock.nanoTime();
        views.flush();
        timer.add(clock.nanoTime() - startNs);
        space.publish();
        publishCounts(0);
        return 1;
    }

    private int freePages() {
        final int work = tables.arena().reclaim();
        if (work > 0) {
            counts.livePages.set(tables.arena().livePages());
        }
        return work;
    }

    /** Serves requests while a rebuilt state catches up. Full snapshots continue, in order to bound the dirty pages. */
    private int serveWhileCatchingUp() {
        failIfRequested(incrementalHandover, "the state is being rebuilt");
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
        flush();
        space.onSnapshotCaptured();
        captureSnapshot(handover);
        return 1;
    }

    private void useState(final NodeState state) {
        machine = state.machine();
        sessions = state.sessions();
        tables = state.tables();
        memory = tables.arena().memory();
        // A state that is rebuilt from an empty one is not snapshotted, so throttling it until the next snapshot would be pointless.
        throttle.useCache(isRebuilding && state.manifest() == null ? null : storage.cache());
        space.useState(state);
        views = state.views();
        application.useState(machine, sessions, tables.arena());
        divergence.useState(state);
        queries.useState(state);
        publishVersions();
        epochs.clear();
        if (tables.newest() != null) {
            // Snapshots preserve page epochs, so an incremental snapshot can be based on this index.
            epochs.add(state.index(), tables.newest().epoch());
        }
    }

    /** Lets other threads read the live state, once it includes every entry that was ever answered. */
    private void enableLocalReads() {
        if (!isCatchingUp() && views.live() == null && machine instanceof KeyValueStateMachine keyValues) {
            views.share(applied, timestampMs, keyValues, admission.headroomPages());
        }
    }

    /** Switches to a state restored from another member's snapshot, if one is waiting and is ahead of the current state. */
    private int swapIfOffered() {
        if (installs.state() != InstallHandover.SWAPPING) {
            return 0;
        }
        final NodeState next = installs.next();
        if (next.index() <= applied) {
            installs.unneeded();
            return 1;
        }
        final long before = appliedMax;
        final NodeState previous = replaceState(next);
        hasLogGap = false;
        if (applied > before) {
            positions.outcomes.skipTo(applied);
        }
        positions.applied.set(appliedMax);
        installs.swapped(previous, before);
        onStateReplaced();
        return 1;
    }

    /** Switches to another state and returns the previous one. It reads no page, so it cannot fail on a damaged one. */
    private NodeState replaceState(final NodeState next) {
        isRebuilding = appliedMax > 0;
        final NodeState previous = storage.adopt(next);
        useState(next);
        admission.arena(tables.arena());
        cursor.release();
        isPositioned = false;
        frozenIndex = -1;
        applied = next.index();
        appliedMax = Math.max(applied, appliedMax);
        appliedTerm = next.term();
        timestampMs = next.timestampMs();
        chain = next.chain();
        configuration = next.manifest() == null ? configuration : next.manifest().configuration();
        positions.rebuiltIndex.set(isCatchingUp() ? applied : -1);
        return previous;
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
        if (!isPositioned) {
            if (!cursor.seek(applied + 1)) {
                throw new EngineException("the log does not continue the snapshot that was restored at entry " + applied);
            }
            isPositioned = true;
        }
        final long first = applied;
        timer.beginBatch(limit - first);
        long prefetchedTo = first;
        while (applied < limit) {
            if (applied == prefetchedTo) {
                final long left = limit - applied;
                // Even one entry may be a batch of many keys, whose disk reads can overlap.
                final boolean isWorthIt = left >= LOOK_AHEAD_MIN || throttle.hasCacheMisses();
                prefetchedTo += isWorthIt && machine.isLookingAhead() ? lookAhead.prefetch(machine, left) : left;
            }
            if (!isReadable(ownIndex) || cursor.index() != ownIndex && !hasSpace()) {
                break;
            }
            applyEntry();
            space.onApplied(cursor.payloadLength());
            if (throttle.isBatchFull(appliedBytes)) {
                break;
            }
        }
        timer.endBatch(applied - first);
        positions.appliedBytes.set(appliedBytes);
        publishApplied();
        publishCounts(applied - first);
        return (int)(applied - first);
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
        isPositioned = false;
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
        counts.leases.set(application.leaseCount());
    }

    private void applyEntry() {
        final long index = cursor.index();
        if (index != applied + 1) {
            throw new EngineException("the log gave entry " + index + " after entry " + applied);
        }
        timestampMs = cursor.timestampMs();
        appliedTerm = cursor.term();
        chain = cursor.chain();
        divergence.eraseReply(reply);
        reply.wrap(body, 0, body.capacity());
        sessions.expire(timestampMs);
        final int type = cursor.type();
        divergence.beforeEntry(index);
        try {
            application.apply(
                type, cursor.flags(), index, appliedTerm, timestampMs, cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength(), reply);
        } catch (final PageStateException | MachineVersions.TooOldException ex) {
            // Not the state machine's fault: the state is full, damaged, or newer than this code.
            throw ex;
        } catch (final RuntimeException | AssertionError | LinkageError | StackOverflowError ex) {
            throw new EngineException(
                "the state machine " + storage.machineName() + " failed at entry " + index + " with " + ex + "; every start applies this entry " +
                "again: fix the machine (try it with 'cairn wal replay'), or restore a backup from before the entry", ex);
        }
        if (memory.isDamaged()) {
            // Check the flag, because the state machine may have caught the exception.
            throw new DamagedPageException("a page was found damaged while entry " + index + " was applied");
        }
        divergence.afterEntry(cursor, reply);
        if (type == RecordDescriptor.CONFIGURATION) {
            copyConfiguration();
        }
        if (type != RecordDescriptor.COMMAND) {
            publishVersions();
        }
        if (index <= appliedMax) {
            applied = index;
            enableLocalReads();
            return;
        }
        final ChangeDetails details = application.details();
        positions.outcomes.record(index, type != RecordDescriptor.COMMAND || application.tookEffect(), details.buffer(), details.length());
        final boolean isMark = type == RecordDescriptor.TICK && (cursor.flags() & EntryDescriptor.FLAG_DIGEST) != 0;
        views.publish(index, timestampMs);
        applied = index;
        appliedMax = index;
        // Nobody waits for the digest of a mark that is replayed at startup.
        if (isMark && index > startupLastIndex && digests.canQueue()) {
            freeze();
            digests.queueDigest(views, machine, applied);
        }
        appliedBytes += BitUtil.align(RecordDescriptor.HEADER_LENGTH + cursor.payloadLength(), RecordDescriptor.ALIGNMENT);
        final int clientId = pending.clientId(index, appliedTerm);
        final int reserved = pending.reservedPages(index, appliedTerm);
        if (reserved != 0) {
            admission.release(reserved);
        }
        if (clientId < 0) {
            localWrites.onApplied(index, reply);
        } else {
            replies.sendCommandResult(
                clientId, pending.correlationId(index), application.replyIndex(), reply.status(), body, reply.offset(), reply.length());
        }
    }

    /** Keeps a configuration entry for the next snapshot. Such entries are rare, so allocating a copy is acceptable. */
    private void copyConfiguration() {
        configuration = new byte[cursor.payloadLength()];
        cursor.buffer().getBytes(cursor.payloadOffset(), configuration);
    }

    private void publishVersions() {
        positions.stateFeatureLevel.set(sessions.featureLevel());
        positions.machineVersion.set(sessions.machineVersion());
    }

    /** Publishes the timers and then the applied index, so that the Sequencer never sees its ticks applied together with a stale expiry backlog. */
    private void publishApplied() {
        publishTimers();
        space.publish();
        positions.applied.set(appliedMax);
        if (isRebuilding) {
            positions.rebuiltIndex.set(isCatchingUp() ? applied : -1);
            if (!isCatchingUp()) {
                isRebuilding = false;
                throttle.useCache(storage.cache());
            }
        }
        positions.outcomes.signal();
    }

    /** Publishes when the next session or key expires. The Sequencer logs a tick at that time, unless it logs another entry. */
    private void publishTimers() {
        final boolean active = sessions.hasTimers() || machine.hasTimers();
        final long timerPages = machine.timerPagesBound();
        admission.timerPages(timerPages);
        space.timerPages(timerPages);
        admission.ticksDue(machine.ticksDue(timestampMs, TICK_BURST_MAX));
        final long dueMs = active ?
            Math.min(PipelinePositions.NO_TIMER - 1, Math.min(sessions.nextDeadlineMs(), machine.nextTimerMs())) : PipelinePositions.NO_TIMER;
        if (dueMs != nextTimerMs) {
            nextTimerMs = dueMs;
            positions.nextTimerMs.set(dueMs);
        }
    }

    /** Freezes the state for a snapshot, between two entries. A failure of the state machine's snapshot fails only this request. */
    private void captureSnapshot(final SnapshotHandover to) {
        // The bootstrap configuration holds until an entry replaces it. It was stored before this member first voted, so it is visible here.
        configuration = configuration == null ? syncerRequests.firstConfiguration() : configuration;
        if (configuration == null) {
            to.fail(new EngineException("entry " + applied + " is applied, and no entry up to it says who the members of the cluster are"));
            return;
        }
        // An installed state can be ahead of the published commit index for a moment.
        Invariants.checkAtMost(applied, Math.max(positions.committed.get(), storage.state().index()), "a snapshot would hold an uncommitted entry");
        freeze();
        final Pin pin = tables.newPin();
        try {
            if (!pin.acquire()) {
                throw new EngineException("the state that was just frozen cannot be pinned");
            }
            to.setCurrent(!isCatchingUp());
            to.capture(pin, digests.observe(machine.snapshot()), applied, appliedTerm, timestampMs, chain, appliedBytes, configuration);
        } catch (final RuntimeException ex) {
            pin.release();
            to.fail(ex);
        }
    }

    /** Freezes the state for an incremental snapshot, or fails the request if the changes since its base index are unknown. */
    private void captureIncremental() {
        final long since = incrementalHandover.baseIndex();
        if (epochs.indexAt(since) < 0) {
            incrementalHandover.fail(new EngineException("this member does not know what has changed after entry " + since));
            return;
        }
        incrementalHandover.setBase(epochs.indexAt(since), epochs.epochAt(since));
        captureSnapshot(incrementalHandover);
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
        epochs.add(applied, views.freeze(applied, timestampMs).epoch());
        frozenIndex = applied;
    }

    @Override
    public String roleName() {
        return "cairn-applier";
    }
}

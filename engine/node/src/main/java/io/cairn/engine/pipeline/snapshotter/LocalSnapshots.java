package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover.FrozenState;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.outcome.OutcomeWriter;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.WriteAheadLog;

import java.util.function.LongConsumer;

/**
 * Takes this node's own snapshots, one at a time: asks the Applier to capture the state, waits for the log, and writes the snapshot in slices. Runs
 * on the Snapshotter.
 *
 * <p>Crash safety: the log is fsynced up to the snapshot's index before writing starts, at every durability level, so a snapshot is never ahead of
 * its log. A single rename publishes the snapshot. Only then is the log compacted, up to the index that the store no longer needs. A crash between
 * these two steps leaves extra log, which the next start compacts.
 *
 * <p>A failed snapshot does not stop the node. The log is kept, the error is counted, and the snapshot is retried after a backoff.
 */
final class LocalSnapshots {
    private enum State {
        IDLE, CAPTURING, FORCING, WRITING
    }

    final PendingRequests<SnapshotManifest> requests = new PendingRequests<>();
    final MachineSnapshotThread machineThread;

    private final NodeSettings settings;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final PipelinePositions positions;
    private final SyncerRequests syncer;
    private final ApplierRequests applier;
    private final SnapshotHandover handover;
    private final EngineStatistics statistics;
    private final SnapshotHistory history;
    private final ReplayEstimate replay;
    private final RewriteWatch rewrites;
    private final OutcomeWriter outcomes;
    private final Compaction compaction;
    private final LongConsumer onPublished;
    private final Span span = new Span(Operation.SNAPSHOT);

    /** It is IDLE exactly while {@link #handover} has no request. */
    private State state = State.IDLE;
    /** These four describe the current or the last snapshot, and are set in {@link #begin}. */
    private Reason reason = Reason.NONE;
    private boolean isIncremental;
    private long begunNs;
    private int formatVersionMax;
    /** Not null exactly in the state WRITING. */
    private SnapshotWriter writer;
    /** The memory held by old page versions before the capture. Those are kept for read views, and do not count against this snapshot. */
    private long retiredBytesBefore;
    private long pageShortagesBefore;
    private long steps;
    /** True if the snapshot in progress was requested, or has been found to be in somebody's way. */
    private boolean isAwaited;
    /** For how long the snapshot has waited because it was ahead, up to {@link #measuredNs}, and whether it was ahead then. */
    private long heldNs;
    private long measuredNs;
    private boolean wasAhead;
    private SnapshotException newFailure;

    /** @param onPublished is called with the current time after each publication, before the waiting callers are answered. */
    LocalSnapshots(
        final NodeSettings settings,
        final NodeStorage storage,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final ApplierRequests applier,
        final EngineStatistics statistics,
        final SnapshotSchedule schedule,
        final OutcomeWriter outcomes,
        final Compaction compaction,
        final LongConsumer onPublished) {
        this.settings = settings;
        this.storage = storage;
        this.positions = positions;
        this.syncer = syncer;
        this.applier = applier;
        this.statistics = statistics;
        this.outcomes = outcomes;
        this.compaction = compaction;
        this.onPublished = onPublished;
        store = storage.snapshots();
        handover = applier.snapshot();
        history = schedule.planner.history;
        replay = schedule.replay;
        rewrites = new RewriteWatch(statistics);
        machineThread = new MachineSnapshotThread(settings, statistics::onError);
    }

    boolean isActive() {
        return state != State.IDLE;
    }

    /** Returns the writer of the snapshot in progress, or null if writing has not started. */
    SnapshotWriter writer() {
        return writer;
    }

    /** Returns true if the Applier has captured the state for the snapshot in progress. */
    boolean isCaptured() {
        return handover.isCaptured();
    }

    /** Returns true while the snapshot in progress waits for the state machine's own code. */
    boolean awaitsMachine() {
        return writer != null && writer.awaitsMachine();
    }

    /** Gives up a snapshot that waits for the state machine, without waiting for it. */
    void cancelIfAwaitingMachine() {
        if (awaitsMachine()) {
            writer.requestCancel();
        }
    }

    /**
     * Gives up a snapshot that nobody waits for, if a caller is blocked until the next one begins. That one is requested and so is never given up
     * here, which keeps such callers from starving the node of snapshots.
     */
    void yieldToBlockedCaller() {
        if (writer != null && !isAwaited && !requests.isWaiting() && requests.hasQueuedListener()) {
            writer.requestCancel();
        }
    }

    /** Makes the snapshot in progress, if any, run without being paced until it ends. */
    void onAwaited() {
        isAwaited = isActive();
    }

    /** Returns true if something waits for the snapshot in progress. A new request does too, because the next snapshot answers it. */
    boolean isAwaited() {
        return isAwaited || requests.hasQueued();
    }

    /** Returns true while the snapshot in progress is ahead of its schedule, and waits. */
    boolean isAhead() {
        return writer != null && writer.isAhead();
    }

    /** Fills in the planner's measurements of the snapshot in progress. */
    void measure(final Measurements input, final long nowNs) {
        heldNs += wasAhead ? nowNs - measuredNs : 0;
        measuredNs = nowNs;
        input.awaitsMachine = awaitsMachine();
        input.elapsedNs = nowNs - begunNs;
        input.writingNs = input.elapsedNs - heldNs;
        input.progress = writer == null ? 0 : writer.progress();
        input.nextLogBytes = writer == null ? 0 : replay.nextLogBytes();
        input.oldVersionBytes = writer == null ? 0 : retiredBytes() - retiredBytesBefore;
        input.lacksPages = positions.space.demands.pageShortages != pageShortagesBefore;
    }

    /** Passes the plan's limit on the progress to the snapshot in progress. */
    void limitProgress(final double progressMax) {
        if (writer != null) {
            writer.limitProgress(progressMax);
        }
        wasAhead = isAhead();
    }

    private long retiredBytes() {
        return storage.cache().retiredBytes(storage.state().tables().arena());
    }

    void begin(final Plan plan, final long nowNs) {
        history.onStarted();
        retiredBytesBefore = retiredBytes();
        pageShortagesBefore = positions.space.demands.pageShortages;
        isAwaited = plan.reason == Reason.ON_DEMAND;
        heldNs = 0;
        begunNs = nowNs;
        reason = plan.reason;
        isIncremental = !plan.isFullSnapshot && settings.configuration().bool(ConfigKeys.SNAPSHOT_INCREMENTAL);
        span.begin();
        // This format is safe for all members: the state records a feature level only once it is committed, and the snapshot captures this state or a
        // later one.
        formatVersionMax = FeatureLevel.snapshotFormat(positions.stateFeatureLevel.get());
        statistics.onSnapshotBegun(reason);
        settings.hooks().onSnapshotBegun(reason);
        positions.snapshotSteps = ++steps;
        handover.request();
        applier.wakeup().signal();
        state = State.CAPTURING;
    }

    /** Advances the snapshot in progress by one step. */
    int doWork(final long nowNs, final Pacer pacer) {
        return switch (state) {
            case IDLE -> 0;
            case CAPTURING -> awaitCapture();
            case FORCING -> awaitDurable();
            case WRITING -> pacer.allows(nowNs) ? pacer.chargeBudget(nowNs, write(nowNs)) : 0;
        };
    }

    private int awaitCapture() {
        if (handover.isFailed()) {
            final RuntimeException cause = handover.failure();
            onFailed(new SnapshotException("the state could not be captured for a snapshot: " + cause.getMessage(), cause));
            return 1;
        }
        if (!handover.isCaptured()) {
            return 0;
        }
        positions.isFreeingPages = true;
        final FrozenState frozen = handover.captured();
        if (frozen.isCurrent()) {
            requests.announce(frozen.index());
        }
        replay.onCaptured(frozen.index(), frozen.logBytes());
        syncer.requestSnapshotSync(frozen.index());
        // A retry writes the same pages for another reason.
        rewrites.onCaptured(reason == Reason.DIRTY && history.failures() == 0, frozen.pin(), storage.cache());
        state = State.FORCING;
        return 1;
    }

    private int awaitDurable() {
        final FrozenState frozen = handover.captured();
        if (WriteAheadLog.index(storage.log().durablePosition()) < frozen.index()) {
            return 0;
        }
        outcomes.sync();
        final SnapshotRequest request = new SnapshotRequest(frozen.index(), frozen.term(), frozen.timestampMs())
            .pages(storage.state().tables(), frozen.pin())
            .machineSnapshot(frozen.machineSnapshot())
            .machineExecutor(machineThread)
            .createdMs(settings.epochClock().time())
            .walChain(frozen.chain())
            .configuration(frozen.configuration())
            .formatVersionMax(formatVersionMax)
            .incremental(isIncremental);
        try {
            writer = store.begin(request);
            state = State.WRITING;
            compaction.ofLog.compact(frozen.index());
        } catch (final SnapshotException ex) {
            onFailed(ex);
        }
        return 1;
    }

    private int write(final long nowNs) {
        final long damagedBefore = store.damage().damagedCount();
        final int work = store.doWork(nowNs) + writer.doWork(nowNs);
        steps += work > 0 ? 1 : 0;
        // No write waits for the machine's own code, which may take any time and cannot be hurried.
        positions.snapshotSteps = writer.awaitsMachine() ? 0 : steps;
        if (writer.isDone()) {
            final SnapshotWriter done = writer;
            if (done.state() == SnapshotWriter.State.PUBLISHED) {
                completePublication(done.manifest().orElseThrow(), settings.nanoClock().nanoTime());
            } else if (done.state() == SnapshotWriter.State.CANCELLED || store.damage().damagedCount() != damagedBefore) {
                // Another snapshot replaces it, or cleaning found and reported damage. The next snapshot answers the waiting callers.
                history.onCancelled();
                finish();
            } else {
                onFailed(done.failure());
            }
            return 1;
        }
        return work;
    }

    private void completePublication(final SnapshotManifest manifest, final long nowNs) {
        final FrozenState frozen = handover.captured();
        history.onPublished(manifest.index(), frozen.logBytes(), store.chainBytes(manifest), nowNs);
        statistics.onSnapshot(nowNs - begunNs, manifest, store.allBytes());
        replay.onPublished();
        positions.snapshotDurationNs.set(nowNs - begunNs - heldNs);
        positions.snapshotsFailing.set(0);
        finish();
        onPublished.accept(nowNs);
        if (frozen.isCurrent()) {
            requests.complete(manifest);
        }
    }

    /** Returns the failure of a snapshot since the last call, or null. */
    SnapshotException takeFailure() {
        final SnapshotException taken = newFailure;
        newFailure = null;
        return taken;
    }

    private void onFailed(final SnapshotException cause) {
        newFailure = cause;
        history.onFailed(settings.nanoClock().nanoTime());
        if (!storage.state().tables().arena().memory().isDamaged()) {
            positions.snapshotsFailing.set(1);
        }
        statistics.onSnapshotFailure(cause);
        compaction.fail(cause);
        finish();
        requests.fail(cause);
    }

    private void finish() {
        if (span.end()) {
            final SnapshotManifest manifest = writer == null ? null : writer.manifest().orElse(null);
            span.commit((manifest == null ? "not published, begun" : (manifest.isIncremental() ? "incremental" : "full") + " at entry " +
                manifest.index() + ", " + writer.bytesWritten() + " bytes,") + " because " + reason.text());
        }
        writer = null;
        isAwaited = false;
        handover.finish();
        positions.snapshotSteps = 0;
        applier.wakeup().signal();
        state = State.IDLE;
    }

    void cancel() {
        if (writer != null) {
            writer.cancel();
            finish();
        }
        machineThread.join();
    }
}

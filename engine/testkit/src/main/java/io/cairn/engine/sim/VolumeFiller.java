package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.SimulatedCrash;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A client that loads a part of the fixed-size volumes and updates its rows for a while. It then writes until the volumes are full and its writes are
 * rejected, deletes most of its rows, and writes again. It starts during the faults, and {@link FullVolumeChecker} runs it to completion.
 * On half of the single nodes it writes on its own thread, as {@code callers} mode does. Single-threaded.
 */
final class VolumeFiller implements ReplyHandler {
    /** The part of a volume that is loaded before the updates, and the part if the fallback must be kept. One so small is full at about 0.4. */
    private static final double LOADED_SHARE = 0.35;
    private static final double LOADED_SHARE_BESIDE_FALLBACK = 0.1;
    /** The smallest margin before scaling, and the pages that a delete may change: its leaf, an overflow page and a leaf of the expiry index. */
    private static final long MARGIN_BYTES = 8 << 20;
    private static final int PAGES_PER_DELETE = 3;
    private static final int BLOCK_BYTES = 4096;
    /** If writes are rejected for this long, the volume counts as full rather than waiting for a snapshot. */
    private static final long FULL_AFTER_NS = 200 * Timeline.MS;
    private static final long FULL_MAX_NS = 800 * Timeline.MS;
    /** Long enough for jobs to use up the reserve if nothing holds them, and for the leader to try them again. */
    private static final long FULL_WITH_JOBS_NS = 2_500 * Timeline.MS;
    private static final long BACKOFF_NS = 10 * Timeline.MS;
    /** If the leader does not reply for this long and another leader exists, the filler reconnects. */
    private static final long REPLY_TIMEOUT_NS = 500 * Timeline.MS;
    /** One in this many runs of rows is kept when the others are deleted. */
    private static final int KEPT_ONE_IN = 10;
    /** After the deletes, the filler must be able to write one row for every this many rows that it had stored. */
    private static final int REWRITTEN_ONE_IN = 5;
    /** In runs with large batches, one put in this many is one. The largest still fits in a record. */
    private static final int LARGE_ONE_IN = 24;
    private static final int LARGE_ROWS_MAX = 320;

    /** The filler's phases, in the order in which they occur. */
    enum Phase {
        LOADING,
        UPDATING,
        FILLING,
        FULL,
        DELETING,
        WRITING_AGAIN,
        DONE
    }

    /** A put of rows with consecutive versions. If the version is {@link Payloads#ABSENT}, the rows are deleted instead. */
    private record Request(int[] rows, int version, boolean isRange) {
        int count() {
            return rows.length;
        }

        boolean isDelete() {
            return version == Payloads.ABSENT;
        }
    }

    /** Stand for the commands of {@link GrowingJobs}. */
    private static final Request START_JOBS = new Request(new int[0], Payloads.ABSENT + 1, false);
    private static final Request STOP_JOBS = new Request(new int[0], Payloads.ABSENT, false);

    private final MachineUnderTest machine;
    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final Coverage coverage;
    private final SplittableRandom random;
    private final VolumeLoad load;
    private final VolumeRows rows;
    private final long loadedBytes;
    private final IntArrayList loadedRows = new IntArrayList();
    private final WriteBatch batch = new WriteBatch();
    private final Map<Long, Request> inFlight = new HashMap<>();
    private final Deque<Request> deletions = new ArrayDeque<>();
    /** The requests in flight that are local writes, by their negative ids, in the order in which they were sent. */
    private final Map<Long, LocalWrite> localWrites = new LinkedHashMap<>();
    private final boolean isKeyValue;
    private final boolean writesLocally;
    private long lastLocalId;
    private boolean hasStartedJobs;
    private boolean isDeletingRanges;
    private Phase phase = Phase.LOADING;
    private SimulatedMember member;
    private StorageEngine engine;
    private EmbeddedClient link;
    private CallerWrites localWriter;

    /** Stands for an open iterator on the connected member. */
    private ReadView view;
    private long viewChangeNs;
    private int rowCount;
    private int rowsToWrite;
    private long dueNs;
    private long answeredNs;
    private long refusedSinceNs = Long.MAX_VALUE;
    private long fullUntilNs;
    private long progressCount;
    private int lastStatus;

    VolumeFiller(final SimulatedCluster.Shared shared, final SimulatedCluster cluster, final SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        members = shared.members();
        timeline = shared.timeline();
        coverage = shared.coverage();
        isDeletingRanges = random.nextBoolean();
        load = VolumeLoad.draw(random);
        rows = new VolumeRows(load);
        machine = shared.machine();
        isKeyValue = machine.isKeyValue();
        writesLocally = isKeyValue && cluster.mix.variant().isSingleNode() && cluster.mix.variant().settings() % 2 == 0;
        final boolean mustKeepFallback = DrawnSettings.draw(cluster.mix).keepsFallback(false);
        loadedBytes = (long)(cluster.mix.variant().volume() * (mustKeepFallback ? LOADED_SHARE_BESIDE_FALLBACK : LOADED_SHARE));
    }

    Phase phase() {
        return phase;
    }

    /** Returns a counter that increases with every acknowledged request and phase change, for detecting stalls. */
    long progressCount() {
        return progressCount;
    }

    /** Sends the requests that are due and polls for replies. */
    void step() {
        if (phase == Phase.DONE || !connect()) {
            return;
        }
        openOrCloseView();
        member.errors().setEnabled(true);
        for (int left = load.window() - inFlight.size(); left > 0 && isRequestDue(); left--) {
            send(phase == Phase.DELETING ? deletions.poll() : nextPut());
        }
        link.poll(this, load.window());
        pollLocalWrites();
        member.errors().setEnabled(false);
        cluster.onWork(member.id());
        advancePhase();
    }

    private void openOrCloseView() {
        if (load.viewMeanNs() == 0 || timeline.nowNs() < viewChangeNs) {
            return;
        }
        viewChangeNs = timeline.nowNs() + random.nextLong(2 * load.viewMeanNs());
        try {
            if (view != null) {
                closeView();
            } else if (member.hasState()) {
                view = EngineAccess.readersView(engine);
            }
        } catch (final DamagedPageException ex) {
            member.requireExplained(ex);
        } catch (final SimulatedCrash powerLost) {
            // The member crashes at its next step.
        }
    }

    void closeView() {
        CloseHelper.close(view);
        view = null;
    }

    private boolean isRequestDue() {
        if (phase == Phase.FULL && timeline.nowNs() >= fullUntilNs) {
            return false;
        }
        return timeline.nowNs() >= dueNs && (phase != Phase.DELETING || !deletions.isEmpty());
    }

    /** Returns true if the member has stopped or restarted, or if it is running but no longer the leader to write to. */
    private boolean isLinkStale() {
        if (member.engine() != engine) {
            return true;
        }
        return member.isAwake() && (!engine.isLeader() || isLeaderUnresponsive());
    }

    private boolean connect() {
        if (link != null && isLinkStale()) {
            disconnect();
        }
        if (link == null) {
            member = members.get(random.nextInt(members.size()));
            engine = member.engine();
            if (member.isAwake() && engine.isServing() && engine.isLeader()) {
                link = (EmbeddedClient)engine.newClient();
                localWriter = writesLocally ? new CallerWrites(engine, coverage) : null;
                answeredNs = timeline.nowNs();
            }
        }
        return link != null && member.isAwake();
    }

    /**
     * Returns true if the leader is silent and another member also leads. Retrying sooner could pile up writes faster than a member with a tiny cache
     * applies them.
     */
    private boolean isLeaderUnresponsive() {
        return timeline.nowNs() - answeredNs > REPLY_TIMEOUT_NS &&
            members.stream().anyMatch(other -> other != member && other.isUp() && other.engine().isLeader());
    }

    private void disconnect() {
        closeView();
        if (member.engine() == engine) {
            link.close();
        }
        link = null;
        inFlight.values().stream().filter(Request::isDelete).forEach(deletions::add);
        inFlight.clear();
        localWrites.clear();
    }

    /** Builds the next put. Some puts overwrite old rows, so that old snapshot files become partly obsolete. */
    private Request nextPut() {
        if (isLargeBatchDue()) {
            return nextLargeBatch();
        }
        if (phase == Phase.FILLING && machine.hasJobs() && !hasStartedJobs) {
            return START_JOBS;
        }
        final int countMax = random.nextInt(8) == 0 ? 1 : load.rowsPerBatch();
        final boolean isOverwrite = phase == Phase.UPDATING || phase == Phase.FILLING && random.nextInt(5) == 0;
        final boolean isSmallOnly = random.nextInt(4) > 0;
        final IntArrayList chosen = new IntArrayList();
        for (int bytes = 0; chosen.size() < countMax; ) {
            final int row = isOverwrite ? loadedRow(isSmallOnly) : rowCount;
            bytes += load.valueBytes(row) + VolumeLoad.ROW_OVERHEAD_BYTES;
            if (bytes > VolumeLoad.BATCH_BYTES_MAX) {
                break;
            }
            chosen.addInt(row);
            rowCount = Math.max(rowCount, row + 1);
        }
        return newPut(chosen);
    }

    private boolean isLargeBatchDue() {
        final boolean hasSmallRows = load.smallBytes() < load.largeBytes();
        final boolean isLoaded = phase != Phase.LOADING && phase != Phase.WRITING_AGAIN && loadedRows.size() > LARGE_ROWS_MAX;
        return cluster.mix.variant().hasLargeBatches() && isKeyValue && hasSmallRows && isLoaded && random.nextInt(LARGE_ONE_IN) == 0;
    }

    /** Builds a batch of small rows, which have the odd numbers. It overwrites scattered ones or a run, or appends a run. */
    private Request nextLargeBatch() {
        final int kind = random.nextInt(phase == Phase.UPDATING ? 2 : 3);
        final int count = random.nextInt(LARGE_ROWS_MAX / 4, LARGE_ROWS_MAX);
        final int first = kind == 2 ? rowCount : random.nextInt(Math.max(1, rowCount - 2 * count));
        final IntArrayList chosen = new IntArrayList();
        for (int i = 0; i < count; i++) {
            chosen.addInt((kind == 0 ? loadedRow(true) : first + 2 * i) | 1);
            rowCount = Math.max(rowCount, chosen.getInt(i) + 1);
        }
        return newPut(chosen);
    }

    private Request newPut(final IntArrayList chosen) {
        final int version = rows.onSent(chosen.getInt(0));
        for (int i = 1; i < chosen.size(); i++) {
            rows.onSent(chosen.getInt(i));
        }
        return new Request(chosen.toIntArray(), version, false);
    }

    /** Returns a row that is known to exist, so that overwriting it adds no data. */
    private int loadedRow(final boolean isSmallOnly) {
        final int at = random.nextInt(loadedRows.size() - 1);
        return loadedRows.getInt(isSmallOnly && loadedRows.getInt(at) % 2 == 0 ? at + 1 : at);
    }

    private void send(final Request request) {
        if (writesLocally) {
            writeLocally(request);
            return;
        }
        final long correlationId = isKeyValue ? sendToStore(request) : sendToFillerTable(request);
        if (correlationId >= 0) {
            inFlight.put(correlationId, request);
        } else {
            onFailed(request, (int)correlationId);
        }
    }

    private long sendToStore(final Request request) {
        return request.count() == 1 ? sendOne(request) : link.command(encode(request).buffer(), 0, batch.lengthBytes());
    }

    private long sendToFillerTable(final Request request) {
        final DirectBuffer command = request.count() == 0 ? new UnsafeBuffer(machine.jobsCommand(request == START_JOBS)) :
            FillerTable.command(request.rows(), i -> request.isDelete() ? null : rows.value(request.rows()[i], request.version() + i));
        return link.command(command, 0, command.capacity());
    }

    private void writeLocally(final Request request) {
        final LocalWrite write = localWriter.write(encode(request).buffer(), batch.lengthBytes());
        if (write != null) {
            localWrites.put(--lastLocalId, write);
            inFlight.put(lastLocalId, request);
        } else {
            onFailed(request, ReplyStatus.BACK_PRESSURED);
        }
    }

    private void pollLocalWrites() {
        localWrites.entrySet().removeIf(entry -> {
            final LocalWrite write = entry.getValue();
            if (localWriter.isDone(write)) {
                onReply(entry.getKey(), write.status(), write.index(), write.buffer(), 0, write.length());
            }
            return write.isDone();
        });
    }

    private long sendOne(final Request request) {
        final UnsafeBuffer key = new UnsafeBuffer(VolumeRows.key(request.rows()[0]));
        if (request.isDelete()) {
            return link.delete(0, key, 0, key.capacity());
        }
        final byte[] value = rows.value(request.rows()[0], request.version());
        return link.put(0, key, 0, key.capacity(), new UnsafeBuffer(value), 0, value.length);
    }

    private WriteBatch encode(final Request request) {
        batch.clear();
        if (request.isRange() && isDeletingRanges) {
            batch.deleteRange(VolumeRows.key(request.rows()[0]), VolumeRows.key(request.rows()[0] + request.count()));
        } else {
            for (int i = 0; i < request.count(); i++) {
                final int row = request.rows()[i];
                if (request.isDelete()) {
                    batch.delete(VolumeRows.key(row));
                } else {
                    batch.put(VolumeRows.key(row), rows.value(row, request.version() + i));
                }
            }
        }
        return batch;
    }

    @Override
    public void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        final Request request = inFlight.remove(correlationId);
        answeredNs = timeline.nowNs();
        // Only a negative status is a failure; deleting an absent key returns a positive one.
        if (status < 0) {
            onFailed(request, status);
            return;
        }
        hasStartedJobs |= request == START_JOBS;
        progressCount++;
        refusedSinceNs = Long.MAX_VALUE;
        for (int i = 0; i < request.count(); i++) {
            if (request.isDelete()) {
                rows.onDeleted(request.rows()[i]);
            } else {
                rows.onAcknowledged(request.version() + i);
                if (phase == Phase.LOADING || phase == Phase.FILLING) {
                    loadedRows.addInt(request.rows()[i]);
                }
            }
        }
        rowsToWrite -= request.isDelete() ? 0 : Math.min(request.count(), load.rowsPerBatch());
    }

    private void onFailed(final Request request, final int status) {
        lastStatus = status;
        dueNs = timeline.nowNs() + BACKOFF_NS;
        if (request.isDelete()) {
            // Fall back to single deletes. Range deletes are unsupported at feature level 0, where a new cluster stays until its leader has heard
            // from all members.
            isDeletingRanges &= status != ReplyStatus.UNSUPPORTED;
            deletions.add(request);
        } else if (status == ReplyStatus.NOT_LEADER) {
            rows.onRefused(request.version(), request.count());
        } else if (status == ReplyStatus.NO_SPACE || status == ApplyStatus.STATE_FULL) {
            rows.onRefused(request.version(), request.count());
            // Ignore rejections caused by an injected full-disk fault or by the view, because that space comes back later.
            final boolean isFilledHere = status == ReplyStatus.NO_SPACE && view == null && members.stream().noneMatch(one -> one.storage().isFull());
            refusedSinceNs = isFilledHere ? Math.min(refusedSinceNs, timeline.nowNs()) : view == null ? Long.MAX_VALUE : refusedSinceNs;
        }
    }

    private void advancePhase() {
        final long nowNs = timeline.nowNs();
        final boolean isRefused = answeredNs - refusedSinceNs >= FULL_AFTER_NS;
        if (phase == Phase.LOADING && rows.acknowledgedBytes() >= loadedBytes) {
            rowsToWrite = load.updateBatches() * load.rowsPerBatch();
            enter(Phase.UPDATING);
        } else if (phase == Phase.UPDATING && rowsToWrite <= 0) {
            enter(Phase.FILLING);
        } else if (isRefused && expectsRefusal()) {
            fullUntilNs = nowNs + random.nextLong(FULL_MAX_NS) + (hasStartedJobs ? FULL_WITH_JOBS_NS : 0);
            enter(Phase.FULL, Coverage.Event.VOLUME_FULL);
        } else if (phase == Phase.FILLING && rows.acknowledgedBytes() > cluster.mix.variant().volume()) {
            // More was written than the volume could hold, so the simulated operator has added space. Stop filling.
            phase = Phase.FULL;
        } else if (phase == Phase.FULL && nowNs >= fullUntilNs && inFlight.isEmpty()) {
            planDeletions();
            enter(Phase.DELETING, Coverage.Event.DELETE_ON_A_FULL_VOLUME);
        } else if (phase == Phase.DELETING && deletions.isEmpty() && inFlight.isEmpty()) {
            enter(Phase.WRITING_AGAIN, Coverage.Event.FULL_VOLUME_EMPTIED);
        } else if (phase == Phase.WRITING_AGAIN && rowsToWrite <= 0) {
            disconnect();
            enter(Phase.DONE, Coverage.Event.WRITABLE_AFTER_DELETES);
        }
    }

    private boolean expectsRefusal() {
        final boolean isBeforeFilling = phase == Phase.LOADING || phase == Phase.UPDATING;
        return phase == Phase.FILLING || (isBeforeFilling && members.stream().anyMatch(one -> one.isUp() && exceedsCapacity(one)));
    }

    /** Returns true if the data leaves less than the reserves. It asks nothing of the budget, and counts no waste that is worth a compaction. */
    private boolean exceedsCapacity(final SimulatedMember one) {
        final StorageEngine node = one.engine();
        final long volumeBytes = cluster.mix.variant().volume();
        final int divisor = DrawnSettings.draw(cluster.mix).thresholdDivisor();
        final SnapshotStore store = EngineAccess.snapshots(node);
        final long liveBytes = DiskUse.withParity(store.liveStoredBytes());
        final long marginBytes = Math.min(MARGIN_BYTES / divisor, volumeBytes / 8);
        final long deletesBytes = (long)Limits.BATCH_OPERATIONS_MAX / divisor * PAGES_PER_DELETE * PageDamage.PAGE_BYTES;
        final long slackBytes = Math.max(marginBytes + liveBytes / 8, deletesBytes + marginBytes / 2);
        final long cleaningBytes = 2 * (marginBytes + store.upkeep().overheadBytes());
        // Headers and indexes are not scaled down with the volume, and a compaction must free more than it writes of them.
        final boolean isCompact = DiskUse.withParity(store.upkeep().cleanableBytes()) < marginBytes / 8 + store.upkeep().overheadBytes();
        final long keptBytes = isCompact ? Math.max(liveBytes, store.newest().map(store::chainBytes).orElse(0L)) : liveBytes;
        // Each file takes whole blocks, which costs a volume this small several percent.
        final long paddingBytes = one.disk().files().stream().mapToLong(file -> Math.floorMod(-one.disk().sizeOf(file), BLOCK_BYTES)).sum();
        return keptBytes + paddingBytes + slackBytes + cleaningBytes + EngineAccess.log(node).diskBytesMin() > volumeBytes;
    }

    private void enter(final Phase next, final Coverage.Event event) {
        coverage.add(event);
        enter(next);
    }

    private void enter(final Phase next) {
        phase = next;
        progressCount++;
        members.forEach(one -> one.storage().onVolumeFull(next == Phase.FULL || next == Phase.DELETING));
        timeline.event("the volume filler is " + this);
    }

    /** Queues the deletion of nine tenths of the rows: in runs of equal length, which leaves scattered rows or a few blocks, or at random. */
    private void planDeletions() {
        if (machine.hasJobs()) {
            deletions.add(STOP_JOBS);
        }
        final int[] lengths = {1, 4, 16, 16};
        final int length = lengths[random.nextInt(lengths.length)];
        final List<Integer> stored = new ArrayList<>(rows.writtenRows());
        rowsToWrite = Math.max(1, stored.size() / REWRITTEN_ONE_IN);
        if (random.nextInt(3) == 0) {
            Collections.shuffle(stored, new Random(random.nextLong()));
            for (int at = stored.size() / KEPT_ONE_IN; at < stored.size(); at += load.rowsPerBatch()) {
                final List<Integer> batched = stored.subList(at, Math.min(at + load.rowsPerBatch(), stored.size()));
                deletions.add(new Request(batched.stream().mapToInt(Integer::intValue).toArray(), Payloads.ABSENT, false));
            }
            return;
        }
        for (int at = 0; at < stored.size(); at += length) {
            if (at / length % KEPT_ONE_IN != KEPT_ONE_IN - 1) {
                final int first = stored.get(at);
                final int last = stored.get(Math.min(at + length, stored.size()) - 1);
                for (int from = first; from <= last; from += length) {
                    deletions.add(new Request(IntStream.range(from, Math.min(from + length, last + 1)).toArray(), Payloads.ABSENT, true));
                }
            }
        }
    }

    void verify(final Rows state) {
        rows.verify(state, rowCount);
    }

    @Override
    public String toString() {
        return phase + " " + load + " with " + rows.writtenRows().size() + " rows, " + deletions.size() + " deletions and " + rowsToWrite +
            " rows to go, " + inFlight.size() + " requests in flight, last failure " + ReplyStatus.name(lastStatus);
    }
}

package io.cairn.engine.sim;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.fsm.ApplyStatus;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A client that writes until volumes of a fixed size are full and its writes are refused, then deletes most of its rows and writes again. It begins
 * during the faults; {@link FullVolumeChecker} makes it finish. Owner: one thread.
 */
final class VolumeFiller implements ReplyHandler {
    private static final int WINDOW = 4;
    private static final int ROWS_PER_BATCH = 7;
    /** Writes that are refused for this long are not just waiting for a snapshot. */
    private static final long REFUSED_NS = 200 * Timeline.MS;
    private static final long FULL_MAX_NS = 800 * Timeline.MS;
    private static final long BACKOFF_NS = 10 * Timeline.MS;
    /** During the faults, a leader that does not answer for this long is left. */
    private static final long PATIENCE_NS = 500 * Timeline.MS;
    /** The first of so many rows, or a run of them, is not deleted. */
    private static final int KEPT_ONE_OF = 10;
    /** Of the deleted rows, one of so many must fit again. */
    private static final int REWRITTEN_ONE_OF = 5;

    /** In this order. */
    enum Phase {
        FILLING,
        FULL,
        DELETING,
        WRITING_AGAIN,
        DONE
    }

    /** A put of {@code count} rows whose versions are consecutive, or with version {@link Payloads#ABSENT} their deletion. */
    private record Request(int first, int count, int version) {
        boolean isDelete() {
            return version == Payloads.ABSENT;
        }
    }

    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final Coverage coverage;
    private final SplittableRandom random;
    private final VolumeRows rows = new VolumeRows();
    private final WriteBatch batch = new WriteBatch();
    private final Map<Long, Request> inFlight = new HashMap<>();
    private final Deque<Request> deletions = new ArrayDeque<>();
    private boolean isDeletingRanges;
    private Phase phase = Phase.FILLING;
    private SimulatedMember member;
    private StorageEngine engine;
    private EmbeddedClient link;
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
    }

    Phase phase() {
        return phase;
    }

    /** Grows with every acknowledgement and phase. */
    long progressCount() {
        return progressCount;
    }

    /** Sends what is due and takes the answers. */
    void step() {
        if (phase == Phase.DONE || !connect()) {
            return;
        }
        member.errors().productRuns(true);
        for (int left = WINDOW - inFlight.size(); left > 0 && isRequestDue(); left--) {
            send(phase == Phase.DELETING ? deletions.poll() : nextPut());
        }
        link.poll(this, WINDOW);
        member.errors().productRuns(false);
        cluster.onWork(member.id());
        advancePhase();
    }

    private boolean isRequestDue() {
        if (phase == Phase.FULL && timeline.nowNs() >= fullUntilNs) {
            return false;
        }
        return timeline.nowNs() >= dueNs && (phase != Phase.DELETING || !deletions.isEmpty());
    }

    private boolean connect() {
        if (link != null && (member.engine() != engine || member.isAwake() && (!engine.isLeader() || isImpatient()))) {
            disconnect();
        }
        if (link == null) {
            member = members.get(random.nextInt(members.size()));
            engine = member.engine();
            if (member.isAwake() && engine.isServing() && engine.isLeader()) {
                link = (EmbeddedClient)engine.newClient();
                answeredNs = timeline.nowNs();
            }
        }
        return link != null && member.isAwake();
    }

    /** Only where another member leads too: repeated writes could pile up faster than a member with a tiny cache applies them. */
    private boolean isImpatient() {
        return timeline.nowNs() - answeredNs > PATIENCE_NS &&
            members.stream().anyMatch(other -> other != member && other.isUp() && other.engine().isLeader());
    }

    private void disconnect() {
        if (member.engine() == engine) {
            link.close();
        }
        link = null;
        inFlight.values().stream().filter(Request::isDelete).forEach(deletions::add);
        inFlight.clear();
    }

    /** Some writes replace old rows, so that old files keep only a part of their pages. */
    private Request nextPut() {
        final int count = random.nextInt(8) == 0 ? 1 : ROWS_PER_BATCH;
        final boolean isOverwrite = phase != Phase.WRITING_AGAIN && rowCount > count && random.nextInt(5) == 0;
        final int first = isOverwrite ? random.nextInt(rowCount - count) : rowCount;
        rowCount = Math.max(rowCount, first + count);
        final int version = rows.onSent(first);
        for (int i = 1; i < count; i++) {
            rows.onSent(first + i);
        }
        return new Request(first, count, version);
    }

    private void send(final Request request) {
        final long correlationId = request.count() == 1 ? sendOne(request) : sendBatch(request);
        if (correlationId >= 0) {
            inFlight.put(correlationId, request);
        } else {
            onFailed(request, (int)correlationId);
        }
    }

    private long sendOne(final Request request) {
        final UnsafeBuffer key = new UnsafeBuffer(VolumeRows.key(request.first()));
        if (request.isDelete()) {
            return link.delete(0, key, 0, key.capacity());
        }
        return link.put(0, key, 0, key.capacity(), new UnsafeBuffer(VolumeRows.value(request.first(), request.version())), 0, VolumeRows.VALUE_BYTES);
    }

    private long sendBatch(final Request request) {
        batch.clear();
        if (request.isDelete() && isDeletingRanges) {
            batch.deleteRange(VolumeRows.key(request.first()), VolumeRows.key(request.first() + request.count()));
        } else {
            for (int i = 0; i < request.count(); i++) {
                final int row = request.first() + i;
                if (request.isDelete()) {
                    batch.delete(VolumeRows.key(row));
                } else {
                    batch.put(VolumeRows.key(row), VolumeRows.value(row, request.version() + i));
                }
            }
        }
        return link.command(batch.buffer(), 0, batch.lengthBytes());
    }

    @Override
    public void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        final Request request = inFlight.remove(correlationId);
        answeredNs = timeline.nowNs();
        // A delete of an absent key has a positive status.
        if (status < 0) {
            onFailed(request, status);
            return;
        }
        progressCount++;
        refusedSinceNs = Long.MAX_VALUE;
        for (int i = 0; i < request.count(); i++) {
            if (request.isDelete()) {
                rows.onDeleted(request.first() + i);
            } else {
                rows.onAcknowledged(request.version() + i);
            }
        }
        rowsToWrite -= phase == Phase.WRITING_AGAIN ? request.count() : 0;
    }

    private void onFailed(final Request request, final int status) {
        lastStatus = status;
        dueNs = timeline.nowNs() + BACKOFF_NS;
        if (request.isDelete()) {
            // A cluster that loses a founder before its first leader has heard from all stays at feature level 0, without ranges in batches.
            isDeletingRanges &= status != ReplyStatus.UNSUPPORTED;
            deletions.add(request);
        } else if (status == ReplyStatus.NO_SPACE || status == ApplyStatus.STATE_FULL) {
            for (int i = 0; i < request.count(); i++) {
                rows.onRefused(request.version() + i);
            }
            // A volume that the faults have filled has room again later.
            final boolean isFilledHere = status == ReplyStatus.NO_SPACE && members.stream().noneMatch(SimulatedMember::isFull);
            refusedSinceNs = isFilledHere ? Math.min(refusedSinceNs, timeline.nowNs()) : Long.MAX_VALUE;
        }
    }

    private void advancePhase() {
        final long nowNs = timeline.nowNs();
        if (phase == Phase.FILLING && answeredNs - refusedSinceNs >= REFUSED_NS) {
            fullUntilNs = nowNs + random.nextLong(FULL_MAX_NS);
            enter(Phase.FULL, Coverage.Event.VOLUME_FULL);
        } else if (phase == Phase.FILLING && rows.acknowledgedBytes() > cluster.mix.variant().volume()) {
            // The operator has added space.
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

    private void enter(final Phase next, final Coverage.Event event) {
        phase = next;
        progressCount++;
        coverage.add(event);
        members.forEach(one -> one.onVolumeFull(next == Phase.FULL || next == Phase.DELETING));
        timeline.event("the volume filler is " + this);
    }

    /** In runs of one length, which leave either scattered rows or a few blocks. */
    private void planDeletions() {
        final int[] lengths = {1, 4, 16, 16};
        final int length = lengths[random.nextInt(lengths.length)];
        final List<Integer> stored = new ArrayList<>(rows.written());
        for (int at = 0; at < stored.size(); at += length) {
            if (at / length % KEPT_ONE_OF != KEPT_ONE_OF - 1) {
                final int first = stored.get(at);
                final int last = stored.get(Math.min(at + length, stored.size()) - 1);
                for (int from = first; from <= last; from += length) {
                    deletions.add(new Request(from, Math.min(length, last + 1 - from), Payloads.ABSENT));
                }
            }
        }
        rowsToWrite = Math.max(1, stored.size() / REWRITTEN_ONE_OF);
    }

    void verify(final Rows state) {
        rows.verify(state, rowCount);
    }

    @Override
    public String toString() {
        return phase + " with " + rows.written().size() + " rows, " + deletions.size() + " deletions and " + rowsToWrite + " rows to go, " +
            inFlight.size() + " requests in flight, last failure " + ReplyStatus.name(lastStatus);
    }
}

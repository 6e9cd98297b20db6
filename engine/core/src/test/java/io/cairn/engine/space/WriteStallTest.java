package io.cairn.engine.space;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.fsm.ApplyStatus;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Makes a write wait for each rule in turn, and finds that time under its cause alone. Time is virtual. */
@Tag("full")
final class WriteStallTest {
    private static final int APPLIER = 1;
    private static final int ALLOCATOR = 3;
    private static final int SNAPSHOTTER = 4;
    private static final long AMPLE_BYTES = 1L << 30;
    private static final int WAIT_MS = 500;

    private final List<Integer> statuses = new ArrayList<>();
    private VolumeRig rig;
    private AsyncKeyValue client;
    private PipelinePositions positions;
    private int nextKey;

    @AfterEach
    void close() {
        rig.isAgentBlocked = agent -> false;
        client.close();
        rig.close();
    }

    private static VolumeRig rig(final int members, final long capacityBytes) {
        return new VolumeRig(members, capacityBytes).set("client.inflight.max", "2048").set("ingress.ring.size", "1m").set("reply.ring.size", "1m")
            .set("snapshot.trigger.replay", "0").set("snapshot.trigger.ratio", "0").set("wal.record.max", "15k");
    }

    private void launch(final VolumeRig configured, final int rows) {
        rig = configured.launch();
        rig.load(rows);
        rig.await(rig.members[rig.leader()].takeSnapshot());
        rig.driveFor(500);
        nextKey = rows;
        client = rig.members[rig.leader()].newClient();
        positions = EngineInternals.positions(rig.members[rig.leader()]);
    }

    private void put(final int count, final int valueBytes) {
        for (int i = 0; i < count; i++) {
            final UnsafeBuffer key = new UnsafeBuffer(VolumeRig.key(nextKey++));
            assertTrue(client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, Integer.BYTES, new UnsafeBuffer(new byte[valueBytes]), 0, valueBytes) >= 0);
        }
    }

    private void putBatch(final int first, final int step, final int count) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, count).forEach(i -> batch.put(VolumeRig.key(first + i * step), new byte[1]));
        assertTrue(client.write(batch) >= 0);
    }

    private void awaitReplies() {
        rig.driveUntil("all replies", () -> {
            client.poll((id, status, index, body, offset, length) -> statuses.add(status), 256);
            return client.inFlight() == 0;
        });
    }

    /** Returns the milliseconds of each cause that has any while this runs. */
    private Map<StallCause, Long> stallsDuring(final Runnable work) {
        final Map<StallCause, Long> times = new EnumMap<>(StallCause.class);
        List.of(StallCause.values()).forEach(cause -> times.put(cause, positions.stalls.totalNs(cause)));
        work.run();
        times.replaceAll((cause, beforeNs) -> TimeUnit.NANOSECONDS.toMillis(positions.stalls.totalNs(cause) - beforeNs));
        times.values().removeIf(ms -> ms == 0);
        return times;
    }

    /** The writes have been sent. Each agent gets about every fifth cycle, so the ends of the interval are not exact. */
    private void assertWaitsOnlyFor(final StallCause cause) {
        rig.driveFor(100);
        final Map<StallCause, Long> times = stallsDuring(() -> rig.driveFor(WAIT_MS));
        assertEquals(Set.of(cause), times.keySet(), times::toString);
        assertEquals(WAIT_MS, times.get(cause), 50);
    }

    private void assertEndsWith(final int status) {
        rig.isAgentBlocked = agent -> false;
        awaitReplies();
        assertEquals(status, statuses.get(statuses.size() - 1));
        assertEquals(Map.of(), stallsDuring(() -> rig.driveFor(WAIT_MS)));
    }

    @Test
    void shouldCountNothingWhileWritesFlow() {
        launch(rig(1, AMPLE_BYTES), 10);
        assertEquals(Map.of(), stallsDuring(() -> rig.overwrite(50, 10)));
    }

    @Test
    void shouldCountTheWaitForASlot() {
        launch(rig(1, AMPLE_BYTES).set("state.memory.max", "1g"), 10);
        rig.isAgentBlocked = agent -> agent == APPLIER;
        put(1_100, 1);
        assertWaitsOnlyFor(StallCause.BACKLOG);
        assertEndsWith(ReplyStatus.OK);
    }

    @Test
    void shouldCountTheWaitForReservedPages() {
        launch(rig(1, AMPLE_BYTES).set("state.memory.max", "4m"), 10);
        rig.isAgentBlocked = agent -> agent == APPLIER;
        put(500, 1);
        assertWaitsOnlyFor(StallCause.PAGES);
        assertEndsWith(ReplyStatus.OK);
    }

    @Test
    void shouldWaitOnceForExpiryOnAFullStateAndThenRefuseAtOnce() {
        launch(rig(1, AMPLE_BYTES).set("state.memory.max", "1m"), 10);
        assertEquals(ApplyStatus.STATE_FULL, rig.fill());
        rig.isAgentBlocked = agent -> agent == APPLIER;
        positions.nextTimerMs.set(0);
        put(20, 3_000);
        final Map<StallCause, Long> times = stallsDuring(this::awaitReplies);
        assertEquals(Set.of(StallCause.PAGES), times.keySet());
        assertEquals(1_000, times.get(StallCause.PAGES), 50);
        assertEquals(Set.of(ApplyStatus.STATE_FULL), Set.copyOf(statuses));
    }

    @Test
    void shouldCountTheWaitForAFootprint() {
        launch(rig(1, 4 << 20), 2_000);
        positions.space.requestCensus();
        rig.driveFor(100);
        rig.isAgentBlocked = agent -> agent == APPLIER;
        putBatch(10_000, 1, 500);
        assertWaitsOnlyFor(StallCause.FOOTPRINT);
        assertEndsWith(ReplyStatus.OK);
    }

    @Test
    void shouldCountTheWaitForDiskSpace() {
        launch(rig(1, 4 << 20), 2_000);
        rig.isAgentBlocked = agent -> agent == SNAPSHOTTER;
        putBatch(0, 4, 500);
        assertWaitsOnlyFor(StallCause.SPACE);
        assertEndsWith(ReplyStatus.NO_SPACE);
    }

    @Test
    void shouldCountTheWaitForASegment() {
        launch(rig(1, AMPLE_BYTES), 10);
        rig.isAgentBlocked = agent -> agent == ALLOCATOR;
        put(60, 12_000);
        rig.driveFor(500);
        assertWaitsOnlyFor(StallCause.SEGMENT);
        assertEndsWith(ReplyStatus.OK);
    }

    @Test
    void shouldCountTheWaitForReplication() {
        launch(rig(3, AMPLE_BYTES).set("wal.segment.size", "4m").set("ingress.ring.size", "8m")
            .set("cluster.election.timeout.min", "5s").set("cluster.election.timeout.max", "6s"), 10);
        final int leader = rig.leader();
        rig.network.cut(leader, true);
        put(300, 2_000);
        rig.driveUntil("the window is full", () -> positions.stalls.totalNs(StallCause.REPLICATION) > 0);
        assertWaitsOnlyFor(StallCause.REPLICATION);
        rig.network.cut(leader, false);
        assertEndsWith(ReplyStatus.OK);
    }

    /** The commands fill all slots meanwhile, which is only a consequence. */
    @Test
    void shouldCountAPauseOfTheApplierOnceUnderItsOwnCause() {
        launch(rig(1, AMPLE_BYTES).set("state.memory.max", "1g").set("state.cache.size", "256k").set("wal.segment.size", "4m")
            .set("ingress.ring.size", "8m"), 10);
        rig.isAgentBlocked = agent -> agent == SNAPSHOTTER;
        put(2_000, 900);
        rig.driveFor(2_000);
        final Map<StallCause, Long> times = stallsDuring(() -> rig.driveFor(5_000));
        assertTrue(times.get(StallCause.CACHE) > 3_000, times::toString);
        assertTrue(times.values().stream().mapToLong(ms -> ms).sum() <= 5_050, times::toString);
    }

    @Test
    void shouldCountThePauseForTheReplayLimit() {
        final VolumeRig configured = rig(1, AMPLE_BYTES).set("snapshot.trigger.replay", "512s").set("snapshot.trigger.idle", "0");
        launch(configured.machine(() -> new RowsMachine(() -> configured.nowNs += 1_000_000)), 100);
        final boolean[] hasBegun = {false};
        rig.disks[0].observer((number, operation, path) -> hasBegun[0] |= path.startsWith(VolumeRig.DATA.resolve("snapshots")));
        rig.isAgentBlocked = agent -> agent == SNAPSHOTTER && hasBegun[0];
        final Map<StallCause, Long> times = stallsDuring(() -> {
            for (int i = 0; i < 2_000 && positions.stalls.totalNs() < TimeUnit.MILLISECONDS.toNanos(WAIT_MS); i++) {
                rig.overwrite(1, 100);
            }
        });
        assertEquals(Set.of(StallCause.REPLAY), times.keySet(), times::toString);
    }

    @Test
    void shouldCountTheTimeOfASpill() {
        final VolumeRig configured = rig(1, AMPLE_BYTES).set("state.cache.size", "1m");
        configured.memoryBytes = 0;
        launch(configured, 2_000);
        rig.disks[0].observer((number, operation, path) -> rig.nowNs += path.endsWith(".spill") ? 1_000_000 : 0);
        putBatch(0, 4, 500);
        final Map<StallCause, Long> times = stallsDuring(this::awaitReplies);
        assertEquals(Set.of(StallCause.SPILL), times.keySet(), times::toString);
        assertTrue(times.get(StallCause.SPILL) > 200, times::toString);
    }
}

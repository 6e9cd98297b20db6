package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

import static io.cairn.engine.client.AsyncKeyValue.DEFAULT_TABLE;
import static io.cairn.engine.client.ReplyStatus.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A put on a full store waits until the effect of earlier deletes is known, and for nothing else. */
@Tag("full")
final class PutAfterDeleteTest {
    private static final long AMPLE_BYTES = 32 << 20;
    private static final long VOLUME_BYTES = 4 << 20;
    private static final int ROWS = 200;
    private static final int ROUNDS = 12;
    private static final byte[] TABLE = {'t'};
    /** The rows that are deleted have keys from here on, beyond those that fill the store. */
    private static final int FIRST_DELETED = 1_000_000;
    private static final int PUT_KEY = 2_000_000;
    private static final long TTL_MS = 60_000;
    private static final long LEASE = LeaseRules.FIRST_ID + 1;
    private static final long SETTLE_MS = 200;
    /** A put that waits for a snapshot takes longer, because the files that it replaces count as being freed for this time. */
    private static final long QUICK_MS = 100;

    private enum Limit {
        VOLUME, DISK_MAX, FALLBACK, MEMORY, ALL_MEMBERS, FOLLOWERS
    }

    private VolumeRig rig;
    private Limit limit;
    private int refusal;
    private int kept = FIRST_DELETED;
    /** The body of the last reply that was one number. */
    private int lastNumber;

    /** The clock stands during a close, so after a failure it could wait for a put for ever. */
    @AfterEach
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void close() {
        rig.isSnapshotterBlocked = () -> false;
        rig.close();
    }

    private void launchAndFill(final Limit chosen) {
        limit = chosen;
        refusal = limit == Limit.MEMORY ? ApplyStatus.STATE_FULL : ReplyStatus.NO_SPACE;
        final boolean isCluster = limit == Limit.ALL_MEMBERS || limit == Limit.FOLLOWERS;
        rig = new VolumeRig(isCluster ? 3 : 1, limit == Limit.DISK_MAX || limit == Limit.MEMORY ? AMPLE_BYTES : VOLUME_BYTES)
            .set("disk.max", limit == Limit.DISK_MAX ? "" + VOLUME_BYTES : "0").set("snapshot.fallback", "" + (limit == Limit.FALLBACK))
            .set("state.memory.max", limit == Limit.MEMORY ? "2m" : "64m").launch();
        if (limit == Limit.FOLLOWERS) {
            // The leader needs its one follower. Of two, the slower would fall behind for good.
            rig.disks[rig.leader()].capacityBytes(AMPLE_BYTES);
            rig.stop((rig.leader() + 1) % 3);
        }
        fill();
    }

    /** Until not one more key is accepted, also after the members had time to clean. A full state is then frozen, and so keeps every page. */
    private void fill() {
        for (int round = 0, keys = -1; keys != rig.versions.size(); round++) {
            assertTrue(round < 100, rig::describe);
            keys = rig.versions.size();
            final int status = rig.fill();
            assertTrue(status == refusal || status == ReplyStatus.NOT_LEADER, ReplyStatus.name(status));
            keys = status == refusal ? keys : -1;
            if (limit == Limit.MEMORY) {
                rig.await(rig.members[0].takeSnapshot());
            }
            rig.driveFor(SETTLE_MS);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DISK_MAX", "FALLBACK", "ALL_MEMBERS", "FOLLOWERS"})
    void shouldRefuseQuicklyUntilARangeDeleteMakesRoom(final Limit chosen) {
        launchAndFill(chosen);
        assertRefusedQuickly();
        assertPutFollows("a range delete", deleteFrom(rig.versions.size() * 3 / 4));
        rig.verify();
    }

    @ParameterizedTest
    @EnumSource(names = {"VOLUME", "MEMORY"})
    void shouldTakeAPutRightAfterEveryKindOfDelete(final Limit chosen) {
        launchAndFill(chosen);
        assertRefusedQuickly();
        kept = rig.versions.size() - (limit == Limit.MEMORY ? 6 : 2) * ROWS;
        assertPutFollows("a range delete", deleteFrom(kept));

        load(key -> new WriteBatch().put(key(key), value()));
        IntStream.range(1, ROWS).forEach(i -> call(delete(FIRST_DELETED + i)));
        assertPutFollows("single deletes", delete(FIRST_DELETED));

        load(key -> new WriteBatch().put(key(key), value()));
        final WriteBatch batch = new WriteBatch().ifPresent(key(FIRST_DELETED)).deleteRange(key(FIRST_DELETED), key(PUT_KEY));
        assertPutFollows("a batch", client -> client.write(batch));

        call(client -> client.createTable(bytes(TABLE)));
        final int table = lastNumber;
        load(key -> new WriteBatch().put(table, key(key), value()));
        assertPutFollows("a dropped table", client -> client.dropTable(bytes(TABLE)));

        final long expiryMs = rig.timeMs() + TTL_MS;
        load(key -> new WriteBatch().putUntil(DEFAULT_TABLE, key(key), value(), expiryMs));
        rig.nowNs += TTL_MS * 1_000_000;
        call(put());

        // This volume is too small for the bound on a revocation, which is not scaled down with it.
        if (limit == Limit.MEMORY) {
            call(deleteFrom(0));
            call(command(LeaseCommands.grant(LEASE, LeaseRules.TTL_MAX_MS)));
            load(key -> new WriteBatch().putLeased(DEFAULT_TABLE, key(key), value(), LEASE));
            assertPutFollows("a revoked lease", command(LeaseCommands.revoke(LEASE)));
        }
    }

    @Test
    void shouldTakePutsRightAfterOverwritesWithShorterValues() {
        launchAndFill(Limit.VOLUME);
        final int count = rig.versions.size();
        call(deleteFrom(count * 7 / 8));
        for (int key = 0; key < count / 4; key++) {
            final WriteBatch batch = new WriteBatch().put(key(key), new byte[1]);
            call(client -> client.write(batch));
        }
        final int[] next = {count};
        assertEquals(OK, rig.write(count / 4, () -> next[0]++, false), rig::describe);
    }

    @Test
    void shouldNotSlowDeletesWhileTheStateIsFarTooLarge() {
        rig = new VolumeRig(1, AMPLE_BYTES).launch();
        rig.load(1_250);
        rig.stop(0);
        rig.set("disk.max", "1m").launch();
        rig.driveFor(1_000);
        for (int round = 0; round < ROUNDS; round++) {
            final long waitedMs = waitedMs();
            assertEquals(List.of(OK, ReplyStatus.NO_SPACE), send(List.of(delete(10 * round), put())), rig::describe);
            assertTrue(waitedMs() - waitedMs < QUICK_MS, waitedMs() - waitedMs + " ms in round " + round);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"VOLUME", "MEMORY"})
    void shouldRefuseWhileAViewHoldsTheRoomAndTakeAPutRightAfterItsClose(final Limit chosen) {
        launchAndFill(chosen);
        try (ReadView view = EngineAccess.readersView(rig.members[0])) {
            call(deleteFrom(rig.versions.size() / 4));
            fill();
            if (limit == Limit.VOLUME) {
                takeLastHeadroom();
            }
            final long startMs = rig.timeMs();
            assertEquals(List.of(refusal), send(List.of(put())), rig::describe);
            assertTrue(rig.timeMs() - startMs < QUICK_MS, rig.timeMs() - startMs + " ms with " + view);
        }
        // The put arrives before the Snapshotter has seen the close.
        final long closedMs = rig.timeMs();
        rig.isSnapshotterBlocked = () -> rig.timeMs() - closedMs < QUICK_MS;
        call(put());
    }

    @Test
    void shouldNeedTheSnapshotterOnlyAfterADeleteAndThenForAtMostThirtySeconds() {
        launchAndFill(Limit.VOLUME);
        takeLastHeadroom();
        rig.isSnapshotterBlocked = () -> true;
        final long waitedMs = waitedMs();
        assertEquals(List.of(refusal), send(List.of(put())));
        assertEquals(waitedMs, waitedMs());

        final long index = rig.members[0].appendedIndex();
        rig.isSnapshotterBlocked = () -> rig.members[0].appendedIndex() > index;
        rig.check = () -> rig.nowNs += rig.isSnapshotterBlocked.getAsBoolean() ? 9_000_000 : 0;
        final ToLongFunction<AsyncKeyValue> get = client -> client.get(DEFAULT_TABLE, new UnsafeBuffer(key(1)), 0, Integer.BYTES);
        assertEquals(List.of(OK, refusal, refusal, OK), send(List.of(delete(0), put(), put(), get)));
        assertEquals(30, (waitedMs() - waitedMs) / 1_000.0, 0.5);
    }

    /** For ten seconds some key is due in every cycle, and now and then more than one entry can evict. */
    @Test
    void shouldRefuseALargeBatchSoonWhileKeysKeepExpiring() {
        limit = Limit.MEMORY;
        refusal = ApplyStatus.STATE_FULL;
        rig = new VolumeRig(1, AMPLE_BYTES).set("state.memory.max", "4m").set("wal.record.max", "512k").set("wal.segment.size", "2m")
            .set("ingress.ring.size", "8m").set("reply.ring.size", "8m").launch();
        final long firstMs = rig.timeMs() + TTL_MS;
        for (int step = 0; step < 1_000; step++) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < (step % 50 == 0 ? 3 * Limits.EXPIRIES_PER_ENTRY_MAX : 1); i++) {
                batch.putUntil(DEFAULT_TABLE, key(FIRST_DELETED + 1_000 * step + i), new byte[0], firstMs + 10 * step);
            }
            call(client -> client.write(batch));
        }
        fill();
        final WriteBatch large = new WriteBatch();
        IntStream.range(0, 400).forEach(i -> large.put(key(PUT_KEY + i), value()));
        rig.nowNs += (firstMs - rig.timeMs()) * 1_000_000;
        rig.check = () -> rig.nowNs += 10_000_000;

        final long startMs = rig.timeMs();
        assertEquals(List.of(refusal), send(List.of(client -> client.write(large))), rig::describe);
        assertTrue(rig.timeMs() - startMs < 3_000, rig.timeMs() - startMs + " ms");
    }

    /** Another program takes the headroom that is too small for a put. */
    private void takeLastHeadroom() {
        rig.disks[0].capacityBytes(VOLUME_BYTES - VOLUME_BYTES / 50);
        rig.driveFor(2 * SETTLE_MS);
        assertTrue(rig.isFull(0), rig::describe);
    }

    private void assertRefusedQuickly() {
        final long startMs = rig.timeMs();
        for (int round = 0; round < ROUNDS; round++) {
            assertEquals(List.of(ApplyStatus.NOT_FOUND, refusal), send(List.of(delete(PUT_KEY), put())), rig::describe);
        }
        assertTrue(rig.timeMs() - startMs < ROUNDS * rig.members.length * QUICK_MS, rig.timeMs() - startMs + " ms");
    }

    /** Writes the rows that will be deleted, and makes the store full. */
    private void load(final IntFunction<WriteBatch> row) {
        for (int i = 0; i < ROWS; i++) {
            final WriteBatch batch = row.apply(FIRST_DELETED + i);
            call(client -> client.write(batch));
        }
        fill();
    }

    /** The put is sent before the delete is answered. Afterwards there is room for the next rows. */
    private void assertPutFollows(final String what, final ToLongFunction<AsyncKeyValue> delete) {
        assertEquals(List.of(OK, OK), send(List.of(delete, put())), () -> "after " + what + rig.describe());
        call(deleteFrom(kept));
    }

    private void call(final ToLongFunction<AsyncKeyValue> request) {
        assertEquals(List.of(OK), send(List.of(request)), rig::describe);
    }

    /** Returns the statuses in the order of the requests. They are sent again if a full leader hands over. */
    private List<Integer> send(final List<ToLongFunction<AsyncKeyValue>> requests) {
        final TreeMap<Long, Integer> statuses = new TreeMap<>();
        try (AsyncKeyValue client = rig.members[rig.leader()].newClient()) {
            requests.forEach(request -> assertTrue(request.applyAsLong(client) >= 0));
            rig.driveUntil("all are answered", () -> client.poll((id, status, index, body, offset, length) -> {
                statuses.put(id, status);
                lastNumber = length == Integer.BYTES ? body.getInt(offset) : lastNumber;
            }, requests.size()) >= 0 && statuses.size() == requests.size());
        }
        final List<Integer> answers = new ArrayList<>(statuses.values());
        final int redirected = answers.indexOf(ReplyStatus.NOT_LEADER);
        if (redirected >= 0) {
            rig.driveFor(10);
            answers.subList(redirected, answers.size()).clear();
            answers.addAll(send(requests.subList(redirected, requests.size())));
        }
        return answers;
    }

    private long waitedMs() {
        return EngineInternals.positions(rig.members[0]).stalls.totalNs(StallCause.SPACE) / 1_000_000;
    }

    private ToLongFunction<AsyncKeyValue> deleteFrom(final int first) {
        rig.versions.tailMap(first).clear();
        return client -> client.deleteRange(DEFAULT_TABLE, bytes(key(first)), new Bytes(), Integer.MAX_VALUE);
    }

    private static ToLongFunction<AsyncKeyValue> delete(final int key) {
        return client -> client.delete(DEFAULT_TABLE, new UnsafeBuffer(key(key)), 0, Integer.BYTES);
    }

    private ToLongFunction<AsyncKeyValue> put() {
        final UnsafeBuffer value = new UnsafeBuffer(value());
        return client -> client.put(DEFAULT_TABLE, new UnsafeBuffer(key(PUT_KEY)), 0, Integer.BYTES, value, 0, value.capacity());
    }

    private static ToLongFunction<AsyncKeyValue> command(final byte[] command) {
        return client -> client.command(new UnsafeBuffer(command), 0, command.length);
    }

    private static byte[] key(final int number) {
        return VolumeRig.key(number);
    }

    private static Bytes bytes(final byte[] array) {
        return new Bytes().wrap(new UnsafeBuffer(array), 0, array.length);
    }

    private byte[] value() {
        final byte[] value = new byte[VolumeRig.VALUE_BYTES];
        rig.random.nextBytes(value);
        return value;
    }
}

package io.cairn.engine.space;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.Bytes;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A volume of fixed size that holds both log and snapshots fills up. Deletes are still accepted, and writes resume after them. */
final class FullVolumeTest {
    private static final long VOLUME_BYTES = (2L << 30) / VolumeRig.SCALE;
    private static final int KEYS_PER_VOLUME = (int)(VOLUME_BYTES / VolumeRig.VALUE_BYTES);

    private VolumeRig rig;

    @AfterEach
    void close() {
        rig.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "kill", "power loss"})
    @Tag("full")
    void shouldTakeSingleDeletesAndThenWrites(final String crash) {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        fill();
        restart(crash);
        deleteAtRandom();
        assertWritable();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "kill", "power loss"})
    @Tag("full")
    void shouldTakeARangeDeleteAndThenWrites(final String crash) {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        fill();
        restart(crash);
        deleteFrom(rig.versions.size() / 2);
        restart(crash);
        assertWritable();
    }

    @Test
    @Tag("full")
    void shouldTakeTheDeletesOfACustomMachineAndThenItsWrites() {
        rig = new VolumeRig(1, VOLUME_BYTES).machine(() -> new RowsMachine(() -> { })).launch();
        fill();
        deleteAtRandom();
        assertWritable();
    }

    @Test
    @Tag("full")
    void shouldNeverRefuseOverwritesOfAFifthOfTheVolume() {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        final int keys = KEYS_PER_VOLUME / 5;
        rig.load(keys);
        rig.overwrite(10 * keys, keys);
        rig.verify();
        assertEquals(List.of(), EngineInternals.errors(rig.members[0]));
    }

    @Test
    void shouldGiveUpTheFallbackAndKeepOneAgainOnceThereIsRoom() {
        rig = new VolumeRig(1, VOLUME_BYTES).set("snapshot.fallback", "auto").launch();
        fill();
        assertFalse(hasFallback());
        assertTrue(rig.versions.size() > KEYS_PER_VOLUME / 2, rig::describe);

        deleteFrom(KEYS_PER_VOLUME / 50);
        awaitRoom();
        for (int round = 0; !hasFallback(); round++) {
            assertTrue(round < 100, rig::describe);
            rig.overwrite(50, rig.versions.size());
        }
        rig.verify();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldKeepAnExplicitFallbackOnAFullVolume(final boolean isKilled) {
        rig = new VolumeRig(1, VOLUME_BYTES).set("snapshot.fallback", "true").launch();
        final boolean[] hadFallback = {false};
        final long[] checkedBytes = {0};
        rig.check = () -> {
            assertEquals(0, EngineInternals.positions(rig.members[0]).snapshotsFailing.get(), rig::describe);
            if (checkedBytes[0] != rig.snapshots(0).allBytes()) {
                checkedBytes[0] = rig.snapshots(0).allBytes();
                assertTrue(hasFallback() || !hadFallback[0], rig::describe);
                hadFallback[0] |= hasFallback();
            }
        };
        assertEquals(ReplyStatus.NO_SPACE, rig.fill(), rig::describe);
        assertTrue(hadFallback[0]);
        for (int kill = 0; isKilled && kill < 3; kill++) {
            for (int round = 0; !rig.snapshots(0).upkeep().isRewriting(); round++) {
                assertTrue(round < 100, rig::describe);
                assertEquals(ReplyStatus.OK, rig.write(1, () -> rig.versions.ceilingKey(rig.random.nextInt(rig.versions.lastKey())), true));
            }
            rig.driveFor(20);
            restart("kill");
        }
        deleteAtRandom();
        assertWritable();
    }

    @Test
    @Tag("full")
    void shouldKeepTheLogOfAnExplicitFallbackAtAStartWithoutRoom() {
        rig = new VolumeRig(1, VOLUME_BYTES).set("snapshot.fallback", "true").launch();
        rig.load(KEYS_PER_VOLUME / 10);
        for (int round = 0; !hasFallback(); round++) {
            assertTrue(round < 100, rig::describe);
            rig.overwrite(50, rig.versions.size());
        }
        rig.disks[0].capacityBytes(0);
        assertEquals(ReplyStatus.NO_SPACE, rig.write(KEYS_PER_VOLUME * 100, () -> rig.versions.lastKey() + 1, true), rig::describe);

        for (int start = 0; start < 3; start++) {
            restart("kill");
            assertTrue(rig.members[0].firstIndex() <= rig.snapshots(0).releasableIndex() + 1, rig::describe);
        }
    }

    @Test
    @Tag("full")
    void shouldTakeSingleDeletesAndThenWritesWhenMembersAreEquallyFull() {
        rig = new VolumeRig(3, VOLUME_BYTES).launch();
        fillCluster();
        deleteAtRandom();
        assertWritable();
    }

    @Test
    @Tag("full")
    void shouldRefuseGrowthButTakeDeletesWhenOnlyTheLeaderHasRoom() {
        rig = new VolumeRig(3, VOLUME_BYTES).launch();
        final int leader = rig.leader();
        rig.disks[leader].capacityBytes(16 * VOLUME_BYTES);
        fill();
        assertFalse(rig.isFull(leader));
        deleteAtRandom();
        assertWritable();
        assertEquals(leader, rig.leader());
    }

    @Test
    @Tag("full")
    void shouldTakeARangeDeleteAndThenWritesWhenMembersAreEquallyFull() {
        rig = new VolumeRig(3, VOLUME_BYTES).launch();
        fillCluster();
        deleteFrom(rig.versions.size() / 8);
        assertWritable();
    }

    @Test
    @Tag("full")
    void shouldMoveTheLeadershipAwayFromTheOnlyFullMember() {
        rig = new VolumeRig(3, 16 * VOLUME_BYTES).launch();
        final int full = rig.leader();
        // On a smaller volume the bound on one put exceeds a quarter of the margin, so a put can be refused before the volume is full.
        rig.disks[full].capacityBytes(2 * VOLUME_BYTES);
        assertEquals(ReplyStatus.NOT_LEADER, rig.fill(), rig::describe);
        rig.driveUntil("another member leads", () -> rig.leader() != full);
        rig.overwrite(50, rig.versions.size());

        deleteFrom(rig.versions.size() / 4);
        assertWritable();
    }

    private void fill() {
        assertEquals(ReplyStatus.NO_SPACE, rig.fill(), rig::describe);
        assertTrue(rig.versions.size() > KEYS_PER_VOLUME / 3, rig::describe);
    }

    /** Until not one more key is accepted, also after the members had time to clean. */
    private void fillCluster() {
        for (int round = 0, keys = -1; keys != rig.versions.size(); round++) {
            assertTrue(round < 100, rig::describe);
            keys = rig.versions.size();
            final int status = rig.fill();
            assertTrue(status == ReplyStatus.NO_SPACE || status == ReplyStatus.NOT_LEADER, ReplyStatus.name(status));
            keys = status == ReplyStatus.NO_SPACE ? keys : -1;
            rig.driveFor(200);
        }
    }

    private void restart(final String crash) {
        if (!"none".equals(crash)) {
            rig.crash(0, "power loss".equals(crash));
            rig.launch();
        }
    }

    /** Half of the keys, in an order that changes every page before it frees any. */
    private void deleteAtRandom() {
        final List<Integer> keys = new ArrayList<>(rig.versions.keySet());
        Collections.shuffle(keys, new Random(rig.random.nextLong()));
        final Iterator<Integer> next = keys.iterator();
        assertEquals(ReplyStatus.OK, rig.write(keys.size() / 2, next::next, true), rig::describe);
    }

    private void deleteFrom(final int first) {
        final Bytes from = new Bytes().wrap(new UnsafeBuffer(VolumeRig.key(first)), 0, Integer.BYTES);
        assertEquals(
            ReplyStatus.OK, rig.call(client -> client.deleteRange(AsyncKeyValue.DEFAULT_TABLE, from, new Bytes(), Integer.MAX_VALUE)), rig::describe);
        rig.versions.tailMap(first).clear();
    }

    private void awaitRoom() {
        rig.driveUntil("there is room", () -> IntStream.range(0, rig.members.length).noneMatch(rig::isFull));
        // The leader hears of it with the next heartbeat's answer.
        rig.driveFor(rig.members.length > 1 ? 200 : 0);
    }

    private void assertWritable() {
        awaitRoom();
        rig.overwrite(KEYS_PER_VOLUME / 20, rig.versions.lastKey());
        rig.verify();
    }

    /** Whether the oldest restorable snapshot shares no file with the newest. */
    private boolean hasFallback() {
        final List<SnapshotManifest> restorable = rig.snapshots(0).list();
        return restorable.size() > 1 && rig.snapshots(0).allBytes() >=
            rig.snapshots(0).chainBytes(restorable.get(0)) + rig.snapshots(0).chainBytes(restorable.get(restorable.size() - 1));
    }
}

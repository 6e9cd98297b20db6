package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ReadView;
import io.cairn.snapshot.SnapshotManifest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Commands reserve their space before they are logged, so a node never uses what its next snapshot and its cleaning need. */
final class SpaceReservationTest {
    private static final long VOLUME_BYTES = (2L << 30) / VolumeRig.SCALE;
    private static final int KEYS_PER_VOLUME = (int)(VOLUME_BYTES / VolumeRig.VALUE_BYTES);

    /** Small rows have odd keys, and lie between the large ones. */
    private static final int LARGE_ROWS = KEYS_PER_VOLUME / 2;

    private VolumeRig rig;

    @AfterEach
    void close() {
        rig.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void shouldKeepAcceptingSmallUpdatesBetweenLargeRows(final int members) {
        loadLargeRows(members);
        rig.check = this::assertRoomForASnapshot;
        // The Snapshotter is late, as behind a burst of asynchronous writes.
        rig.isSnapshotterBlocked = () -> rig.timeMs() % 400 < 200;
        for (int round = 0; round < 60; round++) {
            assertEquals(ReplyStatus.OK, updateSmallRows(30), rig::describe);
        }
        rig.verify();
    }

    @Test
    void shouldRefuseACommandThatCouldNeverFitWithoutCleaningForIt() {
        loadLargeRows(1);
        rig.disks[0].capacityBytes(VOLUME_BYTES * 15 / 16);
        rig.await(rig.members[0].compact());
        final long writtenBytes = rig.snapshots(0).upkeep().writtenBytes();
        assertEquals(ReplyStatus.NO_SPACE, updateSmallRows(150), rig::describe);
        assertEquals(writtenBytes, rig.snapshots(0).upkeep().writtenBytes());
        try (AsyncKeyValue client = rig.members[0].newClient()) {
            final String message = client.explain(ReplyStatus.NO_SPACE);
            assertTrue(message.matches(".*send smaller batches \\(\\d+ bytes free, \\d+ reserved .*, \\d+ needed\\)"), message);
        }
        assertEquals(ReplyStatus.OK, updateSmallRows(10), rig::describe);
    }

    @Test
    void shouldRefuseGrowthFromTheFirstCommandOfAStart() {
        rig = new VolumeRig(1, VOLUME_BYTES / 2).launch();
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        final int keys = rig.versions.size();
        for (int start = 0; start < 5; start++) {
            rig.crash(0, false);
            rig.launch();
            final long blockedUntilMs = rig.timeMs() + 100;
            rig.isSnapshotterBlocked = () -> rig.timeMs() < blockedUntilMs;
            assertEquals(ReplyStatus.NO_SPACE, rig.fill());
            rig.isSnapshotterBlocked = () -> false;
        }
        assertEquals(keys, rig.versions.size());
    }

    @Test
    @Tag("full")
    void shouldPurgeThroughAnOpenViewWithoutCleaningWhatItHolds() {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        rig.check = this::assertRoomForASnapshot;
        final long copiedBytes = rig.snapshots(0).upkeep().copiedBytes();
        final List<Integer> keys = new ArrayList<>(rig.versions.keySet());
        final Iterator<Integer> next = keys.iterator();
        try (ReadView view = rig.members[0].readView()) {
            assertEquals(ReplyStatus.OK, rig.write(keys.size() * 9 / 10, next::next, true), rig::describe);
            assertTrue(view.index() < rig.snapshots(0).newestIndex());
            assertTrue(rig.snapshots(0).upkeep().copiedBytes() - copiedBytes < VOLUME_BYTES / 16, rig::describe);
        }
        rig.driveUntil("there is room", () -> !rig.isFull(0));
        rig.overwrite(KEYS_PER_VOLUME / 4, KEYS_PER_VOLUME / 4);
        rig.verify();
    }

    @Test
    @Tag("full")
    void shouldRefuseScatteredDeletesOnlyWhileAViewHoldsEveryOldPage() {
        rig = new VolumeRig(1, VOLUME_BYTES).launch();
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        rig.check = this::assertRoomForASnapshot;
        final int count = rig.versions.size() / 4;
        final int[] next = {0};
        try (ReadView view = rig.members[0].readView(); AsyncKeyValue client = rig.members[0].newClient()) {
            assertEquals(ReplyStatus.NO_SPACE, rig.write(count, () -> 4 * next[0]++, true), rig::describe);
            assertTrue(view.index() < rig.members[0].appliedIndex());
            assertTrue(client.explain(ReplyStatus.NO_SPACE).contains("close the iterators"), client.explain(ReplyStatus.NO_SPACE));
        }
        assertEquals(ReplyStatus.OK, rig.write(count - next[0], () -> 4 * next[0]++, true), rig::describe);
        rig.verify();
    }

    /** An older release has logged more changes than one snapshot has room for. */
    @Test
    @Tag("full")
    void shouldPauseAReplayForSnapshots() {
        loadLargeRows(1);
        rig.await(rig.members[0].compact());
        rig.disks[0].capacityBytes(64 * VOLUME_BYTES);
        rig.driveFor(500);
        rig.isSnapshotterBlocked = () -> true;
        EngineInternals.positions(rig.members[0]).space.grants.growthLimit = Long.MAX_VALUE / 4;
        EngineInternals.positions(rig.members[0]).writeLimit.isDisabled = true;
        for (int round = 0; round < 15; round++) {
            assertEquals(ReplyStatus.OK, updateSmallRows(100), rig::describe);
        }
        assertTrue(EngineInternals.storage(rig.members[0]).cache().dirtyBytes() > VOLUME_BYTES / 2, rig::describe);
        rig.crash(0, false);
        rig.isSnapshotterBlocked = () -> false;
        rig.disks[0].capacityBytes(VOLUME_BYTES);
        rig.launch();
        rig.check = this::assertRoomForASnapshot;
        assertEquals(ReplyStatus.OK, updateSmallRows(30), rig::describe);
        rig.verify();
    }

    @Test
    @Tag("full")
    void shouldOpenReadAndDeleteAfterAnotherProgramTookTheReserve() {
        loadLargeRows(1);
        rig.await(rig.members[0].compact());
        rig.disks[0].capacityBytes(VOLUME_BYTES - rig.disks[0].usableSpaceBytes(VolumeRig.DATA));
        rig.crash(0, false);
        rig.launch();
        assertEquals(ReplyStatus.NO_SPACE, updateSmallRows(1));
        assertEquals(ReplyStatus.OK, rig.write(200, () -> 2 * rig.random.nextInt(LARGE_ROWS), true), rig::describe);
        rig.verify();
    }

    @Test
    void shouldRestoreABackupOfOneLargeFileOntoAVolumeOfLessThanTwiceItsSize() {
        rig = new VolumeRig(1, 64 * VOLUME_BYTES).set("snapshot.incremental", "false").launch();
        rig.load(KEYS_PER_VOLUME * 52 / 100);
        final SnapshotManifest whole = rig.await(rig.members[0].takeSnapshot());
        assertFalse(whole.isIncremental());
        assertTrue(whole.storedBytes() > VOLUME_BYTES / 2);
        final Path dir = Path.of("/backup");
        EngineAccess.takeBackup(EngineAccess.backup(rig.disks[0], dir, rig::timeMs, () -> 7), rig.members[0], false, rig::cycle);
        try (VolumeRig small = new VolumeRig(1, VOLUME_BYTES)) {
            small.nowNs = rig.nowNs;
            EngineAccess.backup(rig.disks[0], dir, rig::timeMs, () -> 8).restore(small.context(small.disks[0]));
            small.launch().versions.putAll(rig.versions);
            small.verify();
            small.overwrite(200, rig.versions.size());
            small.verify();
            assertEquals(List.of(), EngineInternals.errors(small.members[0]));
        }
    }

    private void loadLargeRows(final int members) {
        rig = new VolumeRig(members, VOLUME_BYTES).launch();
        final int[] next = {0};
        assertEquals(ReplyStatus.OK, rig.write(LARGE_ROWS, () -> 2 * next[0]++, false), rig::describe);
    }

    private int updateSmallRows(final int count) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            batch.put(VolumeRig.key(2 * rig.random.nextInt(LARGE_ROWS) + 1), new byte[] {(byte)i});
        }
        return rig.call(client -> client.command(batch.buffer(), 0, batch.lengthBytes()));
    }

    private void assertRoomForASnapshot() {
        for (int id = 0; id < rig.members.length; id++) {
            assertTrue(rig.disks[id].usableSpaceBytes(VolumeRig.DATA) >= EngineAccess.unwrittenSnapshotBytes(rig.members[id]), rig::describe);
            assertEquals(0, EngineInternals.positions(rig.members[id]).snapshotsFailing.get(), rig::describe);
        }
    }
}

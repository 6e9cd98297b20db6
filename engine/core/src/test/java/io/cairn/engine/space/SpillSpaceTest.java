package io.cairn.engine.space;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A commit deletes a row in each leaf, on a volume that holds those pages once: in the spill file or in the snapshot, but not in both. */
@Tag("full")
@Timeout(120)
final class SpillSpaceTest {
    private static final long KIB = 1 << 10;
    private static final long AMPLE_BYTES = 32_768 * KIB;
    private static final long FREE_BYTES = 5_200 * KIB;
    /** Four rows fill a leaf, so the commit changes 4 MiB. */
    private static final int ROWS = 4_000;

    private VolumeRig rig;
    private long commitIndex;
    private long capacityBytes;
    private int truncations;

    @AfterEach
    void close() {
        rig.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldTakeTheSnapshotOnTheNodeThatAcceptedTheCommit(final int members) {
        launch(members);
        final int leader = rig.leader();
        leaveFree(leader);
        commit();

        assertRecovers(leader);
    }

    @Test
    void shouldTakeTheSnapshotOnAFollower() {
        launch(3);
        final int follower = (rig.leader() + 1) % 3;
        leaveFree(follower);
        commit();

        assertRecovers(follower);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeTheSnapshotAfterACrashInTheMiddleOfIt(final boolean losesPower) {
        launch(1);
        leaveFree(0);
        commit();
        rig.driveUntil("the spill file shrinks", () -> truncations >= 3);
        rig.crash(0, losesPower);
        watch(0);
        rig.launch(0);

        assertRecovers(0);
    }

    @Test
    void shouldServeThePagesOfAFailedSnapshotAndTakeItAfterARestart() {
        launch(1);
        leaveFree(0);
        commit();
        rig.driveUntil("the spill file shrinks", () -> truncations >= 3);
        rig.disks[0].faults((number, operation, path) ->
            operation == SimulatedOperation.WRITE && path.endsWith("pages.dat") ? StorageException.Kind.IO : null);
        rig.driveUntil("the snapshot fails", () -> EngineInternals.positions(rig.members[0]).snapshotsFailing.get() != 0);
        rig.verify();
        rig.crash(0, false);
        watch(0);
        rig.launch(0);

        assertRecovers(0);
    }

    @Test
    void shouldKeepTheSpillFileWhileTheSnapshotMightNotFitEvenWithItsSpace() {
        launch(1);
        leaveFree(0);
        final SimulatedStorageIo disk = rig.disks[0];
        // Another program takes the space once the snapshot has passed its own check.
        disk.observer((number, operation, path) -> {
            if (path != null && path.endsWith("pages.dat")) {
                watch(0);
                capacityBytes -= disk.usableSpaceBytes(VolumeRig.DATA) - 300 * KIB;
                disk.capacityBytes(capacityBytes);
            }
        });
        commit();
        rig.driveUntil("the snapshot ends", () ->
            EngineInternals.positions(rig.members[0]).snapshotsFailing.get() != 0 || rig.snapshots(0).newestIndex() >= commitIndex);
        assertEquals(0, truncations);

        rig.disks[0].capacityBytes(AMPLE_BYTES);
        rig.driveUntil("a snapshot holds the commit", () -> rig.snapshots(0).newestIndex() >= commitIndex);
        rig.verify();
    }

    private void launch(final int members) {
        rig = new VolumeRig(members, AMPLE_BYTES).set("wal.record.max", "30k").set("ingress.ring.size", "512k")
            .set("reply.ring.size", "256k").set("state.cache.size", "1m");
        rig.memoryBytes = 0;
        for (final SimulatedStorageIo disk : rig.disks) {
            disk.countsOpenFiles(true);
        }
        rig.launch().load(ROWS);
        for (int id = 0; id < members; id++) {
            rig.await(rig.members[id].compact());
        }
        rig.driveFor(3_000);
    }

    private void leaveFree(final int id) {
        capacityBytes = AMPLE_BYTES - rig.disks[id].usableSpaceBytes(VolumeRig.DATA) + FREE_BYTES;
        rig.disks[id].capacityBytes(capacityBytes);
        // An idle node does not measure its volume.
        rig.overwrite(1, 1);
        rig.driveFor(500);
        watch(id);
    }

    private void watch(final int id) {
        truncations = 0;
        rig.disks[id].observer((number, operation, path) ->
            truncations += operation == SimulatedOperation.TRUNCATE && path.endsWith(".spill") ? 1 : 0);
    }

    private void commit() {
        final WriteBatch batch = new WriteBatch();
        for (int row = 1; row < ROWS; row += 4) {
            batch.delete(VolumeRig.key(row));
            rig.versions.remove(row);
        }
        assertEquals(ReplyStatus.OK, rig.call(client -> client.write(batch)), rig::describe);
        commitIndex = rig.members[rig.leader()].appliedIndex();
    }

    /** The put comes first, so it must wait for the snapshot instead of being refused. */
    private void assertRecovers(final int id) {
        rig.overwrite(1, 1);
        rig.driveUntil("a snapshot holds the commit", () -> rig.snapshots(id).newestIndex() >= commitIndex);
        assertTrue(truncations > 0, "the snapshot has fitted beside the spill file");
        assertEquals(List.of(), EngineInternals.errors(rig.members[id]));
        rig.overwrite(100, ROWS);
        rig.verify();
    }
}

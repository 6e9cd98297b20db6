package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.store.SnapshotHold;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Checkpoints that nobody deletes, or that never end, share a small volume with their source. */
@Tag("full")
final class KeptCheckpointsTest {
    private static final long VOLUME_BYTES = 4 << 20;
    private static final int KEYS = (int)(VOLUME_BYTES / VolumeRig.VALUE_BYTES / 5);
    private static final Path CHECKPOINTS = Path.of("/checkpoints");

    private VolumeRig rig = new VolumeRig(1, VOLUME_BYTES);
    /** The files of the complete checkpoints. */
    private final Map<Path, Long> fingerprints = new HashMap<>();

    @AfterEach
    void close() {
        rig.close();
    }

    private int overwrite(final int count) {
        return rig.write(count, () -> rig.random.nextInt(KEYS), false);
    }

    private void tryCheckpoint(final int id, final Path dir) {
        final SimulatedStorageIo disk = rig.disks[id];
        try {
            EngineAccess.takeCheckpoint(rig.members[id], dir, rig::cycle);
            disk.files().stream().filter(file -> file.startsWith(dir)).forEach(file -> fingerprints.put(file, disk.fingerprint(file)));
        } catch (final RuntimeException refused) {
            assertTrue(refused.getMessage().matches("(?s).*(space|full|room).*"), refused::toString);
        }
    }

    @ParameterizedTest
    @CsvSource({"20, false", "300, false", "300, auto"})
    void shouldRefuseWritesAtWorstAndGoOnOnceTheyAreDeleted(final int writesPerCheckpoint, final String fallback) {
        rig.set("snapshot.fallback", fallback).launch();
        rig.load(KEYS);
        int count = 0;
        for (int refusals = 0; refusals < 3; count++) {
            assertTrue(count < 1_000, rig::describe);
            tryCheckpoint(0, CHECKPOINTS.resolve("" + count));
            final int status = overwrite(writesPerCheckpoint);
            assertTrue(status == ReplyStatus.OK || status == ReplyStatus.NO_SPACE, () -> ReplyStatus.name(status) + rig.describe());
            refusals += status == ReplyStatus.OK ? 0 : 1;
        }
        rig.verify();
        rig.crash(0, true);
        rig.launch();
        rig.verify();

        final SimulatedStorageIo disk = rig.disks[0];
        assertFalse(fingerprints.isEmpty());
        fingerprints.forEach((file, fingerprint) -> assertEquals(fingerprint, disk.fingerprint(file), file::toString));
        DirectoryTree.delete(disk, CHECKPOINTS);
        rig.driveUntil("there is room", () -> !rig.isFull(0));
        rig.overwrite(2 * KEYS, KEYS);
        rig.verify();
    }

    @Test
    void shouldLetAFollowerCatchUpOnceTheyAreDeleted() {
        rig.close();
        rig = new VolumeRig(3, VOLUME_BYTES).launch();
        rig.load(KEYS);
        final int follower = (rig.leader() + 1) % 3;
        for (int count = 0; !rig.isFull(follower); count++) {
            assertTrue(count < 100, rig::describe);
            tryCheckpoint(follower, CHECKPOINTS.resolve("" + count));
            rig.overwrite(KEYS / 4, KEYS);
        }
        rig.overwrite(KEYS, KEYS);

        DirectoryTree.delete(rig.disks[follower], CHECKPOINTS);
        rig.verify();
    }

    @Test
    void shouldKeepAHeldSnapshotAndItsLogUntilWritersNeedTheSpace() {
        rig.launch();
        rig.load(KEYS);
        final StorageEngine engine = rig.members[0];
        rig.await(engine.takeSnapshot());
        final SnapshotHold hold = rig.snapshots(0).holds().holdNewest();
        rig.check = () -> assertTrue(hold.isRevoked() || EngineAccess.log(engine).firstIndex() <= hold.index() + 1 &&
            rig.snapshots(0).listWithParts().containsAll(hold.chain()), rig::describe);

        rig.overwrite(KEYS / 4, KEYS);
        rig.await(engine.takeSnapshot());
        rig.driveFor(5_000);
        assertFalse(hold.isRevoked(), "the volume has room");

        rig.overwrite(5 * KEYS, KEYS);
        assertTrue(hold.isRevoked());
        rig.verify();
    }
}

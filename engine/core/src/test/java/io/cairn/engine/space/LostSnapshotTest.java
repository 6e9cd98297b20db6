package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A follower has lost all its snapshots, and its log leaves no room for the leader's. */
@Tag("full")
final class LostSnapshotTest {
    private static final long VOLUME_BYTES = 64 << 20;
    private static final int KEYS = 400;

    @ParameterizedTest(name = "behind the leader's log: {0}, loses power afterwards: {1}")
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void shouldDiscardItsLogAndRecoverWithoutMoreSpace(final boolean fallsBehind, final boolean losesPower) {
        try (VolumeRig rig = new VolumeRig(3, VOLUME_BYTES).set("log.trailing.bytes", "1m").launch()) {
            rig.load(KEYS);
            rig.overwrite(6 * KEYS, KEYS);
            final int leader = rig.leader();
            final int follower = (leader + 1) % 3;
            rig.await(rig.members[leader].takeSnapshot());
            rig.verify();
            final long firstIndex = rig.members[follower].firstIndex();
            final long lastIndex = rig.members[follower].appendedIndex();
            assertTrue(firstIndex > 1, rig::describe);
            rig.stop(follower);
            if (fallsBehind) {
                rig.overwrite(6 * KEYS, KEYS);
                assertTrue(rig.members[leader].firstIndex() > lastIndex + 1, rig::describe);
            }
            loseSnapshotsAndRoom(rig.disks[follower]);

            rig.launch(follower);
            rig.driveUntil("the log is discarded", () -> EngineAccess.log(rig.members[follower]).firstIndex() > firstIndex);
            assertEquals(0, rig.members[follower].appliedIndex());
            if (losesPower) {
                rig.crash(follower, true);
                rig.launch(follower);
            }
            assertTrue(EngineAccess.log(rig.members[follower]).lastIndex() >= lastIndex, "its vote must still protect what it acknowledged");
            rig.verify();

            rig.stop(leader);
            rig.overwrite(10, KEYS);
            rig.verify();
        }
    }

    @Test
    void shouldKeepItsLogIfTheSnapshotWouldNotFitEvenWithoutIt() {
        try (VolumeRig rig = new VolumeRig(3, VOLUME_BYTES).set("snapshot.fallback", "false").set("log.trailing.bytes", "256k")
            .set("error.log.size", "256k").launch()) {
            rig.load(4 * KEYS);
            final int follower = (rig.leader() + 1) % 3;
            rig.verify();
            rig.await(rig.members[follower].takeSnapshot());
            rig.driveFor(200);
            rig.stop(follower);
            loseSnapshotsAndRoom(rig.disks[follower]);

            rig.launch(follower);
            final WriteAheadLog log = EngineAccess.log(rig.members[follower]);
            final long firstIndex = log.firstIndex();
            assertTrue(log.sizeBytesBefore(log.lastIndex()) > 0, rig::describe);
            rig.driveUntil("it asks for space", () -> EngineInternals.errors(rig.members[follower]).toString().contains("add space if this repeats"));
            rig.driveFor(1_000);
            assertEquals(firstIndex, log.firstIndex());

            rig.disks[follower].capacityBytes(VOLUME_BYTES);
            rig.verify();
        }
    }

    private static void loseSnapshotsAndRoom(final SimulatedStorageIo disk) {
        final Path snapshots = VolumeRig.DATA.resolve("snapshots");
        disk.files().stream().filter(file -> file.startsWith(snapshots)).forEach(disk::damageByLoss);
        disk.capacityBytes(VOLUME_BYTES - disk.usableSpaceBytes(VolumeRig.DATA));
    }
}

package io.cairn.engine.recovery;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.wal.io.SimulatedOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code snapshot.trigger.replay} bounds the replay after a crash. Applying an entry takes a fixed virtual time, far more than reading it. */
final class ReplayLimitTest {
    private static final Path SNAPSHOTS = VolumeRig.DATA.resolve("snapshots");
    private static final long APPLY_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int ENTRIES_MAX = 400;
    private static final int KEYS = 300;

    private final VolumeRig rig = new VolumeRig(1, 1L << 40);
    private long applyNs = APPLY_NS;
    private long baseIndex;
    private long replayEntriesMax;

    @AfterEach
    void close() {
        rig.close();
    }

    private void launch() {
        rig.machine(() -> new RowsMachine(() -> rig.nowNs += applyNs)).set("snapshot.trigger.ratio", "0").set("snapshot.trigger.idle", "0")
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.replay", TimeUnit.NANOSECONDS.toSeconds(ENTRIES_MAX * APPLY_NS * VolumeRig.SCALE) + "s").launch();
        rig.load(1);
        baseIndex = rig.await(rig.members[0].takeSnapshot()).index();
        rig.check = () -> replayEntriesMax = Math.max(replayEntriesMax, rig.members[0].appliedIndex() - rig.snapshots(0).newestIndex());
    }

    @Test
    void shouldTakeNoSnapshotFarBelowTheLimitAndOneBeforeIt() {
        launch();
        rig.load(ENTRIES_MAX / 4);
        rig.driveFor(15_000);
        assertEquals(baseIndex, rig.snapshots(0).newestIndex());

        rig.overwrite(ENTRIES_MAX / 2, KEYS);
        rig.driveUntil("a snapshot is taken", () -> rig.snapshots(0).newestIndex() > baseIndex);
        assertEquals(0, EngineInternals.positions(rig.members[0]).stalls.applying.totalNs(StallCause.REPLAY));
    }

    @Test
    void shouldExceedTheRateToHoldTheLimit() {
        rig.set("snapshot.rate", "64k");
        launch();
        rig.overwrite(3 * ENTRIES_MAX, KEYS);
        assertTrue(replayEntriesMax <= ENTRIES_MAX, replayEntriesMax + " entries to replay");
    }

    @Test
    void shouldNotSlowWritersForTheLogThatWasRecovered() {
        launch();
        holdSnapshots();
        writeUntilSlowed();
        // The replay takes several times the limit.
        applyNs = APPLY_NS * 6;
        crashAndRecover();
        applyNs = APPLY_NS;
        final long recoveredIndex = rig.members[0].appliedIndex();

        rig.overwrite(ENTRIES_MAX / 8, KEYS);
        assertEquals(baseIndex, rig.snapshots(0).newestIndex());
        assertEquals(0, EngineInternals.positions(rig.members[0]).stalls.applying.totalNs(StallCause.REPLAY));
        rig.isSnapshotterBlocked = () -> false;
        rig.driveUntil("a snapshot is taken", () -> rig.snapshots(0).newestIndex() >= recoveredIndex);
    }

    @Test
    void shouldBoundTheLogInALoopOfCrashes() {
        launch();
        holdSnapshots();
        for (int life = 0; life < 8; life++) {
            writeUntilSlowed();
            crashAndRecover();
        }
        assertEquals(baseIndex, rig.snapshots(0).newestIndex());
        assertTrue(replayEntriesMax > ENTRIES_MAX && replayEntriesMax <= 3 * ENTRIES_MAX, replayEntriesMax + " entries to replay");
    }

    private void writeUntilSlowed() {
        for (int i = 0; EngineInternals.positions(rig.members[0]).stalls.applying.totalNs(StallCause.REPLAY) == 0; i++) {
            assertTrue(i < 2 * ENTRIES_MAX, "writers are never slowed");
            rig.overwrite(1, KEYS);
        }
    }

    /** Lets the next snapshot begin, but not complete. */
    private void holdSnapshots() {
        final boolean[] hasBegun = {false};
        rig.disks[0].observer((number, operation, path) -> hasBegun[0] |= path.startsWith(SNAPSHOTS) && operation == SimulatedOperation.CREATE);
        rig.isSnapshotterBlocked = () -> hasBegun[0];
    }

    private void crashAndRecover() {
        rig.isSnapshotterBlocked = () -> false;
        rig.crash(0, false);
        rig.launch(0);
        holdSnapshots();
        rig.driveFor(10);
    }

    /** The disk of the snapshots is so slow that each takes about as long as the limit. */
    @Test
    @Tag("full")
    void shouldSlowAWriterThatOutrunsTheSnapshots() {
        launch();
        final long[] busyUntilNs = {0};
        rig.disks[0].observer((number, operation, path) -> {
            if (path.startsWith(SNAPSHOTS) && (operation == SimulatedOperation.WRITE || operation == SimulatedOperation.FORCE)) {
                busyUntilNs[0] = Math.max(busyUntilNs[0], rig.nowNs) + ENTRIES_MAX * APPLY_NS / 8;
            }
        });
        rig.isSnapshotterBlocked = () -> rig.nowNs < busyUntilNs[0];
        rig.overwrite(3 * ENTRIES_MAX, KEYS);
        assertTrue(EngineInternals.positions(rig.members[0]).stalls.applying.totalNs(StallCause.REPLAY) > 0);
        assertTrue(replayEntriesMax <= ENTRIES_MAX, replayEntriesMax + " entries to replay");
        rig.isSnapshotterBlocked = () -> false;
        rig.verify();
    }
}

package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A node on a large simulated volume, of which it may take only a part, or of which others hold some. */
@Tag("full")
final class DiskLimitTest {
    private static final long VOLUME_BYTES = 1L << 30;
    private static final long LIMIT_BYTES = 4 << 20;
    private static final int KEYS_PER_LIMIT = (int)(LIMIT_BYTES / VolumeRig.VALUE_BYTES);

    private VolumeRig rig;

    @AfterEach
    void close() {
        rig.close();
    }

    private long usedBytes(final int id) {
        return VOLUME_BYTES - rig.disks[id].usableSpaceBytes(VolumeRig.DATA);
    }

    private void launchLimited() {
        rig = new VolumeRig(1, VOLUME_BYTES).set("disk.max", "" + LIMIT_BYTES).launch();
        rig.check = () -> assertTrue(usedBytes(0) <= LIMIT_BYTES, rig::describe);
    }

    private String explanation() {
        try (AsyncKeyValue client = rig.members[0].newClient()) {
            return client.explain(ReplyStatus.NO_SPACE);
        }
    }

    private void deleteMostAndWriteAgain() {
        final List<Integer> keys = new ArrayList<>(rig.versions.keySet());
        final Iterator<Integer> next = keys.iterator();
        assertEquals(ReplyStatus.OK, rig.write(keys.size() * 9 / 10, next::next, true), rig::describe);
        rig.driveUntil("there is room", () -> !rig.isFull(0));
        rig.overwrite(KEYS_PER_LIMIT / 4, KEYS_PER_LIMIT / 4);
        rig.verify();
    }

    @Test
    void shouldStayWithinDiskMaxThroughUpdatesAndCrashes() {
        launchLimited();
        rig.load(KEYS_PER_LIMIT / 3);
        for (int round = 0; round < 4; round++) {
            rig.overwrite(KEYS_PER_LIMIT / 4, KEYS_PER_LIMIT / 3);
            rig.crash(0, false);
            rig.launch();
        }
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        assertTrue(rig.versions.size() > KEYS_PER_LIMIT / 2, rig::describe);
        assertTrue(explanation().contains("of the " + LIMIT_BYTES + " that disk.max"), explanation());
        deleteMostAndWriteAgain();
    }

    /** Leaves the state in one large file, and restarts with the limit. */
    private void limitExistingStore(final int keys) {
        rig = new VolumeRig(1, VOLUME_BYTES).set("snapshot.incremental", "false").launch();
        rig.load(keys);
        rig.await(rig.members[0].takeSnapshot());
        rig.stop(0);
        rig.set("snapshot.incremental", "true").set("disk.max", "" + LIMIT_BYTES).launch();
    }

    private void assertStaysWithinLimit(final int keys) {
        rig.check = () -> assertTrue(usedBytes(0) <= LIMIT_BYTES, rig::describe);
        rig.overwrite(KEYS_PER_LIMIT / 4, keys);
        rig.verify();
    }

    @ParameterizedTest
    @ValueSource(ints = {55})
    void shouldUpdateAStoreThatGotItsLimitLater(final int percent) {
        final int keys = KEYS_PER_LIMIT * percent / 100;
        limitExistingStore(keys);
        rig.overwrite(20, keys);
        rig.crash(0, true);
        rig.launch();
        rig.overwrite(KEYS_PER_LIMIT / 4, keys);
        assertStaysWithinLimit(keys);
    }

    @Test
    void shouldCleanItsFilesBeforeItUpdatesThemUnderANewLimit() {
        final int keys = KEYS_PER_LIMIT * 60 / 100;
        limitExistingStore(keys);
        rig.overwrite(1, keys);
        assertStaysWithinLimit(keys);
    }

    @Test
    void shouldGetBelowALowerLimitByDeleting() {
        limitExistingStore(KEYS_PER_LIMIT * 3 / 2);
        assertEquals(ReplyStatus.NO_SPACE, rig.write(1, () -> -1, false));
        deleteMostAndWriteAgain();
        assertStaysWithinLimit(KEYS_PER_LIMIT / 4);
    }

    @Test
    void shouldUpdateBesideACheckpointThatTheVolumeHasRoomFor() {
        rig = new VolumeRig(1, VOLUME_BYTES).set("disk.max", "" + LIMIT_BYTES).launch();
        rig.load(KEYS_PER_LIMIT / 2);
        assertTrue(EngineAccess.takeCheckpoint(rig.members[0], Path.of("/checkpoint"), rig::cycle).linkedBytes() > LIMIT_BYTES / 2);
        rig.overwrite(KEYS_PER_LIMIT / 2, KEYS_PER_LIMIT / 2);
        rig.verify();
    }

    @Test
    void shouldCountSpillFilesAgainstDiskMax() {
        launchLimited();
        final DiskHolders holders = EngineInternals.positions(rig.members[0]).space.holders;
        final long pieceBytes = 32 << 10;
        while (holders.spillBytes() < LIMIT_BYTES / 4) {
            holders.reserveSpill(VolumeRig.DATA, pieceBytes);
            rig.driveFor(50);
        }
        rig.check = () -> assertTrue(usedBytes(0) + holders.spillBytes() <= LIMIT_BYTES, rig::describe);
        assertEquals(ReplyStatus.NO_SPACE, rig.fill());
        assertThrows(StorageException.class, () -> holders.reserveSpill(VolumeRig.DATA, LIMIT_BYTES / 4));
        holders.releaseSpill(holders.spillBytes());
        rig.driveUntil("there is room", () -> !rig.isFull(0));
    }

    @Test
    void shouldLearnAQuotaFromItsError() {
        rig = new VolumeRig(1, VOLUME_BYTES).set("snapshot.fallback", "auto").launch();
        rig.disks[0].observer((number, operation, path) -> {
            final boolean takesSpace =
                operation == SimulatedOperation.ALLOCATE || operation == SimulatedOperation.WRITE && path.endsWith("pages.dat");
            if (takesSpace && usedBytes(0) >= LIMIT_BYTES) {
                throw new StorageException(StorageException.Kind.NO_SPACE, path, "over quota", new IOException("Disk quota exceeded"));
            }
        });
        rig.load(KEYS_PER_LIMIT / 4);
        for (int round = 0; EngineInternals.positions(rig.members[0]).space.grants.quotaBytes == 0; round++) {
            assertTrue(round < 2_000, rig::describe);
            rig.write(10, () -> rig.random.nextInt(KEYS_PER_LIMIT / 4), false);
        }
        rig.driveFor(5_000);
        assertFalse(rig.snapshots(0).upkeep().hasFallback(), "the budget gives up the fallback, although the volume looks empty");
        rig.overwrite(KEYS_PER_LIMIT / 4, KEYS_PER_LIMIT / 4);
    }

    @Test
    void shouldTellABackupToLetGoOfDeletedFilesThatWritersWaitFor() {
        launchLimited();
        rig.load(KEYS_PER_LIMIT / 2);
        final DiskHolders holders = EngineInternals.positions(rig.members[0]).space.holders;
        rig.await(rig.members[0].takeSnapshot());
        final List<DiskHolders.Hold> held = new ArrayList<>();
        final Runnable release = () -> held.forEach(DiskHolders.Hold::close);
        rig.snapshots(0).listWithParts().forEach(each -> held.add(holders.hold(each.name(), each.storedBytes(), release)));
        rig.check = () -> assertTrue(usedBytes(0) + holders.deletedOpenBytes <= LIMIT_BYTES, rig::describe);
        rig.overwrite(KEYS_PER_LIMIT, KEYS_PER_LIMIT / 2);
        assertEquals(List.of(), holders.holds());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCompressInANewClusterThatLosesAFounderBeforeItsFirstElection(final boolean doOthersRestart) {
        rig = new VolumeRig(3, VOLUME_BYTES);
        for (int id = 0; id < 3; id++) {
            rig.launch(id);
        }
        rig.driveUntil("all have the first entry", () -> Arrays.stream(rig.members).allMatch(member -> member.appendedIndex() > 0));
        assertTrue(Arrays.stream(rig.members).noneMatch(member -> member.isLeader()));
        rig.stop(2);
        for (int id = 0; doOthersRestart && id < 2; id++) {
            rig.crash(id, false);
            rig.launch(id);
        }
        rig.cycle();
        rig.nowNs += 5_000_000_000L;
        final int leader = rig.leader();
        rig.driveUntil("the level rises", () -> EngineInternals.positions(rig.members[leader]).stateFeatureLevel.get() == FeatureLevel.CURRENT);
    }
}

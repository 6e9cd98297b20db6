package io.cairn.engine.space;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Writes that need the pages which a running snapshot holds. The rows take two thirds of the state's limit, and the snapshot's rate is very low. */
@Tag("full")
final class PagesOfASnapshotTest {
    private static final int KEYS = 2_600;

    private VolumeRig rig;
    private int leader;
    private long stalledBeforeMs;

    @AfterEach
    void close() {
        // A close in virtual time would wait for a write that a failed test has left open.
        rig.check = () -> rig.nowNs += 100_000_000;
        rig.isSnapshotterBlocked = () -> false;
        rig.driveFor(60_000);
        rig.close();
    }

    private void create(final int members) {
        rig = new VolumeRig(members, 1L << 40).set("snapshot.trigger.ratio", "0").set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.replay", "0").set("snapshot.trigger.idle", "0").set("state.memory.max", "4m").set("snapshot.rate", "64k");
    }

    private void beginSnapshot() {
        rig.launch().load(KEYS);
        requestSnapshot();
    }

    private void requestSnapshot() {
        leader = rig.leader();
        rig.members[leader].takeSnapshot();
        rig.driveUntil("a snapshot is being written", this::isWriting);
        stalledBeforeMs = stalledMs();
    }

    private boolean isWriting() {
        return rig.snapshots(leader).upkeep().unwrittenBytes() > 0;
    }

    private int writeAll(final boolean isDelete) {
        final int[] next = {0};
        return rig.write(KEYS, () -> next[0]++, isDelete);
    }

    private void deleteAll() {
        assertEquals(ReplyStatus.OK,
            rig.call(client -> client.deleteRange(AsyncKeyValue.DEFAULT_TABLE, new Bytes(), new Bytes(), Integer.MAX_VALUE)));
        rig.versions.clear();
    }

    private long stalledMs() {
        return EngineInternals.positions(rig.members[leader]).stalls.totalNs() / 1_000_000 - stalledBeforeMs;
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, false", "1, true"})
    void shouldWriteDeletedRowsAgainWhileTheSnapshotEndsAtFullSpeed(final int members, final boolean isCustom) {
        create(members);
        if (isCustom) {
            rig.machine(() -> new RowsMachine(() -> { }));
        }
        beginSnapshot();
        if (isCustom) {
            assertEquals(ReplyStatus.OK, writeAll(true));
        } else {
            deleteAll();
        }

        assertEquals(ReplyStatus.OK, writeAll(false));

        assertFalse(isWriting());
        assertTrue(stalledMs() > 0 && stalledMs() < 4_000, stalledMs() + " ms, where the snapshot needs 40 s at its rate");
        rig.verify();
    }

    @Test
    void shouldLetACustomMachineOverwriteEveryRowOnceTheSnapshotHasEnded() {
        create(1);
        rig.machine(() -> new RowsMachine(() -> { }));
        beginSnapshot();
        rig.check = () -> rig.nowNs += 100_000_000;
        rig.driveUntil("the snapshot is published", () -> rig.snapshots(0).newestIndex() > 0);
        rig.check = () -> { };
        final long writtenIndex = rig.snapshots(0).newestIndex();

        assertEquals(ReplyStatus.OK, writeAll(false));

        assertEquals(writtenIndex, rig.snapshots(0).newestIndex());
        assertEquals(0, EngineInternals.positions(rig.members[0]).space.demands.pageShortages);
        rig.verify();
    }

    /** Each cycle takes 10 ms, and the Snapshotter runs once in two seconds. */
    @Test
    void shouldWaitForAsLongAsASlowSnapshotAdvances() {
        create(1);
        beginSnapshot();
        deleteAll();
        final long[] cycles = {0};
        rig.check = () -> {
            cycles[0]++;
            rig.nowNs += 9_000_000;
        };
        rig.isSnapshotterBlocked = () -> rig.snapshots(0).newestIndex() == 0 && cycles[0] % 200 != 0;

        assertEquals(ReplyStatus.OK, writeAll(false));

        assertTrue(stalledMs() > 35_000, stalledMs() + " ms");
    }

    @Test
    void shouldRefuseOnceTheSnapshotHasStoodStillForHalfAMinute() {
        create(1);
        beginSnapshot();
        deleteAll();
        rig.check = () -> rig.nowNs += 9_000_000;
        rig.isSnapshotterBlocked = () -> true;

        assertEquals(ApplyStatus.STATE_FULL, writeAll(false));

        assertTrue(stalledMs() >= 30_000 && stalledMs() < 40_000, stalledMs() + " ms");
        rig.isSnapshotterBlocked = () -> false;
        rig.driveUntil("the snapshot is published", () -> rig.snapshots(0).newestIndex() > 0);
        assertEquals(ReplyStatus.OK, writeAll(false));
    }

    @Test
    void shouldNotWaitForAMachineThatWritesItsOwnFiles() {
        create(1);
        final List<Runnable> ownFiles = new ArrayList<>();
        rig.machineSnapshots = ownFiles::add;
        rig.machine(() -> new RowsMachine(() -> { }).withOwnFile());
        beginSnapshot();

        final int status = writeAll(false);

        final long tookMs = stalledMs();
        ownFiles.forEach(Runnable::run);
        assertEquals(ApplyStatus.STATE_FULL, status);
        assertTrue(tookMs < 4_000, tookMs + " ms");
        rig.driveUntil("the snapshot is published", () -> rig.snapshots(0).newestIndex() > 0);
        rig.overwrite(KEYS / 10, KEYS);
        rig.verify();
    }

    @Test
    void shouldNeitherWaitForNorHurryASnapshotIfTheRowsFillTheState() {
        create(1);
        rig.launch();
        assertEquals(ApplyStatus.STATE_FULL, rig.fill());
        requestSnapshot();

        assertEquals(ApplyStatus.STATE_FULL, rig.fill());

        assertTrue(stalledMs() < 2_000, stalledMs() + " ms");
        assertTrue(isWriting());
    }
}

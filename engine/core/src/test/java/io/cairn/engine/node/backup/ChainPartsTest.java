package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backups and transfers of a chain that cleaning has left without a full snapshot, so that its older directories are only parts. */
final class ChainPartsTest {
    private static final Path BACKUP = Path.of("/backup");
    private static final int KEYS = 200;
    private static final int PUTS_PER_SNAPSHOT = 8;

    private VolumeRig rig;

    @AfterEach
    void close() {
        rig.close();
    }

    private void launch(final int memberCount, final boolean hasFallback) {
        rig = new VolumeRig(memberCount, 1L << 40).set("snapshot.fallback", "" + hasFallback).set("snapshot.trigger.replay", "0")
            .set("snapshot.trigger.ratio", "0").set("snapshot.trigger.idle", "0").set("snapshot.rate", "0").set("log.trailing.entries", "0")
            .set("wal.segment.size", "64k").set("cluster.snapshot.increments", "false").set("cluster.snapshot.rate", "256k").launch();
    }

    /** Takes snapshots until the newest one needs none of the directories that there were before, and no full one. */
    private SnapshotManifest cleanOneCycle(final int id) {
        final long firstIndex = rig.await(rig.members[id].takeSnapshot()).index();
        for (int round = 0; true; round++) {
            assertTrue(round < 200, () -> rig.snapshots(id).listWithParts().toString());
            rig.overwrite(PUTS_PER_SNAPSHOT, KEYS);
            final SnapshotManifest newest = rig.await(rig.members[id].takeSnapshot());
            if (rig.snapshots(id).listWithParts().stream()
                .anyMatch(each -> each.name().equals(newest.oldest()) && each.isIncremental() && each.index() > firstIndex)) {
                return newest;
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void shouldBackUpAndRestoreEachCycle(final boolean hasFallback) {
        launch(1, hasFallback);
        rig.load(KEYS);
        final List<String> tops = new ArrayList<>();
        for (final BackupRig.Source source : BackupRig.Source.values()) {
            cleanOneCycle(0);
            rig.overwrite(3, KEYS);
            final Backup backup = EngineInternals.clock(EngineInternals.newBackup(rig.disks[0], BACKUP), rig::timeMs).retain(2);
            BackupRig.take(backup, source, rig.members[0], VolumeRig.DATA, rig::cycle);
            assertEquals(List.of(), backup.report().warnings());

            try (SimulatedStorageIo disk = new SimulatedStorageIo(2)) {
                tops.add(backup.restore(rig.context(disk)).snapshot().name());
                try (StorageEngine restored = StorageEngine.launch(rig.context(disk))) {
                    assertHasParts(restored);
                    assertEquals(List.of(), restored.warnings());
                    assertEquals(rig.members[0].digest(false).value(), restored.digest(false).value());
                }
            }
        }
        final List<String> kept = rig.disks[0].files().stream().filter(file -> file.startsWith(BACKUP) && file.endsWith("pages.dat"))
            .map(file -> file.getParent().getFileName().toString()).sorted().toList();
        assertTrue(kept.get(0).compareTo(tops.get(0)) > 0, "retention removes the whole first cycle");
        assertTrue(kept.containsAll(tops.subList(1, 3)), kept::toString);
    }

    @Test
    @Tag("full")
    void shouldKeepTheReceivedPartsWhenTheReceiverRestarts() {
        launch(3, false);
        final int leader = rig.leader();
        final int receiver = (leader + 1) % 3;
        rig.load(KEYS);
        rig.stop(receiver);
        final long heldIndex = rig.members[leader].appendedIndex();
        rig.overwrite(KEYS / 2, KEYS);
        final SnapshotManifest newest = cleanOneCycle(leader);
        rig.driveUntil("the log is released", () -> rig.members[leader].firstIndex() > heldIndex + 1);
        rig.driveUntil("an earlier transfer is given up", () -> rig.snapshots(leader).listWithParts().get(0).name().equals(newest.oldest()));

        final List<SnapshotManifest> parts = rig.snapshots(leader).listWithParts().stream().filter(each -> each.index() < newest.index()).toList();
        assertTrue(parts.size() >= 2, parts::toString);
        for (final SnapshotManifest part : parts) {
            rig.launch(receiver);
            assertEquals(List.of(), rig.members[receiver].warnings().stream().filter(line -> line.contains("snapshot")).toList());
            rig.driveUntil("parts are received", () -> rig.snapshots(receiver).contains(part));
            assertTrue(rig.snapshots(receiver).newestIndex() < newest.index());
            rig.crash(receiver, parts.indexOf(part) % 2 == 1);
        }
        rig.launch(receiver);
        rig.driveUntil("the snapshot is installed", () -> rig.members[receiver].appliedIndex() >= newest.index());
        final long repeatedBytes = EngineInternals.pipeline(rig.members[receiver]).counts().snapshotBytesReceived.get() - newest.storedBytes();
        assertTrue(parts.stream().allMatch(part -> repeatedBytes < part.storedBytes()), "parts were sent again");
        assertHasParts(rig.members[receiver]);

        rig.overwrite(PUTS_PER_SNAPSHOT, KEYS);
        rig.await(rig.members[receiver].takeSnapshot());
        rig.crash(receiver, true);
        rig.launch(receiver);
        rig.verify();
        assertEquals(List.of(), EngineInternals.errors(rig.members[receiver]));
    }

    private static void assertHasParts(final StorageEngine engine) {
        final List<SnapshotManifest> all = EngineAccess.snapshots(engine).listWithParts();
        assertTrue(all.size() > EngineAccess.snapshots(engine).list().size(), all::toString);
    }
}

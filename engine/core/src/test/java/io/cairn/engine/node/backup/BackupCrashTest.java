package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backup and restore are killed, or lose power, at every file operation. */
@Tag("full")
@Tag("background")
final class BackupCrashTest {
    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    /** Runs an action once, and shows the check the disk as each kind of crash would leave it at each operation. */
    static void crashEverywhere(final SimulatedStorageIo disk, final Runnable action, final Consumer<SimulatedStorageIo> check) {
        final List<SimulatedStorageIo> images = new ArrayList<>();
        disk.observer((number, operation, path) -> {
            images.add(disk.afterProcessCrash());
            images.add(disk.afterPowerLoss(images.size()));
        });
        action.run();
        disk.observer(OperationObserver.NONE);
        assertTrue(images.size() > 60, images.size() + " crashes");
        for (int i = 0; i < images.size(); i++) {
            try (SimulatedStorageIo image = images.set(i, null)) {
                assertDoesNotThrow(() -> check.accept(image), "crash " + i);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "retention", "repair"})
    void shouldLeaveABackupThatRestoresOrIsRefusedAndThatTheNextRunCompletes(final String scenario) {
        rig.settings.put("snapshot.incremental", String.valueOf(!scenario.equals("retention")));
        rig.launch(DATA);
        rig.put(40);
        for (int run = 0; run < 3; run++) {
            if (run > 0 && !scenario.equals("first")) {
                rig.take(rig.backup().includeLog(true), Source.DIRECTORY);
            }
            rig.put(2);
            rig.snapshot();
            rig.put(2);
        }
        rig.stop();
        if (scenario.equals("repair")) {
            rig.flipBeyondRepair(rig.files(BACKUP, "pages.dat").get(0), 4_100);
            rig.flip(rig.files(BACKUP, ".log").get(0), 200);
        }
        final long last = rig.digests.lastKey();
        final long promised = scenario.equals("first") ? last : last - 4;
        crashEverywhere(rig.io, () -> rig.backup().includeLog(true).retain(2).take(DATA), disk -> {
            final Backup backup = EngineInternals.newBackup(disk, BACKUP).includeLog(true).retain(2);
            try {
                assertTrue(rig.verified(backup::restore) >= promised);
            } catch (final EngineException | SnapshotException refusal) {
                assertNotEquals("retention", scenario, "an intact backup was lost: " + refusal.getMessage());
            }
            backup.take(DATA);
            assertEquals(List.of(), backup.report().gaps());
            disk.powerLoss(7);
            assertEquals(last, rig.verified(backup::restore));
            assertTrue(backup.ranges().size() == 1 && backup.ranges().get(0).firstIndex() <= last - 6, backup.ranges().toString());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLeaveADataDirectoryThatIsCompleteOrRefusedAndThatTheNextRunCompletes(final boolean isSpread) {
        rig.launch(DATA);
        rig.put(40);
        rig.snapshot();
        rig.put(2);
        rig.snapshot();
        final long digest = rig.digests.get(rig.put(25, 3_000));
        rig.take(rig.backup(), Source.DIRECTORY);
        if (isSpread) {
            rig.settings.putAll(Map.of("wal.dir", "/fast/wal", "snapshot.dir", "/large/snapshots"));
        }
        try (SimulatedStorageIo target = new SimulatedStorageIo(5)) {
            // The first attempt fails late, so that crashes also hit the second while it deletes the remains.
            final Runnable twice = () -> {
                assertRefused("wal.record.max", () -> rig.backup().restore(rig.context(target, DATA).set("wal.record.max", "2k")));
                rig.backup().restore(rig.context(target, DATA));
            };
            crashEverywhere(target, twice, disk -> {
                final boolean isMarked = RestoreMarker.exists(disk, DATA);
                if (isMarked) {
                    assertRefused("run the restore again", () -> rig.digestOf(disk, DATA));
                }
                if (isMarked || disk.files().stream().allMatch(file -> file.endsWith(MappedStorageIo.LOCK_FILE_NAME))) {
                    rig.backup().restore(rig.context(disk, DATA));
                    disk.powerLoss(7);
                }
                assertEquals(digest, rig.digestOf(disk, DATA));
            });
        }
    }
}

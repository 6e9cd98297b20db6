package io.cairn.engine.node.backup;

import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.Parity;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A program ships the files that a report lists, each name once, and puts a checkpoint together elsewhere. */
final class CheckpointShippingTest {
    private final BackupRig rig = new BackupRig();
    private final Map<String, byte[]> shipped = new HashMap<>();
    private int count;

    @AfterEach
    void close() {
        rig.close();
    }

    private Checkpoint.Report ship() {
        final Path dir = Path.of("/checkpoint-" + ++count);
        final Checkpoint.Report report = EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(dir).fsync(false), rig::step);
        for (final Checkpoint.File file : report.files()) {
            final byte[] bytes = rig.io.bytesOf(dir.resolve(file.path()));
            assertEquals(bytes.length, file.sizeBytes(), file.name());
            assertTrue(file.isShared() || !shipped.containsKey(file.name()), file.name());
            assertArrayEquals(shipped.computeIfAbsent(file.name(), name -> bytes), bytes, file.name());
        }
        return report;
    }

    private long digestOf(final List<Checkpoint.File> files) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(2)) {
            for (final Checkpoint.File file : files) {
                disk.createDirectories(DATA.resolve(file.path()).getParent());
                FileBytes.writeAll(disk, DATA.resolve(file.path()), shipped.get(file.name()));
            }
            return rig.digestOf(disk, DATA);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRestoreEachCheckpointFromFilesThatWereShippedOnce(final boolean hasLinks) {
        rig.io.linksSupported(hasLinks);
        rig.launch(DATA);
        final List<Checkpoint.Report> reports = new ArrayList<>();
        for (int round = 0; round < 10; round++) {
            rig.put(round % 4 == 3 ? 0 : 30);
            if (round % 3 == 2) {
                rig.snapshot();
            }
            if (round == 6) {
                rig.launch(DATA);
            }
            reports.add(ship());
        }
        reports.forEach(report -> assertEquals(rig.digests.floorEntry(report.index()).getValue(), digestOf(report.files())));
        assertTrue(shipped.size() < reports.stream().mapToInt(report -> report.files().size()).sum());
    }

    @Test
    void shouldGiveParityThatWasWrittenAgainANameOfItsOwn() {
        rig.launch(DATA);
        rig.put(20);
        final Path snapshot = DATA.resolve("snapshots").resolve(rig.snapshot().name());
        ship();
        ship();
        rig.stop();
        // With other rows, the new parity is sure to differ.
        rig.io.damageRunBytes(rig.io.damageRunBytes() / 2);
        Parity.delete(rig.io, snapshot);
        rig.launch(DATA);
        for (int steps = 0; !rig.io.exists(snapshot.resolve(ParityLayout.FILE_NAME)); steps++) {
            assertTrue(steps < 100_000);
            rig.timeMs += 10;
            rig.step();
        }
        ship();
        final long names = shipped.keySet().stream().filter(name -> name.contains(ParityLayout.FILE_NAME)).count();
        assertEquals(2, names, shipped.keySet()::toString);
    }

    @Test
    void shouldKeepTheWritesToAnUnsyncedCheckpointThroughAPowerCut() {
        rig.io.linksSupported(false);
        rig.launch(DATA);
        rig.put(20);
        rig.snapshot();
        rig.put(20);
        final Path dir = Path.of("/new/parent/checkpoint");
        EngineAccess.takeCheckpoint(rig.engine, new Checkpoint(dir).fsync(false), rig::step);
        rig.launch(dir);
        final long digest = rig.digests.get(rig.put(1));
        for (int seed = 0; seed < 5; seed++) {
            try (SimulatedStorageIo disk = rig.io.afterPowerLoss(seed)) {
                assertEquals(digest, rig.digestOf(disk, dir));
            }
        }
    }

    @Test
    void shouldRefuseAShipmentThatLacksAPieceOfTheLogOrPagesOfTheSnapshot() {
        rig.launch(DATA);
        rig.put(20);
        rig.snapshot();
        rig.put(40);
        ship();
        rig.put(40);
        final List<Checkpoint.File> files = ship().files();
        final List<Checkpoint.File> needed = files.stream().filter(file -> file.path().matches(".*(\\.wal|pages\\.dat)")).toList();
        assertTrue(needed.size() >= 3, needed.toString());
        for (final Checkpoint.File lost : needed) {
            assertThrows(RuntimeException.class, () -> digestOf(files.stream().filter(file -> file != lost).toList()), lost.name());
        }
    }
}

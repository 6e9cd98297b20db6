package io.cairn.engine.upgrade;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The data of each release gives up its fallback, and is killed or loses power before each change of the disk on the way. */
final class InheritedFallbackTest {
    private static final Path ROOT = Path.of("/data");

    @TempDir
    private Path dir;

    private Path data;

    @ParameterizedTest
    @CsvSource({"199df4d, killed", "8997e29c, chain"})
    @Tag("full")
    void shouldLoseNothingAtAnyStep(final String release, final String name) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        final long digest = Long.parseLong(Files.readString(dir.resolve(name + ".digest")));
        final List<SimulatedStorageIo> images = new ArrayList<>();
        final Set<String> keptWithFallback;
        try (SimulatedStorageIo disk = load(dir.resolve(name))) {
            try (SimulatedStorageIo control = disk.afterProcessCrash(); HandDrivenCluster node = newNode(control).set("snapshot.fallback", "auto")) {
                node.launchAlone(0);
                node.driveFor(1000);
                keptWithFallback = recoveryFiles(control);
            }
            keptWithFallback.retainAll(recoveryFiles(disk));
            disk.observer((number, operation, path) -> {
                if (operation.isChanging()) {
                    images.addAll(List.of(disk.afterProcessCrash(), disk.afterPowerLoss(number)));
                }
            });
            upgrade(disk, digest);
            assertFalse(recoveryFiles(disk).containsAll(keptWithFallback), "there was nothing to give up");
        }
        final Set<Long> seen = new HashSet<>();
        for (final SimulatedStorageIo image : images) {
            try (image) {
                assertTrue(isProtected(image) || recoveryFiles(image).containsAll(keptWithFallback), image.files()::toString);
                if (seen.add(image.fingerprint(data))) {
                    upgrade(image, digest);
                }
            }
        }
        System.out.println(release + ": " + seen.size() + " different states of " + images.size());
    }

    @ParameterizedTest
    @CsvSource({
        "7fa6afe, killed", "cbeed25c, node", "c1a055e0, killed", "ac0424c9, chain", "a68ef3c3, compacted", "8968940e, chain", "1416d4e0, chain",
        "b3c22e5c, chain", "81781d08, compacted", "791052f0, chain"})
    @Tag("soak")
    void shouldLoseNothingOfTheOtherReleases(final String release, final String name) throws IOException {
        shouldLoseNothingAtAnyStep(release, name);
    }

    private static HandDrivenCluster newNode(final SimulatedStorageIo disk) {
        final HandDrivenCluster node = new HandDrivenCluster(ROOT, 1, 1).set("log.trailing.entries", "0");
        node.disk(0, disk);
        return node;
    }

    private void upgrade(final SimulatedStorageIo disk, final long digest) {
        try (HandDrivenCluster node = newNode(disk)) {
            final StorageEngine engine = node.launchAlone(0);
            final SnapshotStore store = EngineInternals.storage(engine).snapshots();
            node.driveUntil("the fallback is given up", () -> engine.isServing() && engine.appliedIndex() == engine.appendedIndex() &&
                store.releasableIndex() == store.newestIndex() && store.upkeep().isSettled());
            node.driveFor(300);
            assertEquals(digest, engine.digest(false).value());
            assertEquals(0, engine.errorCount());
        }
        assertTrue(isProtected(disk));
    }

    private boolean isProtected(final SimulatedStorageIo disk) {
        final Path snapshots = data.resolve("snapshots");
        return new SnapshotArchive(new SnapshotContext().dir(snapshots).storageIo(disk)).chain(null).stream()
            .allMatch(element -> new SnapshotVerifier(disk).hasIntactParity(snapshots, element.name()));
    }

    /** Returns the page files and the log's segments. */
    private static Set<String> recoveryFiles(final SimulatedStorageIo disk) {
        return disk.files().stream().map(Path::toString).filter(name -> name.matches(".*/(pages\\.dat|\\d+-\\d+\\.wal)"))
            .collect(Collectors.toCollection(HashSet::new));
    }

    private SimulatedStorageIo load(final Path directory) throws IOException {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        try (HandDrivenCluster node = newNode(disk); Stream<Path> files = Files.walk(directory)) {
            data = node.directory(0);
            for (final Path file : files.filter(Files::isRegularFile).filter(file -> !file.endsWith("counters.dat")).sorted().toList()) {
                final Path copy = data.resolve(directory.relativize(file));
                disk.createDirectories(copy.getParent());
                FileBytes.writeAll(disk, copy, Files.readAllBytes(file));
                disk.forceDirectory(copy.getParent());
            }
        }
        return disk;
    }
}

package io.cairn.engine.upgrade;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.ReleaseFixture;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Upgrades the directories of {@link ReleaseFixture} from snapshot formats 1 and 2 to the newest: the first start, the raise of the feature level,
 * an incremental snapshot on the old files, a compaction that replaces them, and the close. Before every operation that changes a disk, copies of
 * all disks are taken as a kill or a power loss would leave them. Each copy must start with the expected digest and finish the upgrade.
 */
@Tag("full")
final class UpgradeCrashTest {
    private static final Path ROOT = Path.of("/data");
    private static final String NEWEST_FORMAT = "format=" + SnapshotManifest.FORMAT_VERSION;
    /** Format 1 chains a value of this length, and format 2 splits it. */
    private static final byte[] VALUE = bytes("0123456789".repeat(130));

    private record Recovered(String crash, int acknowledged, long digest) {
    }

    private final List<SimulatedStorageIo> disks = new ArrayList<>();
    /** The digest of the release, then the one after each write. */
    private final List<Long> digests = new ArrayList<>();
    private final List<Recovered> recovered = new ArrayList<>();
    private int acknowledged;
    private AssertionError failure;

    @ParameterizedTest
    @CsvSource({"199df4d, killed, 1", "ac0424c9, chain, 2"})
    void shouldUpgradeASingleNodeThroughACrashAtAnyStep(final String release, final String name, final int format) throws IOException {
        unpack(release, name, List.of(name));
        upgrade(format);
    }

    @Test
    void shouldUpgradeAClusterThroughACrashOfAllMembersAtAnyStep() throws IOException {
        unpack("7fa6afe", "cluster", List.of("member-0", "member-1", "member-2"));
        upgrade(1);
    }

    private void unpack(final String release, final String name, final List<String> directories) throws IOException {
        directories.forEach(directory -> disks.add(new SimulatedStorageIo(disks.size()).seedIds(disks.size())));
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("/io/cairn/engine/released/" + release + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                final String[] parts = entry.getName().split("/", 2);
                final int id = directories.indexOf(parts[0]);
                if (parts[0].equals(name + ".digest")) {
                    digests.add(Long.parseLong(new String(zip.readAllBytes(), StandardCharsets.UTF_8)));
                } else if (id >= 0 && !entry.isDirectory()) {
                    write(disks.get(id), ROOT.resolve("member-" + id).resolve(parts[1]), zip.readAllBytes());
                }
            }
        }
    }

    private static void write(final SimulatedStorageIo disk, final Path path, final byte[] content) {
        disk.createDirectories(path.getParent());
        try (StorageFile file = disk.open(path, OpenMode.CREATE_NEW)) {
            file.write(0, new UnsafeBuffer(content), 0, content.length);
            file.force();
        }
        disk.forceDirectory(path.getParent());
    }

    private void upgrade(final int releasedFormat) {
        assertEquals(Set.of("format=" + releasedFormat), snapshotFormats());
        final OperationObserver crashing = (number, operation, path) -> {
            // A cluster takes longer to recover, so it gets the two kinds of crash in turns.
            if (disks.size() == 1 || number % 2 == 0) {
                recover("kill before " + operation + " of " + path, SimulatedStorageIo::afterProcessCrash);
            }
            if (disks.size() == 1 || number % 2 == 1) {
                recover("power loss before " + operation + " of " + path, disk -> disk.afterPowerLoss(recovered.size()));
            }
        };
        // The members do the same to their disks, so the steps of one are enough.
        disks.get(0).observer(crashing);
        try (HandDrivenCluster cluster = launch(disks)) {
            assertEquals(digests.get(0), digest(cluster));
            awaitFeatureLevel(cluster);
            put(cluster, "key/77");
            for (int id = 0; id < disks.size(); id++) {
                assertTrue(cluster.takeSnapshot(id).isIncremental());
            }
            assertEquals(Set.of("format=" + releasedFormat, NEWEST_FORMAT), snapshotFormats());
            put(cluster, "long");
            for (int id = 0; id < disks.size(); id++) {
                final CompletableFuture<?> compacted = cluster.member(id).compact();
                cluster.driveUntil("the old files are replaced", compacted::isDone);
                compacted.join();
            }
            put(cluster, "new");
        }
        if (failure != null) {
            throw failure;
        }
        assertEquals(Set.of(NEWEST_FORMAT), snapshotFormats());
        assertTrue(recovered.size() > 100, recovered.size() + " crashes");
        for (final Recovered one : recovered) {
            // The write that was in flight may have taken effect.
            assertTrue(digests.subList(one.acknowledged(), Math.min(digests.size(), one.acknowledged() + 2)).contains(one.digest()), one::toString);
        }
    }

    private void put(final HandDrivenCluster cluster, final String key) {
        cluster.put(bytes(key), VALUE);
        acknowledged++;
        digests.add(digest(cluster));
    }

    /** Runs inside a disk operation of the engine that is upgraded, which must not see the failure. */
    private void recover(final String crash, final UnaryOperator<SimulatedStorageIo> copy) {
        if (failure != null) {
            return;
        }
        final List<SimulatedStorageIo> copies = disks.stream().map(copy).toList();
        try {
            // Dropped without a close, which waits in real time. It has no threads, and its disks are thrown away.
            final HandDrivenCluster cluster = launch(copies);
            recovered.add(new Recovered(crash, acknowledged, digest(cluster)));
            awaitFeatureLevel(cluster);
            cluster.put(bytes("key/78"), VALUE);
            cluster.awaitEqualStates();
            assertEquals(SnapshotManifest.FORMAT_VERSION, cluster.takeSnapshot(0).formatVersion());
            assertEquals(0, cluster.member(0).errorCount());
        } catch (final RuntimeException | AssertionError ex) {
            failure = new AssertionError(crash + ": " + ex.getMessage(), ex);
        }
        copies.forEach(SimulatedStorageIo::close);
    }

    private static HandDrivenCluster launch(final List<SimulatedStorageIo> disks) {
        final HandDrivenCluster cluster = new HandDrivenCluster(ROOT, disks.size(), disks.size()).set("log.trailing.entries", "0");
        for (int id = 0; id < disks.size(); id++) {
            cluster.disk(id, disks.get(id));
            if (disks.size() == 1) {
                cluster.launchAlone(id);
            } else {
                cluster.launch(id);
            }
        }
        return cluster;
    }

    private static long digest(final HandDrivenCluster cluster) {
        cluster.awaitSettled();
        final StorageEngine leader = cluster.member(cluster.leader());
        cluster.driveUntil("the log is applied", () -> leader.appliedIndex() == leader.appendedIndex());
        cluster.awaitEqualStates();
        return leader.digest(false).value();
    }

    private static void awaitFeatureLevel(final HandDrivenCluster cluster) {
        cluster.driveUntil("the feature level is raised", () -> cluster.status(0).configuration().featureLevel() == FeatureLevel.CURRENT);
    }

    /** The format lines of the manifests on all disks. */
    private Set<String> snapshotFormats() {
        return disks.stream().flatMap(disk -> disk.files().stream().filter(path -> path.endsWith(SnapshotManifest.FILE_NAME)).flatMap(path -> {
            final StringBuilder text = new StringBuilder();
            for (int at = 0; at < disk.sizeOf(path); at++) {
                text.append((char)disk.byteAt(path, at));
            }
            return text.toString().lines().filter(line -> line.startsWith("format="));
        })).collect(Collectors.toSet());
    }
}

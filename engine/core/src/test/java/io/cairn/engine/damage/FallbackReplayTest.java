package io.cairn.engine.damage;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Parity;
import io.cairn.engine.fixture.ReleaseFixture;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A state that is larger than its cache recovers from the fallback snapshot and the log when the newest chain is damaged. */
@Tag("full")
final class FallbackReplayTest {
    private static final int KEYS = 1000;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final HandDrivenCluster cluster = new HandDrivenCluster(Path.of("/data"), 1, 2)
        .set("snapshot.fallback", "auto").set("log.trailing.entries", "0").set("state.cache.size", "128k");
    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[] value = new byte[300];

    @AfterEach
    void close() {
        cluster.close();
        disk.close();
    }

    @Test
    void shouldLoseNothingWhenTheOldestFileOfTheChainIsDamaged() {
        cluster.disk(0, disk);
        cluster.launch(0);
        for (int key = 0; key < KEYS; key++) {
            put(key);
        }
        random.ints(500, 0, KEYS).forEach(this::put);
        cluster.driveFor(500);
        assertTrue(cluster.member(0).firstIndex() > 1);
        final long applied = cluster.member(0).appliedIndex();
        final long digest = EngineAccess.digest(cluster.member(0));
        cluster.stop(0);

        final Path dir = disk.files().stream().filter(file -> file.endsWith("pages.dat")).findAny().orElseThrow().getParent().getParent();
        final SnapshotVerifier verifier = new SnapshotVerifier(disk);
        final List<SnapshotManifest> all = verifier.names(dir).stream().map(name -> verifier.manifest(dir, name)).toList();
        final SnapshotManifest newest = all.get(all.size() - 1);
        final String oldest = newest.isIncremental() ? newest.oldest() : newest.name();
        Parity.delete(disk, dir.resolve(oldest));
        disk.damage(dir.resolve(oldest).resolve("pages.idx"), 10, (byte)99);

        cluster.launch(0);
        assertFalse(disk.exists(dir.resolve(oldest)));
        assertTrue(EngineInternals.storage(cluster.member(0)).restoreReport().loaded().orElseThrow().manifest().name().compareTo(oldest) < 0);
        cluster.driveUntil("the log is replayed", () -> cluster.member(0).appliedIndex() >= applied);
        assertEquals(digest, EngineAccess.digest(cluster.member(0)));
    }

    private void put(final int key) {
        random.nextBytes(value);
        cluster.put(ReleaseFixture.bytes("key/" + key), value);
    }
}

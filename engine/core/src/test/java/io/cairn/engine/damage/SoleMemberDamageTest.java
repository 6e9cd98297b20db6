package io.cairn.engine.damage;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.ReleaseFixture;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member that knows of no other member cannot get a snapshot from one, so it stops where a single node does. */
@Tag("full")
final class SoleMemberDamageTest {
    private static final int HEADER_BYTES = 4096;
    private static final int RECORD_BYTES_MIN = 32;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final HandDrivenCluster cluster = new HandDrivenCluster(Path.of("/data"), 1, 2)
        .set("snapshot.fallback", "false").set("log.trailing.entries", "0").set("state.cache.size", "64k");

    @AfterEach
    void close() {
        cluster.close();
        disk.close();
    }

    private void launch() {
        cluster.disk(0, disk);
        cluster.launch(0);
    }

    /** @return the page files, which hold the only copy of the state. */
    private List<Path> fillAndDamage() {
        final byte[] value = new byte[900];
        for (int i = 0; i < 150; i++) {
            new SplittableRandom(i).nextBytes(value);
            cluster.put(ReleaseFixture.bytes("key/" + i), value);
        }
        final CompletableFuture<?> compacted = cluster.member(0).compact();
        cluster.driveUntil("the log is compacted", compacted::isDone);
        compacted.join();
        assertTrue(cluster.member(0).firstIndex() > 100);
        final List<Path> files = disk.files().stream().filter(file -> file.endsWith("pages.dat")).toList();
        for (final Path file : files) {
            for (int at = HEADER_BYTES; at < disk.sizeOf(file); at += RECORD_BYTES_MIN) {
                disk.damage(file, at, (byte)(disk.byteAt(file, at) ^ 1));
            }
        }
        return files;
    }

    private void assertRefusesToStart() {
        cluster.stop(0);
        final String message = assertThrows(EngineException.class, this::launch).getMessage();
        assertTrue(message.matches("the log starts at entry .* entries between are missing; .*pages\\.dat.*empty directory instead"), message);
    }

    @Test
    void shouldStopAndNameFileAndPage() {
        launch();
        final List<Path> files = fillAndDamage();
        final StorageEngine engine = cluster.member(0);

        assertThrows(RuntimeException.class, () -> EngineAccess.digest(engine));
        assertThrows(EngineException.class, () -> cluster.driveFor(10_000));

        assertNotNull(engine.failure());
        final String message = engine.failure().getMessage();
        assertTrue(files.stream().anyMatch(file -> message.matches("page \\d+ in \\Q" + file + "\\E is damaged .*restore a backup")), message);
        assertEquals(files, files.stream().filter(disk::exists).toList());
    }

    @Test
    void shouldRefuseToStartWithoutAnIntactSnapshot() {
        launch();
        fillAndDamage();
        assertRefusesToStart();
    }

    @Test
    void shouldNotElectItselfWhenTheOtherMembersAreKnownOnlyToTheDamagedSnapshot() {
        launch();
        cluster.disk(1, new SimulatedStorageIo(2));
        cluster.launch(1);
        cluster.put(1);
        cluster.driveFor(2_000);
        cluster.change(MemberChange.ADD, 1);
        fillAndDamage();
        assertRefusesToStart();
    }
}

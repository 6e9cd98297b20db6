package io.cairn.engine.upgrade;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.ReleaseFixture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static io.cairn.engine.fixture.ReleaseFixture.context;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

/** Directories that earlier releases wrote with {@link ReleaseFixture} open with all their data, accept writes, and open again. */
@Timeout(120)
final class ReleasedDataTest {
    private static final int ROUNDS_MAX = 400;
    /** Oldest first. */
    private static final List<String> RELEASES = List.of(
        "199df4d", "7fa6afe", "cbeed25c", "c1a055e0", "ac0424c9", "a68ef3c3", "8968940e", "1416d4e0", "b3c22e5c", "81781d08", "e23d2ff8", "8997e29c",
        "05638589", "791052f0", "c6c475d9", "0.2.0", "0.2.1", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0");

    @TempDir
    private Path dir;

    static List<String> releases() {
        return RELEASES;
    }

    static List<String> releasesFrom(final String first) {
        return RELEASES.subList(RELEASES.indexOf(first), RELEASES.size());
    }

    static List<String> releasesWithBackups() {
        return releasesFrom("7fa6afe");
    }

    static List<String> releasesWithChains() {
        return releasesFrom("ac0424c9");
    }

    static Stream<Arguments> singleNodes() {
        return Stream.concat(
            RELEASES.stream().flatMap(release -> Stream.of(arguments(release, "node"), arguments(release, "killed"))),
            releasesWithChains().stream().flatMap(release -> Stream.of(arguments(release, "chain"), arguments(release, "compacted"))));
    }

    /** A backup by 7fa6afe ends at the newest snapshot; later ones include the log after it. */
    private static boolean backsUpTheLog(final String release) {
        return !"7fa6afe".equals(release);
    }

    private void unpack(final String release) throws IOException {
        unpack(release, dir);
    }

    static void unpack(final String release, final Path into) throws IOException {
        ReleaseFixture.unpack(release, into);
    }

    private long digest(final String name) throws IOException {
        return Long.parseLong(Files.readString(dir.resolve(name + ".digest")));
    }

    private static void checkAndContinue(final Path directory, final long digest, final long visits, final String city) {
        try (StorageEngine engine = StorageEngine.launch(context(directory)); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(digest, engine.digest(false).value());
            assertNull(store.get(bytes("key/0")));
            assertEquals(ReleaseFixture.KEYS - 1, store.scan(bytes("key/"), ReleaseFixture.KEYS).size());
            assertArrayEquals(bytes("value 77".repeat(10)), store.get(bytes("key/77")));
            assertArrayEquals(bytes(ReleaseFixture.LONG_VALUE), store.get(bytes("long")));
            assertArrayEquals(bytes("held"), store.get(bytes("lease")));
            assertArrayEquals(bytes(city), store.table("cities").get(bytes("IT")));
            assertEquals(visits + 1, store.increment(bytes("visits"), 1));
            engine.takeSnapshot().join();
        }
        try (StorageEngine engine = StorageEngine.launch(context(directory)); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(visits + 2, store.increment(bytes("visits"), 1));
        }
    }

    @ParameterizedTest
    @MethodSource("singleNodes")
    void shouldOpenASingleNode(final String release, final String name) throws IOException {
        unpack(release);
        checkAndContinue(dir.resolve(name), digest(name), 42, "Rome");
    }

    @Test
    void shouldRepairFromTheParityThatAReleaseWrote() throws IOException {
        unpack("c6c475d9");
        try (Stream<Path> files = Files.walk(dir.resolve("compacted"))) {
            final Path pages = files.filter(file -> file.endsWith("pages.dat")).findFirst().orElseThrow();
            Files.write(pages, new byte[(int)Files.size(pages)]);
        }
        checkAndContinue(dir.resolve("compacted"), digest("compacted"), 42, "Rome");
    }

    @ParameterizedTest
    @MethodSource("releases")
    @Tag("full")
    void shouldContinueACluster(final String release) throws IOException {
        unpack(release);
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, ReleaseFixture.MEMBERS, ReleaseFixture.MEMBERS)) {
            long digest = digest("cluster");
            for (int start = 0; start < 2; start++) {
                for (int id = 0; id < ReleaseFixture.MEMBERS; id++) {
                    cluster.launch(id);
                }
                final StorageEngine leader = cluster.member(cluster.leader());
                cluster.driveUntil("the log is replayed", () -> leader.appliedIndex() >= leader.committedIndex());
                cluster.awaitEqualStates();
                assertEquals(digest, cluster.member(0).digest(false).value());
                cluster.put(10);
                cluster.awaitEqualStates();
                digest = cluster.member(0).digest(false).value();
                if (Files.exists(dir.resolve("cluster-backup"))) {
                    final Backup backup = new Backup(dir.resolve("cluster-backup")).includeLog(true).retain(2);
                    EngineAccess.takeBackup(backup, cluster.member(start), true, cluster::cycle);
                    assertEquals(List.of(), backup.verify());
                    assertTrue(start == 0 || backup.points().size() == 2, backup.points().toString());
                }
                for (int id = 0; id < ReleaseFixture.MEMBERS; id++) {
                    cluster.stop(id);
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releasesWithBackups")
    @Tag("full")
    void shouldRestoreTheBackupOfASingleNode(final String release) throws IOException {
        unpack(release);
        final boolean hasLog = backsUpTheLog(release);
        final String city = hasLog ? "Rome" : "Turin";
        try (KeyValueStore inPlace = Cairn.openReadOnly(context(dir.resolve("node-backup")))) {
            assertArrayEquals(bytes(city), inPlace.table("cities").get(bytes("IT")));
        }
        new Backup(dir.resolve("node-backup")).restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest(hasLog ? "node" : "node-backup"), hasLog ? 42 : 40, city);
    }

    @ParameterizedTest
    @CsvSource({"199df4d, node", "7fa6afe, killed", "ac0424c9, chain", "b3c22e5c, node", "81781d08, node", "8997e29c, node"})
    @Tag("full")
    void shouldCheckpointTheDirectoryOfARelease(final String release, final String name) throws IOException {
        unpack(release);
        new Checkpoint(dir.resolve("checkpoint")).take(context(dir.resolve(name)));
        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("checkpoint")))) {
            assertEquals(digest(name), engine.digest(false).value());
        }
    }

    /** Its increment names a base that the backup lacks: it has the merged snapshot that replaces that base. */
    @Test
    void shouldRestoreABackupWithAMergedBase() throws IOException {
        unpack("ac0424c9");
        new Backup(dir.resolve("chain-backup")).restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest("chain"), 42, "Rome");
    }

    @ParameterizedTest
    @MethodSource("releasesWithChains")
    @Tag("full")
    void shouldRestoreTheBackupOfALongChain(final String release) throws IOException {
        unpack(release);
        final Backup backup = new Backup(dir.resolve("chain-backup"));
        assertEquals(List.of(), backup.verify());
        backup.restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest("chain"), 42, "Rome");
    }

    /** The keys of the release are never written again, so their pages must be carried over from its files. */
    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "199df4d, node", "7fa6afe, killed", "cbeed25c, node", "c1a055e0, killed", "ac0424c9, chain", "ac0424c9, compacted", "a68ef3c3, chain"})
    void shouldReplaceTheFilesOfAReleaseWhileItWrites(final String release, final String name) throws IOException {
        unpack(release);
        final Path directory = dir.resolve(name);
        final List<Path> released = snapshots(directory);
        long digest = digest(name);
        for (int round = 0; released.stream().anyMatch(Files::exists);) {
            assertTrue(round < ROUNDS_MAX, () -> "snapshots of the release are left: " + released.stream().filter(Files::exists).toList());
            // Without a fallback to renew, a file whose pages are nearly all live is not copied.
            try (StorageEngine engine = StorageEngine.launch(context(directory).set("snapshot.fallback", "auto"));
                KeyValueStore store = engine.keyValueStore()) {
                assertEquals(digest, engine.digest(false).value());
                for (final int end = 2 * round + 3; round < end && released.stream().anyMatch(Files::exists); round++) {
                    for (int i = 0; i < 20; i++) {
                        store.put(bytes("new/" + i), bytes(("round " + round).repeat(100)));
                    }
                    engine.takeSnapshot().join();
                }
                digest = engine.digest(false).value();
            }
        }
        compactAndCheck(directory, digest);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"199df4d, killed", "7fa6afe, node", "cbeed25c, killed", "c1a055e0, node", "ac0424c9, chain", "ac0424c9, compacted"})
    void shouldCompactBeforeTheFirstWrite(final String release, final String name) throws IOException {
        unpack(release);
        final List<Path> released = snapshots(dir.resolve(name));
        compactAndCheck(dir.resolve(name), digest(name));
        assertEquals(List.of(), released.stream().filter(Files::exists).toList());
    }

    private static List<Path> snapshots(final Path directory) throws IOException {
        try (Stream<Path> snapshots = Files.list(directory.resolve("snapshots"))) {
            return snapshots.toList();
        }
    }

    private static void compactAndCheck(final Path directory, final long digest) {
        try (StorageEngine engine = StorageEngine.launch(context(directory))) {
            assertEquals(digest, engine.digest(false).value());
            engine.compact().join();
            assertEquals(0, engine.errorCount());
        }
        checkAndContinue(directory, digest, 42, "Rome");
    }

    @ParameterizedTest
    @MethodSource("releasesWithBackups")
    @Tag("full")
    void shouldAddToABackupAndPruneItAfterTheUpgrade(final String release) throws IOException {
        unpack(release);
        final Backup backup = new Backup(dir.resolve("node-backup")).includeLog(true);
        final List<Backup.Point> released = backup.points();
        assertEquals(List.of(), backup.verify());
        assertTrue(!released.isEmpty() && released.stream().noneMatch(Backup.Point::isSalvaged), released.toString());
        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("node")).set("snapshot.incremental", "false"));
            KeyValueStore store = engine.keyValueStore()) {
            for (int run = 0; run < 2; run++) {
                store.put(bytes("long"), bytes(ReleaseFixture.LONG_VALUE));
                engine.backup(backup).join();
            }
        }
        assertEquals(released, backup.retain(2).prune());
        assertTrue(released.stream().noneMatch(point -> Files.exists(dir.resolve("node-backup").resolve(point.snapshot()))));
        assertEquals(List.of(), backup.verify());
        new Backup(dir.resolve("node-backup")).restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest("node"), 42, "Rome");
    }

    @ParameterizedTest
    @MethodSource("releasesWithBackups")
    @Tag("full")
    void shouldRecoverAClusterFromTheBackupOfAMember(final String release) throws IOException {
        unpack(release);
        try (HandDrivenCluster cluster = new HandDrivenCluster(Files.createDirectory(dir.resolve("restored")), 1, 1)) {
            cluster.restore(dir.resolve("cluster-backup"), 0);
            cluster.recover(0);
            cluster.launch(0);
            cluster.awaitEqualStates();
            assertEquals(digest(backsUpTheLog(release) ? "cluster" : "cluster-backup"), cluster.member(0).digest(false).value());
            cluster.put(10);
        }
    }
}

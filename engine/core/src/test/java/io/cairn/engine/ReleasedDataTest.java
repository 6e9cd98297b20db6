package io.cairn.engine;

import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

import static io.cairn.engine.ReleaseFixture.bytes;
import static io.cairn.engine.ReleaseFixture.context;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

/** Directories that earlier releases wrote with {@link ReleaseFixture} open with all their data, accept writes, and open again. */
@Timeout(120)
final class ReleasedDataTest {
    @TempDir
    private Path dir;

    private void unpack(final String release) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(getClass().getResourceAsStream("released/" + release + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                final Path path = dir.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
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
    @CsvSource({
        "199df4d, node", "199df4d, killed", "7fa6afe, node", "7fa6afe, killed", "cbeed25c, node", "cbeed25c, killed",
        "c1a055e0, node", "c1a055e0, killed"})
    void shouldOpenASingleNode(final String release, final String name) throws IOException {
        unpack(release);
        checkAndContinue(dir.resolve(name), digest(name), 42, "Rome");
    }

    @ParameterizedTest
    @ValueSource(strings = {"199df4d", "7fa6afe", "cbeed25c", "c1a055e0"})
    void shouldContinueACluster(final String release) throws IOException {
        unpack(release);
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, ReleaseFixture.MEMBERS, ReleaseFixture.MEMBERS)) {
            long digest = digest("cluster");
            for (int start = 0; start < 2; start++) {
                for (int id = 0; id < ReleaseFixture.MEMBERS; id++) {
                    cluster.launch(id);
                }
                cluster.awaitEqualStates();
                assertEquals(digest, cluster.member(0).digest(false).value());
                cluster.put(10);
                cluster.awaitEqualStates();
                digest = cluster.member(0).digest(false).value();
                for (int id = 0; id < ReleaseFixture.MEMBERS; id++) {
                    cluster.stop(id);
                }
            }
        }
    }

    /** A backup by 7fa6afe ends at the newest snapshot; later ones include the log after it. */
    @ParameterizedTest
    @CsvSource({"7fa6afe, node-backup, 40, Turin", "cbeed25c, node, 42, Rome", "c1a055e0, node, 42, Rome"})
    void shouldRestoreTheBackupOfASingleNode(final String release, final String state, final long visits, final String city) throws IOException {
        unpack(release);
        new Backup(dir.resolve("node-backup")).restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest(state), visits, city);
    }

    @ParameterizedTest
    @ValueSource(strings = {"7fa6afe", "cbeed25c", "c1a055e0"})
    void shouldAddToABackupAfterTheUpgrade(final String release) throws IOException {
        unpack(release);
        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("node")))) {
            engine.backup(dir.resolve("node-backup")).join();
        }
        new Backup(dir.resolve("node-backup")).restore(context(dir.resolve("restored")), null);
        checkAndContinue(dir.resolve("restored"), digest("node"), 42, "Rome");
    }

    @ParameterizedTest
    @CsvSource({"7fa6afe, cluster-backup", "cbeed25c, cluster", "c1a055e0, cluster"})
    void shouldRecoverAClusterFromTheBackupOfAMember(final String release, final String state) throws IOException {
        unpack(release);
        try (HandDrivenCluster cluster = new HandDrivenCluster(Files.createDirectory(dir.resolve("restored")), 1, 1)) {
            cluster.restore(dir.resolve("cluster-backup"), 0);
            cluster.recover(0);
            cluster.launch(0);
            cluster.awaitEqualStates();
            assertEquals(digest(state), cluster.member(0).digest(false).value());
            cluster.put(10);
        }
    }
}

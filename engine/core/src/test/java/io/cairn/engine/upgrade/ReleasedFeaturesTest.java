package io.cairn.engine.upgrade;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.ReleaseFeatureFixture;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.ReleaseFeatureFixture.BY_CITY;
import static io.cairn.engine.fixture.ReleaseFeatureFixture.BY_NAME;
import static io.cairn.engine.fixture.ReleaseFeatureFixture.LEASE_TIME;
import static io.cairn.engine.fixture.ReleaseFeatureFixture.LOADED_KEYS;
import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static io.cairn.engine.fixture.ReleaseFixture.context;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

/** The leases, locks, indexes and loaded rows that earlier releases wrote with {@link ReleaseFeatureFixture} keep working. */
@Timeout(120)
final class ReleasedFeaturesTest {
    @TempDir
    private Path dir;

    static List<String> releases() {
        return ReleasedDataTest.releasesFrom("81781d08");
    }

    static Stream<Arguments> singleNodes() {
        return releases().stream().flatMap(release -> Stream.of(arguments(release, "features"), arguments(release, "features-checkpoint")));
    }

    @ParameterizedTest
    @MethodSource("singleNodes")
    void shouldOpenASingleNode(final String release, final String name) throws IOException, InterruptedException {
        ReleasedDataTest.unpack(release, dir);
        checkAndContinue(dir.resolve(name));
    }

    @ParameterizedTest
    @MethodSource("releases")
    @Tag("full")
    void shouldRestoreAndContinueABackupThatFollowedTheLog(final String release) throws IOException, InterruptedException {
        ReleasedDataTest.unpack(release, dir);
        final Backup backup = new Backup(dir.resolve("features-backup")).includeLog(true);
        backup.restore(context(dir.resolve("restored")));
        checkAndContinue(dir.resolve("restored"));

        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("features"))); KeyValueStore store = engine.keyValueStore();
            BackupFollower follower = backup.follow(engine)) {
            final long index = store.put(bytes("upgraded"), bytes("yes"));
            while (follower.status().index() < index) {
                assertEquals("", follower.status().problem());
                Thread.sleep(10);
            }
            assertEquals(List.of(), follower.status().gaps());
        }
        backup.restore(context(dir.resolve("continued")));
        checkAndContinue(dir.resolve("continued"));
        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("continued"))); KeyValueStore store = engine.keyValueStore()) {
            assertArrayEquals(bytes("yes"), store.get(bytes("upgraded")));
        }
    }

    private static void checkAndContinue(final Path directory) throws InterruptedException {
        try (StorageEngine engine = StorageEngine.launch(context(directory)); KeyValueStore store = engine.keyValueStore();
            Leases leases = Leases.of(engine)) {
            final KeyValueTable loaded = store.table("loaded");
            assertEquals(LOADED_KEYS, loaded.count());
            for (int i = 0; i < LOADED_KEYS; i++) {
                assertArrayEquals(bytes("value " + i), loaded.get(bytes("key/" + i)));
            }
            checkIndexes(store);
            checkLeases(store, leases);
            assertEquals(0, engine.errorCount());
        }
    }

    private static void checkIndexes(final KeyValueStore store) {
        // Opened as deferred, so that an index that is not recognized cannot be rebuilt unnoticed.
        final TypedTable<Long, String> users = ReleaseFeatureFixture.users(store, List.of(BY_NAME.deferred(), BY_CITY.deferred()));
        assertEquals(Map.entry(2L, "Grace Boston"), users.by(BY_NAME).get("Grace"));
        assertEquals(List.of(), users.by(BY_CITY).findAll("Arlington"));
        assertThrows(DuplicateKeyException.class, () -> users.put(4L, "Ada Paris"));
        users.put(4L, "Tony London");
        assertEquals(List.of(1L, 3L, 4L), users.by(BY_CITY).findAll("London").stream().map(Map.Entry::getKey).toList());
        assertTrue(users.by(BY_NAME).check().isConsistent());
        assertTrue(users.by(BY_CITY).check().isConsistent());
    }

    private static void checkLeases(final KeyValueStore store, final Leases leases) throws InterruptedException {
        final KeyValueTable services = store.table("services");
        assertEquals(List.of(LEASE_TIME), leases.list().stream().map(Leases.Status::timeToLive).toList());
        final long holder = leases.list().get(0).id();
        assertEquals(2, services.count());
        assertEquals(holder, Leases.leaseOf(services.getRow(bytes("in snapshot"))));
        assertEquals(holder, Leases.leaseOf(services.getRow(bytes("in log"))));
        assertTrue(store.write(new WriteBatch().ifLeaseAlive(holder).put(bytes("fenced"), bytes("yes"))).isApplied());

        try (Lease successor = leases.grant(LEASE_TIME)) {
            assertNull(successor.tryLock("billing", Duration.ZERO));
            assertTrue(leases.revoke(holder));
            assertEquals(0, services.count());
            try (FencedLock lock = successor.lock("billing")) {
                assertTrue(lock.token() > Long.parseLong(new String(store.get(bytes("token")), UTF_8)));
            }
        }
    }
}

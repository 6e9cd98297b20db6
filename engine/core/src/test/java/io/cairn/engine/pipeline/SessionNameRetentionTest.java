package io.cairn.engine.pipeline;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Leaders log the entries that forget the names of ended sessions. All time is virtual. */
final class SessionNameRetentionTest {
    private static final String RETENTION = "session.name.retention";
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    private final WriteBatch delete = new WriteBatch().delete(new byte[1]);
    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void startAlone(final long volumeBytes) {
        cluster = new HandDrivenCluster(Path.of("/data"), 1, 1).set("state.memory.max", "64m");
        cluster.disk(0, new SimulatedStorageIo(1).capacityBytes(volumeBytes));
        cluster.launchAlone(0);
    }

    private void start(final int level, final String... retentions) {
        cluster = new HandDrivenCluster(Path.of("/data"), retentions.length, retentions.length);
        for (int id = 0; id < retentions.length; id++) {
            cluster.disk(id, new SimulatedStorageIo(id).seedIds(id));
            cluster.advertise(id, level);
            cluster.set(RETENTION, retentions[id]).launch(id);
        }
        cluster.lead(0);
        awaitLevel(level);
    }

    private void awaitLevel(final int level) {
        cluster.driveUntil("the level is raised", () -> EngineInternals.positions(cluster.member(0)).stateFeatureLevel.get() == level);
    }

    /** Sends one command in a session, closes that, and returns the command's status. */
    private int run(final String name, final long serial) {
        final long sessionId = cluster.openSession(name);
        final int[] result = new int[1];
        try (EmbeddedClient client = (EmbeddedClient)cluster.member(cluster.leader()).newClient()) {
            client.session(new SessionIdentity(sessionId, serial, false));
            assertTrue(client.sessionCommand(serial, delete.buffer(), 0, delete.lengthBytes()) >= 0);
            cluster.driveUntil("a reply", () -> client.poll((id, status, index, body, offset, length) -> result[0] = status, 1) > 0);
        }
        cluster.closeSession(sessionId);
        return result[0];
    }

    private void runTwice(final String name) {
        assertEquals(ApplyStatus.OK, run(name, 1));
        assertEquals(ApplyStatus.OK, run(name, 2));
    }

    private boolean keepsNames(final int id) {
        return EngineInternals.positions(cluster.member(id)).namesEndedSinceMs.get() != Long.MAX_VALUE;
    }

    private long entriesWithin(final long durationMs) {
        final long before = cluster.member(0).appendedIndex();
        cluster.advance(durationMs);
        cluster.driveFor(300);
        return cluster.member(0).appendedIndex() - before;
    }

    @Test
    void shouldLogNothingButOneEntryAfterSevenDaysWhenTheStoreIsIdle() {
        startAlone(1L << 30);
        runTwice("job");
        assertEquals(0, entriesWithin(7 * DAY_MS - 60_000));
        assertEquals(1, entriesWithin(60_000));
        assertEquals(0, entriesWithin(30 * DAY_MS));
        assertEquals(ApplyStatus.SESSION_GAP, run("job", 2));
    }

    @Test
    void shouldKeepANameThroughStepsOfTheWallClockAndCountTheTimeWhileDown() {
        startAlone(1L << 30);
        runTwice("job");
        for (final long stepMs : new long[] {400 * DAY_MS, -800 * DAY_MS}) {
            cluster.stepWallClocks(stepMs);
            cluster.driveFor(3_000);
            assertTrue(keepsNames(0));
        }
        cluster.takeSnapshot(0);
        cluster.stop(0);
        cluster.advance(8 * DAY_MS);
        cluster.launchAlone(0);
        cluster.driveFor(300);
        assertEquals(ApplyStatus.SESSION_GAP, run("job", 2));
    }

    @Test
    void shouldFollowTheSettingOfTheLeaderOnAllMembers() {
        start(FeatureLevel.CURRENT, "7d", "1s", "2s");
        runTwice("job");
        cluster.driveFor(4_000);
        assertTrue(keepsNames(1));
        cluster.awaitEqualStates();

        cluster.lead(1);
        cluster.driveUntil("the name is forgotten", () -> !keepsNames(0));
        cluster.stop(0);
        cluster.set(RETENTION, "7d").launch(0);
        assertEquals(ApplyStatus.SESSION_GAP, run("job", 2));
        cluster.awaitEqualStates();
        assertFalse(keepsNames(0));
    }

    @Test
    void shouldForgetTheNamesOfAnEarlierLevelOnlyOnceTheLevelHasRisen() {
        start(FeatureLevel.CHECKED_WRITES, "1s", "1s");
        runTwice("job");
        cluster.driveFor(3_000);
        assertEquals(ApplyStatus.SESSION_REPLY_FORGOTTEN, run("job", 2));

        IntStream.range(0, 2).forEach(id -> cluster.advertise(id, FeatureLevel.GUARDED_STATE));
        awaitLevel(FeatureLevel.GUARDED_STATE);
        cluster.driveFor(2_000);
        assertEquals(ApplyStatus.SESSION_GAP, run("job", 2));
        cluster.awaitEqualStates();
    }

    @Test
    @Tag("full")
    void shouldForgetNamesWhenTheVolumeIsFull() {
        startAlone(12 << 20);
        IntStream.range(0, 300).forEach(job -> run("job" + job, 1));
        try (KeyValueStore store = cluster.member(0).keyValueStore()) {
            final SplittableRandom random = new SplittableRandom(1);
            final byte[] key = new byte[16];
            final byte[] value = new byte[900];
            assertEquals(ReplyStatus.NO_SPACE, assertThrows(KeyValueException.class, () -> {
                while (true) {
                    random.nextBytes(key);
                    random.nextBytes(value);
                    store.put(key, value);
                }
            }).status());

            cluster.advance(8 * DAY_MS);
            cluster.driveUntil("the names are forgotten", () -> !keepsNames(0));
            assertTrue(store.deleteRange(new byte[0], new byte[0]) > 0);
        }
    }
}

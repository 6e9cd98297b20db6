package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.rpc.protocol.AdminCodec;
import io.cairn.engine.storage.History;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** History ids, session ids and feature levels across restores and upgrades, on virtual time. */
final class HistoryTest {
    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private HandDrivenCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void create(final int founders, final int members) {
        cluster = new HandDrivenCluster(dir, founders, members).set("durability", "os");
    }

    private void backUp() {
        cluster.takeSnapshot(0);
        new Backup(dir.resolve("backup")).allowStale(true).take(cluster.directory(0).resolve("snapshots"));
    }

    private void wipe() {
        cluster.stop(0);
        IoUtil.delete(cluster.directory(0).toFile(), false);
    }

    private void restore() {
        wipe();
        cluster.restore(dir.resolve("backup"), 0);
    }

    private void restoreCluster() {
        restore();
        cluster.recover(0);
        cluster.launch(0);
    }

    /** As a client that knows nothing of histories. @return the counter's value, or a negative status. */
    private long increment(final long sessionId, final long serial) {
        try (EmbeddedClient client = (EmbeddedClient)cluster.member(cluster.leader()).newClient()) {
            client.session(new SessionIdentity(sessionId, serial, false));
            client.increment(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(new byte[1]), 0, 1, 1);
            final long[] result = {0};
            cluster.driveUntil("a reply", () -> client.poll(
                (id, status, index, body, offset, length) -> result[0] = status < 0 ? status : body.getLong(offset), 1) > 0);
            return result[0];
        }
    }

    private int level() {
        return cluster.status(cluster.leader()).configuration().featureLevel();
    }

    private void restartAt(final int id, final int level) {
        cluster.stop(id);
        cluster.advertise(id, level);
        cluster.launch(id);
    }

    @Test
    void shouldRefuseSessionsOfEveryEarlierHistoryWhenOneBackupIsRestoredTwice() {
        create(1, 1);
        cluster.launch(0);
        final Set<Long> earlier = new HashSet<>(Set.of(cluster.openSession("")));
        backUp();
        for (int history = 0; history < 3; history++) {
            final long session = cluster.openSession("");
            assertEquals(1, increment(session, 1));
            assertTrue(earlier.add(session));
            restoreCluster();
            final long fresh = cluster.openSession("");
            earlier.forEach(id -> assertEquals(ApplyStatus.SESSION_EXPIRED, increment(id, 1)));
            assertTrue(earlier.add(fresh));
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseSessionsOfAnotherClusterAtTheSameAddress() {
        create(1, 1);
        cluster.launch(0);
        final long old = cluster.openSession("");
        wipe();
        cluster.launch(0);
        assertEquals(1, increment(cluster.openSession(""), 1));
        assertEquals(ApplyStatus.SESSION_EXPIRED, increment(old, 1));
    }

    @Test
    @Tag("full")
    void shouldResumeANamedSessionAtItsRestoredSerialUnderANewId() {
        create(1, 1);
        cluster.launch(0);
        final long old = cluster.openSession("import");
        assertEquals(1, increment(old, 1));
        backUp();
        assertEquals(2, increment(old, 2));
        restoreCluster();
        assertEquals(ApplyStatus.SESSION_EXPIRED, increment(old, 3));
        final long resumed = cluster.openSession("import");
        cluster.takeSnapshot(0);
        cluster.stop(0);
        cluster.launch(0);
        assertEquals(1, increment(resumed, 1), "a duplicate of what the backup holds");
        assertEquals(2, increment(resumed, 2));
        assertEquals(ApplyStatus.SESSION_EXPIRED, increment(old, 3));
    }

    @Test
    @Tag("full")
    void shouldGiveASingleNodeANewHistoryAtEachRestoreAndKeepItOverRestarts() throws IOException {
        create(1, 1);
        cluster.launchAlone(0);
        backUp();
        assertTrue(Files.readString(cluster.directory(0).resolve("log")).startsWith("cairn-log " + (FeatureLevel.CURRENT + 1) + " "),
            "older releases refuse this version");
        final Set<Long> ids = new HashSet<>();
        for (int history = 0; history < 3; history++) {
            cluster.put(1);
            final long id = History.of(cluster.takeSnapshot(0));
            assertTrue(ids.add(id));
            cluster.stop(0);
            cluster.launchAlone(0);
            assertEquals(id, History.of(cluster.takeSnapshot(0)));
            restore();
            cluster.launchAlone(0);
        }
    }

    @Test
    void shouldRaiseTheLevelOnlyWhenLearnersHaveItTooAndKeepOpenSessions() {
        create(3, 4);
        restartAt(3, FeatureLevel.BASE);
        restartAt(2, FeatureLevel.BASE);
        restartAt(1, FeatureLevel.BASE);
        cluster.launch(0);
        cluster.lead(0);
        cluster.awaitSettled();
        cluster.change(MemberChange.ADD_LEARNER, 3);
        final long plain = cluster.openSession("");
        assertTrue(plain <= cluster.status(0).lastIndex(), "older members take the index for the id");
        assertEquals(1, increment(plain, 1));
        cluster.advertise(1, FeatureLevel.CURRENT);
        cluster.advertise(2, FeatureLevel.CURRENT);
        cluster.driveFor(2_000);
        assertEquals(FeatureLevel.BASE, level());

        restartAt(3, FeatureLevel.CURRENT);
        cluster.driveUntil("the level is raised", () -> level() == FeatureLevel.CURRENT);
        assertEquals(1, increment(plain, 1));
        assertEquals(2, increment(plain, 2));
        final long tied = cluster.openSession("");
        assertTrue(tied > cluster.status(0).lastIndex());
        cluster.awaitEqualStates();

        cluster.stop(cluster.leader());
        assertEquals(FeatureLevel.CURRENT, level());
        assertEquals(3, increment(tied, 1));
    }

    @Test
    void shouldReportItsStatusInTheConfigurationFormatOfOlderClients() {
        create(1, 1);
        cluster.launch(0);
        cluster.put(1);
        final MemberStatus status = cluster.status(0);
        final byte[] reply = AdminCodec.encode(new AdminReply(0, status, 0, 0, ""));
        final byte[] base = ConfigurationCodec.encode(status.configuration().withFeatureLevel(FeatureLevel.BASE));
        assertEquals(4, base[0]);
        assertTrue(HexFormat.of().formatHex(reply).contains(HexFormat.of().formatHex(base)));
        assertEquals(FeatureLevel.CURRENT, AdminCodec.decodeReply(reply).status().configuration().featureLevel());
    }

    @Test
    void shouldSendNothingToAMemberThatReturnsWithAnOlderRelease() {
        create(3, 3);
        for (int id = 0; id < 3; id++) {
            cluster.launch(id);
        }
        cluster.lead(0);
        cluster.awaitSettled();
        cluster.advertise(2, FeatureLevel.BASE);
        cluster.driveUntil("the leader names it", () -> cluster.status(0).notice().startsWith("member 2 runs a release that is too old"));
        cluster.put(3);
        cluster.driveFor(500);
        assertNotEquals(cluster.status(0).lastIndex(), cluster.status(2).lastIndex());
        cluster.advertise(2, FeatureLevel.CURRENT);
        cluster.awaitEqualStates();
    }
}

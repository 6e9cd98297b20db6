package io.cairn.engine.client;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.ApplyStatus;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Remote clients that keep running while their cluster is restored. */
@Tag("full")
@Timeout(120)
final class SurvivingClientTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private final Members members = new Members();

    private void launch(final int count) {
        members.cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, count);
        members.leader();
    }

    @AfterEach
    void close() {
        members.close();
    }

    private CairnClientContext context() {
        return members.context().timeout(Duration.ofSeconds(60));
    }

    private void backUp() {
        members.engine(members.leader()).backup(dir.resolve("backup")).join();
    }

    private long restore() {
        members.stop(0);
        IoUtil.delete(members.directory(0).toFile(), false);
        new Backup(dir.resolve("backup")).restore(new EngineContext().dataDirectory(members.directory(0)).profile("small"), null);
        final long id = ClusterRecovery.examine(new EngineContext().dataDirectory(members.directory(0)).profile("small"), 0).accept();
        members.launch(0);
        return id;
    }

    @Test
    void shouldOpenANewSessionAndNotMistakeANewTableForALostOne() {
        launch(1);
        try (CairnClient client = CairnClient.connect(context()); KeyValueStore store = client.keyValueStore()) {
            assertEquals(1, store.increment(KEY, 1));
            backUp();
            assertEquals(2, store.increment(KEY, 1));
            final KeyValueTable lost = store.createTable("lost");
            final long before = client.historyId();
            final long after = restore();
            assertNotEquals(before, after);

            assertArrayEquals(new byte[]{'1'}, store.get(KEY));
            assertEquals(2, store.increment(KEY, 1));
            assertEquals(after, client.historyId());
            final KeyValueTable other = store.createTable("other");
            assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> lost.put(KEY, KEY)).status());
            assertNull(other.get(KEY));
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                assertArrayEquals(new byte[]{'2'}, rows.next().value());
            }
        }
    }

    @Test
    void shouldEndACommandInFlightAsUnknownAndNotRepeatIt() {
        // The leader must outlast its follower long enough to log the command.
        members.engine(engine -> engine.set("cluster.election.timeout.min", "3s").set("cluster.election.timeout.max", "4s"));
        launch(2);
        final UnsafeBuffer key = new UnsafeBuffer(KEY);
        try (CairnClient client = CairnClient.connect(context()); EmbeddedClient session = client.newSessionClient("import")) {
            backUp();
            final int leader = members.leader();
            members.stop(1 - leader);
            final long logged = members.counter(leader, EngineCounter.COMMANDS);
            session.increment(0, key, 0, 1, 1);
            Members.await(() -> members.counter(leader, EngineCounter.COMMANDS) > logged);
            members.stop(leader);
            restore();
            assertEquals(ReplyStatus.UNKNOWN, await(session));
            session.increment(0, key, 0, 1, 1);
            assertEquals(ApplyStatus.SESSION_EXPIRED, await(session));
            session.get(0, key, 0, 1);
            assertEquals(ApplyStatus.NOT_FOUND, await(session));
        }
    }

    @Test
    void shouldNotIterateOverAMemberOfAnotherHistoryThatIsPastTheMinimumIndex() {
        launch(1);
        try (Members other = new Members()) {
            other.cluster(cluster -> cluster.bootstrap(true)).launch(dir.resolve("other"), false, 1);
            try (KeyValueStore store = other.engine(other.leader()).keyValueStore()) {
                for (int i = 0; i < 200; i++) {
                    store.increment(KEY, 1);
                }
            }
            other.stop(0);
            final CairnClientContext both = new CairnClientContext().cluster(other.endpoint(0) + "," + members.endpoint(0));
            try (CairnClient client = CairnClient.connect(both.livenessTimeout(Duration.ofSeconds(60)));
                KeyValueStore store = client.keyValueStore()) {
                store.put(KEY, KEY);
                other.launch(0);
                other.leader();
                try (RowIterator rows = store.iterate(KeyRange.all())) {
                    assertArrayEquals(KEY, rows.next().value());
                }
            }
        }
    }

    private static int await(final EmbeddedClient client) {
        final int[] result = {0};
        Members.await(() -> client.poll((id, status, index, body, offset, length) -> result[0] = status, 1) > 0);
        return result[0];
    }
}

package io.cairn.engine.large;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.fsm.ApplyStatus;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node with a limit of 15 KiB becomes the first member of a cluster with one of 4 KiB. */
@Tag("full")
final class SingleNodeToClusterTest {
    private static final int MEMBERS_VALUE_BYTES_MAX = 4_096 - 1_280;

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private HandDrivenCluster cluster;

    @BeforeEach
    void create() {
        cluster = new HandDrivenCluster(dir, 1, 3);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void writeAlone(final Consumer<KeyValueStore> writes) {
        try (KeyValueStore store = cluster.set("wal.record.max", "15k").launchAlone(0).keyValueStore()) {
            writes.accept(store);
        }
        cluster.stop(0);
        cluster.set("wal.record.max", "4k");
    }

    private static WriteBatch longBatch(final String prefix) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, 5).forEach(i -> batch.put(bytes(prefix + i), new byte[MEMBERS_VALUE_BYTES_MAX]));
        return batch;
    }

    private void growAndCount(final long rows) {
        cluster.launch(0);
        cluster.leader();
        for (int id = 1; id < 3; id++) {
            cluster.launch(id);
            cluster.change(MemberChange.ADD, id);
            // The next leader must find out again what it cannot send.
            cluster.stop(0);
            cluster.launch(0);
            cluster.lead(0);
        }
        cluster.lead(2);
        cluster.put(bytes("last"), bytes(""));
        cluster.awaitEqualStates();
        try (KeyValueStore store = cluster.member(2).keyValueStore()) {
            final CompletableFuture<Long> count = store.countAsync();
            cluster.driveUntil("the count", count::isDone);
            assertEquals(rows + 1, count.join());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendASnapshotInPlaceOfCommitsThatMembersRefuse(final boolean hasOlderSnapshot) {
        writeAlone(store -> {
            store.write(longBatch("a"));
            if (hasOlderSnapshot) {
                cluster.takeSnapshot(0);
            }
            store.put(bytes("short"), bytes(""));
            store.write(longBatch("b"));
        });
        growAndCount(11);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseLongValuesUntilTheyAreDeleted(final boolean isInSnapshot) {
        writeAlone(store -> {
            store.put(bytes("a"), new byte[MEMBERS_VALUE_BYTES_MAX + 1]);
            store.createTable("photos").put(bytes("b"), new byte[9_000]);
            store.put(bytes("c"), new byte[MEMBERS_VALUE_BYTES_MAX]);
            if (isInSnapshot) {
                cluster.takeSnapshot(0);
            }
        });
        assertRefused("up to 2816 bytes, and the single node has 2 longer, up to 9000 bytes (table 'photos', key 0x62)");
        writeAlone(store -> assertTrue(store.delete(bytes("a")) && store.dropTable("photos")));
        growAndCount(1);
    }

    @Test
    void shouldRefuseARestoredLongValue() {
        writeAlone(store -> store.put(bytes("a"), new byte[9_000]));
        new Backup(dir.resolve("backup")).take(cluster.directory(0));
        IoUtil.delete(cluster.directory(0).toFile(), false);
        cluster.set("wal.record.max", "15k").restore(dir.resolve("backup"), 0);
        cluster.set("wal.record.max", "4k");
        assertRefused("or raise wal.record.max on every member");
        cluster.set("wal.record.max", "15k");
        growAndCount(1);
    }

    @Test
    void shouldRefuseToRecoverAMembersCheckpointThatHasTakenALongValue() {
        cluster.launch(0);
        cluster.put(1);
        EngineAccess.takeCheckpoint(cluster.member(0), cluster.directory(1), cluster::cycle);
        cluster.stop(0);
        try (KeyValueStore store = cluster.set("wal.record.max", "15k").launchAlone(1).keyValueStore()) {
            store.put(bytes("a"), new byte[9_000]);
        }
        cluster.kill(1, dir.resolve("image"));
        final String message = assertThrows(EngineException.class, () -> cluster.set("wal.record.max", "4k").recover(1)).getMessage();
        assertTrue(message.contains("split or delete them"), message);
    }

    @Test
    void shouldKeepAClustersLimitsInTheDirectoryOfItsOnlyMember() {
        Stream.of("wal.record.max", "wal.segment.size", "ingress.ring.size", "reply.ring.size").forEach(key -> cluster.set(key, "auto"));
        cluster.set("cluster.log.term", "auto").launch(0);
        cluster.put(1);
        cluster.stop(0);
        try (KeyValueStore store = cluster.launchAlone(0).keyValueStore()) {
            final byte[] longest = new byte[1_606_400];
            store.put(bytes("a"), longest);
            assertEquals(
                ApplyStatus.VALUE_TOO_LONG, assertThrows(KeyValueException.class, () -> store.put(bytes("a"), new byte[1_606_401])).status());
            final WriteBatch batch = new WriteBatch().put(bytes("a"), longest).put(bytes("b"), longest);
            assertEquals(ReplyStatus.TOO_LARGE, assertThrows(KeyValueException.class, () -> store.write(batch)).status());
        }
    }

    private void assertRefused(final String text) {
        final String message = assertThrows(EngineException.class, () -> cluster.launch(0)).getMessage();
        assertTrue(message.contains(text), message);
    }
}

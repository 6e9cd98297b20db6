package io.cairn.engine.damage;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.replication.PendingChange;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.ReleaseFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A cluster of one member serves what is left of its snapshot, however it has come to be alone. */
@Tag("full")
@Timeout(120)
final class SoleMemberLostPagesTest {
    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeReadsAfterItsPeerWasRemoved(final boolean isRemovalInSnapshot) throws IOException {
        try (HandDrivenCluster cluster = newCluster(2)) {
            cluster.launch(0);
            cluster.launch(1);
            cluster.lead(0);
            fill(cluster);
            cluster.change(MemberChange.REMOVE, 1);
            cluster.stop(1);
            if (isRemovalInSnapshot) {
                fill(cluster);
            }
            assertServesAfterDamage(cluster);
        }
    }

    @Test
    void shouldRefuseAMemberThatItCannotSendASnapshot() throws IOException {
        try (HandDrivenCluster cluster = newCluster(1)) {
            cluster.launch(0);
            fill(cluster);
            assertServesAfterDamage(cluster);
            cluster.launch(1);
            cluster.driveFor(2_000);

            final CompletableFuture<String> answer = new CompletableFuture<>();
            final List<PendingChange.Edit> edits = List.of(new PendingChange.Edit(MemberChange.ADD, 1, "127.0.0.1:20010"));
            EngineAccess.control(cluster.member(0)).changeMembership(new PendingChange(edits, true, (text, code) -> answer.complete(text)));
            cluster.driveUntil("the change is answered", answer::isDone);

            assertTrue(answer.join().contains("lost pages"), answer.join());
            assertEquals(1, cluster.status(0).configuration().membership().members());
        }
    }

    @Test
    void shouldKeepAPinnedVersionThatMeetsLostPages() throws IOException {
        try (Members members = new Members()) {
            members.engine(context -> context.set("snapshot.fallback", "false").set("log.trailing.entries", "0").set("snapshot.close.timeout", "0")
                .set("wal.segment.size", "64k").set("wal.record.max", "4k")).launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore remote = client.keyValueStore()) {
                IntStream.range(0, 150).forEach(i -> remote.put(bytes("key/" + i), new byte[900]));
                members.engine(0).compact().join();
                remote.put(bytes("logged"), bytes("value"));
            }
            members.stop(0);
            new ChainDamage(members.directory(0), 0).hitRoot(members.directory(0), "default");
            members.launch(0);
            try (CairnClient client = CairnClient.connect(members.context())) {
                for (final KeyValueStore store : List.of(client.keyValueStore(), members.engine(0).keyValueStore())) {
                    assertEquals(ReplyStatus.DAMAGED, assertThrows(KeyValueException.class, () -> store.get(bytes("key/1"))).status());
                    final KeyValueStore pinned = store.pin();
                    assertEquals(ReplyStatus.DAMAGED, assertThrows(KeyValueException.class, () -> pinned.get(bytes("key/1"))).status());
                    assertArrayEquals(bytes("value"), pinned.get(bytes("logged")));
                }
            }
        }
    }

    private HandDrivenCluster newCluster(final int founders) {
        return new HandDrivenCluster(dir, founders, 2)
            .set("snapshot.fallback", "false").set("log.trailing.entries", "0").set("snapshot.close.timeout", "0");
    }

    private static void fill(final HandDrivenCluster cluster) {
        IntStream.range(0, 150).forEach(i -> cluster.put(bytes("key/" + i), new byte[900]));
        final CompletableFuture<?> compacted = cluster.member(0).compact();
        cluster.driveUntil("the log is compacted", compacted::isDone);
        compacted.join();
    }

    private static void assertServesAfterDamage(final HandDrivenCluster cluster) throws IOException {
        cluster.put(bytes("logged"), bytes("value"));
        cluster.stop(0);
        new ChainDamage(cluster.directory(0), 0).hitRoot(cluster.directory(0), "default");
        cluster.launch(0);
        assertEquals(0, cluster.leader());
        try (KeyValueStore store = cluster.member(0).keyValueStore()) {
            assertArrayEquals(bytes("value"), store.get(bytes("logged")));
            assertEquals(ReplyStatus.DAMAGED, assertThrows(KeyValueException.class, () -> store.get(bytes("key/1"))).status());
        }
    }
}

package io.cairn.engine.cluster.membership;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Role;
import org.agrona.IoUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Members 1 and 2 were replaced by 3 and 4. Member 0 then loses its snapshots, which held its only record of that change. */
final class LostConfigurationTest {
    @TempDir(factory = MemoryDirectory.class)
    private Path dir;
    private HandDrivenCluster cluster;
    private Membership current;

    @BeforeEach
    void replaceMembersAndLoseSnapshots() {
        cluster = new HandDrivenCluster(dir, 3, 5).set("log.trailing.entries", "0").set("snapshot.fallback", "false");
        for (int id = 0; id < 3; id++) {
            cluster.launch(id);
        }
        cluster.lead(0);
        for (int removed = 1; removed <= 2; removed++) {
            cluster.launch(removed + 2);
            cluster.put(10);
            cluster.stop(removed);
            cluster.replace(removed + 2, removed);
        }
        current = cluster.status(0).configuration().membership();
        final long changedIndex = cluster.member(0).appendedIndex();
        cluster.put(1_000);
        final CompletableFuture<?> compacted = cluster.member(0).compact();
        cluster.driveUntil("the log is compacted", () -> compacted.isDone() && cluster.member(0).firstIndex() > changedIndex);
        cluster.awaitEqualStates();
        cluster.stop(0);
        IoUtil.delete(cluster.directory(0).resolve("snapshots").toFile(), false);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    @Tag("full")
    void shouldNotBeElectedByRemovedMembers() {
        cluster.stop(3);
        cluster.stop(4);
        final StorageEngine member = cluster.launch(0);
        cluster.launch(1);
        cluster.launch(2);
        final long lastIndex = member.appendedIndex();

        cluster.driveFor(20_000);

        assertEquals(Role.FOLLOWER, cluster.status(0).role());
        assertEquals(lastIndex, member.appendedIndex());
    }

    @Test
    void shouldTakeTheMembersFromTheSnapshotThatItReceives() {
        cluster.leader();
        assertTrue(cluster.launch(0).warnings().toString().contains("requesting a snapshot"));

        cluster.awaitEqualStates();
        cluster.lead(0);
        cluster.put(10);

        assertEquals(current.toString(), cluster.status(0).configuration().membership().toString());
    }
}

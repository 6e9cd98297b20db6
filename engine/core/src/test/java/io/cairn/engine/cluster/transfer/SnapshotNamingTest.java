package io.cairn.engine.cluster.transfer;

import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.raft.Membership;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A member cannot receive a snapshot under the name of its own, so no two members may use the same time in a name. */
final class SnapshotNamingTest {
    private static final int MEMBERS = 3;

    @Test
    void shouldNameASnapshotWithATimeThatBelongsToItsMember(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, MEMBERS, MEMBERS)) {
            IntStream.range(0, MEMBERS).forEach(cluster::launch);
            cluster.put(1);
            cluster.awaitEqualStates();
            for (int id = 0; id < MEMBERS; id++) {
                assertEquals(id, cluster.takeSnapshot(id).createdMs() % Membership.MEMBERS_MAX);
            }
        }
    }
}

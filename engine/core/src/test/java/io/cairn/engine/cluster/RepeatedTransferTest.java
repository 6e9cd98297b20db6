package io.cairn.engine.cluster;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.raft.Proposal;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** An operator's script repeats a transfer of leadership to a member that has just stopped. Time is virtual. */
@Tag("full")
final class RepeatedTransferTest {
    @Test
    void shouldRefuseTheTransferOnceTheMemberIsSilentAndTakeWritesAgain(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            IntStream.range(0, 3).forEach(cluster::launch);
            cluster.put(1);
            cluster.awaitEqualStates();
            final int leader = cluster.leader();
            final int stopped = (leader + 1) % 3;
            final MemberControl control = EngineAccess.control(cluster.member(leader));
            cluster.stop(stopped);
            assertEquals(Proposal.ACCEPTED, control.transferLeadership(stopped));

            for (int i = 0; i < 40; i++) {
                cluster.driveFor(50);
                control.transferLeadership(stopped);
            }

            assertEquals(Proposal.NOT_HEARD, control.transferLeadership(stopped));
            cluster.put(1);
            assertEquals(leader, cluster.leader());
        }
    }
}

package io.cairn.engine.space;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.VolumeRig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The state outgrows one follower's volume, while the others keep the whole log. So nothing obliges the leader to send it a snapshot. */
@Tag("full")
final class OutgrownFollowerTest {
    private static final int KEYS = 2_000;

    private final VolumeRig rig = new VolumeRig(3, 1L << 30).set("log.trailing.entries", "1000000").set("log.trailing.bytes.max", "512m")
        .set("snapshot.trigger.idle", "200ms").set("snapshot.rate", "0");
    private int leader;
    private int small;

    @BeforeEach
    void outgrowAFollower() {
        leader = rig.launch().leader();
        small = (leader + 1) % 3;
        rig.disks[small].capacityBytes(1_700_000);
        rig.load(KEYS);
        rig.driveFor(3_000);
        assertTrue(rig.members[small].appliedIndex() < KEYS, rig::describe);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void shouldCatchUpByASnapshotOnceTheOthersHaveDeletedMostRows() {
        final int[] next = {0};
        assertEquals(ReplyStatus.OK, rig.write(KEYS - 20, () -> next[0]++, true));
        rig.verify();
        assertEquals(1, rig.members[leader].firstIndex(), "the leader still has the entries that the follower lacked");
    }

    @Test
    void shouldGetNoSnapshotThatCannotFitAndCatchUpByTheLogOnceSpaceIsAdded() {
        rig.await(rig.members[leader].takeSnapshot());
        rig.driveFor(3_000);
        assertEquals(0, EngineInternals.pipeline(rig.members[leader]).counts().snapshotBytesSent.get());
        rig.disks[small].capacityBytes(1L << 30);
        rig.verify();
    }
}

package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.VolumeRig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The log that a leader keeps for a member behind a slow link. */
@Tag("full")
final class CatchUpLogTest {
    private static final int KEYS = 50;
    private static final long LARGE_BYTES = 1L << 30;

    private VolumeRig rig;
    private int leader;
    private int slow;

    private void launch(final long capacityBytes) {
        rig = new VolumeRig(3, capacityBytes).set("cluster.election.timeout.min", "2s").set("cluster.election.timeout.max", "4s")
            .set("cluster.heartbeat", "500ms").launch();
        leader = rig.leader();
        slow = (leader + 1) % 3;
        rig.load(KEYS);
        rig.verify();
        rig.network.limit(slow, 5_000, () -> rig.nowNs);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void shouldKeepTheLogForAsLongAsAMemberAdvances() {
        launch(LARGE_BYTES);
        fallBehind();
        expectLongCatchUp();
    }

    @Test
    void shouldKeepTheLogThroughATransferAndTheCatchUpAfterIt() {
        launch(LARGE_BYTES);
        rig.stop(slow);
        writeAndCompact(600);
        rig.launch(slow);
        assertFalse(isLogKept(), "a member that stopped when it was up to date has only the trailing log");
        rig.driveUntil("a transfer begins", () -> EngineAccess.isReceivingSnapshot(rig.members[slow]));
        rig.network.cut(slow, true);
        writeAndCompact(800);
        rig.network.cut(slow, false);
        rig.driveUntil("the snapshot is installed", this::isLogKept);
        expectLongCatchUp();
    }

    @Test
    void shouldKeepTheLogThroughAnOutageButNotForAMemberThatHasStopped() {
        launch(LARGE_BYTES);
        fallBehind();
        pass(40);
        rig.network.cut(slow, true);
        pass(50);
        assertTrue(isLogKept());
        pass(12);
        assertFalse(isLogKept());
    }

    @Test
    void shouldGiveUpTheLogRatherThanRefuseAWrite() {
        launch(3 << 20);
        rig.check = () -> assertFalse(rig.isFull(leader), rig::describe);
        fallBehind();
        pass(15);
        assertTrue(isLogKept());
        rig.overwrite(3_000, KEYS);
        assertEquals(leader, rig.leader());
        rig.network.limit(slow, 0, null);
        rig.verify();
    }

    private void fallBehind() {
        rig.overwrite(KEYS, KEYS);
        pass(3);
        writeAndCompact(800);
    }

    private void expectLongCatchUp() {
        for (int second = 0; second < 80; second++) {
            pass(1);
            assertTrue(isLogKept(), rig::describe);
        }
        final long index = rig.members[slow].appendedIndex();
        rig.network.limit(slow, 0, null);
        rig.verify();
        rig.driveUntil("the log that was kept is deleted", () -> rig.members[leader].firstIndex() > index + 1);
    }

    private void writeAndCompact(final int count) {
        rig.overwrite(count, KEYS);
        rig.await(rig.members[leader].takeSnapshot());
        pass(1);
    }

    private void pass(final int seconds) {
        for (int i = 0; i < 100 * seconds; i++) {
            rig.nowNs += 9_000_000;
            rig.cycle();
        }
    }

    private boolean isLogKept() {
        return rig.members[leader].firstIndex() <= rig.members[slow].appendedIndex() + 1;
    }
}

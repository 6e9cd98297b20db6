package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.VolumeRig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member behind a slow link lacks 6 MB of the log, which would take it a minute. Time is virtual. */
@Tag("full")
final class CheaperCatchUpTest {
    private static final int WRITES = 6_500;
    private static final int FEW_KEYS = 20;

    private VolumeRig rig;
    private int leader;
    private int slow;
    private boolean isReceiving;
    private int transferCount;

    private void fallBehind(final int keys, final String trailingBytes) {
        rig = new VolumeRig(3, 1L << 30).set("log.trailing.bytes.max", trailingBytes).set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0")
            .launch();
        leader = rig.leader();
        slow = (leader + 1) % 3;
        rig.load(keys);
        rig.verify();
        rig.check = () -> {
            final boolean wasReceiving = isReceiving;
            isReceiving = EngineAccess.isReceivingSnapshot(rig.members[slow]);
            transferCount += isReceiving && !wasReceiving ? 1 : 0;
        };
        rig.network.limit(slow, 20_000, () -> rig.nowNs);
        rig.overwrite(WRITES, keys);
        rig.network.limit(slow, 100_000, () -> rig.nowNs);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void shouldSendASmallStateOnceWritesWaitForTheMember() {
        fallBehind(FEW_KEYS, "64m");
        rig.driveFor(4_000);
        assertEquals(0, transferCount, "the member is within the trailing log, and nobody waits for it");

        rig.stop((leader + 2) % 3);
        final long startMs = rig.timeMs();
        rig.overwrite(1, FEW_KEYS);
        final long waitedMs = rig.timeMs() - startMs;
        assertTrue(waitedMs < 10_000, "the entries in flight take 5 s, and the write took " + waitedMs + " ms");
        assertEquals(1, transferCount);
    }

    @Test
    void shouldSendASmallStateRatherThanKeepALongLog() {
        fallBehind(FEW_KEYS, "128k");
        rig.driveFor(8_000);
        assertTrue(rig.members[slow].appliedIndex() > WRITES / 2);
        assertTrue(rig.members[leader].firstIndex() > WRITES / 2);
        rig.verify();
        assertEquals(1, transferCount);
    }

    @Test
    void shouldSendTheLogIfTheStateIsLarge() {
        fallBehind(1_500, "128k");
        rig.driveFor(4_000);
        assertEquals(0, transferCount);
    }

    @Test
    void shouldSendTheLogToAFastMemberThatWasAway() {
        fallBehind(FEW_KEYS, "64m");
        rig.stop(slow);
        final Runnable countTransfers = rig.check;
        rig.check = () -> { };
        rig.driveFor(3_000);
        rig.network.limit(slow, 0, null);
        rig.launch(slow);
        rig.check = countTransfers;
        rig.stop((leader + 2) % 3);
        rig.overwrite(1, FEW_KEYS);
        assertEquals(0, transferCount);
    }
}

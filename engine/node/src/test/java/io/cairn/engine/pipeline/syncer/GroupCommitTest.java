package io.cairn.engine.pipeline.syncer;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class GroupCommitTest {
    private static final long WAIT_MAX_NS = 400;
    private static final long FORCE_NS = 150;

    private int blockedCallers;
    private final GroupCommit gathering = new GroupCommit(WAIT_MAX_NS, () -> blockedCallers);
    private long nowNs = Long.MAX_VALUE - 1_000;

    @Test
    void shouldForceAtOnceWhenNothingWasForcedYet() {
        assertTrue(gathering.isSyncDue(1, nowNs));
    }

    @Test
    void shouldNeverKeepASingleCallerWaiting() {
        for (int command = 0; command < 100; command++) {
            force(1);
            assertTrue(gathering.isSyncDue(1, nowNs));
        }
    }

    @Test
    void shouldWaitForAsManyAsTheLastForceCovered() {
        force(4);
        assertFalse(gathering.isSyncDue(3, nowNs));
        assertTrue(gathering.isSyncDue(4, nowNs));
    }

    @Test
    void shouldForceWhoeverThereIsWhenTheTimeIsOver() {
        force(4);
        final long begunNs = nowNs - FORCE_NS;
        assertFalse(gathering.isSyncDue(1, begunNs + WAIT_MAX_NS - 1));
        assertTrue(gathering.isSyncDue(1, begunNs + WAIT_MAX_NS));
    }

    @Test
    void shouldNotWaitMuchLongerThanAQuickDeviceTakes() {
        final long quickNs = FORCE_NS / 10;
        gathering.onSynced(nowNs, nowNs + quickNs, 4);
        assertFalse(gathering.isSyncDue(1, nowNs + 3 * quickNs - 1));
        assertTrue(gathering.isSyncDue(1, nowNs + 3 * quickNs));
    }

    @Test
    void shouldNotTakeAnOutlierForWhatAForceTakes() {
        final GroupCommit unbounded = new GroupCommit(Long.MAX_VALUE, () -> 0);
        unbounded.onSynced(nowNs, nowNs + FORCE_NS, 4);
        unbounded.onSynced(nowNs, nowNs + 1_000 * FORCE_NS, 4);
        assertTrue(unbounded.isSyncDue(1, nowNs + 4 * FORCE_NS));
    }

    @Test
    void shouldForceAtOnceWhereItIsOff() {
        final GroupCommit off = new GroupCommit(0, () -> 100);
        off.onSynced(nowNs, nowNs + FORCE_NS, 100);
        assertTrue(off.isSyncDue(1, nowNs + FORCE_NS));
    }

    @Test
    void shouldNotHoldBackAGroupThatQueuedUpDuringTheForce() {
        force(30);
        assertTrue(gathering.isSyncDue(12, nowNs));
        force(30);
        assertFalse(gathering.isSyncDue(1, nowNs));
        assertFalse(gathering.isSyncDue(12, nowNs), "these are callers that return one by one");
    }

    @Test
    void shouldAppendABacklogFirstForAtMostTheTimeOfAForce() {
        force(256);
        assertFalse(gathering.isSyncDue(256, nowNs));
        assertFalse(gathering.isSyncDue(512, nowNs));
        assertTrue(gathering.isSyncDue(520, nowNs));
        force(520);
        assertFalse(gathering.isSyncDue(256, nowNs));
        assertTrue(gathering.isSyncDue(512, nowNs + FORCE_NS));
    }

    @Test
    void shouldJoinTwoGroupsOfCallersThatTakeTurns() {
        blockedCallers = 16;
        force(8);
        assertFalse(gathering.isSyncDue(8, nowNs));
        assertFalse(gathering.isSyncDue(15, nowNs));
        assertTrue(gathering.isSyncDue(16, nowNs));
    }

    @Test
    void shouldStopWaitingForCallersThatHaveReturned() {
        blockedCallers = 16;
        force(8);
        assertFalse(gathering.isSyncDue(8, nowNs));
        blockedCallers = 8;
        assertTrue(gathering.isSyncDue(8, nowNs));
    }

    @Test
    void shouldWaitForADescheduledCallerNoLongerThanAnFsyncOrTheSetting() {
        blockedCallers = 2;
        force(1);
        assertFalse(gathering.isSyncDue(1, nowNs + FORCE_NS - 1));
        assertTrue(gathering.isSyncDue(1, nowNs + FORCE_NS));

        final GroupCommit slow = new GroupCommit(WAIT_MAX_NS, () -> 2);
        slow.onSynced(nowNs - 10 * WAIT_MAX_NS, nowNs, 1);
        assertFalse(slow.isSyncDue(1, nowNs + WAIT_MAX_NS - 1));
        assertTrue(slow.isSyncDue(1, nowNs + WAIT_MAX_NS));
    }

    private void force(final int entries) {
        gathering.onSynced(nowNs, nowNs + FORCE_NS, entries);
        nowNs += FORCE_NS;
    }
}

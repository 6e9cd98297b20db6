package io.cairn.snapshot;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

@SuppressWarnings("deprecation") // Released programs still use it.
final class SnapshotPolicyTest {
    private static final long SECOND = 1_000_000_000L;

    private static SnapshotPolicy.Settings off() {
        return new SnapshotPolicy.Settings().entries(0).bytes(0).ratioPercent(0).intervalNs(0);
    }

    @Test
    void shouldNeverFireWhenEverythingIsOff() {
        final SnapshotPolicy policy = new SnapshotPolicy(off(), 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE));
    }

    @Test
    void shouldFireOnEntriesWhenEnoughWereApplied() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().entries(100), 0);
        policy.restored(50, 0, 0, 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(149, 1L << 40, 0));
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(150, 0, 0));
    }

    @Test
    void shouldFireOnBytesWhenTheLogGrewEnough() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().bytes(1000), 0);
        policy.restored(1, 5000, 0, 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(2, 5999, 0));
        assertEquals(SnapshotPolicy.Trigger.BYTES, policy.evaluate(2, 6000, 0));
    }

    @Test
    void shouldFireOnRatioWhenTheLogOutgrewTheLastSnapshotAndTheFloor() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().ratioPercent(200).ratioFloorBytes(100), 0);
        policy.restored(1, 0, 1000, 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(2, 1999, 0));
        assertEquals(SnapshotPolicy.Trigger.RATIO, policy.evaluate(2, 2000, 0));
        policy.restored(1, 0, 10, 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(2, 99, 0));
        assertEquals(SnapshotPolicy.Trigger.RATIO, policy.evaluate(2, 100, 0));
    }

    @Test
    void shouldCountTheIntervalFromBeforeTheStart() {
        final long nowNs = 5 * SECOND;
        final SnapshotPolicy policy = new SnapshotPolicy(off().intervalNs(10 * SECOND), nowNs);
        policy.restored(1, 0, 0, nowNs);
        policy.countsSince(1_000_000, 1_007_000, nowNs);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(2, 0, nowNs + 3 * SECOND - 1));
        assertEquals(SnapshotPolicy.Trigger.TIME, policy.evaluate(2, 0, nowNs + 3 * SECOND));
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(1, 0, nowNs + 3 * SECOND), "nothing was applied since");
    }

    @Test
    void shouldBeDueWhereTheLastSnapshotIsOldOrOfTheFuture() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().intervalNs(10 * SECOND), 0);
        policy.countsSince(1_000_001, 1_000_000, SECOND);
        assertEquals(SnapshotPolicy.Trigger.TIME, policy.evaluate(1, 0, SECOND));
        policy.published(1, 0, 0, 2 * SECOND);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(2, 0, 12 * SECOND - 1));
        policy.countsSince(0, Long.MAX_VALUE, 2 * SECOND);
        assertEquals(SnapshotPolicy.Trigger.TIME, policy.evaluate(2, 0, 2 * SECOND));
    }

    @Test
    void shouldFireOnTimeWhenSomethingWasApplied() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().intervalNs(10 * SECOND), 0);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(0, 0, 100 * SECOND));
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(1, 0, 10 * SECOND - 1));
        assertEquals(SnapshotPolicy.Trigger.TIME, policy.evaluate(1, 0, 10 * SECOND));
        policy.published(1, 0, 0, 10 * SECOND);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(1, 0, 100 * SECOND));
        assertEquals(SnapshotPolicy.Trigger.TIME, policy.evaluate(2, 0, 20 * SECOND));
    }

    @Test
    void shouldFireOnDemandWhenThereIsSomethingNew() {
        final SnapshotPolicy policy = new SnapshotPolicy(off(), 0);
        policy.restored(7, 0, 0, 0);
        policy.demand();
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(7, 0, 0));
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(8, 0, 0), "a demand with nothing new is forgotten");
        policy.demand();
        assertEquals(SnapshotPolicy.Trigger.ON_DEMAND, policy.evaluate(8, 0, 0));
    }

    @Test
    void shouldFireNothingWhileOneIsInProgressAndKeepADemandForAfterwards() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().entries(1), 0);
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(1, 0, 0));
        policy.begun();
        policy.demand();
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(100, 0, 0));
        policy.published(1, 0, 0, 0);
        assertEquals(SnapshotPolicy.Trigger.ON_DEMAND, policy.evaluate(100, 0, 0));
    }

    @Test
    void shouldBackOffTwiceAsLongWhenSnapshotsKeepFailing() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().entries(1).backOffMinNs(SECOND).backOffMaxNs(3 * SECOND), 0);
        policy.begun();
        policy.failed(0);
        assertEquals(1, policy.failures());
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(5, 0, SECOND - 1));
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(5, 0, SECOND));
        policy.begun();
        policy.failed(10 * SECOND);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(5, 0, 12 * SECOND - 1));
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(5, 0, 12 * SECOND));
        policy.begun();
        policy.failed(20 * SECOND);
        assertEquals(SnapshotPolicy.Trigger.NONE, policy.evaluate(5, 0, 23 * SECOND - 1), "bounded by the longest");
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(5, 0, 23 * SECOND));
        policy.begun();
        policy.failed(30 * SECOND);
        policy.demand();
        assertEquals(SnapshotPolicy.Trigger.ON_DEMAND, policy.evaluate(5, 0, 30 * SECOND), "a demand does not wait");
        policy.begun();
        policy.published(5, 0, 0, 31 * SECOND);
        assertEquals(0, policy.failures());
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(6, 0, 31 * SECOND));
    }

    @Test
    void shouldNotBackOffWhenCancelled() {
        final SnapshotPolicy policy = new SnapshotPolicy(off().entries(1), 0);
        policy.begun();
        policy.cancelled();
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, policy.evaluate(1, 0, 0));
    }

    @Test
    void shouldNameTheValueWhenASettingIsWrong() {
        assertEquals("snapshot entries=-1 is negative: give 0 to switch it off",
            assertThrows(IllegalArgumentException.class, () -> new SnapshotPolicy(off().entries(-1), 0)).getMessage());
        assertThrows(IllegalArgumentException.class, () -> new SnapshotPolicy(off().backOffMinNs(2).backOffMaxNs(1), 0));
    }

    @Test
    void shouldRetryWithinSecondsWhileChangedPagesFillTheCache() {
        final long secondNs = 1_000_000_000L;
        final SnapshotPolicy failing = new SnapshotPolicy(new SnapshotPolicy.Settings().entries(1), 0);
        for (int i = 0; i < 20; i++) {
            failing.begun();
            failing.failed(0);
        }
        assertEquals(SnapshotPolicy.Trigger.NONE, failing.evaluate(10, 0, 60 * secondNs));

        failing.dirty(true);
        assertEquals(SnapshotPolicy.Trigger.NONE, failing.evaluate(10, 0, 3 * secondNs));
        assertEquals(SnapshotPolicy.Trigger.ENTRIES, failing.evaluate(10, 0, 4 * secondNs));
    }
}

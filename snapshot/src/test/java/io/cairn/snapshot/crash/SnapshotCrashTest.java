package io.cairn.snapshot.crash;

import io.cairn.snapshot.crash.SnapshotRun.Step;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.Set;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Every operation of the snapshot store, crashed at every operation of the disk.
 */
@Tag("background")
final class SnapshotCrashTest {
    @AfterAll
    static void report() {
        System.out.println("snapshot crash states opened and judged: " + SnapshotRun.STATES.get());
    }

    @Test
    void shouldRestoreWhatWasPublishedWhenPowerFailsAmidFullSnapshots() {
        final SnapshotRun run = new SnapshotRun("full", 1, 2, 0, 3);
        for (int i = 0; i < 4; i++) {
            run.change(30).take(false).work();
        }
        run.crash(true).change(10).take(false).work().close();
    }

    @Test
    @Tag("full")
    void shouldRestoreWhatWasPublishedWhenPowerFailsAmidFormatTwoAndItsUpgrade() {
        final SnapshotRun run = new SnapshotRun("upgrade", 2, 2, 3, 2);
        for (int i = 0; i < 6; i++) {
            run.change(6).take(true).work();
        }
        run.crash(true).format(3).change(10).take(true).crash(false).change(5).take(true).work().close();
    }

    @Test
    @Tag("full")
    void shouldRestoreWhatWasPublishedWhenPowerFailsAmidCleaning() {
        final SnapshotRun run = new SnapshotRun("cleaning", 19, 2, 3, 3, 200).take(false);
        for (int i = 0; i < 8; i++) {
            run.change(5).take(true).work();
        }
        run.crash(true).compact(0).change(1).take(true).work();
        assertEquals(Set.of(Step.values()), run.reached());
        assertNotEquals(0, run.store().releasableIndex());
        run.close();
    }

    @Test
    @Tag("full")
    void shouldRestoreWhatWasPublishedWhenPowerFailsAmidACompactionThatSnapshotsInterrupt() {
        final SnapshotRun run = new SnapshotRun("compaction", 5, 2, 8, 3, 300).take(true).change(2).take(true).compact(3);
        assertTrue(run.store().upkeep().isRewriting());
        run.change(3).take(true).work();
        assertTrue(run.store().upkeep().isCompacted());
        assertTrue(run.reached().containsAll(Set.of(Step.COMPACTION_STEP, Step.PART)), run.reached()::toString);
        run.crash(true).change(10).take(true).work().close();
    }

    @Test
    @Tag("full")
    void shouldLeaveNothingWhenASnapshotIsCancelled() {
        final SnapshotRun run = new SnapshotRun("cancel", 4, 2, 8, 3).change(5).take(true);
        for (int steps = 0; steps < 8; steps++) {
            run.change(4).cancel(steps);
        }
        run.take(true).work().close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("full")
    void shouldHoldThroughAnySequenceWhenPowerFails(final long seed) {
        final SnapshotRun run = new SnapshotRun("anything", seed, 2 + (int)(seed % 2), (int)(seed % 5), seed % 3 == 0 ? 2 : 3).change(5).take(true);
        for (int i = 0; i < 12; i++) {
            final int choice = run.random().nextInt(10);
            if (choice < 5) {
                run.change(1 + run.random().nextInt(30)).take(run.random().nextInt(5) != 0);
            } else if (choice < 7) {
                run.work();
            } else if (choice < 8) {
                run.compact(run.random().nextInt(20));
            } else if (choice < 9) {
                run.crash(run.random().nextBoolean());
            } else {
                run.change(3).cancel(run.random().nextInt(8));
            }
        }
        run.close();
    }

    static LongStream seeds() {
        final long first = Long.getLong("cairn.crash.first", 100);
        return LongStream.range(first, first + Integer.getInteger("cairn.crash.runs", 5));
    }
}

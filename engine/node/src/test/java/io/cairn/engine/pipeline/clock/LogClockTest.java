package io.cairn.engine.pipeline.clock;

import io.cairn.engine.storage.ClockFile;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Log time against time that has really passed, whatever the wall clock says.
 */
final class LogClockTest {
    private static final long START_MS = 1_700_000_000_000L;
    private static final long HOUR_MS = 3_600_000L;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final long NS_PER_MS = 1_000_000L;

    private long nowNs = 77;

    private long after(final LogClock clock, final long passedMs, final long wallMs) {
        nowNs += passedMs * NS_PER_MS;
        return clock.update(wallMs, nowNs, false);
    }

    private static LogClock single(final long lastMs, final long offsetMs) {
        return new LogClock(lastMs, offsetMs, false);
    }

    private static LogClock member(final long lastMs, final long offsetMs) {
        return new LogClock(lastMs, offsetMs, true);
    }

    private static void assertNear(final long expectedMs, final long foundMs, final long byMs) {
        assertTrue(Math.abs(foundMs - expectedMs) <= byMs, "off by " + (foundMs - expectedMs));
    }

    @Test
    void shouldNotBeSetBackByOldEntriesAfterARestartWithoutAnOffset() {
        final LogClock clock = new LogClock(START_MS, ClockFile.UNKNOWN, true);
        clock.update(START_MS, nowNs, false);
        assertEquals(START_MS + 5_000, clock.update(START_MS + 5_000, nowNs + 5_000 * NS_PER_MS, false));
        clock.onEntry(START_MS + 10, false);
        clock.onSnapshotInstalled(START_MS + 20);
        assertEquals(START_MS + 5_000, clock.timestampMs());

        clock.markUnknown();
        clock.onEntry(START_MS - HOUR_MS, false);
        assertEquals(START_MS - HOUR_MS, clock.timestampMs());
    }

    @Test
    void shouldTellWhenTheNextMillisecondBeginsWhicheverWayItSlews() {
        final SplittableRandom random = new SplittableRandom(1);
        final LogClock clock = single(0, 0);
        clock.update(START_MS, nowNs, true);
        for (int i = 0; i < 1_000; i++) {
            final long wallMs = START_MS + (random.nextBoolean() ? HOUR_MS : -HOUR_MS);
            nowNs += random.nextLong(NS_PER_MS);
            final long beforeMs = clock.update(wallMs, nowNs, true);
            nowNs += clock.untilNextMsNs();
            assertEquals(beforeMs + 1, clock.update(wallMs, nowNs, true));
            assertTrue(clock.untilNextMsNs() > NS_PER_MS - 2_000, "it was more than two microseconds late");
        }
    }

    @Test
    void shouldGoOnAtThePaceOfRealTimeWhenTheWallClockSteps() {
        final SplittableRandom random = new SplittableRandom(3);
        final LogClock clock = single(0, ClockFile.UNKNOWN);
        final long first = after(clock, 0, START_MS);
        long passedMs = 0;
        long offsetMs = 0;
        long before = first;
        for (int i = 0; i < 100_000; i++) {
            offsetMs = i % 1_000 == 0 ? random.nextLong(-400 * DAY_MS, 400 * DAY_MS) : offsetMs;
            final long stepMs = random.nextInt(100);
            passedMs += stepMs;
            final long now = after(clock, stepMs, START_MS + passedMs + offsetMs);
            assertTrue(now >= before, "it went back");
            assertTrue(Math.abs(now - first - passedMs) <= passedMs / LogClock.CORRECTION + 1, "off by " + (now - first - passedMs));
            before = now;
        }
    }

    @Test
    void shouldComeBackToTheWallClockByAThousandthOfTheTimeThatPasses() {
        final LogClock clock = single(0, ClockFile.UNKNOWN);
        after(clock, 0, START_MS);
        assertEquals(-60_000, after(clock, 0, START_MS + 60_000) - START_MS - 60_000);
        long passedMs = 0;
        while (passedMs < 59_000_000) {
            passedMs += 1_000;
            after(clock, 1_000, START_MS + 60_000 + passedMs);
        }
        assertEquals(-1_000, clock.offsetMs());
        for (int i = 0; i < 2_000; i++) {
            passedMs += 1_000;
            after(clock, 1_000, START_MS + 60_000 + passedMs);
        }
        assertEquals(0, clock.offsetMs());
    }

    @Test
    void shouldCountTheTimeThatANodeWasOffForWhateverItsClockIsWrongBy() {
        assertEquals(START_MS + 3 * HOUR_MS, after(single(START_MS, ClockFile.UNKNOWN), 0, START_MS + 3 * HOUR_MS));
        final LogClock clock = single(0, ClockFile.UNKNOWN);
        after(clock, 0, START_MS + DAY_MS);
        final long last = after(clock, 1_000, START_MS + 1_000);
        assertNear(START_MS + DAY_MS + 1_000, last, 1);
        assertEquals(last + 3 * HOUR_MS, after(single(last, clock.offsetMs()), 0, START_MS + 1_000 + 3 * HOUR_MS));
    }

    @Test
    void shouldNotGoBehindTheLogWhenTheWallClockIsSetBackWhileTheNodeIsOff() {
        final LogClock clock = single(START_MS + 400 * DAY_MS, ClockFile.UNKNOWN);
        assertEquals(START_MS + 400 * DAY_MS, after(clock, 0, START_MS));
        assertNear(START_MS + 400 * DAY_MS + 2_000, after(clock, 2_000, START_MS + 2_000), 2);
    }

    @Test
    void shouldLeadWithTheTimeOfTheLeaderBeforeAndNotWithItsOwnWallClock() {
        final LogClock clock = member(0, ClockFile.UNKNOWN);
        after(clock, 0, START_MS + DAY_MS);
        clock.onEntry(START_MS, true);
        after(clock, 5_000, START_MS + DAY_MS + 5_000);
        assertNear(START_MS + 5_000, clock.timestampMs(), 5);
        assertNear(-DAY_MS, clock.offsetMs(), 5);
        clock.onEntry(START_MS + 4_990, true);
        assertEquals(START_MS + 4_990, clock.timestampMs(), "a clock that runs fast is set right");
        clock.onEntry(START_MS - HOUR_MS, false);
        assertEquals(START_MS + 4_990, clock.timestampMs(), "an old entry says nothing");
    }

    @Test
    void shouldNotTrustTheWallClockOfAMemberThatNeverHeardWhatLogTimeIs() {
        final LogClock clock = member(START_MS, ClockFile.UNKNOWN);
        assertEquals(START_MS, after(clock, 0, START_MS + DAY_MS));
        assertEquals(ClockFile.UNKNOWN, clock.offsetMs());
        clock.onEntry(START_MS + 10, false);
        assertEquals(START_MS + 10, clock.timestampMs());
        final LogClock blank = member(0, ClockFile.UNKNOWN);
        assertEquals(START_MS + DAY_MS, after(blank, 0, START_MS + DAY_MS));
        blank.onEntry(START_MS, false);
        assertEquals(START_MS, blank.timestampMs(), "what it is sent first counts more than its own clock");
        final LogClock installed = member(0, ClockFile.UNKNOWN);
        after(installed, 0, START_MS + DAY_MS);
        installed.onSnapshotInstalled(START_MS);
        assertEquals(START_MS, installed.timestampMs());
    }

    @Test
    void shouldTakeTheTimeOfOldEntriesOnceNothingOfItsOwnIsLeft() {
        final LogClock clock = member(0, ClockFile.UNKNOWN);
        after(clock, 0, START_MS + DAY_MS);
        clock.update(START_MS + DAY_MS, nowNs, true);
        assertEquals(0, clock.offsetMs(), "who leads knows");
        clock.markUnknown();
        assertEquals(ClockFile.UNKNOWN, clock.offsetMs());
        clock.onEntry(START_MS, false);
        assertEquals(START_MS, clock.timestampMs(), "the cluster began with another's clock");
        clock.onEntry(START_MS + DAY_MS, true);
        clock.markUnknown();
        clock.onSnapshotInstalled(START_MS + 5);
        assertEquals(START_MS + 5, clock.timestampMs(), "what it heard of a leader without a cluster");
    }

    @Test
    void shouldTrustTheWallClockOfAMemberThatKnowsHowWrongItIs() {
        final LogClock clock = member(START_MS, -DAY_MS);
        assertEquals(START_MS + HOUR_MS, after(clock, 0, START_MS + DAY_MS + HOUR_MS));
        clock.onEntry(START_MS + 5, false);
        assertEquals(START_MS + HOUR_MS, clock.timestampMs(), "it catches up with what was written before");
    }

    @Test
    void shouldNotReportTheWallClockAsAheadBecauseEntriesWereQueued() {
        final LogClock clock = member(START_MS, 0);
        for (int i = 0; i < 50; i++) {
            after(clock, 100, START_MS + 60_000 + 100 * i);
            clock.onEntry(START_MS + 500 * i, true);
            assertEquals(ClockFile.UNKNOWN, clock.reportedOffsetMs());
        }
    }

    @Test
    void shouldReportAWallClockThatStaysAheadOfNewEntries() {
        final LogClock clock = member(START_MS, 0);
        for (int i = 0; i < 4; i++) {
            after(clock, 1_000, START_MS + 60_000 + 1_000 * i);
            clock.onEntry(START_MS + 1_000 * i, true);
        }
        assertEquals(-60_000, clock.reportedOffsetMs());
    }
}

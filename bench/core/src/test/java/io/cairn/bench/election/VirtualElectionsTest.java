package io.cairn.bench.election;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The experiment on virtual time: bounds that follow from timeouts and delays, whatever is drawn. */
@Tag("full")
final class VirtualElectionsTest {
    private static final int TRIALS = 50;
    private static final long LIMIT_NS = TimeUnit.SECONDS.toNanos(3);
    private static final long BROADCAST_NS = TimeUnit.MILLISECONDS.toNanos(15);

    private static Distribution run(final TimeoutRange range, final boolean isPreVote, final Delays delays) {
        return new VirtualElections(range, isPreVote, delays, LIMIT_NS).run(TRIALS, 1);
    }

    @Test
    void shouldGiveTheSameFiguresForTheSameSeed() {
        final Distribution first = run(TimeoutRange.FROM_150_TO_300, true, Delays.onDisk(BROADCAST_NS));
        assertEquals(first.toJson(), run(TimeoutRange.FROM_150_TO_300, true, Delays.onDisk(BROADCAST_NS)).toJson());
        assertEquals(TRIALS, first.count());
    }

    @Test
    void shouldTakeHalfTheShortestTimeoutAtLeast() {
        for (final TimeoutRange range : TimeoutRange.values()) {
            final Distribution leaderless = run(range, true, Delays.onDisk(BROADCAST_NS));
            assertTrue(leaderless.percentileNs(0) > range.minNs() - range.heartbeatNs(), range + ": " + leaderless.toJson());
        }
    }

    @Test
    void shouldElectWithinASecondWithTheRecommendedTimeouts() {
        for (final boolean isPreVote : new boolean[] {true, false}) {
            final Distribution leaderless = run(TimeoutRange.FROM_150_TO_300, isPreVote, Delays.onDisk(BROADCAST_NS));
            assertEquals(0, leaderless.timedOutCount());
            assertTrue(leaderless.percentileNs(95) < TimeUnit.SECONDS.toNanos(1), "PreVote " + isPreVote + ": " + leaderless.toJson());
        }
    }

    @Test
    void shouldTakeLongerWhereEveryMessageIsLongOnItsWay() {
        final Distribution near = run(TimeoutRange.FROM_150_TO_300, true, Delays.onDisk(BROADCAST_NS));
        final Distribution far = run(TimeoutRange.FROM_150_TO_300, true, Delays.inNetwork(BROADCAST_NS));
        assertTrue(near.meanNs() < far.meanNs());
    }

    @Test
    void shouldElectAsFastAsThePapersServersOnDisksAsFastAsTheirs() {
        final Delays delays = Delays.onPaperDisks(BROADCAST_NS);
        for (final TimeoutRange range : new TimeoutRange[] {TimeoutRange.FROM_12_TO_24, TimeoutRange.FROM_25_TO_50, TimeoutRange.FROM_50_TO_100}) {
            for (final boolean isPreVote : new boolean[] {true, false}) {
                final double meanNs = new VirtualElections(range, isPreVote, delays, LIMIT_NS).run(10 * TRIALS, 1).meanNs();
                assertTrue(meanNs < range.paperFigures().get(1), range + ", PreVote " + isPreVote + ": " + meanNs);
            }
        }
    }

    @Test
    void shouldNeedRandomnessWithoutPreVoteWhereMessagesTakeLong() {
        final Distribution none = run(TimeoutRange.FROM_150_TO_150, false, Delays.inNetwork(BROADCAST_NS));
        final Distribution much = run(TimeoutRange.FROM_150_TO_200, false, Delays.inNetwork(BROADCAST_NS));
        assertTrue(none.percentileNs(50) > 10 * much.percentileNs(50), "split votes go on as long as all stand at once");
    }
}

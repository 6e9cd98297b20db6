package io.cairn.engine.pipeline.sequencer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The window in front of a quorum with a rate and a round trip, in virtual time. */
final class CommitWindowTest {
    private static final int LARGEST = 1536 << 10;
    private static final int CYCLES_PER_MS = 4;
    private static final int OFFERS_PER_CYCLE = 16;

    private final CommitWindow window = new CommitWindow(1 << 16);
    private final Deque<Double> commitTimesMs = new ArrayDeque<>();
    private double bytesPerMs = 2_500;
    private double roundTripMs = 50;
    private double nowMs;
    private double linkFreeMs;
    private double queueMaxMs;
    private long lastIndex;
    private long term = 1;
    /** The clients other than the first present their next command this long after one was taken. */
    private double pauseMs;
    /** The follower syncs all that has arrived, in this time. If the leader's disk is as slow, the window is told of its syncs. */
    private double syncMs;
    private double syncStartMs;
    private boolean isLeaderSlow;
    private long syncingIndex;
    private long durableIndex;

    @ParameterizedTest
    @CsvSource({"2500, 2, 1000", "2500, 50, 16000", "2500, 50, 1572864", "1000, 50, 16000", "20000, 400, 64000", "500000, 1, 1572864"})
    void shouldKeepThePathBusyAndItsQueueShort(final int rate, final int delayMs, final int length) {
        bytesPerMs = rate;
        roundTripMs = delayMs;
        load(10_000, length);
        assertTrue(load(20_000, length)[0] > 0.88 * 20_000 * rate);
        assertTrue(queueMaxMs < 500 + length / bytesPerMs, "queued " + queueMaxMs + " ms");
    }

    /** Raft itself carries 2 MiB for each sync. */
    @Tag("full")
    @ParameterizedTest
    @CsvSource({"100, 10000, false", "400, 1000, false", "400, 100000, false", "1000, 10000, false", "400, 300000, true", "2000, 1000000, true"})
    void shouldCommitLargeBatchesWhenSyncsBecomeSlow(final int durationMs, final int length, final boolean isSlowOnLeader) {
        bytesPerMs = 100_000;
        roundTripMs = 1;
        load(100, length);
        load(3_000);
        syncMs = durationMs;
        isLeaderSlow = isSlowOnLeader;
        load(20 * durationMs, length);
        final long bytesPerSync = load(10 * durationMs, length)[0] / 10;
        assertTrue(bytesPerSync >= 2 << 20, bytesPerSync + " bytes for each sync");
    }

    @ParameterizedTest
    @CsvSource({"2500, 16000", "2500, 1572864", "250, 16000"})
    void shouldFillANarrowPathWithSlowSyncsAndBoundItsQueue(final int rate, final int length) {
        bytesPerMs = rate;
        syncMs = 400;
        isLeaderSlow = true;
        load(10_000, length);
        assertTrue(load(20_000, length)[0] > 0.88 * 20_000 * rate);
        assertTrue(queueMaxMs < 2_000 + length / bytesPerMs, "queued " + queueMaxMs + " ms");
    }

    @Test
    void shouldOpenAfterTheFirstSlowSync() {
        bytesPerMs = 100_000;
        syncMs = 400;
        load(1_000);
        assertTrue(load(600, 1_000)[0] > 400_000);
    }

    @Test
    void shouldShortenTheQueueAgainAfterAStall() {
        load(5_000, 16_000);
        linkFreeMs += 1_000;
        load(5_000, 16_000);
        load(2_000, 16_000);
        assertTrue(queueMaxMs < 300, "queued " + queueMaxMs + " ms");
    }

    /** A sync frees room for many commands at once, and the first client could take all of it before the second has reassembled its next one. */
    @Test
    void shouldKeepTheTurnOfAClientThatNeedsSeveralCyclesForACommand() {
        syncMs = 200;
        pauseMs = 1;
        load(5_000, 64_000, 64_000);
        assertEquals(0.5, load(30_000, 64_000, 64_000)[1] / (30_000 * bytesPerMs), 0.1);
    }

    @Test
    void shouldFollowThePathWhenItChanges() {
        bytesPerMs = 20_000;
        roundTripMs = 1;
        load(2_000, 16_000);
        roundTripMs = 400;
        load(15_000, 16_000);
        assertTrue(load(5_000, 16_000)[0] > 0.9 * 5_000 * bytesPerMs);
        bytesPerMs = 2_500;
        load(10_000, 16_000);
        load(5_000, 16_000);
        assertTrue(queueMaxMs < 500, "queued " + queueMaxMs + " ms");
    }

    @Test
    void shouldOpenAtOnceOnAFastPathAndForgetItWhenIdle() {
        bytesPerMs = 500_000;
        roundTripMs = 0.25;
        assertTrue(load(4, 16_000)[0] > 4 * bytesPerMs);
        load(3_000);
        bytesPerMs = 2_500;
        load(3_000, 16_000);
        assertTrue(queueMaxMs < 500, "queued " + queueMaxMs + " ms");
    }

    @Test
    void shouldShareByBytes() {
        final long[] bytes = load(60_000, LARGEST, LARGEST, 64_000, 1_000);
        for (final long each : bytes) {
            assertEquals(0.25, each / (60_000 * bytesPerMs), 0.05, Arrays.toString(bytes));
        }
    }

    @Test
    void shouldShareWithAClientWhoseCommandsArriveOneByOne() {
        pauseMs = 20;
        assertEquals(0.5, load(30_000, LARGEST, 64_000)[1] / (30_000 * bytesPerMs), 0.1);
    }

    /** Each largest entry takes 630 ms, and is followed by a round trip and about 150 ms of grace. */
    @Test
    void shouldNotSlowALoadToThePaceOfALightWriter() {
        pauseMs = 50;
        assertEquals(1, load(30_000, LARGEST, 8_000)[0] / (30_000 * bytesPerMs), 0.3);
        assertTrue(load(30_000, 16_000, 8_000)[0] > 0.85 * 30_000 * bytesPerMs);
    }

    @Test
    void shouldTakeAShortCommandBeforeTheLongOnesThatWait() {
        load(5_000, LARGEST, LARGEST, LARGEST, LARGEST);
        assertTrue(load(1_400, LARGEST, LARGEST, LARGEST, LARGEST, 8_000)[4] > 0);
    }

    @Test
    void shouldNotWaitForAClientThatHasGone() {
        load(3_000, LARGEST, 8_000);
        assertTrue(load(3_000, LARGEST)[0] >= 4L * LARGEST);
    }

    @Test
    void shouldTakeOnlyRenewalsWhileNothingCommitsAndStartAfreshInANewTerm() {
        roundTripMs = 1e9;
        assertEquals(LARGEST, load(1_000, LARGEST)[0]);
        assertFalse(window.admits(0, 50));
        assertTrue(window.admits(1, 50));
        term++;
        assertEquals(LARGEST, load(1_000, LARGEST)[0]);
    }

    /** Runs one client at full speed for each length, and returns the bytes that each has logged. */
    private long[] load(final int durationMs, final int... lengths) {
        final long[] bytes = new long[lengths.length];
        final double[] readyMs = new double[lengths.length];
        queueMaxMs = 0;
        for (int cycle = 0; cycle < durationMs * CYCLES_PER_MS; cycle++) {
            nowMs += 1.0 / CYCLES_PER_MS;
            while (!commitTimesMs.isEmpty() && commitTimesMs.peek() <= nowMs) {
                commitTimesMs.remove();
            }
            window.beginCycle(term, lastIndex - commitTimesMs.size(), (long)(nowMs * 1e6));
            if (!isLeaderSlow || nowMs % syncMs == 0) {
                durableIndex = syncingIndex;
                syncingIndex = lastIndex;
            }
            window.onDurable(durableIndex);
            for (int client = 0; client < lengths.length; client++) {
                for (int i = 0; i < OFFERS_PER_CYCLE && nowMs >= readyMs[client] && window.admits(client, lengths[client]); i++) {
                    window.onLogged(client, lengths[client], ++lastIndex);
                    readyMs[client] = client == 0 ? 0 : nowMs + pauseMs;
                    bytes[client] += lengths[client];
                    linkFreeMs = Math.max(linkFreeMs, nowMs) + lengths[client] / bytesPerMs;
                    syncStartMs = linkFreeMs <= syncStartMs ? syncStartMs : Math.max(linkFreeMs, syncStartMs + syncMs);
                    commitTimesMs.add(syncStartMs + syncMs + roundTripMs);
                    queueMaxMs = Math.max(queueMaxMs, linkFreeMs - nowMs);
                }
            }
        }
        return bytes;
    }
}

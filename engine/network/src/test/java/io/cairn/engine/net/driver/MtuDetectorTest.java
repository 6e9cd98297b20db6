package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** Only a path that drops long datagrams and delivers short ones is reported. */
final class MtuDetectorTest {
    private static final int LONG = 1_440;

    private final MtuDetector detector = new MtuDetector();
    private long nowNs;

    private void nak(final int times, final IntPredicate delivers) {
        for (int i = 0; i < times; i++) {
            nowNs += MtuDetector.INTERVAL_NS;
            final int length = detector.onNak(nowNs);
            for (final int probe : length == 0 ? new int[0] : new int[] {length, ProbeDescriptor.LENGTH_MIN}) {
                if (delivers.test(probe)) {
                    detector.onReply(probe);
                }
            }
        }
    }

    @Test
    void shouldReportAPathThatDropsLongDatagramsUntilOneGetsThrough() {
        detector.onSent(LONG);
        nak(MtuDetector.PAIRS - 1, length -> length < LONG);
        assertEquals(0, detector.droppedLength());
        nak(1, length -> length < LONG);
        assertEquals(LONG, detector.droppedLength());
        nak(1, length -> true);
        assertEquals(0, detector.droppedLength());
    }

    @Test
    void shouldNotReportAPartitionOrRandomLoss() {
        detector.onSent(LONG);
        nak(1_000, length -> false);
        final SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 100_000; i++) {
            assertEquals(0, detector.droppedLength());
            nak(1, length -> random.nextInt(5) != 0);
        }
    }

    @Test
    void shouldNotReportAFullQueueThatLetsRetransmissionsThrough() {
        detector.onSent(LONG);
        for (int i = 0; i < 4; i++) {
            final int termId = Integer.MAX_VALUE + i;
            detector.onGap(1, 2, termId, LONG);
            nak(MtuDetector.PAIRS - 1, length -> length < LONG);
            assertEquals(0, detector.droppedLength());
            if (i % 2 == 0) {
                detector.onStatus(1, 2, termId + 1, 0);
            } else {
                detector.onStatus(1, 2, termId, 2 * LONG);
            }
        }
    }

    @Test
    void shouldReportAStalledStreamWhileOthersAdvance() {
        detector.onSent(LONG);
        detector.onGap(1, 2, 7, LONG);
        nak(MtuDetector.PAIRS, length -> length < LONG);
        detector.onGap(1, 3, 7, 0);
        detector.onStatus(1, 3, 8, 0);
        detector.onStatus(4, 2, 8, 0);
        detector.onStatus(1, 2, 7, LONG);
        assertEquals(LONG, detector.droppedLength());
    }

    @Test
    void shouldForgetOldEvidenceAndProbeAtMostOncePerInterval() {
        detector.onSent(LONG);
        nak(MtuDetector.PAIRS, length -> length < LONG);
        nowNs += TimeUnit.MINUTES.toNanos(1);
        assertEquals(LONG, detector.onNak(nowNs));
        assertEquals(0, detector.droppedLength());
        assertEquals(0, detector.onNak(nowNs + MtuDetector.INTERVAL_NS - 1));
    }

    @Test
    void shouldNotProbeForDatagramsThatNoSettingWouldShorten() {
        detector.onSent(Datagrams.LENGTH_MIN);
        assertEquals(0, detector.onNak(nowNs));
    }

    @Test
    void shouldSeldomProbeAPathThatDeliversItsLongestDatagrams() {
        final MtuDetector congested = new MtuDetector();
        congested.onSent(4_096);
        congested.onReply(congested.onNak(0));
        assertEquals(0, congested.onNak(MtuDetector.DELIVERED_INTERVAL_NS - 1));
        assertEquals(4_096, congested.onNak(MtuDetector.DELIVERED_INTERVAL_NS));
        assertEquals(4_096, congested.onNak(MtuDetector.DELIVERED_INTERVAL_NS + MtuDetector.INTERVAL_NS), "the last probe was not answered");
        congested.onReply(4_096);
        congested.onSent(8_192);
        assertEquals(8_192, congested.onNak(MtuDetector.DELIVERED_INTERVAL_NS + 2 * MtuDetector.INTERVAL_NS));
    }
}

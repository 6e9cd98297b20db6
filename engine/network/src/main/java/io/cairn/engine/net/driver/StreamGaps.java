package io.cairn.engine.net.driver;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the missing ranges of one stream, and decides when to request them. Aeron reports only the first gap, every 100 µs, so it would repair one
 * gap in each round trip and fetch many copies of it. Here all gaps are requested at once, and again only when the answer is overdue.
 *
 * <p>Aeron alone decides what has arrived. Its reports correct this list, so an error here can only delay or repeat a retransmission. Positions
 * count from the first term seen. Owned by the driver's receiver thread.
 */
final class StreamGaps {
    static final int COUNT_MAX = 128;
    static final long RETRY_MIN_NS = TimeUnit.MICROSECONDS.toNanos(500);
    /** The backoff ends here, because {@link MtuDetector} probes only while NAKs arrive. */
    static final long BACKOFF_MAX_NS = TimeUnit.MILLISECONDS.toNanos(64);

    /** A gap this short may be a heartbeat, and copies of it cost little, so its NAK is repeated even within a long round trip. */
    private static final int SHORT_LENGTH = 512;
    private static final long NONE = Long.MIN_VALUE;
    private static final int DOUBLINGS_MAX = 8;

    /** Sends one NAK. */
    interface NakSender {
        void send(int termId, int termOffset, int length);
    }

    private static final class Gap {
        private long start;
        private long end;
        private long revealedNs;
        private long requestedEnd;
        private long requestedNs;
        private int requestCount;
    }

    /** The first {@link #count} are in use, in order of position. */
    private final Gap[] gaps = new Gap[COUNT_MAX];
    private final int termLength;
    private final int mtuLength;
    private int count;
    private int firstTermId;
    private long receivedNs;
    private long highPosition = NONE;
    private long unknownPosition = NONE;

    StreamGaps(final int termLength, final int mtuLength) {
        this.termLength = termLength;
        this.mtuLength = mtuLength;
        Arrays.setAll(gaps, slot -> new Gap());
    }

    int missingBytes() {
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            bytes += gaps[i].end - gaps[i].start;
        }
        return (int)Math.min(termLength, bytes);
    }

    /** Returns for how long the data at this position has been missing, or -1 if it is in no gap. */
    long missingNs(final int termId, final int termOffset, final long nowNs) {
        final long position = (long)(termId - firstTermId) * termLength + termOffset;
        for (int i = count - 1; i >= 0 && gaps[i].end > position; i--) {
            if (gaps[i].start <= position) {
                return nowNs - gaps[i].revealedNs;
            }
        }
        return -1;
    }

    /** Records the arrival of a range, which is empty for a heartbeat. Returns the length of the gap that it reveals, or 0. */
    int onReceived(final int termId, final int termOffset, final int length, final long nowNs) {
        receivedNs = nowNs;
        final long start = locate(termId, termOffset);
        final int skipped = (int)Math.max(0, start - highPosition);
        if (start < highPosition && length > 0) {
            fill(start, start + length);
        } else if (skipped > 0 && count == COUNT_MAX) {
            gaps[count - 1].end = start;
        } else if (skipped > 0) {
            insert(count, highPosition, start);
        }
        highPosition = Math.max(highPosition, start + length);
        return skipped;
    }

    /** Takes Aeron's report of the first gap. A report can be older than the last datagram, so an unknown gap counts only when it is repeated. */
    void onFirstGap(final int termId, final int termOffset, final int length) {
        final long start = locate(termId, termOffset);
        fill(Long.MIN_VALUE, start);
        if (count > 0 && gaps[0].start == start) {
            return;
        }
        if (unknownPosition == start) {
            fill(start, start + length);
            count = Math.min(count, COUNT_MAX - 1);
            insert(0, start, start + length);
            highPosition = Math.max(highPosition, start + length);
        }
        unknownPosition = start;
    }

    /** Sends the NAKs that are due, so that at most {@code budgetBytes} are being retransmitted. */
    void request(final NakSender sender, final int budgetBytes, final long roundTripNs, final long nowNs) {
        long leftBytes = Math.max(budgetBytes, mtuLength);
        for (int i = 0; i < count && leftBytes >= mtuLength; i++) {
            final Gap gap = gaps[i];
            if (hasReceivedPart(gap)) {
                gap.requestCount = 0;
            }
            if (gap.requestCount == 0 || nowNs - gap.requestedNs >= waitNs(gap, roundTripNs)) {
                final int termOffset = Math.floorMod(gap.start, termLength);
                final int length = (int)Math.min(Math.min(gap.end - gap.start, termLength - termOffset), leftBytes);
                gap.requestedEnd = gap.start + length;
                gap.requestedNs = nowNs;
                gap.requestCount = Math.min(DOUBLINGS_MAX, gap.requestCount + 1);
                sender.send(firstTermId + (int)Math.floorDiv(gap.start, termLength), termOffset, length);
            }
            leftBytes -= Math.min(gap.end, gap.requestedEnd) - gap.start;
        }
    }

    private static long waitNs(final Gap gap, final long roundTripNs) {
        final long overdueNs = roundTripNs + roundTripNs / 4 + RETRY_MIN_NS;
        final long backoffNs = Math.min(BACKOFF_MAX_NS, (overdueNs << gap.requestCount) / 2);
        return gap.end - gap.start <= SHORT_LENGTH ? backoffNs : Math.max(overdueNs, backoffNs);
    }

    /** Returns true if only a part of the gap was requested, and that part has arrived. The sender omits a frame that the request cuts. */
    private boolean hasReceivedPart(final Gap gap) {
        final boolean mayCutFrame = gap.requestedEnd < gap.end && gap.requestedEnd % termLength != 0;
        return gap.requestedEnd - gap.start < (mayCutFrame ? mtuLength : 1);
    }

    /** Returns a position, and starts afresh there if it is further from the known ones than any window allows. */
    private long locate(final int termId, final int termOffset) {
        final long position = (long)(termId - firstTermId) * termLength + termOffset;
        if (highPosition != NONE && Math.abs(position - highPosition) <= termLength) {
            return position;
        }
        count = 0;
        firstTermId = termId;
        highPosition = termOffset;
        return termOffset;
    }

    private void fill(final long start, final long end) {
        for (int i = count - 1; i >= 0 && gaps[i].end > start; i--) {
            final Gap gap = gaps[i];
            if (start <= gap.start && end >= gap.end) {
                System.arraycopy(gaps, i + 1, gaps, i, --count - i);
                gaps[count] = gap;
            } else if (start <= gap.start) {
                gap.start = Math.max(gap.start, end);
            } else if (end >= gap.end) {
                gap.end = start;
            } else if (count < COUNT_MAX) {
                final Gap rest = insert(i + 1, end, gap.end);
                rest.revealedNs = gap.revealedNs;
                rest.requestedEnd = gap.requestedEnd;
                rest.requestedNs = gap.requestedNs;
                rest.requestCount = gap.requestCount;
                gap.end = start;
            }
        }
    }

    private Gap insert(final int index, final long start, final long end) {
        final Gap gap = gaps[count];
        System.arraycopy(gaps, index, gaps, index + 1, count++ - index);
        gaps[index] = gap;
        gap.start = start;
        gap.end = end;
        gap.revealedNs = receivedNs;
        gap.requestCount = 0;
        return gap;
    }
}

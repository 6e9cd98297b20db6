package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

import java.util.stream.IntStream;

/**
 * The part that the open and the closed loop share: draws operations, offers them to the target, and records the latency of each answer. Bounded, and
 * allocates nothing after construction. Owned by the generator's thread.
 */
final class InFlight implements Target.Completions {
    private static final int POLL_LIMIT = 256;

    final PhaseTally tally = new PhaseTally();

    private final Target target;
    private final NanoClock clock;
    private final LatencyRecorder recorder;
    private final OperationMix mix;
    private final KeyChooser keys;
    private final int[] free;
    private final long[] startNs;
    private final byte[] operations;
    private int freeCount;
    private int pendingOperation;
    private int pendingKey;
    private long pendingNs;
    private long drainDeadlineNs;
    private boolean isPending;
    private boolean isSending;
    private boolean isDone = true;

    InFlight(
        final Target target, final NanoClock clock, final LatencyRecorder recorder, final OperationMix mix, final KeyChooser keys, final int window) {
        if (window < 1) {
            throw new IllegalArgumentException("in flight must be at least 1, not " + window);
        }
        this.target = target;
        this.clock = clock;
        this.recorder = recorder;
        this.mix = mix;
        this.keys = keys;
        free = IntStream.range(0, window).map(i -> window - 1 - i).toArray();
        freeCount = window;
        startNs = new long[window];
        operations = new byte[window];
    }

    void start(final long nowNs) {
        if (count() != 0) {
            throw new IllegalStateException(count() + " operations are still in flight");
        }
        isSending = true;
        isDone = false;
        isPending = false;
        tally.start(nowNs);
    }

    /**
     * Offers the next operation, or again the one that met back pressure.
     *
     * @param fromNs the time that its latency counts from, if this is its first offer.
     */
    boolean offer(final long fromNs) {
        if (!isPending) {
            pendingOperation = mix.next();
            pendingKey = keys.next();
            pendingNs = fromNs;
        }
        if (freeCount > 0) {
            final int slot = free[--freeCount];
            startNs[slot] = pendingNs;
            operations[slot] = (byte) pendingOperation;
            if (target.submit(pendingOperation, pendingKey, slot) == Target.ACCEPTED) {
                isPending = false;
                tally.sent++;
                return true;
            }
            free[freeCount++] = slot;
        }
        tally.backPressureRetries++;
        tally.backPressured += isPending ? 0 : 1;
        isPending = true;
        return false;
    }

    /** Sends no more. The phase ends when everything is answered, or at the deadline. */
    void drain(final long deadlineNs) {
        isSending = false;
        drainDeadlineNs = deadlineNs;
    }

    /** Ends the phase at once, if any operation is waiting to be accepted or answered. */
    void giveUp() {
        if (isPending || count() != 0) {
            tally.unanswered = count() + (isPending ? 1 : 0);
            isSending = false;
            isDone = true;
        }
    }

    int poll() {
        final int answers = target.poll(this, POLL_LIMIT);
        if (!isSending && !isDone && (count() == 0 || clock.nanoTime() - drainDeadlineNs >= 0)) {
            tally.unanswered = count();
            isDone = true;
        }
        return answers;
    }

    @Override
    public void onCompletion(final int slot, final int status) {
        final long nowNs = clock.nanoTime();
        if (count() == 0) {
            throw new IllegalStateException("slot " + slot + " was answered twice");
        }
        if (status == Target.OK) {
            recorder.record(operations[slot], startNs[slot], nowNs);
        } else {
            recorder.failed();
        }
        free[freeCount++] = slot;
        tally.completed++;
        tally.lastCompletionNs = nowNs;
    }

    int count() {
        return free.length - freeCount;
    }

    boolean isFull() {
        return freeCount == 0;
    }

    boolean isSending() {
        return isSending;
    }

    boolean isDone() {
        return isDone;
    }
}

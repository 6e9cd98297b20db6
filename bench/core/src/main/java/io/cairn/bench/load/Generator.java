package io.cairn.bench.load;

import org.agrona.concurrent.NanoClock;

import java.util.stream.IntStream;

/**
 * A load generator, written as a duty cycle so that tests can step it on virtual time. It picks operations, submits them to the target, and records
 * the latency of each reply. {@link OpenLoop} and {@link ClosedLoop} decide only when to send. Bounded, and does not allocate after construction.
 * Owned by one thread.
 */
public abstract class Generator implements Target.Completions {
    private static final int POLL_LIMIT = 256;

    /** The counters of the current phase. */
    final PhaseTally tally = new PhaseTally();
    final NanoClock clock;

    private final Target target;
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

    Generator(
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

    void begin(final long nowNs) {
        if (count() != 0) {
            throw new IllegalStateException(count() + " operations are still in flight");
        }
        isSending = true;
        isDone = false;
        isPending = false;
        tally.start(nowNs);
    }

    /**
     * Submits the next operation, or retries the one that was back pressured. Returns true if the target accepted it.
     *
     * @param fromNs the start time for the operation's latency. Ignored on a retry.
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

    /** Sends the operations that are due and polls for replies. Returns the number of operations sent plus replies received. */
    public abstract int doWork();

    /** Stops sending. The phase ends when all replies have arrived, or at the deadline. */
    void drain(final long deadlineNs) {
        isSending = false;
        drainDeadlineNs = deadlineNs;
    }

    /** Ends the phase immediately if any operation is back pressured or in flight, and counts those operations as unanswered. */
    void abort() {
        if (isPending || count() != 0) {
            tally.unanswered = count() + (isPending ? 1 : 0);
            isSending = false;
            isDone = true;
        }
    }

    int poll() {
        final int answers = target.poll(this, POLL_LIMIT);
        final boolean isDraining = !isSending && !isDone;
        if (isDraining && (count() == 0 || clock.nanoTime() - drainDeadlineNs >= 0)) {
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

    /** Returns true once sending has ended and all replies have arrived, or the wait for them has timed out. */
    public boolean isDone() {
        return isDone;
    }
}

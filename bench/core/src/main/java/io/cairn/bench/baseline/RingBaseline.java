package io.cairn.bench.baseline;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.MessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/**
 * Baseline for any reply from another thread: the round trip of one message between two busy-spinning threads over two Agrona one-to-one ring
 * buffers. With fewer than two free cores, the result is the scheduler's time slice instead.
 */
public final class RingBaseline {
    private static final int MESSAGE_TYPE = 1;
    private static final int RING_BYTES = 1 << 16;
    private static final int WARM_UP_DIVISOR = 4;
    private static final int READ_LIMIT = 64;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private final int messageBytes;
    private final OneToOneRingBuffer requests;
    private final OneToOneRingBuffer replies;
    private final Histogram histogram = LatencyRecorder.newHistogram();
    private final Histogram rateHistogram = LatencyRecorder.newHistogram();
    private volatile boolean isRunning;
    private long received;

    /** Allocates the ring buffers for requests and replies of {@code messageBytes} each. */
    public RingBaseline(final int messageBytes) {
        this.messageBytes = messageBytes;
        requests = newRing();
        replies = newRing();
    }

    private static OneToOneRingBuffer newRing() {
        return new OneToOneRingBuffer(new UnsafeBuffer(ByteBuffer.allocateDirect(RING_BYTES + RingBufferDescriptor.TRAILER_LENGTH)));
    }

    /** Measures round trips between the calling thread and a temporary echo thread. The first quarter of the duration is an unrecorded warm-up. */
    public void measure(final long durationNs) {
        withEchoThread(() -> {
            pingPong(durationNs / WARM_UP_DIVISOR, false);
            pingPong(durationNs - durationNs / WARM_UP_DIVISOR, true);
        });
    }

    /**
     * Measures round trips at a fixed rate, each from its scheduled time. This is the latency that an open loop would see from an infinitely fast
     * engine, including the machine's stalls of either thread.
     */
    public void measureAtRate(final long ratePerSecond, final long durationNs) {
        withEchoThread(() -> sendOnSchedule(NANOS_PER_SECOND / ratePerSecond, durationNs));
    }

    private void withEchoThread(final Runnable measurement) {
        isRunning = true;
        final Thread echo = new Thread(() -> echo(requests, replies, () -> isRunning), "ring-floor-echo");
        echo.setDaemon(true);
        echo.start();
        try {
            measurement.run();
        } finally {
            isRunning = false;
            join(echo);
        }
    }

    private void sendOnSchedule(final long intervalNs, final long durationNs) {
        final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(messageBytes));
        final MessageHandler onReply = (type, buffer, index, length) ->
            rateHistogram.recordValue(Math.min(System.nanoTime() - buffer.getLong(index), LatencyRecorder.HIGHEST_NS));
        final long startNs = System.nanoTime();
        long dueNs = startNs;
        final long expected = rateHistogram.getTotalCount() + Math.max(1, durationNs / intervalNs);
        while (rateHistogram.getTotalCount() < expected) {
            while (dueNs - startNs < durationNs && System.nanoTime() - dueNs >= 0) {
                message.putLong(0, dueNs);
                if (!requests.write(MESSAGE_TYPE, message, 0, messageBytes)) {
                    break;
                }
                dueNs += intervalNs;
            }
            if (replies.read(onReply, READ_LIMIT) == 0) {
                Thread.onSpinWait();
            }
        }
    }

    private void pingPong(final long durationNs, final boolean isRecording) {
        final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(messageBytes));
        final MessageHandler onReply = (type, buffer, index, length) -> received = buffer.getLong(index);
        final long startNs = System.nanoTime();
        long sentNs = startNs;
        for (long sequence = 1; sentNs - startNs < durationNs; sequence++) {
            sentNs = System.nanoTime();
            message.putLong(0, sequence);
            while (!requests.write(MESSAGE_TYPE, message, 0, messageBytes)) {
                Thread.onSpinWait();
            }
            while (received != sequence) {
                if (replies.read(onReply, 1) == 0) {
                    Thread.onSpinWait();
                }
            }
            if (isRecording) {
                histogram.recordValue(Math.min(System.nanoTime() - sentNs, LatencyRecorder.HIGHEST_NS));
            }
        }
        received = 0;
    }

    /** Copies each request to {@code replies}, spinning while idle, until {@code isRunning} returns false. */
    public static void echo(final OneToOneRingBuffer requests, final OneToOneRingBuffer replies, final BooleanSupplier isRunning) {
        final MessageHandler onRequest = (type, buffer, index, length) -> {
            while (!replies.write(type, buffer, index, length)) {
                Thread.onSpinWait();
            }
        };
        while (isRunning.getAsBoolean()) {
            if (requests.read(onRequest, 1) == 0) {
                Thread.onSpinWait();
            }
        }
    }

    private static void join(final Thread thread) {
        try {
            thread.join();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the results of {@link #measureAtRate}, in nanoseconds from each message's scheduled time. */
    public Histogram histogramAtRate() {
        return rateHistogram;
    }

    /** Returns the results of {@link #measure}, in nanoseconds. */
    public Histogram histogram() {
        return histogram;
    }
}

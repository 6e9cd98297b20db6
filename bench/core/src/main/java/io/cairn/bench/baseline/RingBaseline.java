package io.cairn.bench.baseline;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.process.BackgroundLoop;
import org.HdrHistogram.Histogram;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.MessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

import java.nio.ByteBuffer;

/**
 * Baseline for any reply from another thread: the round trip of one message between two busy-spinning threads over two Agrona one-to-one ring
 * buffers. With fewer than two free cores, the result is the scheduler's time slice instead.
 */
public final class RingBaseline {
    private static final int MESSAGE_TYPE = 1;
    private static final int RING_BYTES = 1 << 16;
    private static final int WARM_UP_DIVISOR = 4;

    private final int messageBytes;
    private final OneToOneRingBuffer requests = newRing();
    private final OneToOneRingBuffer replies = newRing();
    private final Histogram histogram = LatencyRecorder.newHistogram();
    private final UnsafeBuffer message;
    private final BackgroundLoop echo = new BackgroundLoop("ring-floor-echo", this::echoOnce);
    private final MessageHandler onRequest = this::reply;
    private final MessageHandler onEcho = (type, buffer, index, length) -> received = buffer.getLong(index);
    private long sequence;
    private long received;

    /** Allocates the ring buffers for requests and replies of {@code messageBytes} each. */
    public RingBaseline(final int messageBytes) {
        this.messageBytes = messageBytes;
        message = new UnsafeBuffer(ByteBuffer.allocateDirect(messageBytes));
    }

    /** Returns the thread that echoes the messages. It must run during a {@link #roundTrip}. */
    public BackgroundLoop echo() {
        return echo;
    }

    private static OneToOneRingBuffer newRing() {
        return new OneToOneRingBuffer(new UnsafeBuffer(ByteBuffer.allocateDirect(RING_BYTES + RingBufferDescriptor.TRAILER_LENGTH)));
    }

    /** Measures round trips between the calling thread and a temporary echo thread. The first quarter of the duration is an unrecorded warm-up. */
    public void measure(final long durationNs) {
        echo.start();
        try {
            pingPong(durationNs / WARM_UP_DIVISOR, false);
            pingPong(durationNs - durationNs / WARM_UP_DIVISOR, true);
        } finally {
            echo.stop();
        }
    }

    private void pingPong(final long durationNs, final boolean isRecording) {
        final long startNs = System.nanoTime();
        long sentNs = startNs;
        while (sentNs - startNs < durationNs) {
            sentNs = System.nanoTime();
            roundTrip();
            if (isRecording) {
                histogram.recordValue(Math.min(System.nanoTime() - sentNs, LatencyRecorder.HIGHEST_NS));
            }
        }
    }

    /** Sends one message, spins until its echo arrives, and returns its number. */
    public long roundTrip() {
        message.putLong(0, ++sequence);
        while (!requests.write(MESSAGE_TYPE, message, 0, messageBytes)) {
            Thread.onSpinWait();
        }
        while (received != sequence) {
            if (replies.read(onEcho, 1) == 0) {
                Thread.onSpinWait();
            }
        }
        return received;
    }

    private void echoOnce() {
        if (requests.read(onRequest, 1) == 0) {
            Thread.onSpinWait();
        }
    }

    private void reply(final int type, final DirectBuffer buffer, final int index, final int length) {
        while (!replies.write(type, buffer, index, length)) {
            Thread.onSpinWait();
        }
    }

    /** Returns the results of {@link #measure}, in nanoseconds. */
    public Histogram histogram() {
        return histogram;
    }
}

package io.cairn.bench.baseline;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.logbuffer.FragmentHandler;
import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Baseline for cluster latency: the round trip of one message through Aeron, with a single thread driving both ends and the media driver. A
 * replicated command needs at least two such round trips, client to leader and leader to follower.
 *
 * <p>Not thread-safe. Measure and close promptly, because Aeron times out a client that is not polled for ten seconds.
 */
public final class AeronBaseline implements AutoCloseable {
    private static final int PING_STREAM = 7_001;
    private static final int PONG_STREAM = 7_002;
    private static final int FRAGMENTS = 1;
    private static final int WARM_UP_DIVISOR = 4;
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int CYCLES_PER_CHECK = 1 << 10;

    private final AgentInvoker driver;
    private final Aeron aeron;
    private final ExclusivePublication pingPublication;
    private final ExclusivePublication pongPublication;
    private final Subscription pingSubscription;
    private final Subscription pongSubscription;
    private final int messageBytes;
    private final UnsafeBuffer message;
    private final UnsafeBuffer echo;
    private final FragmentHandler onPing;
    private final FragmentHandler onPong;
    private final Histogram histogram;
    private long received;
    private long cycleCount;
    private long deadlineNs;
    private Throwable failure;

    /**
     * Creates the publications and subscriptions for both directions.
     *
     * @param driver the invoker of the media driver in {@code directory}, which the calling thread will run.
     * @param channelThere the channel for requests.
     * @param channelBack the channel for echoes.
     * @param messageBytes the message length, at least 8.
     * @param histogram receives the round-trip times in nanoseconds.
     */
    public AeronBaseline(
        final AgentInvoker driver,
        final Path directory,
        final String channelThere,
        final String channelBack,
        final int messageBytes,
        final Histogram histogram) {
        this.driver = driver;
        this.histogram = histogram;
        this.messageBytes = messageBytes;
        message = new UnsafeBuffer(ByteBuffer.allocateDirect(messageBytes));
        echo = new UnsafeBuffer(ByteBuffer.allocateDirect(messageBytes));
        aeron = Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(directory.toString()).useConductorAgentInvoker(true).driverAgentInvoker(driver)
            .errorHandler(error -> failure = error));
        pingSubscription = aeron.addSubscription(channelThere, PING_STREAM);
        pongSubscription = aeron.addSubscription(channelBack, PONG_STREAM);
        pingPublication = aeron.addExclusivePublication(channelThere, PING_STREAM);
        pongPublication = aeron.addExclusivePublication(channelBack, PONG_STREAM);
        onPing = (buffer, offset, length, header) -> {
            echo.putBytes(0, buffer, offset, length);
            while (!isSent(pongPublication.offer(echo, 0, length))) {
                doWork();
            }
        };
        onPong = (buffer, offset, length, header) -> received = buffer.getLong(offset);
    }

    private void doWork() {
        aeron.conductorAgentInvoker().invoke();
        driver.invoke();
        if (++cycleCount % CYCLES_PER_CHECK == 0 && (System.nanoTime() - deadlineNs >= 0 || aeron.isClosed())) {
            throw new IllegalStateException(aeron.isClosed() ? "Aeron ended the client that measures its round trip" :
                "no message came back from Aeron within " + TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS) + " s", failure);
        }
    }

    private static boolean isSent(final long result) {
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            throw new IllegalStateException("Aeron's publication cannot be used any more: " + Publication.errorString(result));
        }
        return result > 0;
    }

    /** Measures round trips on the calling thread. The first quarter of the duration is an unrecorded warm-up. */
    public void measure(final long durationNs) {
        deadlineNs = System.nanoTime() + TIMEOUT_NS;
        while (!pingPublication.isConnected() || !pongPublication.isConnected()) {
            doWork();
        }
        pingPong(durationNs / WARM_UP_DIVISOR, false);
        pingPong(durationNs - durationNs / WARM_UP_DIVISOR, true);
    }

    private void pingPong(final long durationNs, final boolean isRecording) {
        final long startNs = System.nanoTime();
        long sentNs = startNs;
        received = 0;
        for (long sequence = 1; sentNs - startNs < durationNs; sequence++) {
            sentNs = System.nanoTime();
            deadlineNs = sentNs + TIMEOUT_NS;
            message.putLong(0, sequence);
            while (!isSent(pingPublication.offer(message, 0, messageBytes))) {
                doWork();
            }
            while (received != sequence) {
                doWork();
                pingSubscription.poll(onPing, FRAGMENTS);
                pongSubscription.poll(onPong, FRAGMENTS);
            }
            if (isRecording) {
                histogram.recordValue(Math.min(System.nanoTime() - sentNs, LatencyRecorder.HIGHEST_NS));
            }
        }
    }

    @Override
    public void close() {
        aeron.close();
    }
}

package io.cairn.bench.micro;

import io.cairn.bench.baseline.RingBaseline;
import org.agrona.concurrent.MessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;

/**
 * Benchmarks a round trip between two busy-spinning threads over two one-to-one ring buffers. One hop takes half the reported time. Needs two free
 * cores.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class RingHopBenchmark {
    /** Length of each message. */
    @Param({"64"})
    public int lengthBytes;

    private final OneToOneRingBuffer requests = newRing();
    private final OneToOneRingBuffer replies = newRing();
    private final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(4096));
    private final MessageHandler onReply = (type, buffer, index, length) -> received = buffer.getLong(index);
    private volatile boolean isRunning;
    private Thread echo;
    private long received;
    private long sequence;

    private static OneToOneRingBuffer newRing() {
        return new OneToOneRingBuffer(new UnsafeBuffer(ByteBuffer.allocateDirect((1 << 16) + RingBufferDescriptor.TRAILER_LENGTH)));
    }

    /** Starts the echo thread. */
    @Setup
    public void start() {
        isRunning = true;
        echo = new Thread(() -> RingBaseline.echo(requests, replies, () -> isRunning), "ring-hop-echo");
        echo.setDaemon(true);
        echo.start();
    }

    @TearDown
    public void stop() throws InterruptedException {
        isRunning = false;
        echo.join();
    }

    /** Sends one message and spins until its echo arrives. */
    @Benchmark
    public long roundTrip() {
        message.putLong(0, ++sequence);
        while (!requests.write(1, message, 0, lengthBytes)) {
            Thread.onSpinWait();
        }
        while (received != sequence) {
            if (replies.read(onReply, 1) == 0) {
                Thread.onSpinWait();
            }
        }
        return received;
    }
}

package io.cairn.bench.micro;

import io.cairn.bench.baseline.RingBaseline;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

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

    private RingBaseline ring;

    /** Starts the echo thread. */
    @Setup
    public void start() {
        ring = new RingBaseline(lengthBytes);
        ring.echo().start();
    }

    @TearDown
    public void stop() {
        ring.echo().stop();
    }

    /** Sends one message and spins until its echo arrives. */
    @Benchmark
    public long roundTrip() {
        return ring.roundTrip();
    }
}

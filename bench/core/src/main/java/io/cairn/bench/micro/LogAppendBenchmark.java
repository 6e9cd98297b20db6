package io.cairn.bench.micro;

import io.cairn.bench.log.LogRig;
import io.cairn.wal.io.disk.FileTrees;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Benchmarks appends to recycled segments of a log in the temporary directory, including the payload CRC but no fsync. Each shot appends
 * {@value #RECORDS} records, and the segments are recycled between shots.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 5)
@Measurement(iterations = 10)
public class LogAppendBenchmark {
    private static final int RECORDS = 1_000_000;
    private static final int SEGMENTS = 6;

    @Param({"64"})
    public int payloadBytes;

    private Path directory;
    private LogRig rig;

    @Setup
    public void open() throws IOException {
        directory = Files.createTempDirectory("cairn-bench-log-");
        rig = new LogRig(directory, payloadBytes, SEGMENTS);
    }

    /** Recycles the segments that the previous shot filled. */
    @Setup(Level.Iteration)
    public void recycle() {
        rig.recycle();
    }

    @TearDown
    public void close() throws IOException {
        rig.close();
        FileTrees.delete(directory);
    }

    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public long append() {
        return rig.append(RECORDS);
    }
}

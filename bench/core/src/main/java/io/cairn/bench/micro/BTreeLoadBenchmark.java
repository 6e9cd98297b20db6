package io.cairn.bench.micro;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

import java.util.concurrent.TimeUnit;

/** Benchmarks building a B-tree from empty with puts in random order, including page splits and page faults. Each shot builds the entire tree. */
@State(Scope.Thread)
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 1)
@Measurement(iterations = 3)
public class BTreeLoadBenchmark {
    /** Number of keys to insert. */
    @Param({"1000000", "10000000"})
    public int keys;

    /** Whether the page arena requests transparent huge pages. */
    @Param({"true"})
    public boolean hugePages;

    private TreeState state;

    @Setup(Level.Iteration)
    public void empty() {
        state = new TreeState(keys, hugePages);
    }

    @TearDown(Level.Iteration)
    public void close() {
        state.close();
    }

    @Benchmark
    public long load() {
        state.load();
        return state.tree.size();
    }
}

package io.cairn.bench.micro;

import io.cairn.fsm.page.FrozenRoot;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

import java.util.concurrent.TimeUnit;

/**
 * Benchmarks freezing a modified state, which is the applier's cost of starting a snapshot. Each call is timed separately and includes about 25 ns
 * for reading the clock. The preceding modification is not timed.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class FreezeBenchmark {
    /** Number of keys in the state. */
    @Param({"1000", "1000000", "10000000"})
    public int keys;

    private TreeState state;

    @Setup
    public void load() {
        state = new TreeState(keys, true);
        state.load();
    }

    /** Modifies the state before each freeze. */
    @Setup(Level.Invocation)
    public void change() {
        state.put(state.chooser.next());
    }

    @TearDown
    public void close() {
        state.close();
    }

    @Benchmark
    public FrozenRoot freeze() {
        return state.tables.freeze();
    }
}

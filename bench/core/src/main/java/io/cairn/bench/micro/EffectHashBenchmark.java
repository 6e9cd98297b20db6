package io.cairn.bench.micro;

import io.cairn.engine.divergence.EffectHash;
import io.cairn.engine.divergence.OwnHashes;
import io.cairn.fsm.Reply;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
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
 * Benchmarks the overhead of divergence detection for a custom state machine's entry that overwrites one row of a small table and replies with eight
 * bytes.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class EffectHashBenchmark {
    private static final int KEYS = 1_024;

    /** Whether writes and replies are hashed. */
    @Param({"false", "true"})
    public boolean hashed;

    /** Length of the row's value. The key has 16 bytes. */
    @Param({"100", "1000"})
    public int valueBytes;

    private final EffectHash effects = new EffectHash(new OwnHashes());
    private final Reply reply = new Reply().wrap(new UnsafeBuffer(new byte[Long.BYTES]), 0, Long.BYTES);
    private TreeState state;
    private UnsafeBuffer value;
    private long index;

    @Setup
    public void open() {
        state = new TreeState(KEYS, false);
        value = new UnsafeBuffer(BufferUtil.allocateDirectAligned(valueBytes, 64));
        state.tables.listen(hashed ? effects : null);
    }

    @TearDown
    public void close() {
        state.close();
    }

    @Benchmark
    public void entry() {
        index++;
        if (hashed) {
            effects.beginEntry(index);
        }
        state.tree.put(state.bytes.key((int)(index % KEYS)), 0, TreeState.KEY_BYTES, value, 0, valueBytes);
        reply.reset().appendLong(index);
        if (hashed) {
            effects.endEntry(reply);
        }
    }
}

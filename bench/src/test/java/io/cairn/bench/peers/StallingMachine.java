package io.cairn.bench.peers;

import io.cairn.bench.process.Threads;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Stalls for the last 10 ms of every 100, as regularly as a CPU quota does. The stall moves by a quarter of the period every 800 ms, or the real
 * pauses of a host could cover it throughout a run.
 */
final class StallingMachine implements StateMachine {
    /** The system property that names the {@link Stall}. */
    static final String PROPERTY = "stall";
    static final long STALL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long PERIOD_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MOVE_INTERVAL_NS = 8 * PERIOD_NS;

    private final Stall stall = Stall.valueOf(System.getProperty(PROPERTY));

    enum Stall {
        SLEEP, SPIN, COLLECT
    }

    @Override
    public void open(final StateMachineContext context) {
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return ApplyStatus.OK;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        final long nowNs = System.nanoTime();
        final long shiftNs = Math.floorDiv(nowNs, MOVE_INTERVAL_NS) * (PERIOD_NS / 4);
        final long leftNs = PERIOD_NS - Math.floorMod(nowNs + shiftNs, PERIOD_NS);
        if (leftNs <= STALL_NS) {
            stallUntil(nowNs + leftNs);
        }
    }

    private void stallUntil(final long endNs) {
        for (long leftNs = endNs - System.nanoTime(); leftNs > 0; leftNs = endNs - System.nanoTime()) {
            switch (stall) {
                case SLEEP -> Threads.sleep(leftNs);
                case COLLECT -> System.gc();
                default -> Thread.onSpinWait();
            }
        }
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        reply.only(ApplyStatus.OK);
    }

    @Override
    public MachineSnapshot snapshot() {
        return MachineSnapshot.IN_TABLES;
    }
}

package io.cairn.engine.pipeline.local;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.signal.WakeupIdleStrategy;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class CycleArbiterTest {
    private final CountDownLatch parkedLong = new CountDownLatch(1);
    private final CountDownLatch timerSeen = new CountDownLatch(1);
    private volatile boolean hasTimer;

    private record Cycle(String roleName, Runnable work) implements Agent {
        @Override
        public int doWork() {
            work.run();
            return 0;
        }
    }

    /** The timeout of an idle engine, which sleeps until its next timer. */
    private long idleParkNs() {
        if (hasTimer) {
            timerSeen.countDown();
        }
        parkedLong.countDown();
        return TimeUnit.HOURS.toNanos(1);
    }

    private static CommandPath newPath() {
        return new CommandPath(null, new LocalWrites(), null, null, null, null, new ClientRegistry(1, 1 << 16, true), new PipelinePositions(0, 0));
    }

    /** Each caller begins to wait inside the first park of the one before it, so all of them wait at once. */
    @Test
    void shouldPollLessThanTwiceAsOftenAsForOneCallerWhenManyWait() {
        final CycleArbiter arbiter =
            new CycleArbiter(new Cycle("engine", () -> { }), newPath(), new EngineFailure(error -> { }, false), new Wakeup(true), null, false);
        final List<Long> parksNs = new ArrayList<>();
        awaitNested(arbiter, 100, parksNs);
        awaitNested(arbiter, 1, parksNs);

        assertEquals(parksNs.get(0), parksNs.remove(100), "callers that have left still count");
        assertTrue(parksNs.stream().mapToDouble(parkNs -> (double)parksNs.get(0) / parkNs).sum() < 2, parksNs::toString);
    }

    private static void awaitNested(final CycleArbiter arbiter, final int callers, final List<Long> parksNs) {
        final LocalWrite write = new LocalWrite(new UnsafeBuffer(new byte[LocalWrite.REPLY_BYTES_MAX])).prepare(0);
        arbiter.await(write, () -> callers, new CycleArbiter.Scheduler() {
            @Override
            public boolean triesCycle() {
                return false;
            }

            @Override
            public void park(final long timeoutNs) {
                parksNs.add(timeoutNs);
                if (callers > 1) {
                    awaitNested(arbiter, callers - 1, parksNs);
                }
                write.refuse(ReplyStatus.CLOSED);
            }
        });
    }

    /** Otherwise a key that is put on an idle node would outlive its time to live. */
    @Test
    void shouldWakeAnIdleEngineForATimerThatACallersCycleHasSet() throws InterruptedException {
        final CommandPath path = newPath();
        final EngineFailure failure = new EngineFailure(error -> { }, false);
        final Wakeup wakeup = new Wakeup(true);
        final Agent idleCycle = new Cycle("engine", () -> { });
        final CycleArbiter arbiter = new CycleArbiter(idleCycle, path, failure, wakeup, null, true);
        final WakeupIdleStrategy idle = new WakeupIdleStrategy(wakeup, IdleKind.PARK, () -> arbiter.parkNs(this::idleParkNs));
        final AgentRunner engine = new AgentRunner(idle, failure::report, null, arbiter.engineAgent(idleCycle, idle));
        final Thread thread = AgentRunner.startOnThread(engine);
        try {
            parkedLong.await();
            // The engine's thread holds the cycle only if its park has ended spuriously.
            while (!hasTimer) {
                arbiter.run(new Cycle("caller", () -> hasTimer = true));
            }
            assertTrue(timerSeen.await(20, TimeUnit.SECONDS), "the engine's thread sleeps through the new timer");
        } finally {
            thread.interrupt();
            engine.close();
        }
        assertNull(failure.cause());
    }
}

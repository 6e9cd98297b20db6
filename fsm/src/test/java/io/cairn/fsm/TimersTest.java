package io.cairn.fsm;

import com.sun.management.ThreadMXBean;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The timers of a machine that is driven by hand. */
final class TimersTest {
    private final MachineFixture fixture = new MachineFixture(512, 1 << 14);
    private final List<Long> fired = new ArrayList<>();
    private final Machine machine = new Machine();
    private ObjLongConsumer<LogEntry> callback = (entry, id) -> fired.add(id);
    private Timers timers;

    @BeforeEach
    void open() {
        machine.open(new StateMachineContext().tables(fixture.tables()).conclude());
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private void tick() {
        fired.clear();
        machine.tick(fixture.nextEntry(null, 0, 0));
    }

    @Test
    void shouldFireLikeAModelAcrossRestarts() {
        final SplittableRandom random = new SplittableRandom(1);
        final Map<Long, Long> model = new TreeMap<>();
        final long[] extremes = {Long.MIN_VALUE, -1, 0, Long.MAX_VALUE - 1, Long.MAX_VALUE};
        for (int round = 0; round < 300; round++) {
            for (int left = random.nextInt(60); left > 0; left--) {
                final long id = random.nextInt(20) == 0 ? extremes[random.nextInt(extremes.length)] : random.nextInt(-100, 100);
                final long ms = random.nextInt(20) == 0 ? extremes[random.nextInt(extremes.length)] : fixture.timestampMs() + random.nextInt(-5, 20);
                if (random.nextInt(4) == 0) {
                    assertEquals(model.remove(id) != null, timers.cancel(id));
                } else {
                    timers.schedule(id, ms);
                    model.put(id, ms);
                    model.remove(id, Timers.NONE);
                }
                assertEquals(model.getOrDefault(id, Timers.NONE), timers.deadlineMs(id));
            }
            if (round % 20 == 0) {
                fixture.restart();
                open();
            }
            fixture.advance(random.nextInt(15));
            tick();
            final List<Long> due = model.entrySet().stream().filter(timer -> timer.getValue() <= fixture.timestampMs())
                .sorted(Map.Entry.comparingByValue()).map(Map.Entry::getKey).toList();
            assertEquals(due.stream().limit(32).toList(), fired);
            assertEquals((due.size() - 1) / 32, machine.ticksDue(fixture.timestampMs(), 16));
            fired.forEach(model::remove);
            assertEquals(model.size(), timers.count());
        }
    }

    @Test
    void shouldLeaveTheStateUnchangedUntilTheFirstTimer() {
        tick();
        assertFalse(timers.cancel(1));
        assertFalse(machine.hasTimers());
        assertNull(fixture.tables().table("$cairn.timers"));
        timers.schedule(1, 1);
        assertEquals(2, fixture.tables().table("$cairn.timers").size());
    }

    @Test
    void shouldLetACallbackCancelADueTimerAndRepeatItsOwnOncePerMillisecond() {
        callback = callback((entry, id) -> {
            timers.cancel(2);
            timers.schedule(id, 0);
        });
        timers.schedule(1, 0);
        timers.schedule(2, 0);
        tick();
        assertEquals(List.of(1L), fired);
        tick();
        assertEquals(List.of(), fired);
        assertEquals(fixture.timestampMs() + 1, timers.deadlineMs(1));
    }

    @Test
    void shouldLeaveEachCallbackHalfOfTheRoomForEvents() {
        callback = callback((entry, id) -> assertTrue(entry.emit(new byte[1], new byte[Limits.EVENT_BYTES_PER_ENTRY / 3])));
        LongStream.range(0, 10).forEach(id -> timers.schedule(id, 0));
        tick();
        assertEquals(List.of(0L, 1L), fired);
        assertEquals(4, machine.ticksDue(fixture.timestampMs(), 16));
    }

    private ObjLongConsumer<LogEntry> callback(final ObjLongConsumer<LogEntry> action) {
        return (entry, id) -> {
            fired.add(id);
            action.accept(entry, id);
        };
    }

    /** Compilation and class loading allocate in the first rounds. */
    @Test
    void shouldAllocateNothingToScheduleCancelAndFire() {
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        callback = (entry, id) -> { };
        long allocatedBytes = -1;
        for (int round = 0; round < 20 && allocatedBytes != 0; round++) {
            final long before = threads.getCurrentThreadAllocatedBytes();
            for (int id = 0; id < 2_000; id++) {
                timers.schedule(id, id);
                timers.schedule(id / 2, id);
                timers.cancel(id / 3);
            }
            do {
                tick();
            } while (machine.ticksDue(fixture.timestampMs(), 16) > 0);
            allocatedBytes = threads.getCurrentThreadAllocatedBytes() - before;
            assertFalse(machine.hasTimers());
        }
        assertEquals(0, allocatedBytes);
    }

    private final class Machine implements TimedStateMachine {
        @Override
        public void open(final StateMachineContext context) {
            timers = new Timers(context);
        }

        @Override
        public Timers timers() {
            return timers;
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            callback.accept(entry, timerId);
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.MALFORMED;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            reply.only(ApplyStatus.BAD_COMMAND);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.only(ApplyStatus.MALFORMED);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}

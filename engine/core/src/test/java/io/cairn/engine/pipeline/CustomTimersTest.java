package io.cairn.engine.pipeline;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When a leader logs ticks for a custom machine. All time is virtual. */
final class CustomTimersTest {
    private static final int MANY = Integer.getInteger("cairn.timers", 200_000);

    @TempDir
    private Path dir;
    private long nowMs = 1_700_000_000_000L;
    private StorageEngine engine;
    private EmbeddedClient client;
    private int lastStatus;

    @AfterEach
    void close() {
        CloseHelper.closeAll(client, engine);
    }

    private <M extends StateMachine> M launch(final M machine) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").handDriven(1).set("threading.mode", "invoker")
            .set("durability", "os").set("state.memory.max", "8m").set("state.extent.size", "64k").set("client.inflight.max", "256")
            .clocks(() -> nowMs, () -> nowMs * 1_000_000).stateMachine("timers", () -> machine));
        client = (EmbeddedClient)engine.newClient();
        return machine;
    }

    private static byte[] command(final int timers, final long deadlineMs) {
        return ByteBuffer.allocate(12).order(ByteOrder.nativeOrder()).putLong(deadlineMs).putInt(timers).array();
    }

    private void send(final int timers, final long deadlineMs) {
        assertTrue(client.command(new UnsafeBuffer(command(timers, deadlineMs)), 0, 12) >= 0);
    }

    private void run(final int durationMs, final boolean hasCommands) {
        for (int i = 0; i < durationMs; i++) {
            nowMs++;
            if (hasCommands) {
                send(0, 0);
            }
            // Each cycle runs a random agent.
            for (int cycle = 0; cycle < 50; cycle++) {
                engine.doWork();
                client.poll((id, status, index, body, offset, length) -> lastStatus = status, 256);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFireShortTimersInTheirMillisecondWithOneTickEach(final boolean hasCommands) {
        final Timed machine = launch(new Timed());
        final long ticksBefore = machine.ticks;
        for (int i = 1; i <= 20; i++) {
            send(1, nowMs + 5);
            run(4, hasCommands);
            assertEquals(i - 1, machine.fired);
            run(1, hasCommands);
            assertEquals(i, machine.fired);
        }
        assertEquals(20, machine.ticks - ticksBefore);
    }

    @ParameterizedTest
    @CsvSource({"false, 0, 60", "true, 0, 60", "false, 9223372036854775807, 3", "true, 9223372036854775807, 3"})
    void shouldSpaceTheTicksOfATimerThatStaysDueOrIsUnknown(final boolean hasCommands, final long timerMs, final int expected) {
        final Plain machine = launch(new Plain() {
            @Override
            public boolean hasTimers() {
                return true;
            }

            @Override
            public long nextTimerMs() {
                return timerMs;
            }
        });
        run(10, hasCommands);
        final long before = machine.ticks;
        run(3_000, hasCommands);
        assertEquals(expected, machine.ticks - before);
    }

    @Test
    void shouldNotFloodTheLogIfAMachineWithholdsTicksFromItsTimers() {
        final Timed machine = launch(new Timed() {
            @Override
            public void tick(final LogEntry entry) {
                ticks++;
            }
        });
        send(1_000, 0);
        run(10, false);
        final long before = machine.ticks;
        run(1_000, true);
        assertEquals(20, machine.ticks - before);
    }

    @Test
    void shouldLeaveABacklogToTheNextStartOnceACloseHasBegun() {
        final Timed machine = launch(new Timed());
        send(10_000, nowMs + 5);
        run(4, false);
        nowMs++;
        for (int cycle = 0; cycle < 100 && machine.fired == 0; cycle++) {
            engine.doWork();
        }
        EngineInternals.positions(engine).isClosing = true;
        run(10, false);
        assertEquals(32, machine.fired);
        close();

        final Timed restarted = launch(new Timed());
        assertTrue(restarted.hasTimers());
        run(20, false);
        assertFalse(restarted.hasTimers());
    }

    @Test
    void shouldNotAskForTheNextTimerWhileOnlyASessionHasOne() {
        launch(new Plain() {
            @Override
            public long nextTimerMs() {
                throw new IllegalStateException("no timer is set");
            }
        });
        client.openSession(60_000, 4, new byte[] {'s'});
        run(10, true);
        assertEquals(List.of(), EngineInternals.errors(engine));
        assertNotEquals(PipelinePositions.NO_TIMER, EngineInternals.positions(engine).nextTimerMs.get());
    }

    @Test
    void shouldKeepUpWithPipelinedCommandsThatSetSeveralTimersEach() {
        final Timed machine = launch(new Timed());
        for (int round = 0; round < 200; round++) {
            nowMs++;
            for (int left = 256 - client.inFlight(); left > 0; left--) {
                send(4, nowMs);
            }
            engine.doWork();
            client.poll((id, status, index, body, offset, length) -> assertEquals(0, status), 256);
            assertTrue(machine.timers.count() < 4_000, "the backlog grows");
        }
        assertTrue(machine.fired > 8_000, "only " + machine.fired + " fired");
    }

    @Test
    @Tag("full")
    void shouldFireTheTimersOfAFullStateAndAcceptCommandsAgain() {
        final Timed machine = launch(new Timed());
        final long deadlineMs = nowMs + 1_000;
        while (lastStatus == 0 && nowMs < deadlineMs) {
            send(1_000, deadlineMs);
            run(1, false);
        }
        assertEquals(ApplyStatus.STATE_FULL, lastStatus);
        final long count = machine.timers.count();
        run(2_000, true);
        assertEquals(count, machine.fired);
        assertEquals(0, lastStatus);
        assertTrue(machine.ticks < count / 16, machine.ticks + " ticks");
    }

    /** Each callback takes 10 µs of the clock, so a member that fired all timers in a row would be silent for seconds. */
    @Test
    @Tag("full")
    void shouldServeCommandsAndKeepTheLeaderWhileManyTimersFire() {
        final List<Timed> machines = new ArrayList<>();
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3)) {
            cluster.set("state.memory.max", "512m").set("state.cache.size", "256m").set("wal.segment.size", "4m").set("durability", "os");
            cluster.machine("timers", () -> {
                machines.add(new Timed() {
                    @Override
                    public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
                        assertEquals(fired++, timerId);
                        cluster.advance(fired % 100 == 0 ? 1 : 0);
                    }
                });
                return machines.get(machines.size() - 1);
            });
            IntStream.range(0, 3).forEach(cluster::launch);
            final long term = cluster.status(cluster.leader()).term();
            for (int i = 0; i < MANY / 10_000; i++) {
                cluster.command(command(10_000, nowMs + 20_000));
            }
            final Timed leading = machines.get(cluster.leader());
            assertEquals(MANY, leading.timers.count());

            cluster.driveUntil("the timers are due", () -> leading.fired > 0);
            cluster.command(command(0, 0));
            assertTrue(leading.fired < 5_000, "a command waited for " + leading.fired + " timers");
            cluster.driveUntil("all timers fire", () -> machines.stream().allMatch(machine -> machine.fired == MANY));
            IntStream.range(0, 3).forEach(id -> assertEquals(term, cluster.status(id).term()));
        }
    }

    private static class Plain implements StateMachine {
        long ticks;

        @Override
        public void open(final StateMachineContext context) {
            // No tables.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            reply.only(ApplyStatus.OK);
        }

        @Override
        public void tick(final LogEntry entry) {
            ticks++;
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

    /** A command sets a number of timers with one deadline. */
    private static class Timed extends Plain implements TimedStateMachine {
        Timers timers;
        long fired;

        @Override
        public void open(final StateMachineContext context) {
            timers = new Timers(context);
        }

        @Override
        public Timers timers() {
            return timers;
        }

        @Override
        public int pagesBound(final DirectBuffer command, final int offset, final int length) {
            return 2 + command.getInt(offset + Long.BYTES) / 20;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            for (int left = entry.buffer().getInt(entry.offset() + Long.BYTES); left > 0; left--) {
                timers.schedule(fired + timers.count(), entry.buffer().getLong(entry.offset()));
            }
        }

        @Override
        public void tick(final LogEntry entry) {
            ticks++;
            TimedStateMachine.super.tick(entry);
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            fired++;
        }
    }
}

package io.cairn.engine.machine;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Machines that change their state outside a log entry or have two {@link Timers}, and sound ones that look alike. */
@Tag("full")
final class ChangesOutsideEntriesTest {
    private static final long DISTANT_MS = Long.MAX_VALUE / 2;
    private static final UnsafeBuffer BYTES = new UnsafeBuffer(new byte[] {0, 1});
    private static final Consumer<Machine> NOTHING = machine -> { };
    private static final List<Consumer<Machine>> CHANGES = List.of(
        machine -> machine.timers.schedule(2, 0),
        machine -> machine.timers.cancel(1));

    @TempDir
    private Path dir;
    private HandDrivenCluster cluster;
    private Machine newest;
    private Consumer<Machine> inOpen = NOTHING;
    private Consumer<Machine> inRestore = NOTHING;
    private Consumer<Machine> inQuery = NOTHING;

    @BeforeEach
    void create() {
        cluster = new HandDrivenCluster(dir, 1, 1).machine("sample", Machine::new);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void runAndStop() {
        cluster.launch(0);
        cluster.command(new byte[1]);
        cluster.takeSnapshot(0);
        cluster.stop(0);
    }

    private void assertRefused(final String text) {
        final String message = assertThrows(EngineException.class, () -> cluster.launch(0)).getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void shouldRefuseATimerOrASecondTimersAtTheFirstLaunch() {
        inOpen = CHANGES.get(0);
        assertRefused("changed a timer in open()");
        assertRefused("upgrade()");
        inOpen = machine -> new Timers(machine.context);
        assertRefused("two Timers");
        inOpen = NOTHING;
        runAndStop();
    }

    @Test
    void shouldReplayALogThatBeganWithATimerFromOpen() {
        cluster.launch(0);
        cluster.command(new byte[1]);
        cluster.kill(0, dir.resolve("image"));
        inOpen = machine -> machine.timers.schedule(2, DISTANT_MS);
        cluster.launch(0);
        assertEquals(2, cluster.query(cluster.leader(), new byte[1]));
    }

    @Test
    void shouldRefuseEveryChangeToRestoredTimersAndLoseNothing() {
        runAndStop();
        for (final Consumer<Machine> change : CHANGES) {
            inRestore = change;
            assertRefused("in open() or restore()");
        }
        inRestore = NOTHING;
        cluster.launch(0);
        assertEquals(2, newest.rows.size() + newest.timers.count());
    }

    @Test
    void shouldAcceptAMachineThatSeedsTablesAndRebuildsWhatIsThere() {
        inOpen = machine -> machine.rows.put(BYTES, 0, 1, BYTES, 0, 1);
        runAndStop();
        inRestore = machine -> {
            machine.timers = new Timers(machine.context);
            machine.timers.schedule(1, DISTANT_MS);
            machine.rows.clear();
            inOpen.accept(machine);
            machine.context.tables().create("$new").put(BYTES, 0, 1, BYTES, 0, 1);
        };
        runAndStop();
    }

    @Test
    void shouldAcceptAScratchTableThatRestoreClearsAndQueriesFill() {
        runAndStop();
        inRestore = machine -> machine.rows.clear();
        inQuery = machine -> machine.rows.put(BYTES, 1, 1, BYTES, 0, 1);
        cluster.launch(0);
        assertEquals(1, cluster.query(cluster.leader(), new byte[1]));
        assertEquals(1, newest.rows.size());
    }

    @Test
    void shouldFailAQueryBeforeItChangesATimer() {
        cluster.launch(0);
        cluster.command(new byte[1]);
        for (final Consumer<Machine> change : CHANGES) {
            inQuery = machine -> assertThrows(IllegalStateException.class, () -> change.accept(machine));
            assertEquals(1, cluster.query(0, new byte[1]));
            assertEquals(1, newest.rows.size());
        }
        cluster.command(new byte[1]);
    }

    @Test
    void shouldNotLetAReplacedTimersBeUsed() {
        cluster.launch(0);
        final Timers second = new Timers(newest.context);
        cluster.command(new byte[1]);
        assertTrue(assertThrows(IllegalStateException.class, () -> second.schedule(2, 0)).getMessage().contains("two Timers"));
    }

    @Test
    void shouldStopAFollowerWhoseTimerFiresWhileTicksHaveNoEffectOnTheLeader() {
        cluster = new HandDrivenCluster(dir, 3, 3).machine("sample", Machine::new);
        List.of(0, 1, 2).forEach(cluster::launch);
        cluster.lead(0);
        cluster.command(new byte[1]);
        cluster.driveFor(2_000);
        assertEquals(List.of(), EngineInternals.errors(cluster.member(0)));
        newest.timers.schedule(2, 0);
        assertThrows(EngineException.class, () -> cluster.driveFor(7_000));
        assertFalse(cluster.member(2).isServing());
        assertTrue(cluster.member(2).failure().getMessage().startsWith("this member has diverged"));
        cluster.stop(2);
    }

    private final class Machine implements TimedStateMachine {
        private StateMachineContext context;
        private Timers timers;
        private BTree rows;

        @Override
        public void open(final StateMachineContext given) {
            newest = this;
            context = given;
            timers = new Timers(context);
            rows = context.tables().table("$rows") == null ? context.tables().create("$rows") : context.tables().table("$rows");
            inOpen.accept(this);
        }

        @Override
        public void restore(final SnapshotSource source) {
            inRestore.accept(this);
        }

        @Override
        public Timers timers() {
            return timers;
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            rows.put(BYTES, 0, 1, BYTES, 0, 1);
            timers.schedule(1, DISTANT_MS);
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            rows.clear();
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            inQuery.accept(this);
            reply.appendLong(timers.count());
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}

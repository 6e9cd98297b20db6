package io.cairn.engine.node.changes;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.AllCommands;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A lambda gets the commands that took effect, on every kind of stream. A command is the status with which the machine answers it. */
@Timeout(120)
final class CommandEffectsTest {
    /** The second is a retry of the first. */
    private static final List<Integer> LOGGED = List.of(
        ApplyStatus.USER_FIRST, ApplyStatus.USER_FIRST, ApplyStatus.NOT_MATCHED, ApplyStatus.NOT_FOUND, ApplyStatus.BAD_COMMAND,
        ApplyStatus.USER_ERROR_FIRST, ApplyStatus.OK);
    private static final List<Integer> EFFECTS = List.of(ApplyStatus.USER_FIRST, ApplyStatus.OK);

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);

    @Test
    void shouldOmitRetriesAndRefusalsLiveAndAfterAReplayAndASnapshot() {
        final StreamPosition start;
        final long last;
        try (StorageEngine engine = launch()) {
            start = engine.position();
            last = send(engine.newSessionClient("billing"));
            assertDelivers(engine, start, last);
        }
        try (StorageEngine engine = launch()) {
            assertDelivers(engine, start, last);
            snapshot(engine);
        }
        try (StorageEngine engine = launch()) {
            assertDelivers(engine, start, last);
        }
    }

    @Test
    void shouldOmitTheRetryOfACommandFromBeforeARestart() {
        try (StorageEngine engine = launch(); EmbeddedClient client = engine.newSessionClient("billing")) {
            send(client, 1, ApplyStatus.OK);
            snapshot(engine);
        }
        try (StorageEngine engine = launch(); EmbeddedClient client = engine.newSessionClient("billing")) {
            final StreamPosition start = engine.position();
            send(client, 1, ApplyStatus.OK);
            final long last = send(client, 2, ApplyStatus.USER_FIRST);
            assertEquals(List.of(ApplyStatus.USER_FIRST), read(engine.subscribe(start), last, handler -> handler));
            assertEquals(List.of(ApplyStatus.OK, ApplyStatus.USER_FIRST), read(engine.subscribe(start), last, AllCommands::new));
        }
    }

    @Test
    void shouldThrowWhenOutcomesAreLostUnlessAskedForAllCommands() {
        final StreamPosition start;
        final long last;
        try (StorageEngine engine = launch()) {
            start = engine.position();
            last = send(engine.newSessionClient("billing"));
            snapshot(engine);
        }
        final Path outcomes = Path.of("/data/outcomes");
        disk.list(outcomes).forEach(name -> disk.delete(outcomes.resolve(name)));
        try (StorageEngine engine = launch()) {
            assertThrows(PositionLostException.class, () -> read(engine.subscribe(start), last, handler -> handler));
            assertEquals(LOGGED, read(engine.subscribe(start), last, AllCommands::new));
        }
    }

    @Test
    @Tag("full")
    void shouldGiveMembersAndWatchesTheSameCommands(@TempDir(factory = MemoryDirectory.class) final Path dir) {
        try (Members members = new Members().engine(context -> context.stateMachine("status", StatusMachine::new))) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context())) {
                final StreamPosition start = client.position();
                final long last = send(client.newSessionClient("billing"));
                assertEquals(EFFECTS, read(client.subscribe(start), last, handler -> handler));
                assertThrows(IllegalArgumentException.class, () -> read(client.subscribe(start), last, AllCommands::new));
                for (int id = 0; id < members.count(); id++) {
                    // An election may make the client send more retries, so the whole log is not compared.
                    assertEquals(EFFECTS, read(members.engine(id).subscribe(start), last, handler -> handler));
                }
            }
        }
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk).handDriven(1).profile("small")
            .set("threading.mode", "invoker").set("snapshot.rate", "0").stateMachine("status", StatusMachine::new));
    }

    private static void snapshot(final StorageEngine engine) {
        final CompletableFuture<?> taken = engine.takeSnapshot();
        while (!taken.isDone()) {
            engine.doWork();
        }
        taken.join();
    }

    /** Sends {@link #LOGGED} and closes the client. Returns the index of the last command. */
    private static long send(final EmbeddedClient client) {
        try (client) {
            long last = 0;
            for (int i = 0; i < LOGGED.size(); i++) {
                last = send(client, Math.max(1, i), LOGGED.get(i));
            }
            return last;
        }
    }

    private static long send(final EmbeddedClient client, final long serial, final int status) {
        final UnsafeBuffer command = new UnsafeBuffer(new byte[Integer.BYTES]);
        command.putInt(0, status);
        assertTrue(client.sessionCommand(serial, 0, command, 0, Integer.BYTES) >= 0);
        final List<Long> indices = new ArrayList<>();
        Members.await(() -> client.poll((id, replied, index, body, offset, length) -> indices.add(index), 1) > 0 && !indices.isEmpty());
        return indices.get(0);
    }

    private static void assertDelivers(final StorageEngine engine, final StreamPosition start, final long last) {
        assertEquals(EFFECTS, read(engine.subscribe(start), last, handler -> handler));
        assertEquals(LOGGED, read(engine.subscribe(start), last, AllCommands::new));
    }

    private static List<Integer> read(final ChangeStream stream, final long last, final UnaryOperator<ChangeStream.Handler> wrapper) {
        final List<Integer> seen = new ArrayList<>();
        final ChangeStream.Handler handler = wrapper.apply((index, term, timeMs, command, offset, length) -> seen.add(command.getInt(offset)));
        try (stream) {
            Members.await(() -> stream.poll(handler, 100) >= 0 && stream.nextIndex() > last);
        }
        return seen;
    }

    private static final class StatusMachine implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
            // It has no state.
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            reply.only(entry.buffer().getInt(entry.offset()));
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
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
}

package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Follows "When apply has stopped every member" in docs/state-machines.md. */
@Tag("full")
@Timeout(240)
final class PoisonedEntryTest {
    private static final int DIVISION_BY_ZERO = ApplyStatus.USER_ERROR_FIRST;

    @TempDir
    private Path dir;

    /** Adds a row for each command, and only then divides by its byte. A query counts the rows. */
    static class Faulty implements StateMachine {
        private final CustomMachineToolsTest.Counter rows = new CustomMachineToolsTest.Counter();

        @Override
        public void open(final StateMachineContext context) {
            rows.open(context);
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            rows.apply(entry, reply);
            reply.appendInt(100 / entry.buffer().getByte(entry.offset()));
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            rows.query(request, offset, length, logTimeMs, reply);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }

    static final class Fixed extends Faulty {
        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            if (entry.buffer().getByte(entry.offset()) == 0) {
                reply.only(DIVISION_BY_ZERO);
            } else {
                super.apply(entry, reply);
            }
        }
    }

    @Test
    void shouldKeepEveryAcknowledgedCommandOnceAllMembersRunTheFixedMachine() throws IOException {
        try (Members members = new Members()) {
            members.engine(engine -> engine.stateMachine("divider", Faulty::new).failureHandler(failure -> { })).launch(dir, true, 3);
            try (CairnClient client = CairnClient.connect(members.context())) {
                final MachineClient machine = client.machineClient();
                machine.command(new byte[] {1});
                members.engine(members.leader()).takeSnapshot().join();
                machine.command(new byte[] {2});
                machine.commandAsync(new byte[] {0});
                // The last member may lack the quorum to learn that the entry is committed.
                Members.await(() -> failed(members).count() >= 2);
            }
            final int examined = failed(members).findFirst().orElseThrow();
            final String message = members.engine(examined).failure().getMessage();
            final long index = Long.parseLong(message.replaceFirst(".*failed at entry (\\d+) .*", "$1"));
            IntStream.range(0, 3).forEach(members::stop);

            final String data = members.directory(examined).toString();
            assertTrue(CliRun.of("wal", "replay", data, "--machine", Faulty.class.getName()).err.contains("entry " + index));
            final Path before = Files.writeString(dir.resolve("before"),
                CliRun.success("wal", "replay", data, "--machine", Faulty.class.getName(), "--to", Long.toString(index - 1)).out);
            CliRun.success("wal", "replay", data, "--machine", Fixed.class.getName(), "--compare", before.toString());
            CliRun.success("wal", "replay", data, "--machine", Fixed.class.getName());

            members.engine(engine -> engine.stateMachine("divider", Fixed::new));
            IntStream.range(0, 3).forEach(members::launch);
            try (CairnClient client = CairnClient.connect(members.context()); MachineClient machine = client.machineClient()) {
                assertEquals(2, new UnsafeBuffer(machine.query(new byte[1]).body()).getLong(0), "the row of the failed command is gone");
                assertEquals(DIVISION_BY_ZERO, machine.command(new byte[] {0}).status());
                assertEquals(ApplyStatus.OK, machine.command(new byte[] {3}).status());
            }
            members.awaitEqualStates();
        }
    }

    private static IntStream failed(final Members members) {
        return IntStream.range(0, members.count()).filter(id -> members.engine(id).failure() != null);
    }
}

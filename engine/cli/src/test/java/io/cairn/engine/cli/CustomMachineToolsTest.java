package io.cairn.engine.cli;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The commands that open a data directory, on that of a custom machine. */
@Tag("full")
final class CustomMachineToolsTest {
    private static final String CLASS = Counter.class.getName();

    @TempDir
    Path dir;

    private String data() {
        return dir.resolve("data").toString();
    }

    private long count(final int more) {
        final EngineContext context = new EngineContext().dataDirectory(Path.of(data())).profile("small").stateMachine("counter", Counter::new);
        try (StorageEngine engine = StorageEngine.launch(context); MachineClient client = engine.machineClient()) {
            IntStream.range(0, more).forEach(i -> client.command(new byte[1]));
            return new UnsafeBuffer(client.query(new byte[1]).body()).getLong(0);
        }
    }

    @Test
    void shouldSnapshotAndCompactWithTheMachinesClass() {
        count(3);
        CliRun.success("snapshot", "take", data(), "--profile", "small", "--machine", CLASS);
        CliRun.success("compact", data(), "--profile", "small", "--machine", CLASS, "--machine-name", "counter");
        assertEquals(3, count(0));
    }

    @Test
    void shouldRefuseTheWrongMachine() {
        count(1);
        assertEquals("cairn: the directory " + data() + " belongs to the state machine 'counter': name its class with --machine and --class-path",
            CliRun.refusal(1, "compact", data(), "--profile", "small"));
        assertTrue(CliRun.refusal(1, "snapshot", "take", data(), "--profile", "small", "--machine", CLASS, "--machine-name", "other")
            .contains("belongs to the state machine 'counter', this node runs 'other'"));
        assertTrue(CliRun.refusal(2, "node", "--data-dir", data(), "--class-path", "x.jar").contains("name it with --machine"));
        assertTrue(CliRun.refusal(2, "compact", "--cluster", "127.0.0.1:1", "--machine", CLASS).contains("is for a data directory"));

        final String keyValue = dir.resolve("key-value").toString();
        CliRun.success("kv", "--data-dir", keyValue, "--profile", "small", "put", "key", "value");
        assertTrue(CliRun.refusal(1, "compact", keyValue, "--profile", "small", "--machine", CLASS)
            .contains("'key-value', this node runs 'Counter'"));
    }

    /** Counts its commands, as rows. */
    static final class Counter implements StateMachine {
        private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
        private BTree rows;

        @Override
        public void open(final StateMachineContext context) {
            rows = context.tables().table("$rows") == null ? context.tables().create("$rows") : context.tables().table("$rows");
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            key.putLong(0, entry.index());
            rows.put(key, 0, Long.BYTES, key, 0, 0);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.appendLong(rows.size());
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}

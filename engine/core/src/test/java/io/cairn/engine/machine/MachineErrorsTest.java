package io.cairn.engine.machine;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static io.cairn.engine.fixture.StreamMirror.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Mistakes of a custom machine, and of a batch, give errors that say what happened. */
@Timeout(60)
final class MachineErrorsTest {
    @TempDir
    private Path dir;

    /** Answers with as many bytes as the request says. Has neither restore nor close. */
    private static final class Filler implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            query(entry.buffer(), entry.offset(), entry.length(), entry.timestampMs(), reply);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            for (int left = request.parseIntAscii(offset, length); left > 0; left -= Long.BYTES) {
                reply.appendLong(left);
            }
            reply.status(ApplyStatus.OK);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("wal.segment.size", "64k").set("wal.record.max", "16k");
    }

    private StorageEngine launchFiller() {
        return StorageEngine.launch(context().stateMachine("filler", Filler::new));
    }

    private static void assertStatus(final int status, final Executable call) {
        assertEquals(status, assertThrows(KeyValueException.class, call).status());
    }

    @Test
    void shouldFailAReplyThatOverflowsAndStillStreamTheCommand() {
        try (StorageEngine engine = launchFiller(); MachineClient client = engine.machineClient()) {
            assertStatus(ApplyStatus.REPLY_TOO_LONG, () -> client.query(bytes("8000000")));
            assertStatus(ApplyStatus.RESULT_TOO_LONG, () -> client.command(bytes("8000000")));
            assertEquals(16, client.command(bytes("16")).body().length);
            engine.takeSnapshot().join();
        }
        final List<String> commands = new ArrayList<>();
        try (StorageEngine engine = launchFiller()) {
            engine.subscribe(1).poll((index, term, timeMs, in, at, length) -> commands.add(in.getStringWithoutLengthAscii(at, length)), 100);
        }
        assertEquals(List.of("8000000", "16"), commands);
    }

    @Test
    void shouldNameTheEntryAndARemedyWhenApplyFailsAgainAtTheNextStart() {
        final long index;
        try (StorageEngine engine = launchFiller(); MachineClient client = engine.machineClient()) {
            assertThrows(RuntimeException.class, () -> client.command(bytes("no number")));
            index = engine.committedIndex();
        }
        final String message = assertThrows(EngineException.class, this::launchFiller).getMessage();
        assertTrue(message.contains("filler failed at entry " + index + " ") && message.contains("fix the machine"), message);
    }

    @Test
    void shouldTreatANullValueInAConditionAsAbsent() {
        final byte[] key = bytes("key");
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            assertFalse(store.write(new WriteBatch().ifNotEqual(key, null).put(key, key)).isApplied());
            assertTrue(store.write(new WriteBatch().ifEqual(key, null).put(key, key)).isApplied());
            assertFalse(store.write(new WriteBatch().ifEqual(key, null).delete(key)).isApplied());
            assertTrue(store.write(new WriteBatch().ifNotEqual(key, null).delete(key)).isApplied());
        }
        assertTrue(assertThrows(NullPointerException.class, () -> new WriteBatch().put(key, null)).getMessage().contains("use delete"));
        assertEquals("key", assertThrows(NullPointerException.class, () -> new WriteBatch().ifAbsent(null)).getMessage());
    }

    @Test
    void shouldChangeNothingWhenABatchFailsOrIsTooLarge() {
        final byte[] key = bytes("key");
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            store.put(key, bytes("1"));
            assertStatus(ApplyStatus.NOT_A_NUMBER, () -> store.write(new WriteBatch().put(key, key).increment(key, 1)));
            assertStatus(ApplyStatus.OVERFLOW, () -> store.write(new WriteBatch().increment(key, 1).increment(key, Long.MAX_VALUE - 1)));
            assertEquals(0, store.write(new WriteBatch().ifCount(key, key, Long.MAX_VALUE).delete(key)).failedCondition());
            final WriteBatch ranges = new WriteBatch().increment(key, 1);
            for (int i = 0; i <= Limits.BATCH_RANGES_MAX; i++) {
                ranges.deleteRange(key, new byte[0]);
            }
            assertStatus(ApplyStatus.BATCH_TOO_LARGE, () -> store.write(ranges));
            assertEquals("1", text(store.get(key)));
        }
    }
}

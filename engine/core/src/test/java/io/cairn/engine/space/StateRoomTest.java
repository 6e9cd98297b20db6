package io.cairn.engine.space;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code state.memory.max}: writes are refused only when the state is really full, and a full state never stops the node. */
@Timeout(120)
final class StateRoomTest {
    private static final int VALUE_LENGTH = 1_000;

    @TempDir
    private Path dir;

    private EngineContext context(final String mode, final String memory) {
        return new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode).set("durability", "os")
            .set("state.extent.size", "64k").set("state.memory.max", memory);
    }

    /** What a window of commands may take is more than the state has, what they do take is next to nothing. */
    @ParameterizedTest
    @ValueSource(strings = {"invoker", "callers", "shared", "dedicated"})
    @Tag("full")
    void shouldWaitWhenOnlyCommandsOnTheirWayFillTheState(final String mode) {
        final int count = 3_000;
        final Map<Integer, Integer> statuses = new HashMap<>();
        try (StorageEngine engine = StorageEngine.launch(context(mode, "1m")); AsyncKeyValue client = engine.newClient()) {
            final UnsafeBuffer key = new UnsafeBuffer(new byte[Integer.BYTES]);
            int sent = 0;
            while (sent < count || client.inFlight() > 0) {
                key.putInt(0, sent % 100);
                if (sent < count && client.put(0, key, 0, Integer.BYTES, key, 0, Integer.BYTES) >= 0) {
                    sent++;
                } else {
                    client.poll((id, status, index, body, offset, length) -> statuses.merge(status, 1, Integer::sum), 100);
                }
            }
            assertNull(engine.failure());
        }
        assertEquals(Map.of(ReplyStatus.OK, count), statuses);
    }

    private static WriteBatch batch(final int from, final int count, final int valueLength) {
        final WriteBatch batch = new WriteBatch();
        for (int i = from; i < from + count; i++) {
            final byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(i * 0x9E3779B1).array();
            if (valueLength < 0) {
                batch.delete(key);
            } else {
                batch.put(key, new byte[valueLength]);
            }
        }
        return batch;
    }

    /** @return the number of keys after the state has refused a batch. */
    private static int fill(final KeyValueStore store, final int from) {
        int count = from;
        try {
            while (true) {
                store.write(batch(count, 64, 200));
                count += 64;
            }
        } catch (final KeyValueException ex) {
            assertEquals(ApplyStatus.STATE_FULL, ex.status());
            return count;
        }
    }

    @Test
    @Tag("full")
    void shouldChargeABatchWhatItAddsAndLetAFullStateBeEmptied() {
        try (StorageEngine engine = StorageEngine.launch(context("shared", "4m")); KeyValueStore store = engine.keyValueStore()) {
            store.write(batch(0, 4_096, 8));
            final int count = fill(store, 4_096);
            assertTrue(count > 12_000, count + " keys");
            try (RowIterator pinning = store.iterate(KeyRange.all())) {
                assertTrue(pinning.hasNext());
                store.write(batch(0, 4_096, -1));
                store.write(batch(4_096, 4_096, -1));
            }
            assertEquals(count - 8_192, store.count());
            assertNull(engine.failure());
        }
    }

    @Test
    @Tag("full")
    void shouldTakeWritesRightAfterARangeDeleteHasEmptiedAFullState() {
        try (StorageEngine engine = StorageEngine.launch(context("shared", "8m")); KeyValueStore store = engine.keyValueStore()) {
            final int count = fill(store, 0);
            assertEquals(count, store.deleteRange(new byte[0], new byte[0]));
            store.write(batch(0, 4_096, 200));
        }
    }

    /** Keeps what it is given in a table, under the number in front of it, and says nothing of pages. */
    private static class Ledger implements StateMachine {
        private BTree rows;

        @Override
        public void open(final StateMachineContext context) {
            final BTree kept = context.tables().table("ledger");
            rows = kept == null ? context.tables().create("ledger") : kept;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            rows.put(entry.buffer(), entry.offset(), Long.BYTES, entry.buffer(), entry.offset() + Long.BYTES, entry.length() - Long.BYTES);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.appendLong(rows.size());
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }

        @Override
        public void restore(final SnapshotSource source) {
            // All of it is in the table.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void close() {
            // The tables are the engine's.
        }
    }

    /** Takes pages and says that it takes none. */
    private static final class Understating extends Ledger {
        @Override
        public int pagesBound(final DirectBuffer command, final int offset, final int length) {
            return 0;
        }
    }

    private static byte[] row(final long number) {
        return ByteBuffer.allocate(Long.BYTES + VALUE_LENGTH).putLong(number).array();
    }

    private static long rows(final MachineClient client) {
        return ByteBuffer.wrap(client.query(new byte[0]).body()).order(java.nio.ByteOrder.LITTLE_ENDIAN).getLong();
    }

    @Test
    void shouldRefuseAndServeOnWhenAMachineThatSaysNothingOfPagesFillsTheState() {
        long count = 0;
        for (int start = 0; start < 2; start++) {
            try (StorageEngine engine = StorageEngine.launch(context("shared", "2m").stateMachine("ledger", Ledger::new));
                 MachineClient client = engine.machineClient()) {
                assertEquals(count, rows(client));
                KeyValueException refusal = null;
                while (refusal == null) {
                    try {
                        client.command(row(count));
                        count++;
                    } catch (final KeyValueException ex) {
                        refusal = ex;
                    }
                }
                assertEquals(ApplyStatus.STATE_FULL, refusal.status());
                assertTrue(refusal.getMessage().contains("state.memory.max"), refusal.getMessage());
                assertTrue(count > 300, count + " rows");
                assertEquals(count, rows(client));
                assertNull(engine.failure());
            }
        }
    }

    /** As the log of a node is that stopped when its memory ended: it holds more than the state may take. */
    @Test
    @Tag("full")
    void shouldStartWhenTheLogHoldsMoreThanTheStateMayTake() {
        final int count = 4_000;
        try (StorageEngine engine = StorageEngine.launch(context("shared", "16m").stateMachine("ledger", Understating::new));
             MachineClient client = engine.machineClient()) {
            for (int i = 0; i < count; i++) {
                client.commandAsync(row(i));
            }
            assertEquals(count, rows(client));
        }
        try (StorageEngine engine = StorageEngine.launch(context("shared", "1m").stateMachine("ledger", Ledger::new));
             MachineClient client = engine.machineClient()) {
            assertEquals(count, rows(client));
            assertEquals(
                ApplyStatus.STATE_FULL, assertThrows(KeyValueException.class, () -> client.command(row(count))).status());
            assertNull(engine.failure());
        }
    }
}

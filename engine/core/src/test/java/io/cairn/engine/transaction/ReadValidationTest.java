package io.cairn.engine.transaction;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Counts the queries that validate reads. Every read of a custom machine is a query, as on a remote store, and all run on the test's thread. */
@Timeout(120)
final class ReadValidationTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");
    private static final byte[] OTHER = bytes("other");

    private final CountingMachine machine = new CountingMachine();
    private StorageEngine engine;
    private KeyValueStore store;

    @BeforeEach
    void setUp(@TempDir final Path dir) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os")
            .set("threading.mode", "invoker").stateMachine("counting", () -> machine));
        store = engine.keyValueStore();
        store.write(new WriteBatch().put(A, bytes(1)).put(B, bytes(2)));
    }

    @AfterEach
    void tearDown() {
        store.close();
        engine.close();
    }

    @Test
    void shouldValidateWithOneQueryWhenAnotherKeyIsWritten() {
        final List<Function<Transaction, byte[]>> readsOfB = List.of(
            tx -> tx.get(B),
            tx -> tx.multiGet(List.of(bytes("absent"), B)).get(1),
            tx -> tx.scan(KeyRange.prefix(B)).get(0).value(),
            tx -> tx.scan(KeyRange.all().from(B).atMost(1)).get(0).value(),
            tx -> tx.scan(KeyRange.all().to(OTHER).reversed().atMost(1)).get(0).value());
        for (final Function<Transaction, byte[]> read : readsOfB) {
            machine.queries = 0;
            assertEquals(3, (int)store.transaction(tx -> sumBesideWrite(tx, read)));
            assertEquals(3, machine.queries, "two reads and the validation");
            try (OpenTransaction tx = store.begin()) {
                assertEquals(3, sumBesideWrite(tx, read));
                tx.commit();
            }
            assertEquals(6, machine.queries);
        }
    }

    @Test
    void shouldConflictWhenAnOpenTransactionHasMissedARow() {
        try (OpenTransaction tx = store.begin()) {
            tx.scan(KeyRange.prefix(A));
            store.put(bytes("a2"), A);
            assertThrows(TransactionConflictException.class, () -> tx.get(B));
        }
    }

    @Test
    void shouldFallBackWhenTheQueryIsRefused() {
        machine.refusesConditions = true;
        assertEquals(3, (int)store.transaction(tx -> sumBesideWrite(tx, same -> same.get(B))));
        try (OpenTransaction tx = store.begin()) {
            assertEquals(3, sumBesideWrite(tx, same -> same.get(B)));
            store.put(A, bytes(0));
            assertThrows(TransactionConflictException.class, () -> tx.get(OTHER));
        }
    }

    private int sumBesideWrite(final Transaction tx, final Function<Transaction, byte[]> read) {
        final int first = number(tx.scan(KeyRange.prefix(A)).get(0).value());
        asAnotherCaller(() -> store.put(OTHER, A));
        return first + number(read.apply(tx));
    }

    private static final class CountingMachine implements StateMachine {
        private final KeyValueStateMachine rows = new KeyValueStateMachine();
        private int queries;
        /** True to answer like a custom machine that knows no such query. */
        private boolean refusesConditions;

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            queries++;
            if (refusesConditions && new MessageHeaderDecoder().wrap(request, offset).templateId() == BatchDecoder.TEMPLATE_ID) {
                reply.only(ApplyStatus.MALFORMED);
            } else {
                rows.query(request, offset, length, logTimeMs, reply);
            }
        }

        @Override
        public void open(final StateMachineContext context) {
            rows.open(context);
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return rows.validate(command, offset, length);
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            rows.apply(entry, reply);
        }

        @Override
        public MachineSnapshot snapshot() {
            return rows.snapshot();
        }

        @Override
        public void restore(final SnapshotSource source) {
            rows.restore(source);
        }

        @Override
        public void close() {
            rows.close();
        }
    }
}

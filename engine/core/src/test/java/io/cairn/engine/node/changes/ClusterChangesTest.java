package io.cairn.engine.node.changes;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.WordCountMachine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The change stream of a remote client. */
@Timeout(180)
@Tag("full")
class ClusterChangesTest {
    @TempDir
    private Path dir;
    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(final KeyValueChange change) {
        return change.kind() + " " + new String(change.key(), UTF_8) +
            (change.value().length == 0 ? "" : " " + (change.value().length > 100 ? change.value().length : new String(change.value(), UTF_8))) +
            (change.number() == 0 ? "" : " " + change.number());
    }

    /** Polls until so many have come, and once more, so that one too many is seen. */
    private static List<String> take(final ChangeStream stream, final int tableId, final String prefix, final int count) {
        final List<String> seen = new ArrayList<>();
        final KeyValueChanges changes = new KeyValueChanges(tableId, bytes(prefix), change -> seen.add(text(change)));
        Members.await(() -> {
            final int passed = stream.poll(changes, 3);
            assertTrue(passed >= 0, () -> "ended with " + passed + " after " + seen);
            return seen.size() >= count;
        });
        stream.poll(changes, 3);
        return seen;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldShowWhatTookEffect(final boolean isInvoker) {
        members.launch(dir, false, isInvoker ? 1 : 3);
        try (CairnClient client = CairnClient.connect(members.context().invoker(isInvoker)); KeyValueStore store = client.keyValueStore()) {
            store.put(bytes("a"), bytes("1"));
            assertTrue(!store.compareAndSet(bytes("a"), bytes("2"), bytes("3")));
            assertTrue(!store.putIfAbsent(bytes("a"), bytes("4")));
            assertTrue(!store.delete(bytes("nothing")));
            assertTrue(store.compareAndSet(bytes("a"), bytes("1"), bytes("5")));
            store.increment(bytes("n"), 7);
            final KeyValueTable table = store.createTable("users");
            table.put(bytes("ada"), new byte[60_000]);
            store.write(new WriteBatch().put(table.id(), bytes("grace"), bytes("6")).delete(table.id(), bytes("ada")).put(0, bytes("b"), bytes("7")));
            store.deleteRange(bytes("a"), bytes("b"));
            store.dropTable("users");
            final List<String> all = List.of(
                "PUT a 1", "PUT a 5", "INCREMENT n 7", "CREATE_TABLE users", "PUT ada 60000", "PUT grace 6", "DELETE ada", "PUT b 7",
                "DELETE_RANGE a b", "DROP_TABLE users");
            try (ChangeStream stream = client.subscribe(1)) {
                assertEquals(all, take(stream, KeyValueChanges.ALL_TABLES, "", all.size()));
            }
            try (ChangeStream stream = client.subscribe(1, table.id(), bytes("a"))) {
                assertEquals(List.of("CREATE_TABLE users", "PUT ada 60000", "DELETE ada", "DROP_TABLE users"), take(stream, table.id(), "a", 4));
            }
        }
    }

    @Test
    void shouldComeAgainWhenTheHandlerThrewAndEndWhenItCloses() {
        members.launch(dir, false, 1);
        final CairnClient client = CairnClient.connect(members.context());
        try (KeyValueStore store = client.keyValueStore()) {
            for (int i = 0; i < 10; i++) {
                store.put(bytes("key" + i), bytes("v"));
            }
        }
        final ChangeStream stream = client.subscribe(1);
        final List<Long> seen = new ArrayList<>();
        Members.await(() -> {
            try {
                return stream.poll((index, term, timestampMs, command, offset, length) -> {
                    seen.add(index);
                    throw new IllegalStateException("not now");
                }, 100) < 0;
            } catch (final IllegalStateException ex) {
                return true;
            }
        });
        assertTrue(stream.nextIndex() <= seen.get(0));
        assertEquals(1, stream.poll((index, term, timestampMs, command, offset, length) -> {
            seen.add(index);
            stream.close();
        }, 100));
        assertEquals(seen.get(0), seen.get(1));
        assertEquals(ChangeStream.CLOSED, stream.poll((index, term, timestampMs, command, offset, length) -> { }, 1));
        final ChangeStream other = client.subscribe(1);
        client.close();
        Members.await(() -> other.poll((index, term, timestampMs, command, offset, length) -> { }, 100) == ChangeStream.CLOSED);
        assertThrows(EngineException.class, () -> client.subscribe(1));
    }

    @Test
    void shouldAnswerCompactedWhenNoMemberHasTheEntry() {
        members.engine(engine -> engine
            .set("wal.segment.size", "1m").set("wal.record.max", "64k").set("log.trailing.entries", "0").set("log.trailing.bytes", "0"));
        members.launch(dir, false, 2);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            for (int round = 0; round < 4; round++) {
                for (int i = 0; i < 100; i++) {
                    store.put(bytes("key" + i), new byte[20_000]);
                }
                for (int id = 0; id < members.count(); id++) {
                    members.engine(id).takeSnapshot().join();
                }
            }
            // The log is released a little after the snapshot.
            Members.await(() -> firstPoll(client) == ChangeStream.COMPACTED);
        }
    }

    private static int firstPoll(final CairnClient client) {
        final ChangeStream.Handler ignore = (index, term, timestampMs, command, offset, length) -> { };
        try (ChangeStream stream = client.subscribe(1)) {
            final int[] passed = new int[1];
            Members.await(() -> {
                passed[0] = stream.poll(ignore, 1);
                return passed[0] != 0;
            });
            if (passed[0] == ChangeStream.COMPACTED) {
                assertEquals(ChangeStream.COMPACTED, stream.poll(ignore, 1), "it stays so");
            }
            return passed[0];
        }
    }

    @Test
    void shouldShowTheBytesOfAnyMachineAndSayThatItHasNoKeys() {
        members.engine(engine -> engine.stateMachine("word-count", WordCountMachine::new));
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); var machine = client.machineClient()) {
            machine.command(bytes("hello"));
            final byte[][] seen = new byte[1][];
            try (ChangeStream stream = client.subscribe(1)) {
                Members.await(() -> {
                    stream.poll((index, term, timestampMs, command, offset, length) -> {
                        seen[0] = new byte[length];
                        command.getBytes(offset, seen[0]);
                    }, 10);
                    return seen[0] != null;
                });
            }
            assertArrayEquals(bytes("hello"), seen[0]);
            try (ChangeStream stream = client.subscribe(1, 0, bytes("a"))) {
                final EngineException refused = assertThrows(EngineException.class, () -> {
                    for (int i = 0; i < 100_000; i++) {
                        stream.poll((index, term, timestampMs, command, offset, length) -> { }, 10);
                        LockSupport.parkNanos(100_000);
                    }
                });
                assertTrue(refused.getMessage().contains("ask for all changes"), refused.getMessage());
            }
        }
    }
}

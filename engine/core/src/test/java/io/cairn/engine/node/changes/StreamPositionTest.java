package io.cairn.engine.node.changes;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.fsm.ReadView;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.EchoMachine.command;
import static io.cairn.engine.fixture.StreamMirror.bytes;
import static io.cairn.engine.fixture.StreamMirror.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Streams that resume from the position of a copy, a query or another stream. */
@Timeout(180)
final class StreamPositionTest {
    private static final byte[] ALL = {};

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @Test
    void shouldParseItsTextButNoPartOfIt() {
        final StreamPosition position = new StreamPosition(0xabc, 4712, 3);
        assertEquals("4712-3-0000000000000abc", position.toString());
        assertEquals(position, StreamPosition.parse(position + "\r\n"));
        for (final String wrong : List.of("", "4712", "4712-3-0000000000000ab", "4712-0-0000000000000abc", "4712-3-0000000000000000")) {
            assertThrows(IllegalArgumentException.class, () -> StreamPosition.parse(wrong));
        }
    }

    @Test
    void shouldGiveOnePositionToEveryReadOfAStateAndResumeAfterARestart() {
        final StreamPosition position;
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            final long index = store.put(bytes("a"), ALL);
            position = store.engine().position();
            assertEquals(index, position.index());
            assertEquals(position, copy(store));
            try (ReadView view = store.engine().readView(); KeyValueStore pinned = store.pin()) {
                store.put(bytes("b"), ALL);
                assertEquals(position, store.engine().positionOf(view));
                assertEquals(position, copy(pinned));
            }
            final ChangeStream stream = store.engine().subscribe(index).requireHistory(store.engine().historyId());
            assertThrows(IllegalStateException.class, stream::position);
            take(stream, 1);
            assertEquals(position, stream.position());
        }
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            store.put(bytes("c"), ALL);
            assertEquals(List.of("b", "c"), take(store.engine().subscribe(position), 2));
        }
    }

    @Test
    void shouldRefuseExactlyThePositionsThatAPowerLossHasUndone() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        final List<StreamPosition> positions = new ArrayList<>();
        final SimulatedStorageIo left;
        try (Cairn store = openWithoutFsync(disk)) {
            for (int i = 0; i < 60; i++) {
                store.put(bytes("key" + i), new byte[2_000]);
                positions.add(copy(store));
                if (i == 5) {
                    store.sync();
                }
            }
            left = disk.afterPowerLoss(1);
        }
        try (Cairn store = openWithoutFsync(left)) {
            final int kept = store.scan(KeyRange.all()).size();
            assertTrue(kept > 5 && kept < positions.size(), () -> "kept " + kept);
            // First the log ends before the undone positions, and then new entries have their indices.
            for (final int puts : List.of(1, 100)) {
                IntStream.range(0, puts).forEach(i -> store.put(bytes("new"), ALL));
                for (int i = 0; i < positions.size(); i++) {
                    try (ChangeStream stream = store.engine().subscribe(positions.get(i))) {
                        if (i < kept) {
                            assertEquals(List.of(i + 1 < kept ? "key" + (i + 1) : "new"), take(stream, 1));
                        } else {
                            assertUndone(stream);
                            assertThrows(HistoryChangedException.class, () -> stream.poll((index, term, timeMs, buffer, at, length) -> fail(), 9));
                        }
                    }
                }
            }
        }
    }

    private Cairn openWithoutFsync(final SimulatedStorageIo disk) {
        return Cairn.open(new EngineContext().dataDirectory(dir).profile("small").storageIo(disk).handDriven(1)
            .set("threading.mode", "invoker").set("durability", "os"));
    }

    @Test
    void shouldResumeAtTheEndOfACompactedLogButNotBeforeItOrAfterARestore() {
        final StreamPosition early;
        final StreamPosition last;
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"))) {
            early = copy(store);
            IntStream.range(0, 300).forEach(i -> store.put(bytes("a"), new byte[10_000]));
            last = copy(store);
            store.engine().compact().join();
            store.engine().backup(dir.resolve("backup")).join();
        }
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"))) {
            store.put(bytes("b"), ALL);
            assertEquals(List.of("b"), take(store.engine().subscribe(last), 1));
            final String message = assertThrows(PositionLostException.class, () -> take(store.engine().subscribe(early), 1)).getMessage();
            assertTrue(message.contains("log.trailing.bytes"), message);
        }
        try (HandDrivenCluster restored = new HandDrivenCluster(dir.resolve("restored"), 1, 1)) {
            restored.restore(dir.resolve("backup"), 0);
            assertThrows(HistoryChangedException.class, () -> take(restored.launchAlone(0).subscribe(last), 1));
        }
    }

    @Test
    @Tag("full")
    void shouldStartNowAndResumeAcrossAFailoverButTellNoPositionWithoutAQuorum() {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                for (int i = 0; i < 10; i++) {
                    assertTrue(store.put(bytes("old"), ALL) <= client.position().index());
                }
                final StreamPosition copied = copy(store);
                final ChangeStream open = client.subscribe(client.position(), 0, bytes("new"));
                store.put(bytes("new1"), ALL);
                assertEquals(List.of("new1"), take(open, 1));
                final StreamPosition streamed = open.position();

                final int leader = members.leader();
                members.stop(leader);
                store.put(bytes("new2"), ALL);
                assertEquals(List.of("new2"), take(open, 1));
                assertTrue(open.position().term() > streamed.term());
                assertEquals(List.of("new2"), take(client.subscribe(streamed), 1));
                assertEquals(List.of("new1", "new2"), take(client.subscribe(copied), 2));
                members.launch(leader);
            }
            members.stop(1);
            members.stop(2);
            try (CairnClient client = CairnClient.unconnected(members.context().timeout(Duration.ofSeconds(1)))) {
                assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, client::position).status());
            }
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseWatchesAndReloadACacheIfAClusterLosesEntries() throws IOException {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            put(members, "kept", 1);
            final StreamPosition kept = members.engine(0).position();
            saveImage(members);
            put(members, "lost", 20);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
                PrefixCache cache = PrefixCache.open(client, store, ALL, changed -> { })) {
                final StreamPosition copied = copy(store);
                final ChangeStream open = client.subscribe(1);
                take(open, 21);

                returnToImage(members, copied.term());
                assertUndone(open);
                assertUndone(client.subscribe(copied));
                put(members, "new", 50);
                assertUndone(client.subscribe(copied));
                assertUndone(client.subscribe(open.position(), 0, bytes("other")));
                assertEquals(List.of("new0"), take(client.subscribe(kept), 1));
                Members.await(() -> cache.toMap().size() == 51 && cache.get(bytes("lost0")) == null);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldFollowAQueryUnlessItsStateIsUndone() throws IOException {
        try (Members members = new Members().engine(context -> context.stateMachine("echo", EchoMachine::new))) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context())) {
                emit(members, "a", 1);
                final StreamPosition kept = client.queryWithPosition(new byte[1]).position();
                saveImage(members);
                emit(members, "lost", 5);
                final StreamPosition remote = client.queryWithPosition(new byte[1]).position();
                final StreamPosition local = members.engine(0).queryWithPosition(new byte[1]).position();

                returnToImage(members, local.term());
                emit(members, "b", 30);
                assertThrows(EventGapException.class, () -> EchoMachine.take(client.subscribeEvents(remote, ALL), 1));
                assertThrows(EventGapException.class, () -> EchoMachine.take(members.engine(0).subscribeEvents(local, ALL), 1));
                final EventStream stream = client.subscribeEvents(kept, ALL);
                assertEquals(List.of("b2"), EchoMachine.take(stream, 1));
                assertEquals(List.of("b3"), EchoMachine.take(members.engine(0).subscribeEvents(stream.position(), ALL), 1));
            }
        }
    }

    private void saveImage(final Members members) {
        members.stop(0);
        HandDrivenCluster.copy(members.directory(0), dir.resolve("image"));
        members.launch(0);
    }

    /** Undoes the entries since the image. A power loss would have kept their term, so the member restarts until it is past that. */
    private void returnToImage(final Members members, final long lostTerm) throws IOException {
        members.stop(0);
        IoUtil.delete(members.directory(0).toFile(), false);
        Files.move(dir.resolve("image"), members.directory(0));
        members.launch(0);
        while (members.status(members.leader()).term() <= lostTerm) {
            members.restart(0);
        }
    }

    private static void put(final Members members, final String prefix, final int count) {
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            IntStream.range(0, count).forEach(i -> store.put(bytes(prefix + i), ALL));
        }
    }

    private static void emit(final Members members, final String key, final int count) {
        try (MachineClient machine = members.engine(members.leader()).machineClient()) {
            IntStream.range(0, count).forEach(i -> machine.command(command(key, 1, 8)));
        }
    }

    private static StreamPosition copy(final KeyValueStore store) {
        try (RowIterator rows = store.iterate(KeyRange.all())) {
            return StreamPosition.parse(rows.position().toString());
        }
    }

    private static List<String> take(final ChangeStream stream, final int count) {
        final List<String> keys = new ArrayList<>();
        final KeyValueChanges handler = new KeyValueChanges(change -> keys.add(text(change.key())));
        while (keys.size() < count) {
            assertTrue(stream.poll(handler, 1, Duration.ofSeconds(60)) > 0, keys::toString);
        }
        return keys;
    }

    private static void assertUndone(final ChangeStream stream) {
        assertTrue(assertThrows(HistoryChangedException.class, () -> take(stream, 1)).getMessage().contains("has undone"));
    }
}

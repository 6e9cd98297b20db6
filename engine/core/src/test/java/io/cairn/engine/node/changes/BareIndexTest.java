package io.cairn.engine.node.changes;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.fsm.ReadView;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** A stream starts at an index only if the history of that index is known. */
@Timeout(180)
final class BareIndexTest {
    private static final ChangeStream.Handler NOTHING = (index, term, timeMs, buffer, at, length) -> fail("delivered entry " + index);

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @Test
    void shouldRefuseAnIndexFromBeforeARestoreButFollowANewCopy() {
        final long index;
        final StreamPosition position;
        try (Cairn store = Cairn.open(context("data"))) {
            store.engine().backup(dir.resolve("backup")).join();
            put(store, 5);
            index = users(store).forEach(KeyRange.all(), (id, name) -> { });
            position = users(store).forEachWithPosition(KeyRange.all(), (id, name) -> { });
            assertEquals(store.engine().position(), position);
        }
        new Backup(dir.resolve("backup")).restore(context("restored"));
        try (Cairn store = Cairn.open(context("restored"))) {
            final StorageEngine engine = store.engine();
            assertRefused(engine.subscribe(index + 1));
            putAndRead(store, 20);
            assertRefused(engine.subscribe(index + 1));
            assertRefused(engine.subscribe(index + 1).requireHistory(0).requireTerm(position.term()));
            assertThrows(HistoryChangedException.class, () -> engine.subscribe(position).poll(NOTHING, 1));
            assertFollowsACopy(store, engine::subscribe);
        }
    }

    @Test
    void shouldFollowAViewUnlessAPowerLossHasUndoneIt() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        final SimulatedStorageIo left;
        final StreamPosition position;
        try (Cairn store = openWithoutFsync(disk)) {
            store.sync();
            IntStream.range(0, 60).forEach(i -> store.put(bytes("key" + i), new byte[2_000]));
            try (ReadView view = store.engine().readView()) {
                position = store.engine().positionOf(view);
            }
            store.put(bytes("later"), bytes(""));
            assertTrue(store.engine().subscribe(position).poll(new KeyValueChanges(change -> { }), 1) > 0);
            left = disk.afterPowerLoss(1);
        }
        try (Cairn store = openWithoutFsync(left)) {
            put(store, 100);
            assertThrows(HistoryChangedException.class, () -> store.engine().subscribe(position).poll(NOTHING, 1));
        }
    }

    @Test
    void shouldRefuseTheIndexOfAReadThatHasJustEnded() throws IOException {
        try (Cairn store = openWithoutFsync(new SimulatedStorageIo(1))) {
            put(store, 5);
            assertRefused(store.engine().subscribe(users(store).forEach(KeyRange.all(), (id, name) -> { }) + 1));
            assertRefused(store.engine().subscribe(store.exportTo(OutputStream.nullOutputStream()).index() + 1));
            try (ReadView view = store.engine().readView()) {
                assertRefused(store.engine().subscribe(view.index() + 1));
            }
        }
    }

    @Test
    void shouldFollowAnExport() throws IOException {
        try (Cairn store = openWithoutFsync(new SimulatedStorageIo(1))) {
            put(store, 5);
            assertFollowsAnExport(store, store.engine()::subscribe);
        }
    }

    @Test
    void shouldRefuseABareIndexOfEvents() {
        try (StorageEngine engine = StorageEngine.launch(context("data").stateMachine("echo", EchoMachine::new));
            MachineClient machine = engine.machineClient()) {
            final long index = machine.command(EchoMachine.command("a", 1, 8)).index();
            assertThrows(PositionLostException.class, () -> EchoMachine.take(engine.subscribeEvents(index, new byte[0]), 1));
            assertEquals(1, EchoMachine.take(engine.subscribeEvents(index, new byte[0]).requireHistory(engine.historyId()), 1).size());
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseAnIndexOfAReplacedClusterButFollowANewCopy() throws IOException {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            final long index;
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                put(store, 5);
                index = users(store).forEach(KeyRange.all(), (id, name) -> { });
            }
            members.stop(0);
            Files.move(members.directory(0), dir.resolve("replaced"));
            members.launch(0);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                putAndRead(store, 20);
                assertRefused(client.subscribe(index + 1));
                assertFollowsACopy(store, client::subscribe);
                assertFollowsAnExport(store, client::subscribe);
            }
        }
    }

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(dir.resolve(name)).profile("small");
    }

    private Cairn openWithoutFsync(final SimulatedStorageIo disk) {
        return Cairn.open(context("data").storageIo(disk).handDriven(1).set("threading.mode", "invoker").set("durability", "os"));
    }

    private static TypedTable<Long, String> users(final KeyValueStore store) {
        return store.table("users", KeyCodec.LONG, Codec.STRING);
    }

    private static void put(final KeyValueStore store, final int count) {
        final TypedTable<Long, String> users = users(store);
        IntStream.range(0, count).forEach(id -> users.put((long)id, "name"));
    }

    /** Reads the index of each state, so that one of them has the number of any older index. */
    private static void putAndRead(final KeyValueStore store, final int count) {
        for (int i = 0; i < count; i++) {
            put(store, 1);
            users(store).forEach(KeyRange.all(), (id, name) -> { });
        }
    }

    private static void assertRefused(final ChangeStream stream) {
        for (int poll = 0; poll < 2; poll++) {
            assertTrue(assertThrows(PositionLostException.class, () -> stream.poll(NOTHING, 1)).getMessage().contains("bare index"));
        }
        stream.close();
        assertEquals(ChangeStream.CLOSED, stream.poll(NOTHING, 1));
    }

    private static void assertFollowsAnExport(final KeyValueStore store, final Function<StreamPosition, ChangeStream> subscriber) throws IOException {
        final ExportSummary exported = store.exportTo(OutputStream.nullOutputStream());
        final long later = store.put(bytes("later"), bytes(""));
        final List<Long> indices = new ArrayList<>();
        try (ChangeStream stream = subscriber.apply(exported.position())) {
            while (stream.nextIndex() <= later) {
                assertTrue(stream.poll(new KeyValueChanges(change -> indices.add(change.index())), 100, Duration.ofSeconds(60)) > 0);
            }
        }
        assertEquals(exported.index(), exported.position().index());
        assertEquals(List.of(later), indices);
    }

    private static void assertFollowsACopy(final KeyValueStore store, final Function<StreamPosition, ChangeStream> subscriber) {
        final TypedTable<Long, String> users = users(store);
        final Map<Long, String> mirror = new TreeMap<>();
        final StreamPosition copied = users.forEachWithPosition(KeyRange.all(), mirror::put);
        users.delete(1L);
        final long last = users.put(2L, "changed");
        final KeyValueChanges handler = KeyValueChanges.of(users, mirror::put, mirror::remove, mirror.keySet()::removeIf);
        try (ChangeStream stream = subscriber.apply(copied)) {
            while (stream.nextIndex() <= last) {
                assertTrue(stream.poll(handler, 100, Duration.ofSeconds(60)) > 0);
            }
        }
        final Map<Long, String> stored = new TreeMap<>();
        users.forEach(KeyRange.all(), stored::put);
        assertEquals(stored, mirror);
    }
}

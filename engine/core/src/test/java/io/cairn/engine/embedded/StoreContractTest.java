package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.replication.MemberControl;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Every call of a store gives the result of the {@link StoreModel} on every route: blocking and asynchronous, with and without a timeout. */
@Tag("full")
@Timeout(120)
final class StoreContractTest {
    private static final int ROUNDS = 6;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final Members members = new Members();
    private final Set<Method> called = new HashSet<>();
    private StorageEngine engine;
    private CairnClient client;

    /** How the calls of a store reach its engine. */
    enum Way { LOCAL, RING, INVOKER, MEMBER, REMOTE, REMOTE_INVOKER }

    @AfterEach
    void close() {
        CloseHelper.closeAll(client, engine, members);
    }

    static Stream<Arguments> ways() {
        return Arrays.stream(Way.values()).flatMap(way -> Stream.of(false, true).flatMap(isAsync -> Stream.of(false, true).map(
            hasTimeout -> Arguments.of(way, isAsync, hasTimeout))));
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small");
    }

    private EngineContext context(final Way way) {
        return context().set("threading.mode", way == Way.LOCAL ? "callers" : way == Way.RING ? "shared" : "invoker");
    }

    private KeyValueStore open(final Way way) {
        if (way.compareTo(Way.MEMBER) < 0) {
            return Cairn.open(context(way));
        }
        members.launch(dir, false, 1);
        if (way == Way.MEMBER) {
            return members.engine(members.leader()).keyValueStore();
        }
        client = CairnClient.connect(members.context().invoker(way == Way.REMOTE_INVOKER));
        return client.keyValueStore();
    }

    /** Returns a view of the store that adds each call to {@link #called}. */
    private KeyValueStore recorded(final KeyValueStore store) {
        return (KeyValueStore)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KeyValueStore.class}, (proxy, method, given) -> {
            called.add(method);
            try {
                return method.invoke(store, given);
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        });
    }

    @ParameterizedTest
    @MethodSource("ways")
    void shouldAnswerLikeTheModel(final Way way, final boolean isAsync, final boolean hasTimeout) throws Throwable {
        final StoreModel model = new StoreModel(isAsync);
        final KeyValueStore plain = recorded(open(way));
        final KeyValueStore store = hasTimeout ? recorded(plain.withTimeout(TIMEOUT)) : plain;
        try (plain) {
            for (int round = 0; round < ROUNDS; round++) {
                for (final Executable write : model.writes(store)) {
                    write.execute();
                }
                model.checkReads(store);
                model.checkReadAfterAsyncWrite(store);
            }
            model.checkTables(store);
            try (KeyValueStore pinned = store.pin()) {
                store.put(new byte[] {'k'}, new byte[0]);
                checkReadOnly(model, pinned);
            }
        }
        assertEquals(ReplyStatus.CLOSED, StoreModel.statusOf(() -> store.get(new byte[1])));
        assertEquals(ReplyStatus.CLOSED, StoreModel.statusOf(model.writes(store).get(0)));
        assertEquals(ReplyStatus.CLOSED, StoreModel.statusOf(() -> store.put(new byte[1], new byte[1])));
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[1]);
        assertEquals(ReplyStatus.CLOSED, StoreModel.statusOf(() -> store.getInto(buffer, 0, 1, buffer, 0, 1)));
        assertEquals(ReplyStatus.CLOSED, StoreModel.statusOf(() -> store.deleteKey(buffer, 0, 1)));
    }

    @ParameterizedTest
    @CsvSource({"LOCAL, group", "LOCAL, os", "RING, group", "INVOKER, group", "MEMBER,", "REMOTE,", "REMOTE_INVOKER,"})
    void shouldKeepTheOrderOfOneThreadsWrites(final Way way, final String durability) {
        if (durability != null) {
            engine = StorageEngine.launch(context(way).set("durability", durability));
        }
        try (KeyValueStore store = engine == null ? open(way) : engine.keyValueStore()) {
            final StorageEngine own = way == Way.MEMBER ? members.engine(members.leader()) : engine;
            try (KeyValueStore second = own == null ? client.keyValueStore() : own.keyValueStore();
                MachineClient machine = own == null ? client.machineClient() : own.machineClient()) {
                new WriteOrder(store).add("second store's", second).add(machine).check();
            }
        }
    }

    @ParameterizedTest
    @MethodSource("ways")
    void shouldReadEachCollectionFromOneStateBesideAWriter(final Way way, final boolean isAsync, final boolean hasTimeout) {
        try (KeyValueStore store = open(way); KeyValueStore writer = store instanceof Cairn cairn ? cairn.engine().keyValueStore() :
            client == null ? members.engine(members.leader()).keyValueStore() : client.keyValueStore()) {
            OneStateCheck.run(hasTimeout ? store.withTimeout(TIMEOUT) : store, writer, isAsync);
        }
    }

    /** The member's own store refuses writes while another member leads. */
    @ParameterizedTest
    @EnumSource(names = {"MEMBER", "REMOTE"})
    void shouldKeepTheOrderOfOneThreadsWritesWhileTheLeaderChanges(final Way way) {
        members.launch(dir, false, 3);
        client = CairnClient.connect(members.context());
        final int home = members.leader();
        try (KeyValueStore reader = client.keyValueStore();
            KeyValueStore store = way == Way.REMOTE ? client.keyValueStore() : members.engine(home).keyValueStore()) {
            final WriteOrder order = new WriteOrder(store);
            for (int round = 0; round < ROUNDS; round++) {
                final int next = members.leader() == home ? (home + 1) % members.count() : home;
                order.checkAcknowledged(reader, () -> CompletableFuture.runAsync(() -> lead(next), task -> new Thread(task).start()));
            }
        }
    }

    private void lead(final int next) {
        Members.await(() -> {
            final MemberControl control = EngineAccess.control(members.engine(members.leader()));
            control.submit(() -> control.transferLeadership(next));
            return members.engine(next).isLeader();
        });
    }

    private static void checkReadOnly(final StoreModel model, final KeyValueStore store) {
        for (int round = 0; round < ROUNDS; round++) {
            model.checkReads(store);
        }
        for (final Executable write : model.writes(store)) {
            assertEquals(ReplyStatus.READ_ONLY, StoreModel.statusOf(write));
        }
        assertEquals(ReplyStatus.READ_ONLY, StoreModel.statusOf(() -> store.dropTable("other")));
        assertTrue(store.tableNames().contains("other"));
        assertEquals(1, store.table("other").count());
        assertThrows(UnsupportedOperationException.class, () -> store.withTimeout(TIMEOUT));
    }

    @Test
    void shouldAnswerLikeTheModelAfterAReadOnlyOpen() throws Throwable {
        for (final boolean isAsync : new boolean[] {false, true}) {
            final StoreModel model = new StoreModel(isAsync);
            final Path directory = dir.resolve(Boolean.toString(isAsync));
            try (KeyValueStore store = Cairn.open(context().dataDirectory(directory))) {
                for (final Executable write : model.writes(store)) {
                    write.execute();
                }
                model.checkTables(store);
            }
            try (KeyValueStore readOnly = Cairn.openReadOnly(directory); KeyValueStore pinned = readOnly.pin()) {
                checkReadOnly(model, readOnly);
                checkReadOnly(model, pinned);
            }
        }
    }

    /** A new method of the interface fails this test until the model calls it. */
    @Test
    void shouldLeaveOutNoCall() throws Throwable {
        shouldAnswerLikeTheModel(Way.LOCAL, false, false);
        dir = dir.resolve("second");
        shouldAnswerLikeTheModel(Way.LOCAL, true, true);
        assertEquals(List.of(), Arrays.stream(KeyValueStore.class.getMethods())
            .filter(method -> !Modifier.isStatic(method.getModifiers()) && !called.contains(method)).toList());
    }
}

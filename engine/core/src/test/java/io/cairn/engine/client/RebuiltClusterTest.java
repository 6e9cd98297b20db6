package io.cairn.engine.client;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The tables of a remote client that keeps running while another cluster takes the place of its own. */
@Tag("full")
@Timeout(180)
final class RebuiltClusterTest {
    /** As the first table of a store, it gets the same id as {@link #ORDERS} does. Below feature level 8, any name would. */
    static final String AUDIT = "audit280408";
    static final String ORDERS = "orders";

    private static final byte[] KEY = {1};
    private static final byte[] ORDER = {2};
    private static final byte[] ENTRY = {3};

    @TempDir
    Path dir;

    private final Members members = new Members();
    private CairnClient client;
    private KeyValueStore store;
    private KeyValueTable orders;

    private void launch(final int count) {
        members.cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, count);
        awaitFeatureLevel();
        client = CairnClient.connect(members.context().timeout(Duration.ofSeconds(60)));
        store = client.keyValueStore();
        orders = store.createTable(ORDERS);
        orders.put(KEY, ORDER);
    }

    private void awaitFeatureLevel() {
        Members.await(() -> members.status(members.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
    }

    @AfterEach
    void close() {
        client.close();
        members.close();
    }

    private void wipe() {
        for (int id = 0; id < members.count(); id++) {
            members.stop(id);
            IoUtil.delete(members.directory(id).toFile(), false);
        }
    }

    private void launchEmpty() {
        for (int id = 0; id < members.count(); id++) {
            members.launch(id);
        }
        awaitFeatureLevel();
    }

    private void onLeader(final Consumer<KeyValueStore> action) {
        try (KeyValueStore local = members.engine(members.leader()).keyValueStore()) {
            action.accept(local);
        }
    }

    private void createAudit() {
        onLeader(local -> {
            assertEquals(orders.id(), local.createTable(AUDIT).id());
            local.table(AUDIT).put(KEY, ENTRY);
        });
    }

    private void rebuildWithAuditInPlaceOfOrders() {
        wipe();
        launchEmpty();
        createAudit();
        onLeader(local -> local.createTable(ORDERS).put(KEY, ORDER));
    }

    private void assertAuditIsUnchanged() {
        onLeader(local -> {
            assertEquals(1, local.table(AUDIT).count());
            assertArrayEquals(ENTRY, local.table(AUDIT).get(KEY));
        });
    }

    private static void assertFails(final int status, final Executable call) {
        assertEquals(status, assertThrows(KeyValueException.class, call).status());
    }

    @Test
    void shouldFailEveryUseOfATableWhenItsIdIsAnotherTables() {
        launch(1);
        final WriteBatch batch = new WriteBatch().put(KEY, KEY).put(orders.id(), ORDER, ORDER);
        rebuildWithAuditInPlaceOfOrders();
        final List<Executable> uses = List.of(
            () -> orders.get(KEY),
            () -> orders.multiGet(List.of(KEY)),
            () -> orders.scan(KeyRange.all()),
            () -> orders.iterate(KeyRange.all()).hasNext(),
            () -> orders.count(),
            () -> orders.estimateSize(KeyRange.all()),
            () -> orders.put(KEY, ORDER),
            () -> orders.delete(KEY),
            () -> orders.deleteRange(new byte[0], new byte[0]),
            () -> store.write(batch),
            () -> store.write(new WriteBatch().ifPresent(orders.id(), KEY).put(KEY, KEY)),
            () -> store.transaction(transaction -> transaction.table(orders).get(KEY)),
            () -> store.transaction(transaction -> {
                transaction.table(orders).put(KEY, ORDER);
                return null;
            }),
            () -> {
                try (OpenTransaction transaction = store.begin()) {
                    transaction.table(orders).get(KEY);
                }
            });
        uses.forEach(use -> assertFails(ApplyStatus.UNKNOWN_TABLE, use));
        assertNull(store.get(KEY));
        assertAuditIsUnchanged();

        assertArrayEquals(ORDER, store.table(ORDERS).get(KEY));
        assertEquals(List.of("default", AUDIT, ORDERS), store.tableNames());
        assertFails(ReplyStatus.TABLE_ID_CONFLICT, () -> store.table(AUDIT));
        assertFails(ReplyStatus.TABLE_ID_CONFLICT, () -> store.createTable(AUDIT));
        try (KeyValueStore pinned = store.pin()) {
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> pinned.table(AUDIT).get(KEY));
        }
        assertFails(ApplyStatus.UNKNOWN_TABLE, () -> store.write(batch));
    }

    @Test
    void shouldFailAWatchWhenItIsFilteredByAnIdThatIsAnotherTables() {
        launch(1);
        rebuildWithAuditInPlaceOfOrders();
        final List<KeyValueChange> seen = new ArrayList<>();
        final StreamPosition start = client.position();
        onLeader(local -> local.table(AUDIT).put(KEY, ENTRY));
        try (ChangeStream atMember = client.subscribe(start, orders.id(), new byte[0]); ChangeStream inHandler = client.subscribe(start);
            ChangeStream fromFirstEntry = client.subscribe(1, orders.id(), new byte[0])) {
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> pollUntilSeen(atMember, KeyValueChanges.ALL_TABLES, seen));
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> pollUntilSeen(inHandler, orders.id(), seen));
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> pollUntilSeen(fromFirstEntry, KeyValueChanges.ALL_TABLES, seen));
        }
        assertEquals(List.of(), seen);
    }

    private static void pollUntilSeen(final ChangeStream stream, final int tableId, final List<KeyValueChange> seen) {
        final KeyValueChanges handler = new KeyValueChanges(tableId, new byte[0], seen::add);
        Members.await(() -> stream.poll(handler, 100) >= 0 && !seen.isEmpty());
    }

    @Test
    void shouldRefuseWaitingRequestsWhenTheTableOfTheirIdIsCreatedLater() {
        launch(1);
        final UnsafeBuffer key = new UnsafeBuffer(KEY);
        wipe();
        try (EmbeddedClient plain = (EmbeddedClient)client.newClient()) {
            plain.put(orders.id(), key, 0, 1, key, 0, 1);
            final CompletableFuture<byte[]> read = orders.getAsync(KEY);
            launchEmpty();
            createAudit();
            final int[] status = {0};
            Members.await(() -> plain.poll((id, replied, index, body, offset, length) -> status[0] = replied, 1) > 0);
            assertEquals(ApplyStatus.UNKNOWN_TABLE, status[0]);
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> store.await(read));
        }
        assertFails(ApplyStatus.UNKNOWN_TABLE, () -> orders.put(KEY, ORDER));
        assertAuditIsUnchanged();
    }

    @Test
    void shouldApplyOtherWritesOnceAndInOrderWhenRefusedOnesAreAmongThem() {
        launch(1);
        rebuildWithAuditInPlaceOfOrders();
        final List<CompletableFuture<Long>> refused = new ArrayList<>();
        final List<CompletableFuture<Long>> sums = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            refused.add(orders.putAsync(KEY, ORDER));
            sums.add(store.incrementAsync(KEY, 1));
        }
        for (int i = 0; i < 100; i++) {
            final CompletableFuture<Long> put = refused.get(i);
            assertFails(ApplyStatus.UNKNOWN_TABLE, () -> store.await(put));
            assertEquals(i + 1, store.await(sums.get(i)));
        }
        assertAuditIsUnchanged();
    }

    @Test
    void shouldReachATableOnceItIsCreatedWithItsOldIdAndAcrossAFailover() {
        launch(3);
        wipe();
        launchEmpty();
        assertFails(ApplyStatus.UNKNOWN_TABLE, () -> orders.get(KEY));
        onLeader(local -> local.createTable(ORDERS).put(KEY, ENTRY));
        members.stop(members.leader());
        assertArrayEquals(ENTRY, orders.get(KEY));
        orders.put(KEY, ORDER);
        onLeader(local -> assertArrayEquals(ORDER, local.table(ORDERS).get(KEY)));
    }

    @Test
    void shouldKeepTablesAndBatchesWorkingAfterARestartAndARestore() {
        launch(1);
        final KeyValueTable pinnedFirst = store.createTable("pinned");
        final KeyValueTable watchedFirst = store.createTable("watched");
        final WriteBatch batch = new WriteBatch().increment(orders.id(), ENTRY, 1);
        members.restart(0);
        assertTrue(store.write(batch).isApplied());
        members.engine(members.leader()).backup(dir.resolve("backup")).join();
        wipe();
        new Backup(dir.resolve("backup")).restore(new EngineContext().dataDirectory(members.directory(0)).profile("small"), null);
        ClusterRecovery.examine(new EngineContext().dataDirectory(members.directory(0)).profile("small"), 0).accept();
        members.launch(0);

        assertArrayEquals(ORDER, orders.get(KEY));
        assertTrue(store.write(batch).isApplied());
        assertArrayEquals(new byte[]{'2'}, orders.get(ENTRY));
        try (OpenTransaction transaction = store.begin()) {
            assertNull(transaction.table(pinnedFirst).get(KEY));
        }
        try (ChangeStream stream = client.subscribe(client.position(), watchedFirst.id(), new byte[0])) {
            onLeader(local -> local.table("watched").put(KEY, ENTRY));
            final List<KeyValueChange> seen = new ArrayList<>();
            pollUntilSeen(stream, watchedFirst.id(), seen);
            assertArrayEquals(ENTRY, seen.get(0).value());
        }
    }
}

package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.lease.LeaseCommands;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The stores, leases, caches, watches and iterators of a client on one connection to each member. */
@Tag("full")
@Timeout(240)
final class SharedConnectionTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    @Test
    void shouldRegisterAServiceOverOneConnection() {
        members.engine(engine -> engine.set("clients.max", "1")).launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
            Leases leases = Leases.of(client); MachineClient urgent = EngineAccess.urgentMachineClient(client);
            PrefixCache cache = PrefixCache.open(client, store.createTable("services"), new byte[0], changed -> { })) {
            final Lease lease = leases.grant(Duration.ofSeconds(60));
            lease.put(store.table("services"), KEY, KEY);
            Members.await(() -> cache.get(KEY) != null);
            urgent.command(LeaseCommands.revoke(lease.id()));
            Members.await(() -> cache.get(KEY) == null);
            assertEquals(0, members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED));
        }
    }

    /** The iterator and the watch read from member 0, whose replies come in parts. The watch is left unread with a full buffer. */
    @Test
    void shouldKeepAnIteratorAndAStalledWatchWhileTheStoreIsRedirected() {
        members.launch(dir, false, 3);
        makeLeader(0);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
            ChangeStream watch = client.subscribe(store.put(KEY, KEY) + 1).requireHistory(client.historyId())) {
            final List<KeyValueChange> changes = new ArrayList<>();
            final KeyValueChanges handler = new KeyValueChanges(changes::add);
            watch.poll(handler, 1);
            IntStream.range(0, 80).forEach(row -> store.put(new byte[] {(byte)row}, new byte[30_000]));
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                for (int row = 0; row < 80; row++) {
                    assertEquals(row, rows.next().key()[0]);
                    if (row % 30 == 0) {
                        makeLeader(1 - row / 30 % 2);
                    }
                    assertEquals(row + 1, store.increment(new byte[2], 1));
                }
                assertFalse(rows.hasNext());
            }
            Members.await(() -> watch.poll(handler, 100) >= 0 && changes.size() == 160);
            Members.await(() -> IntStream.range(0, 3).allMatch(id -> members.remoteClients(id) == 1));
        }
    }

    /** Nothing is applied, so the first put keeps its pages reserved. The second then waits, while a delete, like a renewal, is admitted. */
    @ParameterizedTest
    @ValueSource(ints = {2, 1})
    void shouldSendUrgentRequestsPastAHeldWriteIfTheMemberHasRoom(final int clientsMax) {
        final Semaphore applies = new Semaphore(1);
        final Set<Integer> offered = ConcurrentHashMap.newKeySet();
        members.engine(engine -> engine.set("clients.max", "" + clientsMax).set("client.timeout", "600s").set("threading.mode", "dedicated")
            .set("state.page.size", "4k").set("state.memory.max", "64m").stateMachine("greedy", () -> new GreedyMachine(applies, offered)))
            .launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); MachineClient writer = client.machineClient();
            MachineClient urgent = EngineAccess.urgentMachineClient(client)) {
            urgent.command(KEY);
            writer.commandAsync(new byte[100]);
            final CompletableFuture<MachineClient.Answer> held = writer.commandAsync(new byte[101]);
            Members.await(() -> offered.contains(101));
            final CompletableFuture<MachineClient.Answer> renewal = urgent.commandAsync(new byte[2]);
            Members.await(() -> offered.contains(2) || members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED) > 0);
            applies.release(10);
            assertEquals(clientsMax > 1, renewal.join().index() < held.join().index());
            Members.await(() -> members.remoteClients(0) == 1);
            urgent.command(KEY);
            assertEquals(6, applies.availablePermits(), "each command was applied once");
        } finally {
            applies.release(10);
        }
    }

    @Test
    void shouldOpenNoConnectionForUrgentRequestsThatASlowMemberHasTaken() {
        final Semaphore applies = new Semaphore(1);
        members.engine(engine -> engine.set("threading.mode", "dedicated")
            .stateMachine("greedy", () -> new GreedyMachine(applies, ConcurrentHashMap.newKeySet()))).launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); MachineClient writer = client.machineClient();
            MachineClient urgent = EngineAccess.urgentMachineClient(client)) {
            urgent.command(KEY);
            writer.commandAsync(KEY);
            final CompletableFuture<MachineClient.Answer> renewal = urgent.commandAsync(KEY);
            assertThrows(TimeoutException.class, () -> renewal.get(3, TimeUnit.SECONDS));
            final long connections = members.remoteClients(0);
            applies.release(10);
            assertEquals(1, connections);
        } finally {
            applies.release(10);
        }
    }

    /** Applies one command for each permit. A command of 100 bytes or more reserves over half of the state's pages. */
    private record GreedyMachine(Semaphore applies, Set<Integer> offeredLengths) implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            offeredLengths.add(length);
            return ApplyStatus.OK;
        }

        @Override
        public int pagesBound(final DirectBuffer command, final int offset, final int length) {
            return length >= 100 ? 9_000 : -1;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            applies.acquireUninterruptibly();
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }

    private void makeLeader(final int id) {
        Members.await(() -> {
            final int leader = members.leader();
            final MemberControl control = EngineAccess.control(members.engine(leader));
            control.submit(() -> control.transferLeadership(id));
            return members.status(leader).leader() == id && members.engine(id).isLeader();
        });
    }
}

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
import io.cairn.fsm.lease.LeaseCommands;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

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
            ChangeStream watch = client.subscribe(store.put(KEY, KEY) + 1)) {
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

    private void makeLeader(final int id) {
        Members.await(() -> {
            final int leader = members.leader();
            final MemberControl control = EngineAccess.control(members.engine(leader));
            control.submit(() -> control.transferLeadership(id));
            return members.status(leader).leader() == id && members.engine(id).isLeader();
        });
    }
}

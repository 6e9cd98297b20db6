package io.cairn.engine.node.changes;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Watches and iterators that share the connections of one client. */
@Tag("full")
@Timeout(180)
final class SharedWatchesTest {
    private static final ChangeStream.Handler IGNORE = (index, term, timestampMs, command, offset, length) -> { };

    @TempDir
    Path dir;

    private final Members members = new Members();
    private final CountDownLatch resume = new CountDownLatch(1);

    @AfterEach
    void close() {
        resume.countDown();
        members.close();
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    /** A stream and the events that it has delivered. */
    private record Watch(ChangeStream stream, ChangeStream.Handler handler, List<String> seen) {
        static Watch of(final ChangeStream stream, final int tableId, final String prefix, final boolean hasDetails) {
            final List<String> seen = new ArrayList<>();
            final KeyValueChanges handler = new KeyValueChanges(
                tableId, bytes(prefix), change -> seen.add(change.index() + " " + change.kind() + " " + new String(change.key(), UTF_8)));
            return new Watch(stream, hasDetails ? handler : handler::onChange, seen);
        }

        boolean hasPassed(final long index) {
            assertTrue(stream.poll(handler, 50) >= 0);
            return stream.nextIndex() > index;
        }
    }

    @Test
    void shouldGiveEachWatchWhatItsOwnFilterSelects() {
        members.launch(dir, false, 1);
        final SplittableRandom random = new SplittableRandom(1);
        final StorageEngine engine = members.engine(members.leader());
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            final List<KeyValueTable> tables = List.of(store, store.createTable("other"));
            final List<Watch> remote = new ArrayList<>();
            final List<Watch> local = new ArrayList<>();
            for (int i = 0; i < 400; i++) {
                if (i % 10 == 0) {
                    // Only the last ones are not selective, so that the requests before them list their filters.
                    final int tableId = i >= 350 || random.nextBoolean() ? KeyValueChanges.ALL_TABLES : tables.get(random.nextInt(2)).id();
                    final String prefix = i >= 350 ? "" : Integer.toString(random.nextInt(20));
                    final long from = 1 + random.nextLong(engine.appliedIndex() + 20);
                    final boolean hasDetails = random.nextBoolean();
                    remote.add(Watch.of(
                        client.subscribe(from, tableId, bytes(prefix)).requireHistory(engine.historyId()), tableId, prefix, hasDetails));
                    local.add(Watch.of(engine.subscribe(from).requireHistory(engine.historyId()), tableId, prefix, hasDetails));
                }
                write(store, tables.get(random.nextInt(2)), random);
                remote.get(random.nextInt(remote.size())).hasPassed(0);
            }
            final long last = store.put(bytes("last"), bytes("1"));
            for (int i = 0; i < remote.size(); i++) {
                for (final Watch watch : List.of(remote.get(i), local.get(i))) {
                    Members.await(() -> watch.hasPassed(last));
                    watch.seen.removeIf(event -> Long.parseLong(event.substring(0, event.indexOf(' '))) > last);
                    watch.stream.close();
                }
                assertEquals(local.get(i).seen, remote.get(i).seen, "watch " + i);
            }
            assertTrue(remote.stream().flatMap(watch -> watch.seen.stream()).anyMatch(event -> event.contains("EXPIRE")));
        }
    }

    private static void write(final KeyValueStore store, final KeyValueTable table, final SplittableRandom random) {
        final byte[] key = bytes(Integer.toString(random.nextInt(200)));
        switch (random.nextInt(8)) {
            case 0 -> table.delete(key);
            case 1 -> table.put(key, key, Duration.ofMillis(1));
            case 2 -> store.write(new WriteBatch().put(table.id(), key, key).put(0, bytes(Integer.toString(random.nextInt(200))), key));
            case 3 -> table.deleteRange(key, bytes(new String(key, UTF_8) + "5"));
            default -> table.put(key, new byte[random.nextInt(2_000)]);
        }
    }

    @Test
    void shouldServeAWatchThatWasSubscribedBeforeTheClusterWasFounded() {
        members.launch(dir, false, 2);
        members.close();
        IoUtil.delete(members.directory(0).toFile(), false);
        IoUtil.delete(members.directory(1).toFile(), false);
        members.launch(0);
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoint(0)));
            ChangeStream stream = client.subscribe(1)) {
            assertEquals(0, stream.poll(IGNORE, 1, Duration.ofMillis(500)));
            assertEquals(0, stream.historyId());
            members.launch(1);
            Members.await(() -> stream.poll(IGNORE, 1) > 0);
            assertEquals(members.engine(members.leader()).historyId(), stream.historyId());
        }
    }

    @Test
    void shouldFailOnlyTheWatchWhoseEntryIsCompacted() {
        members.engine(engine -> engine
            .set("wal.segment.size", "1m").set("wal.record.max", "64k").set("log.trailing.entries", "0").set("log.trailing.bytes", "0"));
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            Members.await(() -> {
                IntStream.range(0, 40).forEach(key -> store.put(bytes("key" + key), new byte[50_000]));
                members.engine(0).takeSnapshot().join();
                return members.status(0).firstIndex() > 1;
            });
            final long index = store.put(bytes("kept"), bytes("1"));
            final ChangeStream gone = client.subscribe(1);
            final Watch kept = Watch.of(client.subscribe(index).requireHistory(client.historyId()), KeyValueChanges.ALL_TABLES, "", false);
            gone.poll(IGNORE, 1);
            Members.await(() -> kept.hasPassed(index) && gone.poll(IGNORE, 1) == ChangeStream.COMPACTED);
            final long later = store.put(bytes("later"), bytes("1"));
            Members.await(() -> kept.hasPassed(later));
            assertEquals(List.of(index + " PUT kept", later + " PUT later"), kept.seen);
        }
    }

    @Test
    void shouldTryAMemberAgainThatWasLostWhileAWatchWasPaused() {
        final AtomicInteger launched = new AtomicInteger();
        members.engine(engine -> {
            engine.set("wal.segment.size", "1m").set("wal.record.max", "64k");
            if (launched.getAndIncrement() % 3 != 0) {
                engine.set("log.trailing.entries", "0").set("log.trailing.bytes", "0");
            }
        }).launch(dir, false, 3);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            Members.await(() -> {
                IntStream.range(0, 40).forEach(key -> store.put(bytes("key" + key), new byte[50_000]));
                members.awaitEqualStates();
                members.engine(1).takeSnapshot().join();
                members.engine(2).takeSnapshot().join();
                return members.status(1).firstIndex() > 1 && members.status(2).firstIndex() > 1;
            });
            final long index = store.put(bytes("before"), bytes("1"));
            final Watch paused = Watch.of(client.subscribe(1), KeyValueChanges.ALL_TABLES, "", false);
            final Watch active = Watch.of(client.subscribe(index).requireHistory(client.historyId()), KeyValueChanges.ALL_TABLES, "", false);
            Members.await(() -> active.hasPassed(index));
            members.stop(0);
            final long later = store.put(bytes("after"), bytes("1"));
            Members.await(() -> active.hasPassed(later));
            members.launch(0);
            members.awaitEqualStates();
            Members.await(() -> paused.hasPassed(later));
        }
    }

    @Test
    void shouldMoveAwayFromAFollowerThatHasStoppedApplying() {
        final AtomicInteger stuck = new AtomicInteger(-1);
        final AtomicInteger launched = new AtomicInteger();
        members.engine(engine -> {
            final int id = launched.getAndIncrement();
            engine.set("threading.mode", "dedicated").stateMachine("stopping", () -> new Stopping(() -> stuck.get() == id));
        }).launch(dir, false, 3);
        final int follower = (members.leader() + 1) % 3;
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoint(follower)));
            MachineClient machine = client.machineClient(); ChangeStream stream = client.subscribe(1)) {
            final long first = machine.command(bytes("1")).index();
            Members.await(() -> stream.poll(IGNORE, 10) >= 0 && stream.nextIndex() > first);
            stuck.set(follower);
            final long second = machine.command(bytes("2")).index();
            Members.await(() -> stream.poll(IGNORE, 10) >= 0 && stream.nextIndex() > second);
            try (CairnClient reading = CairnClient.connect(new CairnClientContext().cluster(members.endpoint(follower)).readFrom(ReadFrom.ANY));
                MachineClient reader = reading.machineClient()) {
                assertTrue(reader.query(bytes("?")).index() >= second);
            }
            assertTrue(members.engine(follower).appliedIndex() < second);
        }
    }

    @Test
    void shouldSayWhyWhenNoMemberIsUpToDate() {
        members.engine(engine -> engine.set("threading.mode", "dedicated").stateMachine("stopping", () -> new Stopping(() -> true)));
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context().timeout(Duration.ofSeconds(2)));
            AsyncKeyValue writer = members.engine(members.leader()).newClient(); ChangeStream stream = client.subscribe(1)) {
            writer.command(new UnsafeBuffer(new byte[1]), 0, 1);
            final EngineException failure = assertThrows(EngineException.class, () -> Members.await(() -> stream.poll(IGNORE, 10) < 0));
            assertTrue(failure.getMessage().matches("no reachable member is up to date .*: member 0 has applied entry \\d+ of \\d+.*"),
                failure.getMessage());
            resume.countDown();
        }
    }

    @Test
    void shouldLeaveIteratorsForOthersWhenOneClientHasItsLimit() {
        members.launch(dir, false, 1);
        try (CairnClient greedy = CairnClient.connect(members.context().timeout(Duration.ofSeconds(3))); KeyValueStore store = greedy.keyValueStore();
            CairnClient other = CairnClient.connect(members.context()); KeyValueStore otherStore = other.keyValueStore()) {
            IntStream.range(0, 100).forEach(key -> otherStore.put(bytes("key" + key), new byte[30_000]));
            final List<RowIterator> open = IntStream.range(0, 32).mapToObj(i -> store.iterate(KeyRange.all())).toList();
            open.forEach(RowIterator::next);
            Members.await(() -> members.remoteClients(0) <= 3);
            final String refusal = assertThrows(KeyValueException.class, () -> store.iterate(KeyRange.all()).next()).getMessage();
            assertTrue(refusal.contains("32 iterators open"), refusal);
            try (RowIterator rows = otherStore.iterate(KeyRange.all())) {
                assertArrayEquals(bytes("key0"), rows.next().key());
            }
            open.forEach(RowIterator::close);
        }
    }

    /** Administrative requests take a connection each. */
    @Test
    void shouldKeepConnectionsForOthersWhenOneClientAsksForAll() {
        final AtomicInteger held = new AtomicInteger();
        members.cluster(cluster -> cluster.adminHandler((buffer, offset, length, answer) -> held.incrementAndGet()));
        members.engine(engine -> engine.set("clients.max", "12")).launch(dir, false, 1);
        try (CairnClient greedy = CairnClient.connect(members.context().timeout(Duration.ofSeconds(120)))) {
            for (int i = 1; i <= 9; i++) {
                final int count = i;
                greedy.adminAsync(members.endpoint(0), new byte[1]);
                Members.await(() -> held.get() == count);
            }
            final long refused = members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED);
            greedy.adminAsync(members.endpoint(0), new byte[1]);
            Members.await(() -> members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED) > refused);
            try (CairnClient other = CairnClient.connect(members.context()); KeyValueStore store = other.keyValueStore()) {
                store.put(bytes("key"), bytes("value"));
            }
            assertEquals(9, held.get());
        }
    }

    /** A machine without state that can hang in {@code apply} until the test ends. */
    private final class Stopping implements StateMachine {
        private final BooleanSupplier isStopped;

        Stopping(final BooleanSupplier isStopped) {
            this.isStopped = isStopped;
        }

        @Override
        public void open(final StateMachineContext context) {
            // It has no tables.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            while (isStopped.getAsBoolean() && resume.getCount() > 0) {
                LockSupport.parkNanos(1_000_000);
            }
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.only(ApplyStatus.OK);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}

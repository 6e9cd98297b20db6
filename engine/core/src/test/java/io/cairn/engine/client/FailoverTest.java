package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import org.agrona.concurrent.UnsafeBuffer;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A client whose leader freezes. Its liveness timeout is longer than the test may take, so only the other members can tell it where to go.
 */
@Timeout(240)
@Tag("full")
final class FailoverTest {
    private static final int MEMBERS = 3;
    private static final int STORES = 200;
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private final Members members = new Members().engine(engine -> engine.set("threading.mode", "invoker"));
    private final List<Thread> drivers = new ArrayList<>();
    private final Semaphore[] turns = Stream.generate(() -> new Semaphore(1, true)).limit(MEMBERS).toArray(Semaphore[]::new);
    private volatile boolean isStopping;

    /** Each member is driven by a thread of the test, and freezes while the test holds its turn. */
    private void launch(final boolean ipc, final int count) {
        members.launch(dir, ipc, count);
        for (int id = 0; id < count; id++) {
            final StorageEngine engine = members.engine(id);
            final Semaphore turn = turns[id];
            drivers.add(new Thread(() -> {
                while (!isStopping) {
                    int work = 0;
                    if (turn.tryAcquire()) {
                        work = engine.doWork();
                        turn.release();
                    }
                    LockSupport.parkNanos(work == 0 ? 500_000 : 0);
                }
            }));
        }
        drivers.forEach(Thread::start);
    }

    @AfterEach
    void close() throws InterruptedException {
        isStopping = true;
        for (final Thread driver : drivers) {
            driver.join();
        }
        members.close();
    }

    private CairnClient connect() {
        return CairnClient.connect(members.context().livenessTimeout(Duration.ofHours(1)).timeout(Duration.ofMinutes(2)));
    }

    private void awaitOneConnectionEach() {
        Members.await(() -> IntStream.range(0, MEMBERS).allMatch(id -> members.remoteClients(id) == 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldApplyTheWritesOfAllStoresOnceWhenLeadersFreeze(final boolean ipc) {
        launch(ipc, MEMBERS);
        try (CairnClient client = connect()) {
            final List<KeyValueStore> stores = Stream.generate(client::keyValueStore).limit(STORES).toList();
            long count = incrementAll(stores, 0);
            for (int round = 0; round < 2; round++) {
                awaitOneConnectionEach();
                final int frozen = members.leader();
                final List<CompletableFuture<Long>> inFlight = stores.stream().map(store -> store.incrementAsync(KEY, 1)).toList();
                turns[frozen].acquireUninterruptibly();
                count = incrementAll(stores, assertCountsFrom(count, inFlight));
                turns[frozen].release();
                Members.await(() -> IntStream.range(0, MEMBERS).filter(id -> members.engine(id).isLeader()).count() == 1);
                count = incrementAll(stores, count);
            }
        }
    }

    private static long incrementAll(final List<KeyValueStore> stores, final long before) {
        return assertCountsFrom(before, stores.stream().map(store -> store.incrementAsync(KEY, 1)).toList());
    }

    private static long assertCountsFrom(final long before, final List<CompletableFuture<Long>> counts) {
        long expected = before;
        for (final CompletableFuture<Long> count : counts) {
            assertEquals(++expected, count.join());
        }
        return expected;
    }

    /** In shared memory nothing but its silence shows that a member is frozen. The request times out before the liveness timeout. */
    @Test
    void shouldReadFromAnotherMemberBeforeTheLivenessTimeout() {
        launch(true, MEMBERS);
        final int follower = (members.leader() + 1) % MEMBERS;
        final CairnClientContext context = members.context().sharedMemory(dir.resolve("aeron"), follower).readFrom(ReadFrom.ANY);
        try (CairnClient writer = connect(); KeyValueStore store = writer.keyValueStore();
            CairnClient reader = CairnClient.connect(context.livenessTimeout(Duration.ofSeconds(20)).timeout(Duration.ofSeconds(19)));
            KeyValueStore view = reader.keyValueStore()) {
            store.put(KEY, new byte[] {1});
            assertArrayEquals(new byte[] {1}, view.get(KEY));
            turns[follower].acquireUninterruptibly();
            store.put(KEY, new byte[] {2});
            assertArrayEquals(new byte[] {2}, view.get(KEY));
            turns[follower].release();
        }
    }

    @Test
    void shouldNotRepeatACommandWithoutASessionAtTheNewLeader() {
        launch(false, MEMBERS);
        try (CairnClient client = connect(); AsyncKeyValue async = client.newClient()) {
            Members.await(() -> increment(async, new byte[] {2}) == ReplyStatus.OK);
            // On a busy machine the leader may have changed just before it froze, and the command succeeds.
            final long[] succeeded = {0};
            Members.await(() -> {
                awaitOneConnectionEach();
                final int frozen = members.leader();
                turns[frozen].acquireUninterruptibly();
                final int status = increment(async, KEY);
                if (status == ReplyStatus.OK) {
                    succeeded[0]++;
                    turns[frozen].release();
                    return false;
                }
                assertEquals(ReplyStatus.UNKNOWN, status);
                return true;
            });
            try (KeyValueStore store = client.keyValueStore()) {
                assertEquals(succeeded[0], store.increment(KEY, 0));
            }
        }
    }

    private static int increment(final AsyncKeyValue client, final byte[] key) {
        final int[] status = new int[1];
        assertTrue(client.increment(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length, 1) >= 0);
        Members.await(() -> client.poll((correlationId, replyStatus, index, buffer, offset, length) -> status[0] = replyStatus, 1) > 0);
        return status[0];
    }

    @Test
    void shouldKeepOneStoreWorkingWhenAnotherIsClosed() {
        launch(true, 1);
        final CairnClient client = connect();
        final KeyValueStore staying = client.keyValueStore();
        try (client) {
            try (KeyValueStore leaving = client.keyValueStore()) {
                assertEquals(1, leaving.increment(KEY, 1));
            }
            assertEquals(2, staying.increment(KEY, 1));
        }
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> staying.increment(KEY, 1)).status());
        assertThrows(EngineException.class, client::keyValueStore);
    }

    @Test
    void shouldNameTheLimitWhenTheMemberHasNoRoomForTheClient() {
        members.engine(engine -> engine.set("threading.mode", "invoker").set("clients.max", "1"));
        launch(true, 1);
        try (CairnClient first = connect(); KeyValueStore served = first.keyValueStore()) {
            served.put(KEY, KEY);
            try (CairnClient second = CairnClient.unconnected(members.context().timeout(Duration.ofMillis(500)));
                KeyValueStore refused = second.keyValueStore()) {
                Members.await(() -> {
                    final KeyValueException failure = assertThrows(KeyValueException.class, () -> refused.put(KEY, KEY));
                    assertEquals(ReplyStatus.UNAVAILABLE, failure.status());
                    return failure.getMessage().contains("clients.max");
                });
            }
        }
    }
}

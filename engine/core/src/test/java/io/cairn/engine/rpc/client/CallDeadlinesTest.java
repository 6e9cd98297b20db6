package io.cairn.engine.rpc.client;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.fsm.ApplyStatus;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A store whose writes time out. The test runs the client's network, and moves its clock by minutes. */
@Tag("full")
@Timeout(120)
final class CallDeadlinesTest {
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(100);
    private static final int LIVENESS_MINUTES = 5;
    private static final int IN_FLIGHT_MAX = 16;
    private static final byte[] KEY = {1};

    private DistantMember member;
    private RemoteAgent agent;
    private EmbeddedClient client;
    private StoreGroup group;
    private KeyValueStore store;
    private volatile long skippedNs;

    @BeforeEach
    void connect(@TempDir final Path dir) {
        member = new DistantMember(dir, engine -> { });
        final RemoteSettings settings = new RemoteSettings(List.of(member.endpoint()), false, 0, null, null, TIMEOUT_NS,
            TimeUnit.MINUTES.toNanos(LIVENESS_MINUTES), IN_FLIGHT_MAX, 1 << 20, 1 << 20, Datagrams.BY_NETWORK, ReadFrom.LEADER,
            new HostAddresses(InetAddress::getAllByName, System::nanoTime));
        agent = new RemoteAgent(settings, DriverMode.INVOKER, () -> dir.resolve("client"), Throwable::printStackTrace, this::nowNs);
        client = new EmbeddedClient(agent.newLink(LinkKind.STORES, () -> { }, false), null);
        group = StoreGroup.remote(() -> client, 100 * TIMEOUT_NS, false, null);
        group.waitingWith(this::nowNs, TIMEOUT_NS, false, agent::leaderContactCount);
        store = group.keyValueStore();
        assertEquals(0, resultOf(store.incrementAsync(KEY, 0)));
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(agent::onClose, group, member);
    }

    @Test
    void shouldEndEachWriteAtItsOwnDeadlineAndSendTheOthersInOrder() {
        cut();
        skipMinutes(10);
        final List<CompletableFuture<Long>> writes = new ArrayList<>();
        for (int i = 0; i < 25; i++) {
            writes.add(store.incrementAsync(KEY, 1));
            skipMinutes(10);
            if (i >= 9) {
                assertFails(ReplyStatus.UNAVAILABLE, writes.remove(0));
            }
        }
        heal();
        for (int i = 0; i < writes.size(); i++) {
            assertEquals(i + 1, resultOf(writes.get(i)));
        }
    }

    @Test
    void shouldNotSendAWriteAfterItsOwnTimeout() {
        cut();
        skipMinutes(10);
        final List<CompletableFuture<Long>> patient = new ArrayList<>();
        final List<CompletableFuture<Long>> timed = new ArrayList<>();
        for (final int minutes : new int[] {30, 20, 10}) {
            timed.add(0, store.withTimeout(Duration.ofMinutes(minutes)).incrementAsync(KEY, 100));
            patient.add(store.incrementAsync(KEY, 1));
        }
        for (final CompletableFuture<Long> write : timed) {
            skipMinutes(10);
            assertFails(ReplyStatus.UNKNOWN, write);
        }
        heal();
        assertEquals(List.of(1L, 2L, 3L), patient.stream().map(this::resultOf).toList());
    }

    @Test
    void shouldNotLetOneShortTimeoutHideTheOutcomeOfOtherWrites() {
        cut();
        store.withTimeout(Duration.ofMinutes(10)).incrementAsync(new byte[] {2}, 1);
        final CompletableFuture<Long> other = store.incrementAsync(KEY, 1);
        final CompletableFuture<Long> last = store.withTimeout(Duration.ofMinutes(10)).incrementAsync(KEY, 100);
        skipMinutes(20);
        assertFails(ReplyStatus.UNKNOWN, last);
        healWithoutOldDatagrams();
        assertEquals(1, resultOf(other));
        assertEquals(1, resultOf(store.incrementAsync(KEY, 0)));
    }

    @Test
    void shouldNeitherRepeatNorReorderWritesThatMayStillArrive() {
        final SessionIdentity delayed = new SessionIdentity(client.session().sessionId(), client.session().nextSerial(), false);
        cut();
        final CompletableFuture<Long> first = store.incrementAsync(KEY, 100);
        skipMinutes(LIVENESS_MINUTES - 2);
        final CompletableFuture<Long> second = store.incrementAsync(KEY, 10);
        skipMinutes(100 - LIVENESS_MINUTES + 2);
        assertFails(ReplyStatus.UNKNOWN, first);
        healWithoutOldDatagrams();
        assertFails(ReplyStatus.UNKNOWN, second);
        assertEquals(1, resultOf(store.incrementAsync(KEY, 1)));

        try (EmbeddedClient late = (EmbeddedClient)member.members.engine(0).newClient()) {
            final List<Integer> statuses = new ArrayList<>();
            late.session(delayed);
            late.increment(0, new UnsafeBuffer(KEY), 0, 1, 100);
            Members.await(() -> late.poll((id, status, index, body, offset, length) -> statuses.add(status), 1) > 0);
            assertEquals(List.of(ApplyStatus.SESSION_EXPIRED), statuses);
        }
    }

    @Test
    void shouldCopyCallsThatWaitForASessionAndHoldTheirCallerOnlyAtTheLimit() {
        loseSession();
        final byte[] reused = KEY.clone();
        assertFails(ReplyStatus.TOO_LARGE, store.putAsync(KEY, new byte[1 << 20]));
        final List<CompletableFuture<Long>> writes = Stream.generate(() -> store.incrementAsync(reused, 1)).limit(IN_FLIGHT_MAX).toList();
        reused[0]++;

        Thread.currentThread().interrupt();
        final CompletableFuture<Long> interrupted = store.incrementAsync(KEY, 100);
        assertTrue(Thread.interrupted());
        assertFails(ReplyStatus.UNKNOWN, interrupted);
        assertFails(ReplyStatus.UNKNOWN, store.withTimeout(Duration.ofMillis(20)).incrementAsync(KEY, 100));
        final CompletableFuture<Long> refused = storeThatFailsWhenFull().incrementAsync(KEY, 100);
        assertTrue(refused.isDone());
        assertFails(ReplyStatus.BACK_PRESSURED, refused);

        final Thread loader = startUntilParked(() -> store.incrementAsync(KEY, 1));
        skipMinutes(10);
        assertTrue(loader.isAlive());
        heal();
        runUntil(() -> !loader.isAlive());
        writes.forEach(this::resultOf);
        assertEquals(IN_FLIGHT_MAX + 1, resultOf(store.incrementAsync(KEY, 0)));
    }

    @Test
    void shouldLimitTheBytesThatItCopies() {
        loseSession();
        final KeyValueStore failing = storeThatFailsWhenFull();
        for (int round = 0; round < 2; round++) {
            final List<CompletableFuture<Long>> puts = Stream.generate(() -> failing.putAsync(KEY, new byte[100_000])).limit(12).toList();
            assertFails(ReplyStatus.BACK_PRESSURED, puts.get(11));
            skipMinutes(100);
            assertFails(ReplyStatus.UNAVAILABLE, puts.get(10));
        }
    }

    @Test
    void shouldLetACallbackExceedTheLimit() {
        cut();
        final CompletableFuture<Long> accepted = store.getAsync(KEY).handle((value, failure) ->
            Stream.generate(() -> store.getAsync(KEY)).limit(100 * IN_FLIGHT_MAX).filter(read -> !read.isDone()).count());
        skipMinutes(100);
        assertEquals(100 * IN_FLIGHT_MAX, resultOf(accepted));
    }

    @Test
    void shouldCloseAfterTheLastWriteWithoutWaitingForReads() {
        cut();
        final CompletableFuture<Long> write = store.incrementAsync(KEY, 1);
        skipMinutes(50);
        final CompletableFuture<byte[]> read = store.getAsync(KEY);
        final Thread closer = startUntilParked(store::close);
        final long startNs = skippedNs;
        runUntil(() -> hurry() - startNs > TimeUnit.SECONDS.toNanos(30));
        assertTrue(closer.isAlive());
        skipMinutes(50);
        assertFails(ReplyStatus.UNKNOWN, write);
        runUntil(() -> hurry() > 0 && !closer.isAlive());
        assertFalse(read.isDone());
    }

    private KeyValueStore storeThatFailsWhenFull() {
        return group.waitingWith(this::nowNs, TIMEOUT_NS, true, agent::leaderContactCount).keyValueStore();
    }

    private long hurry() {
        skippedNs += TimeUnit.MILLISECONDS.toNanos(10);
        return skippedNs;
    }

    private static Thread startUntilParked(final Runnable task) {
        final Thread thread = new Thread(task);
        thread.start();
        Members.await(() -> thread.getState() == Thread.State.TIMED_WAITING);
        return thread;
    }

    private void loseSession() {
        cut();
        skipMinutes(10);
        final CompletableFuture<Long> write = store.incrementAsync(KEY, 100);
        skipMinutes(100);
        assertFails(ReplyStatus.UNAVAILABLE, write);
    }

    /** Waits for a dropped datagram, so that no earlier one arrives later. */
    private void cut() {
        final CompletableFuture<Boolean> dropped = new CompletableFuture<>();
        member.relay.drop(port -> dropped.complete(true) || dropped.isDone());
        runUntil(dropped::isDone);
    }

    private void heal() {
        member.relay.drop(port -> false);
    }

    private void healWithoutOldDatagrams() {
        member.members.restart(0);
        heal();
    }

    private void skipMinutes(final int minutes) {
        Members.await(() -> agent.doWork() == 0);
        skippedNs += TimeUnit.MINUTES.toNanos(minutes);
        Members.await(() -> agent.doWork() == 0);
    }

    private long nowNs() {
        return System.nanoTime() + skippedNs;
    }

    private void runUntil(final BooleanSupplier condition) {
        Members.await(() -> agent.doWork() >= 0 && condition.getAsBoolean());
    }

    private <T> T resultOf(final CompletableFuture<T> future) {
        runUntil(future::isDone);
        return store.await(future);
    }

    private void assertFails(final int status, final CompletableFuture<?> future) {
        assertEquals(ReplyStatus.name(status), ReplyStatus.name(assertThrows(KeyValueException.class, () -> resultOf(future)).status()));
    }
}
